package org.remora.crash.log.catchup;

import java.util.Iterator;
import org.remora.crash.internal.Proposals;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.Memories;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.SnapshotCodec;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;

/**
 * Learns the decided entries while this replica has no term, and serves other replicas that are
 * behind. The {@link Follower} reads entries from a memory. If they are not there, a {@link
 * Transfer} fetches them, or a snapshot, from another replica.
 */
public final class CatchUp implements Follower.Owner, Transfer.Owner {
  /** The replica, as far as this part needs it. */
  public interface Owner {
    /** As {@link Follower.Owner#holdsFollower}. */
    boolean holdsFollower();

    /** Continues a resize, or the recovery after a loss. To be called regularly. */
    void continueChanges();

    /** Looks for the leader if none is known. To be called regularly. */
    void seekLeader();

    /** Whether a replica's snapshot with this encoded history may replace the state now. */
    boolean admitsSnapshot(int from, Value history);

    /** Another replica's snapshot of all entries up to this index was installed. */
    void installed(long index);
  }

  private final LogContext core;
  private final Owner owner;
  private final ReplicatedState state;
  private final Leadership leadership;
  private final CommitTracker commits;
  private final Follower follower;
  private final Transfer transfer;
  private final TransferSource source;

  /** Reads nothing before {@link #follow}. */
  public CatchUp(
      LogContext core,
      Owner owner,
      ReplicatedState state,
      Leadership leadership,
      Memories memories) {
    this.core = core;
    this.owner = owner;
    this.state = state;
    this.leadership = leadership;
    commits = new CommitTracker(core.rules());
    follower = new Follower(core, this, memories, commits);
    transfer = new Transfer(core, this, commits);
    source = new TransferSource(core, state, leadership);
  }

  // ---- Reading from the memories.

  /** Begins to read entries from a memory, or goes on. */
  public void follow() {
    follower.start();
  }

  /** Stops reading from the memories; a transfer goes on. */
  public void stopFollowing() {
    follower.stop();
  }

  /** The group is no longer idle, so entries may come without a notice. */
  public void wake() {
    follower.wake();
  }

  @Override
  public boolean isIdle() {
    return leadership.isIdle();
  }

  /** Whether a memory is being polled for entries. */
  public boolean isPolling() {
    return follower.isPolling();
  }

  /** Whether the memories are being polled, and none has answered for long. */
  public boolean isCutOff() {
    return follower.isCutOff();
  }

  /** All entries up to this index are known now. */
  public void learned(long index) {
    follower.progressed();
    commits.learned(index);
  }

  /** The highest index that a leader has reported as decided; 0 if all of those are learned. */
  public long highestClaimed() {
    return commits.highest();
  }

  @Override
  public void claimed(long proposal, long upTo) {
    leadership.progress().claimed(Proposals.owner(proposal, core.layout().processes), upTo);
    if (upTo > core.decided()) {
      // A term's number must be higher than that of every decision that its leader knows of.
      seen(proposal);
      commits.add(proposal, upTo);
    }
  }

  /** A majority of the memories has the contents back that it seemed to have lost. */
  public void contentsAreBack() {
    if (follows()) {
      follower.start();
      leadership.advance();
    }
  }

  // ---- Fetching from other replicas.

  /** Whether a transfer is under way. */
  public boolean isFetching() {
    return transfer.isActive();
  }

  /** Whether this replica lacks entries, or a state, that only another replica can give it. */
  public boolean isBehind() {
    return transfer.isNeeded() || needsState();
  }

  @Override
  public void behind() {
    follower.awaitNothing();
    if (!core.isClosed() && !transfer.isActive()) {
      core.listener().behind(core.decided());
      transfer.begin(leadership.leader(), 0);
      transfer.countAttempt();
    }
  }

  @Override
  public boolean needsState() {
    return state.keeper().needsState();
  }

  /** Asks the others for a snapshot for as long as this replica {@link #needsState}. */
  public void fetchNeededState() {
    if (needsState()) {
      transfer.begin(0, 1);
    }
  }

  /** Replica {@code other} has entries that this one misses. */
  public void behindOf(int other) {
    if (!core.isClosed()) {
      follower.awaitNothing();
      transfer.begin(other, 0);
    }
  }

  /**
   * Another process has proved that it leads, and that all entries up to {@code upTo} are decided.
   */
  public void leadsElsewhere(int from, long upTo) {
    if (leadership.leader() == 0 && follows()) {
      // The number of its term comes with the next decision.
      leadership.heard(from, leadership.leaderProposal());
      if (upTo > core.decided() && !(follower.awaitsMemory() && commits.highest() >= upTo)) {
        transfer.begin(from, upTo);
      }
    }
  }

  @Override
  public void transferred() {
    // If no replica had the missing entries, leading may help: a takeover may find them.
    updateCandidacy();
    leadership.advance();
    follower.hurry();
  }

  @Override
  public boolean install(int from, long index, Value snapshot, Iterator<Value> parts) {
    if (!state.divergence().dispute().isEmpty()) { // At a tie, admitsSnapshot decides.
      transfer.noSnapshot("its state is in dispute, and is not replaced");
      return false;
    }
    SnapshotCodec.Decoded decoded;
    try {
      decoded = state.decode(snapshot);
    } catch (MalformedValueException notOurs) {
      transfer.noSnapshot(
          "the snapshot of entry " + index + " is not readable: " + notOurs.getMessage());
      return false;
    }
    String foreign = state.otherLog(decoded);
    if (!foreign.isEmpty()) {
      transfer.noSnapshot("the snapshot of entry " + index + " " + foreign);
      return false;
    }
    if (!owner.admitsSnapshot(from, decoded.state())) {
      transfer.noSnapshot("its history differs from that of another replica, and is not replaced");
      return false;
    }
    boolean installed = state.install(from, index, decoded, parts);
    if (installed) {
      owner.installed(index);
    }
    return installed;
  }

  /** Stops reading and fetching, because the replica stops. */
  public void close() {
    follower.stop();
    transfer.stop();
  }

  // ---- Messages.

  /** Processes a leader's notice, or a message of a state transfer. */
  public void received(int from, LogMessage message) {
    switch (message) {
      case LogMessage.Notice notice -> noticed(from, notice);
      case LogMessage.Entries entries -> transfer.received(from, entries);
      case LogMessage.SnapshotChunk chunk -> transfer.received(from, chunk);
      case LogMessage.Offer offer -> transfer.received(from, offer);
      case LogMessage.Refused refused -> transfer.received(from, refused);
      case LogMessage.FetchEcho echo -> transfer.received(from, echo);
      case LogMessage.Fetch fetch -> source.received(from, fetch);
      case LogMessage.FetchMarker marker -> source.received(from, marker);
      case LogMessage.KeepSnapshot _ -> source.keepFor(from);
      default -> {} // results, which only a replica with a checked machine compares
    }
  }

  /** The connection from a replica has ended. */
  public void broken(int from) {
    transfer.broken(from);
  }

  private void noticed(int from, LogMessage.Notice notice) {
    if (from == core.process().self()) {
      return;
    }
    claimed(notice.proposal(), notice.decided());
    leadership.received(from, notice);
    if (follows() && notice.wantsReport() && notice.decided() > core.decided()) {
      // These entries were decided before that leader's term, so its claims do not cover them.
      follower.awaitNothing();
      transfer.begin(from, notice.decided());
    } else if (!leadership.hasTerm() && commits.highest() > core.decided()) {
      follower.hurry();
    }
  }

  // ---- The rest of the replica, for the follower and the transfer.

  @Override
  public void decide(long index, Value batch) {
    state.decide(index, batch);
  }

  @Override
  public boolean isBacklogged() {
    return state.isBacklogFull() || state.keeper().isBacklogged();
  }

  @Override
  public void afterInstall(Runnable step) {
    if (state.machine().applier.isPaused()) {
      state.keeper().offload(step);
    } else {
      step.run();
    }
  }

  @Override
  public Archive.Staging stage() {
    return state.keeper().stage();
  }

  @Override
  public boolean follows() {
    return leadership.follows();
  }

  @Override
  public void seen(long proposal) {
    leadership.seen(proposal);
  }

  @Override
  public void found(Value batch) {
    leadership.found(batch);
  }

  @Override
  public void updateCandidacy() {
    leadership.updateCandidacy();
  }

  @Override
  public boolean holdsFollower() {
    return owner.holdsFollower() || needsState();
  }

  @Override
  public void continueChanges() {
    owner.continueChanges();
  }

  @Override
  public void seekLeader() {
    owner.seekLeader();
  }

  @Override
  public int leader() {
    return leadership.leader() != 0 ? leadership.leader() : leadership.target();
  }

  @Override
  public boolean hasSource() {
    return transfer.hasSource();
  }

  /** Makes room for the machines that were added. */
  public void grow() {
    follower.grow();
    transfer.grow();
  }
}
