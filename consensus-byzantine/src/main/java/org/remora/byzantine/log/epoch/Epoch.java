package org.remora.byzantine.log.epoch;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.Checkpoints;
import org.remora.byzantine.log.catchup.CommitVotes;
import org.remora.byzantine.log.catchup.HistoryFetcher;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.disk.Disk;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.memory.CertificateWriter;
import org.remora.byzantine.log.memory.EpochVotes;
import org.remora.byzantine.log.memory.RingWriter;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.Decider;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;

/**
 * Holds one process's state for one epoch. In each epoch the process has one of three roles: it is
 * the {@link Leader}, a signer of the leader's entries ({@link Cosigner}), or a passive follower.
 * This class passes the epoch's messages to the object for that role. The role ends with the epoch.
 */
public final class Epoch extends ReplicaPart {
  /**
   * The parts of the replica that outlast an epoch. Each role gets those that it needs.
   *
   * @param batches supplies the requests for the next entry
   */
  public record Parts(
      History history,
      Disk disk,
      Decider decider,
      Checkpoints checkpoints,
      HistoryFetcher fetcher,
      CommitVotes commits,
      EpochVotes votes,
      CertificateWriter mark,
      RingWriter ring,
      EpochTimer timer,
      Pace pace,
      Supplier<List<Request>> batches) {}

  /** The signatures that have arrived in this epoch. */
  public final SignatureCollector signatures;

  /** The proposals that have arrived in this epoch. */
  public final Proposals proposals;

  /** The requests for certificates in this epoch. */
  public final CertificateRelay relay;

  private final Parts parts;
  private final EpochState state;
  private final EpochChange change;
  private final SignerWatch watch;

  /** Null unless this process signs as an active and does not lead. */
  private final @Nullable Cosigner cosigner;

  /** Null unless this process leads. */
  private final @Nullable Leader leading;

  /** The epoch that the status of {@code context} names. */
  public Epoch(Context context, Parts parts) {
    super(context);
    this.parts = parts;
    History history = parts.history;
    state = new EpochState(context, history, parts.mark::shown);
    relay = new CertificateRelay(context, parts, this::fetched);
    signatures =
        new SignatureCollector(context, state, history, parts.mark, relay, this::signatureAdded);
    proposals =
        new Proposals(context, state, history, signatures, this::accepted, this::equivocated);
    change = new EpochChange(context, state, parts, new Changed());
    NewEpoch newEpoch = new NewEpoch(context, history, parts.fetcher);
    watch = new SignerWatch(context, state, parts, signatures);
    leading =
        status.leads()
            ? new Leader(context, state, newEpoch, signatures, watch, parts, this::proposed)
            : null;
    cosigner =
        leading == null && state.actives.contains(self)
            ? new Cosigner(
                context, state, newEpoch, signatures, proposals, parts.checkpoints, parts.disk)
            : null;
  }

  private final class Changed implements EpochChange.Listener {
    @Override
    public void overtaken(long later) {
      parts.votes.want(later);
    }

    @Override
    public void arrived() {
      parts.votes.arrived();
      watch.arrived();
      if (cosigner != null) {
        cosigner.arrived();
      }
      if (leading != null) {
        leading.arrived();
      }
    }

    @Override
    public void followed() {
      proposals.retry();
    }

    @Override
    public void report(Message message) {
      if (leading == null) {
        peers.send(state.leader, message);
      } else if (!status.isStopped()) {
        leading.report(self, message); // A message to itself would take a delay.
      }
    }
  }

  private void signatureAdded() {
    // A restarted replica has rejoined only with a certificate of its own.
    boolean rejoins = leading == null && !status.hasRejoined();
    if (cosigner != null || rejoins || relay.isAsked() || parts.pace.needsCertificate()) {
      signatures.show();
    } else if (leading != null) {
      leading.signed();
    }
  }

  private void equivocated() {
    parts.votes.blame(state.leader); // Otherwise the replicas could skip to its next epoch.
    parts.votes.leave();
  }

  private void fetched() {
    proposals.retry();
  }

  private void proposed(long index) {
    parts.timer.expects(index);
    if (relay.isAsked()) {
      parts.pace.proposed(index);
    }
  }

  private void accepted(Node proposal) {
    parts.timer.expects(proposal.index);
    if (cosigner != null) {
      cosigner.accepted(proposal);
    }
    parts.commits.count();
  }

  /** Starts to read what earlier epochs have left in the memories. */
  public void begin() {
    change.begin();
  }

  /** Cancels the reads of this epoch, and names the signers that may have ended it. */
  public void leave() {
    change.cancel();
    watch.leaves();
  }

  /** This process has found out in which epochs it may sign. */
  public void maySign() {
    if (cosigner != null) {
      cosigner.beginIfReady();
    }
    if (leading != null) {
      leading.beginIfReady();
    }
  }

  /** The index up to which the history is decided, certified, or taken from earlier epochs. */
  public long settled() {
    return state.settled();
  }

  /** The index with which the epoch begins; 0 unless this process has signed that history. */
  public long beginning() {
    return state.beginning();
  }

  /** The last history that this process has signed in this epoch; null if there is none. */
  public @Nullable Node lastSigned() {
    if (leading != null) {
      return leading.lastSigned();
    }
    return cosigner == null ? null : cosigner.lastSigned();
  }

  /** Whether this process leads, and has begun the epoch. */
  public boolean isLeading() {
    return leading != null && leading.hasBegun();
  }

  /** Whether this process leads, and cannot append until the other actives have signed. */
  public boolean hasFullRing() {
    return leading != null && leading.hasFullRing();
  }

  /** This process leads, and finds that the certificates come too slowly. */
  public void accuseSlowest() {
    watch.accuseSlowest();
  }

  /** A request is waiting. */
  public void requested() {
    if (leading != null) {
      leading.requested();
    }
  }

  /** A memory has a new mark of this process in this epoch. */
  public void marked(int memory) {
    parts.pace.marked();
    if (leading != null) {
      leading.marked(memory);
    }
  }

  /** Whether a read of the marks is under way. */
  public boolean readsMarks() {
    return change.isReading();
  }

  /** Looks for decided entries in the marks, without the leader's help. */
  public void catchUp() {
    change.catchUp();
  }

  /** Passes a message of this epoch to its role, if the sender may send that kind. */
  public void received(int from, Message message) {
    switch (message.kind()) {
      case INPUT -> {
        if (leading != null) {
          leading.report(from, message);
        }
      }
      case START -> {
        if (cosigner != null && from == state.leader) {
          cosigner.start(message);
        }
      }
      case PROPOSE -> {
        if (leading == null && from == state.leader) {
          proposals.add(message);
        }
      }
      case SIGNED -> {
        if (state.actives.contains(from) && (from != state.leader || leading == null)) {
          watch.signed(from, message.index());
          signatures.add(from, message.head(), message.signature());
          if (from == state.leader && cosigner != null) {
            cosigner.retry();
          }
        }
      }
      case LATE -> {
        relay.asked(from);
        signatures.show();
      }
      case CERTIFIED -> relay.received(from, message.body());
      default ->
          throw new AssertionError("an Epoch does not handle this kind of message: " + message);
    }
  }

  /** A read has found this entry in the leader's ring. A memory may have forged it. */
  public void written(RingEntry entry) {
    if (cosigner != null && rules.holds(Rule.SIGNS_FROM_THE_RING)) {
      process.execute(() -> cosigner.written(entry));
    }
  }

  /** A newer checkpoint is stable, so more entries may be signed. */
  public void stable() {
    if (leading != null) {
      parts.mark.write();
      leading.append();
    }
    if (cosigner != null) {
      cosigner.retry();
    }
  }

  /** More is on this replica's disk, so signatures may leave. */
  public void kept() {
    parts.pace.kept();
    if (leading != null) {
      leading.kept();
    }
    if (cosigner != null) {
      cosigner.kept();
    }
  }

  /** More entries are decided here. */
  public void decided() {
    if (leading != null) {
      leading.append();
    }
    if (cosigner != null) {
      cosigner.decided();
    }
  }
}
