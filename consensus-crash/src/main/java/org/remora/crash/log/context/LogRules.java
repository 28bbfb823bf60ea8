package org.remora.crash.log.context;

import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicaStatus;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.registers.Quorum;
import org.remora.memory.release.Release;

/**
 * The safety rules of the log, each with the reason why it must hold. The class also has a few
 * rules that keep {@link ReplicaStatus} accurate. During a rolling restart, operators rely on that
 * status to decide when it is safe to restart the next replica or memory. Each {@code LogMutation}
 * breaks exactly one rule, and the checkers must detect the resulting violation.
 */
public class LogRules {
  /** All rules kept. */
  public static final LogRules KEPT = new LogRules();

  /** The release of this replica. A test gives replicas different ones. */
  public Release release() {
    return Release.CURRENT;
  }

  /**
   * The replicas that must support a feature before it is switched on: all. Any other would stop at
   * that entry.
   */
  public ProcessSet awaitedForFeatures(ProcessSet replicas) {
    return replicas;
  }

  /**
   * How many memories must acknowledge an entry, and how many a new leader must acquire: a
   * majority. So each decided entry is in at least one memory that a later leader acquires.
   */
  public int quorum(int memories) {
    return Quorum.majority(memories);
  }

  /**
   * Whether a new leader acquires the permission of a memory before it reads there. If it read
   * first, the old leader could still write after the read, and decide.
   */
  public boolean takesPermissionBeforeReading() {
    return true;
  }

  /**
   * Whether a proposal number found at a memory ends a takeover. A higher number belongs to a rival
   * that has acquired this memory. The rival may have read it before we write, and would not adopt
   * what we decide. An equal number is our own, from a previous run.
   */
  public boolean isOutrun(long found, long proposal) {
    return found >= proposal;
  }

  /**
   * Whether a batch found for an index is preferred to another one: the higher proposal wins. If
   * the two differ, only the batch of the higher proposal can have been decided.
   */
  public boolean isPreferred(long proposal, long toProposal) {
    return proposal > toProposal;
  }

  /**
   * After how many consecutive empty indices a new leader stops reading a ring: the width of the
   * window, because the old leader may have had any of that many entries outstanding. If it stopped
   * at the first empty index, decided entries after it would be lost.
   */
  public int holes(int window) {
    return window;
  }

  /**
   * The index from which empty ones are counted: the highest "from" of any promise at this memory.
   * Entries from there on have no wide gaps. Earlier ones may be missing because the memory had
   * fallen behind.
   */
  public long countHolesFrom(long first, long highestFrom) {
    return Math.max(first, highestFrom);
  }

  /**
   * Whether an index found at a memory shows that this process is behind. The entries that it
   * misses may be overwritten already, and it must not mistake their positions for empty ones.
   */
  public boolean isBehind(long found, long decided, int reach) {
    return found > decided + reach;
  }

  /**
   * Whether a claim made in term {@code claimed} covers an entry of {@code proposal}; see {@code
   * CommitTracker}.
   */
  public boolean mayTrustClaim(long claimed, long proposal) {
    return proposal >= claimed;
  }

  /**
   * Which of an index's two registers to write at a memory that holds the index already: not the
   * one with the newest content. That content may be decided. It would be missing during the write,
   * and lost if a revocation interrupts the write.
   *
   * @param newest the register with the newest content, 0 or 1
   */
  public int registerBeside(int newest) {
    return 1 - newest;
  }

  /**
   * Whether the first operation of a term at a memory waits until all operations of this process's
   * earlier term there have ended. Otherwise an old write could take effect under the new
   * permission, and overwrite a newer, acknowledged entry.
   */
  public boolean awaitsStragglers() {
    return true;
  }

  /**
   * How far the leader may write ahead at a memory: only to indices below the lowest unacknowledged
   * one plus this number. A new leader stops reading after that many empty indices.
   */
  public int windowAt(int window) {
    return window;
  }

  /**
   * The highest index that the leader may write: one window above the decided entries. So at most a
   * window of entries is undecided when the leader changes, and only decided entries are
   * overwritten in the ring.
   */
  public long limit(long decided, int window) {
    return decided + window;
  }

  /**
   * Whether a leader that skips entries at a memory records this in its slot there, and waits for
   * the acknowledgement, before it writes later entries. Otherwise a new leader stops reading
   * before the entries after the gap.
   */
  public boolean announcesGaps() {
    return true;
  }

  /**
   * Whether a read waits until a majority of the memories has confirmed, after the read was
   * invoked, that the leader still holds their permission. Otherwise another leader may have
   * decided entries since.
   */
  public boolean probes() {
    return true;
  }

  /**
   * Whether a read waits until the adopted entries are decided. Some of them may have been decided,
   * and answered, in an earlier term.
   */
  public boolean readsAwaitAdopted() {
    return true;
  }

  /**
   * Whether a session's command is skipped if it was applied before. Commands are sent again
   * whenever their outcome is unknown.
   */
  public boolean deduplicates() {
    return true;
  }

  /**
   * Whether a command is skipped while an earlier one of its session is missing. After a change of
   * the leader, an older write could otherwise replace a newer one.
   */
  public boolean keepsOrder() {
    return true;
  }

  /**
   * Whether a command that failed is skipped, too, when it is sent again. Its sender was told that
   * it has no effect; on a later state it could have one.
   */
  public boolean keepsFailures() {
    return true;
  }

  /**
   * Whether a replica stops if it differs from the majority. It would answer from a wrong state.
   */
  public boolean leavesIfAlone() {
    return true;
  }

  /**
   * Whether an exception of the user's snapshot ends only the transfer for which it was made.
   * Otherwise a replica that is behind would end the process of the replica that it asks, and then
   * that of the next one.
   */
  public boolean containsSnapshotFailures() {
    return true;
  }

  /**
   * Whether an exception of the user's {@code apply} becomes the answer to its command. The command
   * is decided, so otherwise it would end every replica, and again after each restart.
   */
  public boolean containsApplyFailures() {
    return true;
  }

  /**
   * Whether an exception of the user's {@code query} fails only its read. Otherwise a client that
   * repeats its question at one replica after the other would end them all.
   */
  public boolean containsQueryFailures() {
    return true;
  }

  /**
   * Whether an exception of a listener is only logged. All replicas report the same changes of
   * leaders and members, so otherwise one faulty listener would end them all.
   */
  public boolean containsListenerFailures() {
    return true;
  }

  /**
   * Whether snapshots include the sessions. A replica that starts from a snapshot must know which
   * commands were applied.
   */
  public boolean snapshotsSessions() {
    return true;
  }

  /**
   * Whether a change of membership ends the term. The entries after it are decided by another
   * majority, which this term has not acquired.
   */
  public boolean endsTermWithMembership() {
    return true;
  }

  /**
   * The highest number of a memory that a change of membership can add, where this replica's own
   * settings list {@code listed} memories. It must not depend on them: settings are changed on one
   * machine after the other. If one replica took a change for impossible that another one applies,
   * there would be two memberships, and a majority of each would decide.
   */
  public int memoriesMax(int listed) {
    return Integer.MAX_VALUE;
  }

  /**
   * Whether a leader records in the log's first region that the log has moved to another one.
   * Otherwise a process without any state would begin a second log there, once the memories have
   * lost their contents.
   */
  public boolean tellsOfNewRegion() {
    return true;
  }

  /**
   * Whether only the incarnation that the log names is a member. Another one has nothing of what
   * the member has acknowledged.
   */
  public boolean tellsIncarnationsApart() {
    return true;
  }

  /**
   * Whether a replica checks, after each new connection to a memory, that the memory still has what
   * it had shown before. A memory that went back lacks decided entries, so a majority that includes
   * it need not have them.
   */
  public boolean checksRestartedMemories() {
    return true;
  }

  /**
   * Whether a replica makes the host retire an incarnation that went back. Otherwise a later
   * leader, which never saw the lost contents, would count that memory.
   */
  public boolean retiresMemories() {
    return true;
  }

  /**
   * Whether a memory that was added becomes a member only once it is filled ({@code
   * JoiningMemories}). Otherwise one that is down enlarges the majority, and may stop the log.
   */
  public boolean fillsJoiningMemories() {
    return true;
  }

  /**
   * Whether the acknowledgements of a memory count while it is being filled. They must not: later
   * leaders read a majority of the members only.
   */
  public boolean countsJoiningMemories() {
    return false;
  }

  /**
   * Whether a change of the members is refused if too few of the remaining ones answer ({@code
   * ChangeGuard}). Otherwise the log stops, and cannot decide the entry that undoes the change.
   */
  public boolean guardsChanges() {
    return true;
  }

  /**
   * Whether addresses replace the present ones. Two changes of the same version know nothing of
   * each other, so the second would undo the first.
   */
  public boolean isNewerAddresses(long version, long present) {
    return version > present;
  }

  /** Whether a snapshot has the addresses. Otherwise its receiver calls replaced machines. */
  public boolean snapshotsAddresses() {
    return true;
  }

  /**
   * Whether a process that has found nothing in a majority of the memories reads all of them before
   * it begins the log. This applies where memories can lose their contents: the majority may
   * consist of one that has lost them and others that never had any.
   */
  public boolean beginsWithAll() {
    return true;
  }

  /**
   * Whether a process does not begin a log by itself if it knows of processes that were added to
   * one ({@code QuorumLossRecovery.mayBegin}).
   */
  public boolean growsOnce() {
    return true;
  }

  /**
   * Whether a replica does not found a log if it knows of one ({@code Founding}). The group would
   * have two logs, and each would deny the other's commands.
   */
  public boolean foundsOnce() {
    return true;
  }

  /**
   * Whether a replica ignores replicas of another log, and stops if they are most of its group. It
   * would otherwise apply their entries to a state that they were not made for.
   */
  public boolean refusesOtherLogs() {
    return true;
  }

  /**
   * Whether a replica stops if its history differs from that of the others ({@code
   * HistoryComparison}). It would otherwise give other answers than they do, for good.
   */
  public boolean comparesHistories() {
    return true;
  }

  /**
   * Whether a fetched snapshot deletes only a history that was found equal to its sender's. Any
   * other history may hold acknowledged commands that all other members have lost.
   */
  public boolean comparesBeforeInstalling() {
    return comparesHistories();
  }

  /**
   * Whether a replica holds back its answers and its history while that differs from another one,
   * and no majority agrees. It may lack answered commands, and a copy would vote for its history.
   */
  public boolean waitsAtTie() {
    return comparesBeforeInstalling();
  }

  /**
   * Whether all replicas are asked before the log goes on after the loss of a majority of the
   * memories. A replica that is not asked may have answered a command that no other one knows.
   */
  public boolean foundsWithAll() {
    return true;
  }

  /**
   * Whether a leader may overwrite an old entry, given how far its archive reaches. If all replicas
   * ended now, the memories would hold only the entries that are not overwritten. So the archive
   * must reach up to the first of them.
   */
  public boolean mayReuseRing(long next, long kept, int reach) {
    return next - kept <= reach;
  }

  /**
   * How many stores must have an entry before it is overwritten, under {@link
   * LogSettings.KeptBy#MAJORITY}. A memory acknowledges entries even if the replica on its machine
   * is far behind. With fewer stores, a minority of the machines could hold the only copies.
   */
  public int stores(int replicas) {
    return Quorum.majority(replicas);
  }

  /**
   * Whether a change of the members waits until enough of the remaining stores have all earlier
   * entries. Those entries were placed for the former members: a member that leaves may have one of
   * only two copies.
   */
  public boolean storesBeforeChanges() {
    return true;
  }

  /**
   * Whether a replica that knows no leader asks for it. A leader sends notices only when something
   * is decided. So a replica that restarts while nobody appends would never be ready, and a rolling
   * restart that waits for it would never go on.
   */
  public boolean seeksLeader() {
    return true;
  }

  /**
   * Whether a memory counts as complete in a status only if it has answered since the status was
   * asked for. Otherwise a memory that has just crashed counts as complete until its silence is
   * noticed. An operator who restarts the next one meanwhile takes away the majority.
   */
  public boolean asksMemories() {
    return true;
  }

  /**
   * Whether the terms after a resize, or after the loss of most memories, begin above all earlier
   * ones. These memories hold no promises, so a restarted replica would count from the beginning.
   * Its fencing token would then be refused, and that of a replaced leader accepted.
   */
  public boolean raisesTerms() {
    return true;
  }

  /**
   * Whether listeners are not notified of a term that has adopted or queued an entry that ends it.
   * Its leader may hold only memories that the log has left, so its number proves nothing.
   */
  public boolean hidesTransitionalTerms() {
    return true;
  }

  /**
   * The random number after which a replica numbers the reads that it asks the leader about. An
   * answer to a read of the previous run may still arrive. Its index is too low for a newer read,
   * so it must not carry the number of one.
   */
  public long readsBegin(ProcessContext process) {
    return process.nonceBelow(Long.MAX_VALUE / 2);
  }

  /**
   * Whether a replica that differs from another waits for a majority. Either may be wrong, and a
   * copy of its state would vote for it.
   */
  public boolean waitsInDispute() {
    return true;
  }

  /**
   * Whether a fetched state and its source have one vote together, until a comparison confirms the
   * copy. Otherwise one wrong replica and its copy could outvote the right one.
   */
  public boolean countsCopiesOnce() {
    return true;
  }

  /** Whether a replay must give the stored outcomes. Clients have acted on those. */
  public boolean checksReplay() {
    return true;
  }

  /**
   * Whether a replica that is to follow the others fetches their state. The entries have led it to
   * another state before.
   */
  public boolean followsBySnapshot() {
    return true;
  }
}
