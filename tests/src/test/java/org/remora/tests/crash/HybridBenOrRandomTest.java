package org.remora.tests.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.checking.crash.Mutation;
import org.remora.testing.Plan;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Agreement, validity and termination of Hybrid Ben-Or over random schedules, graphs and crashes,
 * and mutations that break them.
 */
@Search
@Slow
class HybridBenOrRandomTest {
  private static final int SCHEDULES = 8_000;
  private static final Hunt HUNT = Hunt.of(AgreeAlgorithm.Hybrid.NAME);

  /** Without a mutation, agreement, validity and termination hold. */
  @Test
  void holdsOverRandomSchedules() {
    int several = 0;
    for (long seed = Seeds.SEED; seed < Seeds.SEED + SCHEDULES; seed++) {
      Plan plan = HUNT.plan(seed);
      Execution run = HUNT.run(plan);
      assertThat(run.violation()).as(plan.toString()).isEmpty();
      several += run.delays() > 30 ? 1 : 0;
    }
    // Not all of them decide in the first round.
    assertThat(several).isGreaterThan(SCHEDULES / 20);
  }

  /** About one in so many seeds finds a violation with each mutation. */
  @ParameterizedTest
  @CsvSource({
    "DECIDE_ON_HALF, 4, 1500",
    "OVERWRITE_OBJECTS, 4, 6000",
    "SKIP_PHASE_P, 5, 300",
    "FLIP_ANYWAY, 5, 10000",
    "INVENT_VALUES, 4, 6",
    "VOTE_FOR_SILENT_MEMORIES, 3, 2000",
    "RELABEL_LATE_VOTES, 3, 15000"
  })
  void aMutationIsCaught(Mutation mutation, int nodes, int oneIn) {
    hunt(HUNT.with(Given.of(nodes, new TreeMap<>())).breaking(mutation), oneIn);
  }

  /** Two triangles: in each, three processes speak nine times for three. */
  @Test
  void countingMessagesIsCaught() {
    hunt(
        HUNT.with(Given.over(SmallGraph.twoTriangles().neighbourhoods()))
            .breaking(Mutation.COUNT_MESSAGES),
        5_000);
  }

  private static void hunt(Hunt mutant, int oneIn) {
    long limit = Seeds.enoughFor(oneIn);
    long seed = 1;
    while (seed <= limit && holds(mutant.run(mutant.plan(seed)))) {
      seed++;
    }
    assertThat(seed).as("the first seed with a violation").isLessThanOrEqualTo(limit);
  }

  private static boolean holds(Execution run) {
    return run.agreement() && run.validity();
  }
}
