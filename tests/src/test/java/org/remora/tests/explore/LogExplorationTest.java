package org.remora.tests.explore;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.checking.LogRivals;
import org.remora.checking.LogRivals.Leads;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.log.Configuration;
import org.remora.memory.ProcessSet;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Property;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores the replicated log with two replicas that both lead. Each exhausted world has a lower
 * bound on its states, so that a loss of coverage fails.
 *
 * <p>An expiry can be that of any timer: the follower's next poll, another attempt, the notice of a
 * decision, or the end of waiting for a replica that holds back the ring.
 */
class LogExplorationTest {
  private static final Property SESSIONS = LogRivals.distinctSessions();
  private static final Property SEQUENCE = LogRivals.sameSequence();

  /** Every execution is safe in which each of the two replicas opens a session. */
  @Search
  @ParameterizedTest(name = "2x{0}, ring {1}, window {2}, {3} and {4} expiries, messages: {5}")
  @CsvSource({
    "1, 1, 1, 0, 0, false, 2200",
    "1, 4, 2, 0, 0, false, 1100",
  })
  void isSafeInEveryExecution(
      int memories,
      int ring,
      int window,
      int expiries1,
      int expiries2,
      boolean messages,
      long statesAbove) {
    LogRivals silent = LogRivals.of(memories, ring, window, LogRivals.opens(1, 1));
    LogRivals log = messages ? silent.withMessages() : silent;
    exhausts(
        log.explorer(SESSIONS).expiriesMax(1, expiries1).expiriesMax(2, expiries2), statesAbove);
  }

  /** Every execution of these larger worlds is safe. */
  @Search
  @ParameterizedTest(name = "2x{0}, ring {1}, window {2}, {3} and {4} expiries, messages: {5}")
  @CsvSource({
    "1, 1, 1, 0, 0, true, 10000",
    "1, 1, 1, 1, 1, false, 340000",
    "2, 1, 1, 0, 0, false, 560000",
  })
  @Slow
  void isSafeInEveryExecutionOfLargerWorlds(
      int memories,
      int ring,
      int window,
      int expiries1,
      int expiries2,
      boolean messages,
      long statesAbove) {
    isSafeInEveryExecution(memories, ring, window, expiries1, expiries2, messages, statesAbove);
  }

  /** Safe in 2x1, ring 1, window 1, if process 2 follows at first and leads later. */
  @Search
  @Test
  @Slow
  void isSafeWhenTheLeaderChanges() {
    exhausts(
        LogRivals.of(1, 1, 1, LogRivals.opens(1, 1))
            .withLeads(Leads.ALWAYS, Leads.LATER)
            .explorer(SESSIONS)
            .expiriesMax(2, 2),
        48_000);
  }

  /** Safe in 2x1 if a process restarts at any step, without its state. No timer expires. */
  @Search
  @ParameterizedTest(name = "ring {0}, window {1}, process {2} restarts")
  @CsvSource({"4, 2, 1, 7500", "4, 2, 2, 4700", "1, 1, 1, 12000", "1, 1, 2, 9500"})
  @Slow
  void isSafeWithARestartAtAnyStep(int ring, int window, int restarting, long statesAbove) {
    exhausts(
        LogRivals.of(1, ring, window, LogRivals.opens(1, 1))
            .explorer(SESSIONS)
            .restarts(restarting),
        statesAbove);
  }

  /** Safe in 2x1, ring 4, window 2, if the earlier run of process 1 goes on leading. */
  @Search
  @Test
  @Slow
  void isSafeBesideAnEarlierRun() {
    exhausts(replaced(), 68_000);
  }

  /** The same world without fencing: two sessions get the same number. */
  @Search
  @Test
  @Slow
  void anEarlierRunThatIsNotFencedIsFound() {
    isFound(replaced().unfenced());
  }

  private static Explorer replaced() {
    return LogRivals.of(1, 4, 2, LogRivals.opens(1, 1))
        .explorer(SESSIONS, LogRivals.sometimesSeenBy(1), LogRivals.sometimesSeenBy(3))
        .replaces(1);
  }

  /**
   * Safe in 2x1, ring 4, window 2, if only the restarted process opens sessions. Its new run finds
   * the promise of the previous one, and leads after one expiry.
   */
  @Search
  @ParameterizedTest(name = "process {0} restarts")
  @CsvSource({"1, 54000", "2, 43000"})
  @Slow
  void aSessionFromBeforeARestartIsKnownAfterIt(int restarting, long statesAbove) {
    exhausts(
        LogRivals.of(1, 4, 2, LogRivals.opens(2 - restarting, restarting - 1))
            .explorer(SESSIONS, LogRivals.sometimesInBothRuns())
            .restarts(restarting)
            .expiriesMax(restarting, 1),
        statesAbove);
  }

  /** Safe in 2x1, ring 4, window 2, if each replica appends a command. */
  @Search
  @Test
  void commandsAreAppliedOnceAndInOneOrder() {
    exhausts(LogRivals.of(1, 4, 2, LogRivals.appends(1, 1)).explorer(SEQUENCE), 3_200);
  }

  /** Reads at a new leader are linearizable in 2x1, ring 4, window 2. */
  @Search
  @ParameterizedTest(name = "process {0} appends, {1} expiries of process 1")
  @CsvSource({"1, 0, 1600"})
  void readsAreLinearizable(int writer, int expiries, long statesAbove) {
    exhausts(reads(writer, null).expiriesMax(1, expiries), statesAbove);
  }

  /** Reads at a former leader are linearizable in 2x1, ring 4, window 2. */
  @Search
  @Test
  @Slow
  void readsOfOneWhoLedAreLinearizable() {
    readsAreLinearizable(2, 1, 13_000);
  }

  /** These mutations give a stale read in 2x1, ring 4, window 2. */
  @ParameterizedTest(name = "{0}, process {1} appends")
  @CsvSource({"READ_BEFORE_ADOPTED, 1", "READ_WITHOUT_PROBE, 2"})
  void aStaleReadIsFound(LogMutation mutation, int writer) {
    isFound(reads(writer, mutation));
  }

  private static Explorer reads(int writer, @Nullable LogMutation mutation) {
    LogRivals log = LogRivals.of(1, 4, 2, LogRivals.readsWhatItHearsOf(writer));
    return (mutation == null ? log : log.broken(mutation))
        .explorer(LogRivals.readsAreLinearizable(), LogRivals.someRead());
  }

  /** These mutations give two sessions one number, with ring 1 and window 1. */
  @Search
  @ParameterizedTest(name = "{0} 2x{1}")
  @CsvSource({"READ_BEFORE_PERMISSION, 1", "DECIDE_ON_MINORITY, 2"})
  void aMutationIsFound(LogMutation mutation, int memories) {
    isFound(
        LogRivals.of(memories, 1, 1, LogRivals.opens(1, 1)).broken(mutation).explorer(SESSIONS));
  }

  /** 2x1, from a prefix: the next term finds a command that was just acknowledged. */
  @Search
  @Test
  @Slow
  void whatIsAppliedAgainIsFound() {
    isFound(
        LogRivals.of(1, 4, 2, LogRivals.appends(2, 0))
            .broken(LogMutation.APPLY_AGAIN)
            .explorer(SEQUENCE)
            .expiriesMax(1, 1)
            .after(LogRivals.schedule("p1 p1=m1:8")));
  }

  /** 2x1, from a prefix: process 1 overwrites what process 2 has not learned. */
  @Search
  @Test
  @Slow
  void whatIsOverwrittenIsMissed() {
    isFound(
        LogRivals.of(1, 1, 1, LogRivals.opens(3, 1))
            .broken(LogMutation.OVERLOOK_BEING_BEHIND)
            .explorer(SESSIONS)
            .expiriesMax(1)
            .after(LogRivals.schedule("p1 p1=m1:8")));
  }

  /** 2x2, from a prefix: the log has moved to memory 2, process 1 stays at 1. */
  @Search
  @Test
  @Slow
  void whatIsLeftAtOldMembersIsMissed() {
    isFound(
        LogRivals.of(2, 4, 2, LogRivals.moves())
            .withLeads(Leads.ALWAYS, Leads.LATER)
            .withMembers(new Configuration(0, ProcessSet.all(2), ProcessSet.of(1)))
            .broken(LogMutation.KEEP_OLD_MEMBERS)
            .explorer(SEQUENCE)
            .expiriesMax(2, 2)
            .after(LogRivals.schedule("p1 p1=m1:9 p1=m2:1 p1=m1:3 p1=m2:1 p1=m1:2")));
  }

  /**
   * Found in 2x3, ring 1, window 1, from a prefix. The entry of one leader is at memory 1 only; the
   * other one has decided at memories 2 and 3, or is about to. Then the first leads again.
   */
  @Search
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "ADOPT_LOWEST, false, 1, 0, p1 p1=m1:7 p1=m2:6 p1=m1:1 p2 p2=m2:7 p2=m3:6 p2=m2:1 p2=m3:1"
        + " p1=m2:1",
    "ADOPT_FIRST, false, 1, 0, p1 p1=m1:7 p1=m2:6 p1=m1:1 p2 p2=m2:7 p2=m3:6 p2=m2:1 p2=m3:1"
        + " p1=m2:1",
    "IGNORE_HIGHER_PROPOSAL, false, 0, 1, p2 p2=m1:6 p2=m2:7 p2=m1:1 p1 p1=m2:6 p1=m3:6",
    "TRUST_ANY_CLAIM, true, 0, 1, p1 p1=m1:7 p1=m2:6 p1=m1:1 p2 p2=m2:7 p2=m3:6 p2=m2:1 p2=m3:1",
  })
  @Slow
  void anEntryOfAMinorityIsTaken(
      LogMutation mutation, boolean messages, int expiries1, int expiries2, String beginning) {
    LogRivals log = LogRivals.of(3, 1, 1, LogRivals.opens(1, 1)).broken(mutation);
    isFound(
        (messages ? log.withMessages() : log)
            .explorer(SESSIONS)
            .expiriesMax(1, expiries1)
            .expiriesMax(2, expiries2)
            .after(LogRivals.schedule(beginning)));
  }

  /**
   * Found in 2x3, ring 4, from a prefix. Two entries are decided, the first with memories 1 and 2,
   * the second with 1 and 3.
   */
  @Search
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "STOP_AT_FIRST_HOLE, 2, p1 p1=m1:7 p1=m2:6 p1=m3:6 p1=m1:2 p1=m2:1 p1>m3.1 m3>p1 p2 p2=m2:7",
    "WIDE_WINDOW, 1, p1 p1=m1:7 p1=m2:6 p1=m3:6 p1=m1:1 p1=m2:1 p1>m3.1 m3>p1 p2 p2=m2:7",
  })
  @Slow
  void whatLiesBehindAHoleIsMissed(LogMutation mutation, int window, String beginning) {
    isFound(
        LogRivals.of(3, 4, window, LogRivals.opens(2, 1))
            .broken(mutation)
            .explorer(SESSIONS)
            .after(LogRivals.schedule(beginning)));
  }

  /**
   * Entries 1 to 6 are decided with memories 1 and 2, and 2 to 6 are never written to memory 3;
   * entry 7 is decided with 1 and 3. Process 2 has learned five of them, and leads.
   */
  private static final String GAP =
      "p1 p1=m1:7 p1=m2:6 p1=m3:6 p1=m1:1 p1=m2:1 t1.3 p1=m1:1 p1=m2:1 p1=m1:1 p1=m2:1 p1=m1:1"
          + " p1=m2:1 p2 p2=m2:1 t2.1 p2=m2:1 t2.1 p2=m2:4 p1=m1:1 p1=m2:1 p1=m1:1 p1=m2:1 t2.1"
          + " p2=m2:1 t2.1 p2=m2:1 p1=m3:2 ";

  private static final String SLOT = "p1=m3:1 ";

  /** Found in 2x3, ring 2, window 1, from a prefix that leaves a gap at memory 3. */
  @Search
  @ParameterizedTest
  @EnumSource(names = {"HIDE_GAPS", "STOP_IN_GAPS"})
  @Slow
  void whatLiesBehindAGapIsMissed(LogMutation mutation) {
    // A gap that is hidden takes no write of the slot.
    String slot = mutation == LogMutation.HIDE_GAPS ? "" : SLOT;
    isFound(afterGap(gap().broken(mutation).explorer(SESSIONS), slot));
  }

  private static LogRivals gap() {
    return LogRivals.of(3, 2, 1, LogRivals.opens(7, 1)).withLeads(Leads.ALWAYS, Leads.LATER);
  }

  /** Safe in 2x3, ring 2, window 1, from the prefix that leaves a gap. */
  @Search
  @Test
  @Slow
  void whatLiesBehindAGapIsFound() {
    exhausts(afterGap(gap().explorer(SESSIONS), SLOT), 1_800);
  }

  private static Explorer afterGap(Explorer explorer, String slot) {
    return explorer
        .expiriesMax(1, 1)
        .expiriesMax(2, 5)
        .after(LogRivals.schedule(GAP + slot + "p1=m1:1 t2"));
  }

  static void exhausts(Explorer explorer, long statesAbove) {
    Report report = explorer.run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  static void isFound(Explorer explorer) {
    // With one worker it is the same each time.
    Counterexample found = explorer.workers(1).run().violation().orElseThrow();
    assertThat(found.property()).isIn("sessions", "sequence", "reads");
    assertThat(explorer.replay(found.schedule())).isEqualTo(found);
  }
}
