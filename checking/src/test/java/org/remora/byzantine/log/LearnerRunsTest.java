package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Tests {@link Learners} in the random runs of the log, with all its liars, disks and faults. Liars
 * report undecided and invented entries to the learners, hide decided ones, and offer false states.
 */
class LearnerRunsTest {
  private static void run(int replicas, int runs) {
    Executions executions = new Executions(replicas, ByzantineLogRules.KEPT).withLearners();
    assertThat(executions.run(Seeds.SEED, runs, System.out)).isEmpty();
  }

  @Test
  void learnersApplyWhatTheReplicasDecide() {
    run(3, 5);
  }

  /** {@code remora.test.seed} sets the first seed, and {@code remora.runs} their number. */
  @Search
  @ParameterizedTest(name = "{0} replicas")
  @CsvSource({"3, 5", "5, 25"})
  @Slow
  void campaign(int replicas, int schedulesPerRun) {
    int schedules = Integer.getInteger("remora.campaign.schedules", 50_000);
    run(replicas, Integer.getInteger("remora.runs", Math.max(1, schedules / schedulesPerRun)));
  }

  /** {@link LearnerTest} has the other rules of learners. */
  @Search
  @ParameterizedTest
  @EnumSource(
      names = {
        "LEARN_FROM_ONE",
        "LEARN_ANY_ENTRY",
        "LEARN_ANY_STATE",
        "ANSWER_BEFORE_LEARNING",
        "TAKE_ANY_CHUNK",
        "BELIEVE_ONE_ANSWER"
      })
  @Slow
  void aBrokenRuleIsFound(BrokenRule rule) {
    assertThat(new Executions(3, rule.rules()).withLearners().findsViolation(300, 12_000)).isTrue();
  }
}
