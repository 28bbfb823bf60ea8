package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.checking.plan.AgreementPlans;
import org.remora.checking.program.ByzantineLogProgram;
import org.remora.checking.program.ByzantineLogProgram.Protocol;
import org.remora.testing.Behaviours;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Our algorithms against liars that all reorder. {@code -Dremora.runs} sets the number of runs. */
@Search
@Slow
class ReorderingLiarsTest {
  private static final int RUNS = Integer.getInteger("remora.runs", 60);

  private static void attack(Trial trial, LongFunction<Plan> plans) {
    Trial.Result result =
        trial.attack(Seeds.SEED, RUNS, seed -> reordering(plans.apply(seed)), done -> {});
    assertThat(result.counterexample()).isEmpty();
    assertThat(result.seen().liarHeard()).isGreaterThan(RUNS / 2);
  }

  private static Plan reordering(Plan drawn) {
    Plan plan = drawn;
    for (int liar : drawn.byzantine().keySet()) {
      plan = plan.withByzantine(liar, Behaviours.REORDERS);
    }
    return plan;
  }

  @ParameterizedTest
  @EnumSource(Protocol.class)
  void aLogHolds(Protocol protocol) {
    Trial trial = ByzantineLogProgram.trial(protocol);
    attack(trial, trial.worlds()::drawAttack);
  }

  @Test
  void fastAndRobustHolds() {
    Hunt hunt = Hunt.of("fast-and-robust");
    LongFunction<Plan> plans =
        seed -> AgreementPlans.colluding(hunt.algorithm(), seed, hunt.given());
    attack(hunt.trial(reordering(plans.apply(1))), plans);
  }
}
