package org.remora.tests.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.Rivals;
import org.remora.checking.crash.Mutation;
import org.remora.crash.CrashAlgorithm;
import org.remora.memory.RegionTable;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Exhaustive;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores the algorithms for crash faults with two proposers that both lead. Each exhausted world
 * has a lower bound on its states, so that a loss of coverage fails.
 */
class CrashExplorationTest {
  /** Every execution is safe, with these retries of processes 1 and 2. */
  @Search
  @ParameterizedTest(name = "{0} {1}x{2}, {3} and {4} retries")
  @CsvSource({
    "PAXOS, 2, 0, 0, 0, 99",
    "PAXOS, 2, 0, 1, 1, 14000",
    "PAXOS, 3, 0, 0, 0, 8200",
    "DISK_PAXOS, 2, 1, 1, 1, 370",
    "DISK_PAXOS, 2, 2, 1, 1, 18000",
    "DISK_PAXOS, 2, 3, 0, 0, 7400",
    "PROTECTED_MEMORY_PAXOS, 2, 1, 1, 1, 220",
    "PROTECTED_MEMORY_PAXOS, 2, 2, 1, 1, 32000",
    "PROTECTED_MEMORY_PAXOS, 2, 3, 0, 0, 410",
    "ALIGNED_PAXOS, 2, 1, 0, 0, 4900",
    "ALIGNED_PAXOS, 2, 2, 0, 0, 11000",
  })
  void isSafeInEveryExecution(
      CrashAlgorithm algorithm,
      int processes,
      int memories,
      int retries1,
      int retries2,
      long statesAbove) {
    Report report =
        Rivals.explorer(algorithm, processes, memories, null)
            .expiriesMax(1, retries1)
            .expiriesMax(2, retries2)
            .run();
    check(report);
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /** Every execution of these larger worlds is safe. */
  @Search
  @ParameterizedTest(name = "{0} {1}x{2}, {3} and {4} retries")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, 2, 3, 1, 0, 210000",
    "DISK_PAXOS, 2, 3, 1, 0, 1100000",
  })
  @Slow
  void isSafeInEveryExecutionOfLargerWorlds(
      CrashAlgorithm algorithm,
      int processes,
      int memories,
      int retries1,
      int retries2,
      long statesAbove) {
    isSafeInEveryExecution(algorithm, processes, memories, retries1, retries2, statesAbove);
  }

  /** Every execution of 2x3 with one retry of each process is safe. They take up to 4 GB. */
  @Exhaustive
  @ParameterizedTest(name = "{0}")
  @CsvSource({"PROTECTED_MEMORY_PAXOS, 22000000", "DISK_PAXOS, 67000000"})
  void isSafeInEveryExecutionOfTheLargestWorlds(CrashAlgorithm algorithm, long statesAbove) {
    Report report = Rivals.explorer(algorithm, 2, 3, null).expiriesMax(1).bytesMax(6L << 30).run();
    check(report);
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /** Crashes as events of their own find nothing that executions without them do not have. */
  @Search
  @ParameterizedTest(name = "{0} {1}x{2}")
  @CsvSource({
    "DISK_PAXOS, 2, 2, 1, 1, 4900",
    "PROTECTED_MEMORY_PAXOS, 2, 3, 1, 1, 61000",
    "PAXOS, 3, 0, 1, 0, 240000",
  })
  @Slow
  void isSafeWithCrashesAsEvents(
      CrashAlgorithm algorithm,
      int processes,
      int memories,
      int processCrashes,
      int memoryCrashes,
      long statesAbove) {
    Report report =
        Rivals.explorer(algorithm, processes, memories, null)
            .crashesMax(processCrashes, memoryCrashes)
            .run();
    check(report);
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /** Safe if one process restarts without its state, at any step. No retries. */
  @Search
  @ParameterizedTest(name = "{0} {1}x{2}, process {3} restarts")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, 2, 1, 1, 850",
    "PROTECTED_MEMORY_PAXOS, 2, 1, 2, 230",
    "PROTECTED_MEMORY_PAXOS, 2, 2, 1, 19000",
    "PROTECTED_MEMORY_PAXOS, 2, 2, 2, 1600",
    "DISK_PAXOS, 2, 1, 1, 680",
    "DISK_PAXOS, 2, 1, 2, 590",
    "DISK_PAXOS, 2, 2, 1, 7800",
    "DISK_PAXOS, 2, 2, 2, 7700",
  })
  void isSafeWithARestart(
      CrashAlgorithm algorithm, int processes, int memories, int restarting, long statesAbove) {
    Report report =
        Rivals.explorer(algorithm, processes, memories, null)
            .restarts(restarting)
            .bytesMax(6L << 30)
            .run();
    check(report);
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /** Safe in 2x3 if one process restarts. No retries. */
  @Exhaustive
  @ParameterizedTest(name = "{0} 2x3, process {1} restarts")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, 1, 2000000",
    "PROTECTED_MEMORY_PAXOS, 2, 79000",
    "DISK_PAXOS, 1, 3400000",
    "DISK_PAXOS, 2, 3400000",
  })
  void isSafeWithARestartOverThreeMemories(
      CrashAlgorithm algorithm, int restarting, long statesAbove) {
    isSafeWithARestart(algorithm, 2, 3, restarting, statesAbove);
  }

  /** Safe with two processes if the earlier run of one stays active until the new one fences it. */
  @Search
  @ParameterizedTest(name = "{0} 2x{1}, process {2} is replaced")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, 1, 1, 810",
    "PROTECTED_MEMORY_PAXOS, 1, 2, 460",
    "PROTECTED_MEMORY_PAXOS, 2, 1, 20000",
    "PROTECTED_MEMORY_PAXOS, 2, 2, 7500",
    "DISK_PAXOS, 1, 1, 1200",
    "DISK_PAXOS, 1, 2, 1100",
    "DISK_PAXOS, 2, 1, 32000",
    "DISK_PAXOS, 2, 2, 30000",
    "PAXOS, 0, 1, 21000",
  })
  @Slow
  void isSafeBesideAnEarlierRun(
      CrashAlgorithm algorithm, int memories, int replaced, long statesAbove) {
    Report report =
        Rivals.explorer(algorithm, 2, memories, null).replaces(replaced).bytesMax(6L << 30).run();
    check(report);
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /** Protected Memory Paxos 2x3 is safe beside an earlier run of process 2. */
  @Exhaustive
  @Test
  void isSafeBesideAnEarlierRunOverThreeMemories() {
    isSafeBesideAnEarlierRun(CrashAlgorithm.PROTECTED_MEMORY_PAXOS, 3, 2, 700_000);
  }

  /** Decisions differ in 2x1 if the earlier run is not fenced. */
  @ParameterizedTest(name = "{0}, process {1} is replaced")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, 1",
    "PROTECTED_MEMORY_PAXOS, 2",
    "DISK_PAXOS, 1",
    "DISK_PAXOS, 2"
  })
  void anEarlierRunThatIsNotFencedIsFound(CrashAlgorithm algorithm, int replaced) {
    isFound(Rivals.explorer(algorithm, 2, 1, null).replaces(replaced).unfenced());
  }

  /** Decisions differ with these mutations if process 1 of two restarts. */
  @Search
  @ParameterizedTest(name = "{0} {1} 2x{2}")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, SKIP_PHASE_1_AGAIN, 1",
    "PROTECTED_MEMORY_PAXOS, FORGET_EARLIER_RUNS, 1",
    "PROTECTED_MEMORY_PAXOS, REUSE_PROPOSALS, 3",
    "DISK_PAXOS, SKIP_PHASE_1_AGAIN, 1",
    "DISK_PAXOS, FORGET_EARLIER_RUNS, 1",
    "DISK_PAXOS, REUSE_PROPOSALS, 3",
  })
  void aMutationIsFoundWithARestart(CrashAlgorithm algorithm, Mutation mutation, int memories) {
    isFound(Rivals.explorer(algorithm, 2, memories, mutation).restarts(1));
  }

  /** Decisions differ with these mutations. */
  @ParameterizedTest(name = "{0} {1} {2}x{3}, {4} retries")
  @CsvSource({
    "PAXOS, SKIP_PHASE_1, 2, 0, 1",
    "PAXOS, DECIDE_ON_MINORITY, 2, 0, 0",
    "PAXOS, KEEP_OWN_VALUE, 2, 0, 0",
    "DISK_PAXOS, SKIP_PHASE_1, 2, 1, 1",
    "DISK_PAXOS, DECIDE_ON_MINORITY, 2, 2, 0",
    "DISK_PAXOS, IGNORE_HIGHER_PROPOSAL, 2, 1, 0",
    "DISK_PAXOS, KEEP_OWN_VALUE, 2, 1, 0",
    "DISK_PAXOS, SKIP_FINAL_READ, 2, 1, 0",
    "PROTECTED_MEMORY_PAXOS, SKIP_PHASE_1, 2, 3, 1",
    "PROTECTED_MEMORY_PAXOS, DECIDE_ON_MINORITY, 2, 2, 0",
    "PROTECTED_MEMORY_PAXOS, KEEP_OWN_VALUE, 2, 1, 0",
    "PROTECTED_MEMORY_PAXOS, READ_BEFORE_PERMISSION, 2, 1, 0",
    "PROTECTED_MEMORY_PAXOS, ACCEPT_UNPREPARED, 2, 1, 1",
    "ALIGNED_PAXOS, SKIP_PHASE_1, 2, 0, 1",
    "ALIGNED_PAXOS, DECIDE_ON_MINORITY, 2, 0, 0",
    "ALIGNED_PAXOS, KEEP_OWN_VALUE, 2, 0, 0",
    "ALIGNED_PAXOS, READ_BEFORE_PERMISSION, 2, 1, 0",
  })
  void aMutationIsFound(
      CrashAlgorithm algorithm, Mutation mutation, int processes, int memories, int retries) {
    isFound(Rivals.explorer(algorithm, processes, memories, mutation).expiriesMax(retries));
  }

  /**
   * These mutations lie too deep for a search from the start, and are found from a prefix.
   *
   * <ul>
   *   <li>Protected Memory Paxos, process 1 crashed: process 2 has promised at memory 1 and 2, and
   *       3 has read memories 1 and 3 under a higher number.
   *   <li>Aligned Paxos, a promise ignored: process 2 has ended phase 1 at itself and the memory
   *       under 7; process 1, under 4, has ended it at the same memory, and written there.
   *   <li>Disk Paxos: process 2 has decided at memories 1 and 3, with its first write to memory 3
   *       in flight.
   * </ul>
   */
  @Search
  @ParameterizedTest(name = "{0} {1} {2}x{3}, {5} and {6} retries")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, IGNORE_HIGHER_PROPOSAL, 3, 3, 1, 0, 1, p2 p3 p2>m1 m1>p2 p2>m2 m2>p2"
        + " p2>m1 p2>m2 m2>p2 p2>m2 m2>p2 p3>m1 m1>p3 p3>m3 m3>p3 p3>m1 m1>p3 p3>m3 m3>p3 p2>m3"
        + " m3>p2 p2>m3 m3>p2 p2>m3 m3>p2",
    "ALIGNED_PAXOS, IGNORE_HIGHER_PROPOSAL, 2, 1, 0, 1, 1, p1 p2 p2>m1 m1>p2 p1>m1 m1>p1 t1.1 p1>p1"
        + " p2>p1 p1>p2.2 t2.1 p2>m1 m1>p2 p2>m1 m1>p2 p2>m1 m1>p2 p2>m1 m1>p2 p2>p2.1 p2>p2.1"
        + " p1>m1 m1>p1 p1>m1 m1>p1 p1>m1 m1>p1 p1>p1 p1>m1 m1>p1",
    "DISK_PAXOS, FORGET_STRAGGLERS, 2, 3, 0, 1, 0, p1 p2 p2>m1 m1>p2 p2>m1 m1>p2 p2>m2 m2>p2 p2>m2"
        + " m2>p2 p2>m1 m1>p2 p2>m1 m1>p2 p2>m3.1 m3>p2 p2>m3 m3>p2",
  })
  void aMutationIsFoundAfterABeginning(
      CrashAlgorithm algorithm,
      Mutation mutation,
      int processes,
      int memories,
      int crashed,
      int retriesFirst,
      int retriesSecond,
      String beginning) {
    isFound(
        Rivals.explorer(
                algorithm, processes, memories, crashed == 0 ? Set.of() : Set.of(crashed), mutation)
            .expiriesMax(crashed + 1, retriesFirst)
            .expiriesMax(crashed + 2, retriesSecond)
            .after(beginning));
  }

  /** A beginning leaves out what does not follow it, and nothing else. */
  @Test
  void aBeginningIsExploredToItsEnd() {
    Report report =
        Rivals.explorer(CrashAlgorithm.DISK_PAXOS, 2, 1, null)
            .expiriesMax(1)
            .after("p1 p2 p2>m1 m1>p2 p2>m1 m1>p2")
            .run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.states()).isLessThan(516);
  }

  /** Aligned Paxos 2x1, one retry of process 1. */
  @Search
  @Test
  void memoriesUnpreparedAreFound() {
    isFound(
        Rivals.explorer(CrashAlgorithm.ALIGNED_PAXOS, 2, 1, Mutation.ACCEPT_UNPREPARED)
            .expiriesMax(1, 1));
  }

  /** Protected Memory Paxos 3x3, process 1 crashed, one retry of process 3. */
  @Search
  @Test
  void anIgnoredPromiseIsFound() {
    isFound(
        Rivals.explorer(
                CrashAlgorithm.PROTECTED_MEMORY_PAXOS,
                3,
                3,
                Set.of(1),
                Mutation.IGNORE_HIGHER_PROPOSAL)
            .expiriesMax(3, 1));
  }

  /**
   * Rules that no execution of these worlds needs: nothing is violated, and the space is exhausted.
   * Why, and from which size on they are needed, stands in VERIFICATION.md.
   */
  @Search
  @ParameterizedTest(name = "{0} {1} {2}x{3}, {4} retries")
  @CsvSource({
    "PROTECTED_MEMORY_PAXOS, IGNORE_HIGHER_PROPOSAL, 2, 1, 1, 250",
    "PROTECTED_MEMORY_PAXOS, IGNORE_HIGHER_PROPOSAL, 2, 2, 1, 36000",
    "ALIGNED_PAXOS, IGNORE_HIGHER_PROPOSAL, 2, 1, 0, 4900",
    "ALIGNED_PAXOS, ACCEPT_UNPREPARED, 2, 1, 0, 8600",
  })
  void aMutationIsHarmlessInASmallWorld(
      CrashAlgorithm algorithm,
      Mutation mutation,
      int processes,
      int memories,
      int retries,
      long statesAbove) {
    Report report =
        Rivals.explorer(algorithm, processes, memories, mutation).expiriesMax(retries).run();
    check(report);
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /**
   * Decisions differ in 2x1 if the memory ignores permissions. That is the lower bound: no
   * consensus over static permissions is 2-deciding [ABGMZ19, section 6].
   */
  @ParameterizedTest
  @CsvSource({"PROTECTED_MEMORY_PAXOS", "ALIGNED_PAXOS"})
  void aMemoryThatIgnoresPermissionsIsFound(CrashAlgorithm algorithm) {
    isFound(Rivals.explorer(algorithm, 2, 1, null).enforcement(RegionTable.Enforcement.IGNORED));
  }

  @Test
  void aViolationIsTheSameEachTimeWithOneWorker() {
    String first = violation().schedule();
    assertThat(violation().schedule()).isEqualTo(first);
    assertThat(first)
        .isEqualTo("p1 p2 p1>m1 m1>p1 p2>m1 m1>p2 p2>m1 m1>p2 p2>m1 m1>p2 p2>m1 m1>p2");
  }

  private static Counterexample violation() {
    return Rivals.explorer(CrashAlgorithm.PROTECTED_MEMORY_PAXOS, 2, 1, Mutation.KEEP_OWN_VALUE)
        .workers(1)
        .run()
        .violation()
        .orElseThrow();
  }

  private static void isFound(Explorer explorer) {
    Counterexample found = explorer.run().violation().orElseThrow();
    assertThat(found.property()).isEqualTo("agreement");
    assertThat(explorer.replay(found.schedule())).isEqualTo(found);
    assertThat(
            found.trace().stream()
                .map(event -> event.text())
                .filter(text -> text.startsWith("decides v"))
                .distinct())
        .hasSizeGreaterThan(1);
  }

  private static void check(Report report) {
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
  }
}
