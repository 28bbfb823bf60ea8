package org.remora.group.service;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.remora.log.Log;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.internal.LoopFuture;

/**
 * Chooses a replica's next command for founding, restoring or upgrading its service. Used on the
 * event loop of a replica that has caught up, unless a method says otherwise.
 */
final class Voter {
  private static final int PART_BYTES_MAX = 1 << 20;

  private final ServiceCore core;
  private final Node node;
  private final Log log;

  /** The members that the operator does not want to wait for. */
  private ProcessSet without = ProcessSet.none();

  /** Whether a switch waits for the operator. */
  private boolean holdsUpgrades;

  /** Whether this run has seen the log without a command, and without a program. */
  private boolean wasNew;

  private boolean wasUnfounded;

  /** The backup that this replica offers, and the one that another thread has just given it. */
  private volatile @Nullable Restore restore;

  private final AtomicReference<@Nullable Restore> arriving = new AtomicReference<>();

  private record Restore(
      ServiceBackup backup, @Nullable DataParts data, CompletableFuture<@Nullable Void> done) {}

  /** This replica's proposal, once it has one. */
  private @Nullable Offer offer;

  private record Offer(ProposalVotes.Kind kind, int partBytes, Value first, Proposal.Parts parts) {}

  /** Whether no command came before {@link Control#BEGIN}; null before that was checked. */
  private @Nullable Boolean isAsAtStart;

  Voter(ServiceCore core, Node node, Log log, boolean holdsUpgrades) {
    this.holdsUpgrades = holdsUpgrades;
    this.core = core;
    this.node = node;
    this.log = log;
  }

  // ---- Restores.

  /** Offers a backup in place of any other. Reads its data, so it is not for the event loop. */
  CompletableFuture<@Nullable Void> offer(ServiceBackup backup) throws IOException {
    DataParts data =
        backup.data() == null ? null : new DataParts(backup.data(), core.program, partBytes());
    Restore next = new Restore(backup, data, new LoopFuture<>(node));
    fail(arriving.getAndSet(next), new IllegalStateException("another restore has begun"));
    return next.done;
  }

  private static void fail(@Nullable Restore offered, Exception why) {
    if (offered != null) {
      offered.done.completeExceptionally(why);
    }
  }

  /** Fails the offered backups. For any thread. */
  void stop(Exception why) {
    fail(arriving.get(), why);
    Restore own = restore;
    fail(own, why);
    if (own != null && own.data != null) {
      own.data.close();
    }
  }

  boolean isRestoring() {
    return restore != null || arriving.get() != null;
  }

  /** Ends a restore that has succeeded, was withdrawn, or can no longer succeed. */
  void checkRestore() {
    Frame frame = core.frame;
    wasUnfounded |= !frame.founded;
    Restore next = arriving.get();
    if (next != null) {
      fail(restore, new IllegalStateException("another restore has begun"));
      replace(next);
      arriving.compareAndSet(next, null);
      if (!frame.founded && core.backup.length() == 0 && isAsBackup()) {
        core.inheritedBackup = next.backup.hash();
      }
    }
    Restore own = restore;
    if (own == null) {
      return;
    }
    // A state that began as the backup has it also if a command came before the founding.
    boolean hasBackup =
        frame.backup.isBottom()
            ? (wasUnfounded && own.backup.hash().equals(core.backup))
                || own.backup.hash().equals(core.inheritedBackup)
            : own.backup.hash().equals(frame.backup);
    if (founds() && !core.upgrades.failure.isEmpty()) {
      fail(own, new IllegalStateException(core.upgrades.failure));
    } else if (!founds() && hasBackup) {
      own.done.complete(null);
    } else if (!founds() && (frame.begun || !mayBeNew())) {
      fail(
          own,
          new IllegalStateException(
              "the backup was not restored, because the group has other data. Go on without the"
                  + " backup, or restore it into a new group"));
    }
    if (own.done.isDone()) {
      replace(null);
    }
  }

  private void replace(@Nullable Restore next) {
    Restore former = restore;
    if (former != null && former.data != null) {
      former.data.close();
    }
    core.upgrades.failure = ""; // It was of an earlier proposal, and a trial would find it again.
    restore = next;
    isAsAtStart = null;
    offer = null;
  }

  // ---- Votes.

  /** Whether this replica withholds its vote. The votes of all others wait for it. */
  boolean isHeld() {
    return holdsUpgrades && core.frame.founded && wanted() == ProposalVotes.Kind.SWITCH;
  }

  /** Ends a hold, and lets the vote count without those of some members. */
  void release(ProcessSet absent) {
    offer = holdsUpgrades ? null : offer; // The state has changed since the trial.
    holdsUpgrades = false;
    without = absent;
  }

  /** Whether this replica wants to give the group its first state. */
  boolean founds() {
    ProposalVotes.Kind kind = core.frame.begun ? wanted() : null;
    return core.frame.begun ? kind != null && kind != ProposalVotes.Kind.SWITCH : !core.isUsed;
  }

  /** What this replica would vote for; null if the group has it. */
  ProposalVotes.@Nullable Kind wanted() {
    Frame frame = core.frame;
    ProposalVotes.Kind founding =
        founding().hash().length() > 0 ? ProposalVotes.Kind.RESTORE : ProposalVotes.Kind.FOUND;
    if (frame.admits(founding)) {
      // A command can overtake BEGIN, and a liar can send one. A founding state would undo that.
      isAsAtStart =
          frame.founded || frame.partial || (isAsAtStart == null ? isAsAtStart() : isAsAtStart);
      if (isAsAtStart) {
        return founding;
      }
    } else if (frame.begun && (frame.founded || !frame.blank)) {
      core.start = Value.EMPTY;
    }
    return (frame.founded && core.agreed.isOwn()) || frame.partial
        ? null
        : ProposalVotes.Kind.SWITCH;
  }

  private ServiceBackup founding() {
    Restore own = restore;
    return own == null ? new ServiceBackup(core.backup, core.start, null) : own.backup;
  }

  /** Whether this replica's founding state would undo no command. */
  private boolean isAsAtStart() {
    return isAs(core.start) || isAsBackup();
  }

  /** Whether the state is the offered backup, as after a first log that was never founded. */
  private boolean isAsBackup() {
    Restore own = restore;
    return own != null && own.data == null && log.toleratesLies() && isAs(own.backup.snapshot());
  }

  /** Whether the state, the events and the timers are those of a snapshot. */
  private boolean isAs(Value snapshot) {
    Frame first = Frame.of(snapshot);
    return core.state.isStill(Frame.stateOf(snapshot))
        && core.frame.events.last == first.events.last
        && core.frame.timers.encode().equals(first.timers.encode());
  }

  /** The members that this replica's program waits for. */
  ProcessSet missing() {
    ProposalVotes.Vote own = core.frame.proposals.votes.get(log.process());
    return own == null ? ProcessSet.none() : core.frame.proposals.missing(own);
  }

  /**
   * The command to send now; null if there is none.
   *
   * @param mayOffer false to withdraw this replica's vote
   */
  @Nullable Value next(ProcessSet members, boolean mayOffer) {
    wasNew |= !core.isUsed || core.awaitsFounding();
    Frame frame = core.frame;
    if (!frame.begun) {
      return Control.of(Control.BEGIN, log.process()).putByte(mayBeNew() ? 1 : 0).toValue();
    }
    for (int voter : frame.proposals.votes.keySet()) {
      if (!members.contains(voter)) { // It was removed, perhaps during its restore.
        return Control.of(Control.VOTE, voter).toValue();
      }
    }
    ProposalVotes.Kind kind = mayOffer ? wanted() : null;
    offer = kind == null ? null : offer(kind);
    ProposalVotes.Vote cast = frame.proposals.votes.get(log.process());
    if (offer == null || isHeld()) {
      return cast == null ? null : Control.of(Control.VOTE, log.process()).toValue();
    }
    // A new group waits for nobody: it has no member with an earlier program to protect.
    ProposalVotes.Vote vote =
        new ProposalVotes.Vote(
            offer.kind,
            offer.first,
            kind == ProposalVotes.Kind.SWITCH && (frame.founded || !wasNew)
                ? members.without(without)
                : ProcessSet.none());
    if (!vote.equals(cast)) {
      return vote.put(Control.of(Control.VOTE, log.process())).toValue();
    }
    ProposalVotes.Vote chosen = frame.proposals.chosen(core.voters);
    Value part =
        chosen == null || !chosen.hash().equals(vote.hash())
            ? null
            : part(offer, frame.proposals.needed(chosen));
    return part == null ? null : Control.of(Control.PART, log.process()).putValue(part).toValue();
  }

  private @Nullable Value part(Offer offered, Value id) {
    Value part = offered.parts.byHash().get(id);
    Restore own = restore;
    try {
      return part != null || own == null || own.data == null ? part : own.data.find(id);
    } catch (IOException e) {
      fail(own, new IOException("cannot read the backup: " + e.getMessage(), e));
      return null;
    }
  }

  /** A snapshot counts as use, although a new group may have restarted before it could vote. */
  private boolean mayBeNew() {
    return !core.isUsed || (!core.frame.hasShape() && isAsAtStart());
  }

  private int partBytes() {
    return Math.max(1, Math.min(PART_BYTES_MAX, log.commandBytes() - Control.OVERHEAD_BYTES));
  }

  /** Null if the migration fails. */
  private @Nullable Offer offer(ProposalVotes.Kind kind) {
    if (offer != null && offer.kind == kind && offer.partBytes == partBytes()) {
      return offer;
    }
    Restore own = restore;
    DataParts data = kind == ProposalVotes.Kind.RESTORE && own != null ? own.data : null;
    Proposal proposal =
        kind == ProposalVotes.Kind.SWITCH
            ? Proposal.of(core.program, Value.EMPTY, Value.EMPTY)
            : Proposal.of(core.program, founding().snapshot(), founding().hash());
    // The state does not have the backup's data yet, so its migration cannot be tried.
    if (data == null
        ? !core.upgrades.canRun(proposal)
        : !data.first.isBottom() && !core.upgrades.canLoad(data.first)) {
      return null;
    }
    Proposal.Parts parts = proposal.split(partBytes());
    return new Offer(
        kind, partBytes(), data == null ? parts.first() : data.before(parts.first()), parts);
  }
}
