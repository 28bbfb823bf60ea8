package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.plan.LogPlans;
import org.remora.checking.plan.LogPlans.Kind;
import org.remora.crash.log.LogMutation;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;

/**
 * Breaks safety rules of the log, one at a time. A random execution must then find a violation, and
 * the same execution must pass with the rule intact. {@link LogDirectedTest} tests the other rules,
 * because the schedules that they need are hardly ever generated.
 */
@Search
class LogMutationTest {
  private static final int SCHEDULES_MAX = 20_000;
  private static final LogHunt LOG = LogHunt.of();

  /** The first plan of a kind in which a broken log does something wrong. */
  private static Plan caught(Kind kind, long first, Trial broken) {
    for (long seed = first; seed < first + SCHEDULES_MAX; seed++) {
      Plan plan = new LogPlans().random(kind, seed, Given.nothing());
      if (broken.counterexample(plan).isPresent()) {
        return plan;
      }
    }
    throw new AssertionError("no violation in " + SCHEDULES_MAX + " schedules");
  }

  /** Asserts that one of these seeds of {@code remora check} finds the broken rule. */
  private static void assertCaught(LogMutation mutation, long first, long limit) {
    LogHunt broken = LOG.breaking(mutation);
    Optional<Plan> failing =
        LongStream.rangeClosed(first, limit)
            .mapToObj(broken::plan)
            .filter(plan -> !broken.violation(plan).isEmpty())
            .findFirst();
    assertThat(failing).as("a violation in seeds %d to %d", first, limit).isPresent();
    assertThat(LOG.violation(failing.get())).as("%s", failing.get()).isEmpty();
  }

  /** A seed up to the limit must fail. A first seed later than 1 only saves time. */
  @ParameterizedTest
  @CsvSource({
    "DECIDE_ON_MINORITY, 1, 20",
    "READ_BEFORE_PERMISSION, 1, 20",
    "IGNORE_HIGHER_PROPOSAL, 2300, 2400",
    "ADOPT_FIRST, 1, 80",
    "REUSE_UNDECIDED, 1, 60",
    "READ_BEFORE_ADOPTED, 1, 250",
    "APPLY_AGAIN, 1, 10",
    "FORGET_SESSIONS, 1, 40",
    "CONFUSE_INCARNATIONS, 1, 40",
  })
  void isCaughtByTheSeedsOfCheck(LogMutation mutation, long first, long limit) {
    assertCaught(mutation, first, limit);
  }

  /** Each of these rules needs one kind of plan. A rule's first seed only saves time. */
  @ParameterizedTest
  @CsvSource({
    "KEEP_OLD_MEMBERS, RESIZED, 1",
    "RETRY_FAILED, REFUSING, 1",
    "END_WITH_APPLY, REFUSING, 1",
    "STAY_IF_ALONE, SICK, 1",
    "REUSE_UNKEPT, RESTARTED, 800",
    "TRUST_RESTARTED_MEMORY, RESTORED, 1",
    "HIDE_ROLLBACK, RESTORED, 1",
    "CHANGE_UNGUARDED, SHRINKING, 1",
    "FOUND_ALONE, LOST, 1",
    "TRUST_OWN_SETTINGS, LISTED_APART, 1",
  })
  void isCaught(LogMutation mutation, Kind kind, long first) {
    Plan plan = caught(kind, first, LOG.breaking(mutation).trial());
    assertThat(LOG.violation(plan)).as("%s", plan).isEmpty();
  }

  /**
   * These rules matter when a leader is deposed with a write in flight. The seeds of {@code remora
   * check} find each within a limit, and so often that the limit is no matter of luck.
   */
  @ParameterizedTest
  @CsvSource({
    "ADOPT_LOWEST, 1120",
    "OVERLOOK_BEING_BEHIND, 230",
    "TRUST_ANY_CLAIM, 80",
    "FORGET_STRAGGLERS, 5400",
  })
  void isCaughtWithinALimit(LogMutation mutation, int seedsMax) {
    assertCaught(mutation, 1, seedsMax);

    LogHunt broken = LOG.breaking(mutation);
    int plans = 400;
    long found =
        LongStream.rangeClosed(1, plans)
            .mapToObj(seed -> new LogPlans().random(Kind.DEPOSED, seed, Given.nothing()))
            .filter(plan -> !broken.violation(plan).isEmpty())
            .count();
    assertThat((double) plans * LogPlans.DEPOSED_ONE_IN / found)
        .as("seeds per violation")
        .isLessThan(seedsMax);
  }
}
