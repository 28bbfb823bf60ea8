package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Search;

/** Explores the log's own classes in the worlds of {@link ExploredLog}, with one memory. */
class ExplorationTest {
  /** A replica with a field that the explorer cannot compare would make the search endless. */
  private static final long STATES_MAX = 1_000_000;

  private static Explorer world(int replicas, ByzantineLogRules rules) {
    return new ExploredLog(replicas, rules).explorer(1).statesMax(STATES_MAX);
  }

  @Test
  void twoReplicasAgreeInEveryExecution() {
    Report report = world(2, ByzantineLogRules.KEPT).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
  }

  @Search
  @Test
  void threeReplicasAgreeInEveryExecutionOf34Events() {
    Report report = world(3, ByzantineLogRules.KEPT).depthMax(34).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.states()).isLessThan(STATES_MAX);
    assertThat(report.neverSeen()).isEmpty();
  }

  @Search
  @ParameterizedTest(name = "{0}, {1} replicas")
  @CsvSource({
    "FORGET_THE_TAIL, 2",
    "FORGET_THE_TAIL, 3",
    "WRITE_IN_ANY_EPOCH, 2",
    "WRITE_IN_ANY_EPOCH, 3"
  })
  void aBrokenRuleIsFoundAndReplayed(BrokenRule rule, int replicas) {
    Counterexample found = world(replicas, rule.rules()).run().violation().orElseThrow();
    assertThat(found.property()).isEqualTo("agreement");
    assertThat(world(replicas, rule.rules()).replay(found.schedule()).property())
        .isEqualTo("agreement");
  }
}
