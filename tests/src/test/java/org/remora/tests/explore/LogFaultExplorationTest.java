package org.remora.tests.explore;

import static org.remora.tests.explore.LogExplorationTest.exhausts;
import static org.remora.tests.explore.LogExplorationTest.isFound;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.checking.LogRivals;
import org.remora.checking.LogRivals.Leads;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.log.Configuration;
import org.remora.memory.ProcessSet;
import org.remora.sim.explore.Explorer;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores the replicated log with two leaders and one more fault: a write outlives its term, a
 * register tears, a memory restarts without its contents, or a replica falls behind or restarts.
 * Each world begins with a fixed schedule, and is explored with and without the rule that matters
 * there.
 */
class LogFaultExplorationTest {
  /**
   * The write of v11 is in flight. Process 2 takes the memory, process 1 takes it back, and writes
   * something else for that index.
   */
  private static final String STRAGGLER = "p1 p1=m1:8 t1 p2 p2=m1:1 p1=m1:1 t1.5 p1=m1:1";

  private static Explorer straggler(LogRivals log) {
    return log.explorer(LogRivals.distinctSessions())
        .expiriesMax(1, 2)
        .expiriesMax(2, 1)
        .after(LogRivals.schedule(STRAGGLER));
  }

  private static LogRivals stragglers() {
    return LogRivals.of(1, 4, 2, LogRivals.appendsAndThen(LogRivals.opens(1, 1)));
  }

  /** 2x1, ring 4, window 2: a write outlives its term. */
  @Search
  @Test
  @Slow
  void whatAStragglerOverwritesIsMissed() {
    isFound(straggler(stragglers().broken(LogMutation.FORGET_STRAGGLERS)));
  }

  /** The same world is safe with the rule kept. */
  @Search
  @Test
  @Slow
  void stragglersAreAwaited() {
    exhausts(straggler(stragglers()), 27_000);
  }

  /** Process 2 is taken for dead: the ring is there for process 1 alone. */
  private static Explorer ring(LogRivals log) {
    return log.withLeads(Leads.ALWAYS, Leads.LATER)
        .explorer(LogRivals.sameSequence())
        .expiriesMax(1, 2)
        .expiriesMax(2, 1)
        .after(LogRivals.schedule("p1 p1=m1:8 t1.3"));
  }

  private static LogRivals smallRing() {
    return LogRivals.of(1, 1, 1, LogRivals.appendsAndThen(LogRivals.appendsFrom(2, 3, 0)));
  }

  /** 2x1, ring 1, window 1: the ring wraps around. */
  @Search
  @Test
  void whatIsReusedTooSoonIsFound() {
    isFound(ring(smallRing().broken(LogMutation.REUSE_UNDECIDED)));
  }

  /** The same world is safe with the rule kept. */
  @Search
  @Test
  void theRingIsReusedInTime() {
    exhausts(ring(smallRing()), 4_300);
  }

  /** Process 1 has opened a session, and process 2, which has not learned it, writes it again. */
  private static Explorer torn(LogRivals log) {
    return log.explorer(TearingMemories::under, LogRivals.distinctSessions())
        .expiriesMax(1)
        .after(LogRivals.schedule("p1 p1=m1:10 p2 p2=m1:9"));
  }

  private static LogRivals tearing() {
    return LogRivals.of(1, 4, 1, LogRivals.opens(2, 1));
  }

  /** 2x1, ring 4, window 1: registers tear. */
  @Search
  @Test
  void whatIsTornInPlaceIsMissed() {
    isFound(torn(tearing().broken(LogMutation.OVERWRITE_IN_PLACE)));
  }

  /** The same world is safe with the rule kept. */
  @Search
  @Test
  void whatIsWrittenBesideIsThereWhenItTears() {
    exhausts(torn(tearing()), 6_800);
  }

  /** 2x1, ring 1, window 1: process 2 misses entries, and gets a snapshot. */
  @Search
  @Test
  @Slow
  void sessionsMissingInASnapshotAreMissed() {
    isFound(
        LogRivals.of(1, 1, 1, LogRivals.opens(3, 1))
            .withMessages()
            .withLeads(Leads.ALWAYS, Leads.LATER)
            .broken(LogMutation.FORGET_SESSIONS)
            .explorer(LogRivals.distinctSessions())
            .expiriesMax(1)
            .after(LogRivals.schedule("p1 p1=m1:8")));
  }

  /** Process 2 has asked process 1 about a read, and starts again before the answer comes. */
  private static Explorer restarted(LogRivals log) {
    return log.withMessages()
        .withLeads(Leads.ALWAYS, Leads.LATER)
        .explorer(
            program -> StartsAgain.once(2, program),
            LogRivals.readsAreLinearizable(),
            LogRivals.someRead())
        .expiriesMax(2)
        .after(LogRivals.schedule("p1 p1=m1:7 p2 t2.2 p2>p1 t2"));
  }

  private static LogRivals reading() {
    return LogRivals.of(1, 4, 2, LogRivals.readsBefore());
  }

  /** 2x1, ring 4, window 2: process 2 restarts before its read is answered. */
  @Test
  void anAnswerToTheOneBeforeIsTakenForOnesOwn() {
    isFound(restarted(reading().broken(LogMutation.NUMBER_READS_AGAIN)));
  }

  /** The same world, with one expiry fewer, is safe with the rule kept. */
  @Search
  @Test
  @Nightly
  void whoStartsAgainTakesNoAnswerToTheOneBefore() {
    exhausts(restarted(reading()).expiriesMax(1, 1), 270_000);
  }

  /** Process 1 has decided with memories 1 and 3; then process 2 has taken over memory 2. */
  private static final String DECIDED = "p1 p1=m1:7 p1=m3:6 p1=m1:1 p1=m3:1 p2 p2=m2:7 ";

  /** Process 1 has taken over memories 1 and 3, process 2 memory 2 and the one that came back. */
  private static final String EMPTY = "p1 p1=m1:7 p1=m3:6 p2 p2=m2:7 p2=m4:6";

  /**
   * Three memories, of which process 2 finds the first as it has come back.
   *
   * @param incarnations of the members, as the log's first entry names them; none before that entry
   */
  private static LogRivals losing(Long... incarnations) {
    return LogRivals.of(4, 2, 1, LogRivals.opens(1, 1))
        .withMembers(
            new Configuration(0, ProcessSet.all(2), ProcessSet.all(3), List.of(incarnations)));
  }

  private static Explorer comesBack(LogRivals log, String beginning) {
    return log.explorer(
            ComesBack::under, LogRivals.distinctSessions(), LogRivals.sometimesSeenBy(2))
        .after(LogRivals.schedule(beginning));
  }

  /** 2x3, ring 2, window 1: memory 1 restarts empty after a decision. */
  @Search
  @Test
  @Slow
  void whatAMemoryHasLostIsMissed() {
    LogRivals log = losing(1L, 1L, 1L).broken(LogMutation.CONFUSE_INCARNATIONS);
    isFound(comesBack(log, DECIDED + "p2=m4:6"));
  }

  /** The same world is safe with the rule kept. */
  @Search
  @Test
  @Nightly
  void aMemoryThatHasLostItsContentsIsNoMember() {
    exhausts(comesBack(losing(1L, 1L, 1L), DECIDED), 7_600);
  }

  /** 2x3, ring 2, window 1: memory 1 restarts empty before the first entry. */
  @Search
  @Test
  @Slow
  void aLogThatBeginsWithAMajorityBeginsTwice() {
    isFound(comesBack(losing().broken(LogMutation.BEGIN_WITHOUT_ALL), EMPTY));
  }

  /** The same world is safe with the rule kept. */
  @Search
  @Test
  @Nightly
  void aLogBeginsOnce() {
    exhausts(comesBack(losing(), EMPTY), 23_000);
  }
}
