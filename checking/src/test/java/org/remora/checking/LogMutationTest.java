package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.crash.LogMutation;
import org.remora.checking.plan.LogPlans;
import org.remora.checking.plan.LogPlans.Kind;
import org.remora.testing.Plan;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Breaks safety rules of the log, one at a time. A random execution must then find a violation, and
 * the same execution must pass with the rule intact. {@link LogDirectedTest} tests the other rules,
 * because the schedules that they need are hardly ever generated.
 */
@Search
class LogMutationTest {
  private static final int SCHEDULES_MAX = 20_000;
  private static final LogHunt LOG = LogHunt.of();

  /** Asserts that one of the first plans of a kind finds the broken rule. */
  private static void assertCaught(LogMutation mutation, Kind kind, long seeds) {
    Trial broken = LOG.breaking(mutation).trial();
    Optional<Plan> failing =
        LongStream.rangeClosed(1, seeds)
            .mapToObj(seed -> new LogPlans().random(kind, seed, Given.nothing()))
            .filter(plan -> broken.counterexample(plan).isPresent())
            .findFirst();
    assertThat(failing).as("a violation in %d seeds", seeds).isPresent();
    assertThat(LOG.violation(failing.get())).as("%s", failing.get()).isEmpty();
  }

  /** About one in so many seeds of {@code remora check} finds each mutation. */
  @ParameterizedTest
  @CsvSource({
    "DECIDE_ON_MINORITY, 10",
    "READ_BEFORE_PERMISSION, 15",
    "ADOPT_FIRST, 70",
    "REUSE_UNDECIDED, 40",
    "READ_BEFORE_ADOPTED, 80",
    "APPLY_AGAIN, 3",
    "FORGET_SESSIONS, 15",
    "CONFUSE_INCARNATIONS, 15",
  })
  @Slow
  void isCaughtByTheSeedsOfCheck(LogMutation mutation, long oneIn) {
    LogHunt broken = LOG.breaking(mutation);
    long seeds = Seeds.enoughFor(oneIn);
    Optional<Plan> failing =
        LongStream.rangeClosed(1, seeds)
            .mapToObj(broken::plan)
            .filter(plan -> !broken.violation(plan).isEmpty())
            .findFirst();
    assertThat(failing).as("a violation in %d seeds", seeds).isPresent();
    assertThat(LOG.violation(failing.get())).as("%s", failing.get()).isEmpty();
  }

  /** Each of these rules needs one kind of plan, and is found within 20,000 of them. */
  @ParameterizedTest
  @CsvSource({
    "KEEP_OLD_MEMBERS, RESIZED",
    "RETRY_FAILED, REFUSING",
    "END_WITH_APPLY, REFUSING",
    "STAY_IF_ALONE, SICK",
    "REUSE_UNKEPT, RESTARTED",
    "TRUST_RESTARTED_MEMORY, RESTORED",
    "HIDE_ROLLBACK, RESTORED",
    "CHANGE_UNGUARDED, SHRINKING",
    "FOUND_ALONE, LOST",
    "TRUST_OWN_SETTINGS, LISTED_APART",
  })
  @Slow
  void isCaught(LogMutation mutation, Kind kind) {
    assertCaught(mutation, kind, SCHEDULES_MAX);
  }

  /**
   * In this plan a replica wins a vote, fetches a state, and then gets a late message of the loser.
   */
  @Test
  void aSnapshotDoesNotUndoAVoteThatWasWon() {
    assertThat(LOG.violation(new LogPlans().random(Kind.SICK, 190, Given.nothing()))).isEmpty();
  }

  /** This rule is rarer. About one in so many plans of this kind finds it. */
  @ParameterizedTest
  @CsvSource("IGNORE_HIGHER_PROPOSAL, RIVALS, 6000")
  @Slow
  void isCaughtRarely(LogMutation mutation, Kind kind, long oneIn) {
    assertCaught(mutation, kind, Seeds.enoughFor(oneIn));
  }

  /**
   * These rules matter when a leader is deposed with a write in flight. About one in so many seeds
   * of {@code remora check} finds each. The test measures that rate, and requires a third of it.
   */
  @ParameterizedTest
  @CsvSource({
    "ADOPT_LOWEST, 50",
    "OVERLOOK_BEING_BEHIND, 90",
    "TRUST_ANY_CLAIM, 50",
    "FORGET_STRAGGLERS, 300",
  })
  @Slow
  void isCaughtOftenEnough(LogMutation mutation, long oneIn) {
    isCaughtByTheSeedsOfCheck(mutation, oneIn);

    LogHunt broken = LOG.breaking(mutation);
    int plans = 1_000;
    long found =
        LongStream.rangeClosed(1, plans)
            .mapToObj(seed -> new LogPlans().random(Kind.DEPOSED, seed, Given.nothing()))
            .filter(plan -> !broken.violation(plan).isEmpty())
            .count();
    assertThat((double) plans * LogPlans.DEPOSED_ONE_IN / found)
        .as("seeds per violation")
        .isLessThan(3.0 * oneIn);
  }
}
