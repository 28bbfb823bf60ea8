package org.remora.crash.log.earlier;

import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.SnapshotCodec;
import org.remora.log.internal.Thrown;
import org.remora.memory.Value;

/** Encodes a {@link LegacySnapshot}, and sends it to the replicas that ask for it. */
public final class LegacySource {
  /** The sending end of all transfers. It keeps the entries that follow a snapshot. */
  public interface Owner {
    /** Refuses a replica, and returns true, if this replica's state is in dispute. */
    boolean refusesInDispute(int to);

    /** Why the state machine may not be asked for a snapshot now; empty if it may. */
    String refusal();

    /** The snapshot cannot be made. */
    void failed(String why, @Nullable Throwable cause);

    /** The encoding has begun. The entries after the snapshot must stay until it is received. */
    void begun();

    /** The snapshot is complete, and has this size. */
    void encoded(long bytes);

    /** The last part of the snapshot that was begun at this time was sent. */
    void sent(long begunAt);
  }

  private final LogContext core;
  private final ReplicatedState state;
  private final Leadership leadership;
  private final Owner owner;

  /** The snapshot, or as much of it as is encoded. */
  private @Nullable LegacySnapshot current;

  /** The replicas that wait for that snapshot to be complete. */
  private final Set<Integer> waiting = new TreeSet<>();

  /** Whether the waiting replicas will be told soon that the snapshot takes a while. */
  private boolean delaySet;

  /** Has no snapshot yet. */
  public LegacySource(LogContext core, ReplicatedState state, Leadership leadership, Owner owner) {
    this.core = core;
    this.state = state;
    this.leadership = leadership;
    this.owner = owner;
  }

  /** Whether there is no snapshot. */
  public boolean isIdle() {
    return current == null;
  }

  /** Whether a snapshot is being encoded. */
  public boolean isEncoding() {
    return current != null && !current.isComplete();
  }

  /** Drops the snapshot. */
  public void drop() {
    current = null;
  }

  /** Whether a request asks for a later part of the snapshot. */
  public boolean isContinuedBy(LogMessage.Fetch fetch) {
    return current != null
        && current.isComplete()
        && fetch.snapshot() == current.index
        && fetch.offset() > 0
        && fetch.offset() <= current.bytes();
  }

  /** Answers a request that {@linkplain #isContinuedBy continues} the snapshot. */
  public void sendNextPart(int to, LogMessage.Fetch fetch) {
    if (current != null) {
      send(to, current, (int) fetch.offset());
    }
  }

  /** Sends the first part of a snapshot, as soon as there is one that the kept entries follow. */
  public void sendFromStart(int to) {
    LegacySnapshot snapshot = current;
    waiting.add(to);
    if (snapshot == null || snapshot.index + 1 < state.cache().first()) {
      begin();
    } else if (snapshot.isComplete()) {
      answerWaiting(snapshot);
    } else {
      delayLater();
    }
  }

  /** Begins a snapshot, unless that has failed a short time ago. */
  private void begin() {
    long now = core.process().clock().now();
    current = null;
    String refusal = owner.refusal();
    if (!refusal.isEmpty()) {
      refuseWaiting(refusal);
      return;
    }
    LegacySnapshot next;
    try {
      next = new LegacySnapshot(core.decided(), state.frameOfWhole(), state.snapshot(), now);
    } catch (Throwable thrown) { // the user's code: affects only the replica that asked
      refuse("the state machine's snapshot code threw " + Thrown.text(thrown), thrown);
      return;
    }
    current = next;
    owner.begun();
    encode(next);
  }

  /** Encodes the next part of a snapshot, and the others after a pause for other work. */
  private void encode(LegacySnapshot snapshot) {
    if (snapshot != current) {
      return; // it was too old, and another one was begun
    }
    try {
      snapshot.encodeNext();
    } catch (Throwable thrown) { // the user's code: affects only the replica that asked
      refuse("the state machine's snapshot code threw " + Thrown.text(thrown), thrown);
      return;
    }
    if (snapshot.bytes() > SnapshotCodec.wholeBytesMax(core.settings())) {
      refuse("the state" + SnapshotCodec.tooLarge(core.settings(), snapshot.bytes()), null);
    } else if (snapshot.isComplete()) {
      owner.encoded(snapshot.bytes());
      answerWaiting(snapshot);
    } else {
      delayLater();
      core.after(core.settings().timing().noticeNanos(), () -> encode(snapshot));
    }
  }

  private void answerWaiting(LegacySnapshot snapshot) {
    waiting.forEach(to -> send(to, snapshot, 0));
    waiting.clear();
  }

  /**
   * Notifies the waiting replicas, before they time out, that the snapshot is being encoded. They
   * get an empty part of it, and ask again.
   */
  private void delayLater() {
    if (delaySet) {
      return;
    }
    delaySet = true;
    core.after(
        core.settings().timing().silenceNanos() / 3,
        () -> {
          delaySet = false;
          LegacySnapshot snapshot = current;
          if (snapshot != null && !snapshot.isComplete()) {
            LogMessage empty =
                new LogMessage.Chunk(leadership.highestSeen(), snapshot.index, 1, 0, Value.EMPTY);
            waiting.forEach(to -> core.send(to, empty));
            waiting.clear();
          }
        });
  }

  private void refuse(String why, @Nullable Throwable cause) {
    current = null;
    owner.failed(why, cause);
    refuseWaiting(why);
  }

  private void refuseWaiting(String why) {
    waiting.forEach(to -> core.send(to, new LogMessage.Refused(why)));
    waiting.clear();
  }

  private void send(int to, LegacySnapshot snapshot, int offset) {
    if (owner.refusesInDispute(to)) {
      return;
    }
    Value bytes = snapshot.from(offset, core.settings().chunkBytes());
    core.send(
        to,
        new LogMessage.Chunk(
            leadership.highestSeen(), snapshot.index, snapshot.bytes(), offset, bytes));
    if (offset + bytes.length() == snapshot.bytes()) {
      // As far as is known, no replica needs it any more, and it may be large.
      current = null;
      owner.sent(snapshot.begunAt);
    }
  }
}
