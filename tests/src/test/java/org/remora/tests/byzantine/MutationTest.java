package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineInstance;
import org.remora.checking.byzantine.Mutation;
import org.remora.crash.ScriptedOmega;
import org.remora.sim.SimWorld;
import org.remora.testing.Counterexample;
import org.remora.testing.Trial;
import org.remora.testing.TrialTest;
import org.remora.testing.Trials;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/**
 * The mutations that random executions do not find; a test controls each step here. The module
 * {@code apps} tests that {@code remora check} finds the others, and {@code checking} tests those
 * of the broadcast.
 */
class MutationTest {
  /** With the leader {@link SplitLeader}, about one in so many seeds finds a disagreement. */
  @ParameterizedTest
  @CsvSource("UNANIMITY_OF_ALL_BUT_ONE, 1")
  void unanimityOfAllButOne(Mutation mutation, int oneIn) {
    Trial mutant = SplitLeader.trial(mutation);
    Counterexample found = mutant.find(1, Seeds.enoughFor(oneIn)).orElseThrow();
    assertThat(found.requirement()).isEqualTo("agreement");
    assertThat(mutant.counterexample(mutant.parse(found.plan().toString())).orElseThrow().wrong())
        .isEqualTo(found.wrong());
  }

  @Search
  @TrialTest(runs = 200)
  void theLeaderThatPartsAllButOneDoesNotPartAll(Trials trials) {
    trials.check(SplitLeader.trial(null));
  }

  @Test
  void tooFewProcessesAreRefused() {
    SimWorld world = SimWorld.of(4, 3).build();
    ScriptedOmega omega = ScriptedOmega.start(world.process(1), 1, List.of());
    for (ByzantineAlgorithm algorithm : ByzantineAlgorithm.values()) {
      assertThatThrownBy(
              () -> algorithm.join(world.process(1), omega, ByzantineInstance.of(1, 4, 2)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessage(
              "tolerating f = 2 Byzantine processes needs at least 5 processes (2f + 1), but the"
                  + " group has only 4");
    }
  }
}
