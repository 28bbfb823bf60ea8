package org.remora.group.service;

import org.jspecify.annotations.Nullable;
import org.remora.log.Log;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * Chooses a replica's next command for founding, restoring or upgrading its service. Used on the
 * event loop of a replica that has caught up.
 */
final class Voter {
  private static final int PART_BYTES_MAX = 1 << 20;

  private final ServiceMachine machine;
  private final Log log;
  private final EarlierReleases earlier;

  /** The state to found the group with, and the hash of its backup, if it has one. */
  private Value start;

  final Value backup;

  /** The members that the operator does not want to wait for. */
  ProcessSet without = ProcessSet.none();

  /** Whether this run has seen the log without a command. */
  private boolean wasNew;

  /** This replica's proposal, once it has one. */
  private @Nullable Offer offer;

  private record Offer(Ballot.Kind kind, int partBytes, Proposal.Parts parts) {}

  /** Whether no command came before {@link Control#BEGIN}; null before that was checked. */
  private @Nullable Boolean isAsAtStart;

  Voter(ServiceMachine machine, ServiceMachine founding, Node node, Log log) {
    this.machine = machine;
    this.log = log;
    start = founding.start;
    backup = founding.backup;
    earlier = new EarlierReleases(node);
  }

  void listen(Runnable changed) {
    earlier.listen(() -> !machine.frame.begun, changed);
  }

  /** What this replica would vote for; null if the group has it. */
  Ballot.@Nullable Kind wanted() {
    Frame frame = machine.frame;
    Ballot.Kind founding = backup.length() > 0 ? Ballot.Kind.RESTORE : Ballot.Kind.FOUND;
    if (frame.admits(founding)) {
      // A command can overtake BEGIN, and a liar can send one. A founding state would undo that.
      isAsAtStart = frame.founded || (isAsAtStart == null ? machine.isAsAtStart() : isAsAtStart);
      if (isAsAtStart) {
        return founding;
      }
    } else if (frame.begun) {
      start = Value.EMPTY;
      machine.start = Value.EMPTY;
    }
    return frame.founded && machine.agreed.isOwn() ? null : Ballot.Kind.SWITCH;
  }

  /** The members that this replica's program waits for. */
  ProcessSet missing(ProcessSet members) {
    Ballot.Vote own = machine.frame.ballot.votes.get(log.process());
    return !machine.frame.begun
        ? earlier.among(members.without(without))
        : own == null ? ProcessSet.none() : machine.frame.ballot.missing(own);
  }

  /**
   * The command to send now; null if there is none.
   *
   * @param mayOffer false to withdraw this replica's vote
   */
  @Nullable Value next(ProcessSet members, boolean mayOffer) {
    wasNew |= !machine.isUsed;
    Frame frame = machine.frame;
    if (!frame.begun) {
      return begin(members);
    }
    for (int voter : frame.ballot.votes.keySet()) {
      if (!members.contains(voter)) {
        return Control.of(Control.VOTE, voter)
            .toValue(); // It was removed, perhaps during its restore.
      }
    }
    Ballot.Kind kind = mayOffer ? wanted() : null;
    Proposal.Parts parts = kind == null ? null : parts(kind);
    Ballot.Vote cast = frame.ballot.votes.get(log.process());
    if (kind == null || parts == null) {
      offer = null;
      return cast == null ? null : Control.of(Control.VOTE, log.process()).toValue();
    }

    // A new group waits for nobody: it has no member with an earlier program to protect.
    Ballot.Vote vote =
        new Ballot.Vote(
            kind,
            parts.first(),
            kind == Ballot.Kind.SWITCH && (frame.founded || !wasNew)
                ? members.without(without)
                : ProcessSet.none());
    if (!vote.equals(cast)) {
      return vote.put(Control.of(Control.VOTE, log.process())).toValue();
    }
    Ballot.Vote chosen = frame.ballot.chosen(machine.replicas);
    Value part =
        chosen == null || !chosen.hash().equals(vote.hash())
            ? null
            : parts.byHash().get(frame.ballot.needed(chosen));
    return part == null ? null : Control.of(Control.PART, log.process()).putValue(part).toValue();
  }

  /** A log with commands may have members of release 0.3, which cannot apply BEGIN. */
  private @Nullable Value begin(ProcessSet members) {
    ProcessSet silent = missing(members);
    if (!machine.isUsed || machine.frame.hasShape() || silent.isEmpty()) {
      return Control.of(Control.BEGIN, log.process()).putByte(machine.isUsed ? 0 : 1).toValue();
    }
    earlier.ask(silent);
    return null;
  }

  /** Null if the migration fails. */
  private Proposal.@Nullable Parts parts(Ballot.Kind kind) {
    int partBytes = Math.min(PART_BYTES_MAX, log.commandBytes() - Control.OVERHEAD_BYTES);
    if (offer == null || offer.kind != kind || offer.partBytes != partBytes) {
      boolean founds = kind != Ballot.Kind.SWITCH;
      Proposal proposal =
          new Proposal(
              machine.program.version(),
              machine.program.schema().shape().encode(),
              founds ? start : Value.EMPTY,
              founds ? backup : Value.EMPTY);
      if (!machine.canRun(proposal)) {
        return null;
      }
      offer = new Offer(kind, partBytes, proposal.split(partBytes));
    }
    return offer.parts;
  }
}
