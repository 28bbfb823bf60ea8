package org.remora.tests.explore;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.BroadcastWorld;
import org.remora.checking.CheapQuorumWorld;
import org.remora.checking.LinksWorld;
import org.remora.checking.byzantine.Mutation;
import org.remora.memory.RegionTable;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Exhaustive;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores the broadcast and Cheap Quorum against an adversary that may take any of its steps at
 * any time. Each exhausted world has a lower bound on its states, so that a loss of coverage fails.
 *
 * <p>The correct processes poll as often as they like, and any timer may expire at any time. The
 * space is still finite, because a poll that finds nothing new leads back to the same state. The
 * receivers of a broadcast poll only its sender; polling three would multiply the states.
 *
 * <p>Totality is checked from every state with a delivery, in rounds in which everything arrives
 * and the adversary shows only ⊥. Against an adversary that stays active, every read in those
 * rounds may return anything that it may show. No choice may then lead back to a state in which
 * some process has not delivered.
 *
 * <p>Other fair schedules would need a search for a cycle in which everything due happens. Such
 * cycles consist of polls that find nothing, which the reduction leaves out. The proof needs no
 * schedule: the L2 of a correct process is in a region that no other process can write, and {@code
 * Broadcast.adopt} looks for an L2 before anything else.
 *
 * <p>In Cheap Quorum, decisions must agree, and there are never proofs for two values. After a
 * follower has decided, every abort carries that value with a proof of unanimity. After a correct
 * leader has, it carries at least the leader's signature. Some executions must abort and some must
 * decide; with several correct processes, one must decide while another aborts.
 */
@Slow
class ByzantineExplorationTest {
  /**
   * Agreement and totality of the broadcast in 3x1, with a Byzantine sender. A brief look is a poll
   * of the sender's region only.
   */
  @Search
  @ParameterizedTest(name = "{0} brief looks")
  @CsvSource({"0, 920", "1, 1100"})
  void theBroadcastIsSafeAndTotalInEveryExecution(int briefLooks, long statesAbove) {
    exhausted(broadcast(3, 1, null).briefLooks(briefLooks).explorer(), statesAbove);
  }

  /** Broadcast 3x1 is total, whatever the sender shows after a delivery. */
  @Search
  @Test
  void theBroadcastIsTotalWhateverTheSenderDoes() {
    exhausted(broadcast(3, 1, null).active().explorer(), 920);
  }

  /** Broadcast 3x1 with a sender that stays active: totality fails. */
  @Search
  @Test
  void deliveringWithoutL2IsFoundWhateverTheSenderDoes() {
    isFound(broadcast(3, 1, Mutation.DELIVER_WITHOUT_L2).active().explorer(), "totality");
  }

  /** Broadcast 3x1: two signatures over one message make nobody guilty. */
  @Search
  @Test
  void whoSignsTwiceIsNotFoundGuilty() {
    exhausted(broadcast(3, 1, null).signsTwice().explorer(), 930);
  }

  /** Broadcast 3x1: a correct sender is found guilty. */
  @Search
  @Test
  void comparingSignaturesIsFound() {
    isFound(
        broadcast(3, 1, Mutation.COMPARE_SIGNATURES).signsTwice().explorer(),
        "a correct sender was reported as Byzantine");
  }

  /** Trusted links 3x1: a lie about the history is not received, an honest message is. */
  @Search
  @Test
  void linksAreSafeInEveryExecution() {
    exhausted(new LinksWorld(1, null).history(), 1_400);
  }

  /** Adoption in Preferential Paxos 3x1: no priority without evidence counts. */
  @Search
  @Test
  void noPriorityWithoutEvidenceCountsInAnyExecution() {
    exhausted(new LinksWorld(1, null).preference(), 6_700);
  }

  /** Cheap Quorum 2x1: a process that has decided aborts too, if any does. */
  @Search
  @Test
  void whoHasDecidedServesInEveryExecution() {
    exhausted(new CheapQuorumWorld(2, 1, 0, null).serving().explorer(), 12_000);
  }

  /** Cheap Quorum 2x1 is safe with correct processes. */
  @Search
  @Test
  void cheapQuorumIsSafeInEveryExecutionOfTheCorrect() {
    exhausted(cheapQuorum(2, 1, 0, null), 12_000);
  }

  /** Cheap Quorum 2x1 is safe with a Byzantine leader. */
  @Test
  void oneFollowerIsSafeInEveryExecutionWithAByzantineLeader() {
    exhausted(cheapQuorum(2, 1, 1, null), 290);
  }

  /** Cheap Quorum 3x1 is safe with a Byzantine leader. */
  @Search
  @Test
  void followersAreSafeInEveryExecutionWithAByzantineLeader() {
    exhausted(cheapQuorum(3, 1, 1, null), 81_000);
  }

  /** Cheap Quorum 3x3 with a Byzantine leader is safe for 26 events. */
  @Search
  @Test
  void threeMemoriesAreSafeForTwentySixEvents() {
    threeMemoriesAreSafe(26, 66_000);
  }

  /** Cheap Quorum 3x3 with a Byzantine leader is safe for 48 events. */
  @Exhaustive
  @Test
  void threeMemoriesAreSafeForFortyEightEvents() {
    threeMemoriesAreSafe(48, 7_500_000);
  }

  /** Too early for a decision, but the fast path is left with either value: see VERIFICATION.md. */
  private static void threeMemoriesAreSafe(int events, long statesAbove) {
    Report report = cheapQuorum(3, 3, 1, null).depthMax(events).bytesMax(8L << 30).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.neverSeen())
        .doesNotContain(
            "a process aborts the fast path",
            "two processes abort the fast path and pass different values to the backup");
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  /** Broadcast 3x1: agreement fails. */
  @Search
  @Test
  void copyingAfterLookingIsFound() {
    isFound(broadcast(3, 1, Mutation.COPY_AFTER_LOOKING).explorer(), "agreement");
  }

  /** Broadcast 3x1: totality fails. */
  @Test
  void deliveringWithoutL2IsFound() {
    isFound(broadcast(3, 1, Mutation.DELIVER_WITHOUT_L2).explorer(), "totality");
  }

  /** Trusted links 3x1: two correct processes receive different values. */
  @Search
  @Test
  void anUncheckedHistoryIsFound() {
    isFound(new LinksWorld(1, Mutation.HISTORY_UNCHECKED).history(), "agreement");
  }

  /** Adoption 3x1: a priority without evidence counts. */
  @Test
  void aBelievedPriorityIsFound() {
    isFound(
        new LinksWorld(1, Mutation.BELIEVE_PRIORITY).preference(),
        "a priority without evidence is ignored");
  }

  /** Broadcast 3x1 in which a correct process sends too: agreement fails. */
  @Search
  @Test
  void signingWithoutDomainIsFound() {
    isFound(broadcast(3, 1, Mutation.SIGN_WITHOUT_DOMAIN).othersSend().explorer(), "agreement");
  }

  /** Broadcast 4x1 with two Byzantine: their L1 alone make an L2. */
  @Search
  @Test
  void tooFewProcessesAreFound() {
    isFound(broadcast(4, 2, Mutation.TOO_FEW_PROCESSES).explorer(), "agreement");
  }

  /** Cheap Quorum 2x1: with these mutations an abort lacks the decision. */
  @ParameterizedTest
  @CsvSource({"PANIC_WITHOUT_REVOKING", "READ_BEFORE_REVOKING"})
  void aBrokenRevocationIsFound(Mutation mutation) {
    isFound(cheapQuorum(2, 1, 0, mutation), "every abort carries the decision");
  }

  /** Cheap Quorum 2x1 where nobody can revoke: nobody aborts, and the decision stands. */
  @Test
  void aMemoryThatRefusesToRevokeIsNoAnswer() {
    Report report = new CheapQuorumWorld(2, 1, 0, null).refusing().explorer().run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen())
        .containsExactly(
            "a process aborts the fast path",
            "one process decides on the fast path while another aborts");
  }

  /** Cheap Quorum 2x1 where nobody can revoke: an abort lacks the decision. */
  @Test
  void countingRefusalsIsFound() {
    isFound(
        new CheapQuorumWorld(2, 1, 0, Mutation.COUNT_REFUSALS).refusing().explorer(),
        "every abort carries the decision");
  }

  /** Broadcast 3x1 in its second run: signatures of the first are worthless. */
  @Search
  @Test
  void theBroadcastIsSafeInItsSecondRun() {
    exhausted(broadcast(3, 1, null).secondRun().explorer(), 920);
  }

  /** Broadcast 3x1 in its second run: agreement fails. */
  @Test
  void signingWithoutRunIsFound() {
    isFound(broadcast(3, 1, Mutation.SIGN_WITHOUT_RUN).secondRun().explorer(), "agreement");
  }

  /** Cheap Quorum 2x1: the follower aborts, and the leader never does. */
  @Test
  void aDecidedProcessThatStopsServingIsFound() {
    isFound(
        new CheapQuorumWorld(2, 1, 0, Mutation.STOP_SERVING).serving().explorer(),
        "a process that has decided goes on serving");
  }

  /** Cheap Quorum 3x1, Byzantine leader: an abort lacks the decision. */
  @Test
  void unanimityOfAllButOneIsFound() {
    isFound(
        cheapQuorum(3, 1, 1, Mutation.UNANIMITY_OF_ALL_BUT_ONE),
        "every abort carries the decision");
  }

  /**
   * Cheap Quorum 2x1 fails if the memory ignores permissions.
   *
   * <p>That is the lower bound: no consensus over static permissions is 2-deciding [ABGMZ19,
   * section 6].
   */
  @Test
  void aMemoryThatIgnoresPermissionsIsFound() {
    isFound(
        cheapQuorum(2, 1, 0, null).enforcement(RegionTable.Enforcement.IGNORED),
        "every abort carries the decision");
  }

  private static BroadcastWorld broadcast(int processes, int faults, @Nullable Mutation mutation) {
    return new BroadcastWorld(processes, faults, 1, mutation);
  }

  private static Explorer cheapQuorum(
      int processes, int memories, int byzantine, @Nullable Mutation mutation) {
    return new CheapQuorumWorld(processes, memories, byzantine, mutation).explorer();
  }

  private static void exhausted(Explorer explorer, long statesAbove) {
    Report report = explorer.run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.states()).isGreaterThan(statesAbove);
  }

  private static void isFound(Explorer explorer, String property) {
    Counterexample found = explorer.run().violation().orElseThrow();
    assertThat(found.property()).endsWith(property);
    assertThat(explorer.replay(found.schedule())).isEqualTo(found);
  }
}
