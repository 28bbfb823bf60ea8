package org.remora.crash.log.catchup;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.SnapshotCodec;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Forgettable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The receiving end of a state transfer; {@link TransferSource} sends. A replica that is behind
 * asks one other replica at a time, and gets only what it asks for. This keeps the number of
 * messages in flight small, so a slow receiver delays nobody else. The receiver gets the decided
 * entries that it lacks. If those are no longer kept, it gets a snapshot, and then the entries
 * after it. The snapshot travels in chunks: {@link SnapshotSender} sends them, and {@link
 * SnapshotReceiver} collects them.
 *
 * <p>Replicas of earlier releases use an older format, in which the whole snapshot is encoded as a
 * single byte string of at most 2 GiB. {@link LogMessage.Fetch} says which snapshot format the
 * asking replica can read.
 */
final class Transfer {
  /** The part that owns this one. */
  interface Owner {
    /** Whether entries may be learned from others, because there is no own term. */
    boolean follows();

    /** Records a proposal number that is in use. */
    void seen(long proposal);

    /** The next entry is decided: applies it. */
    void decide(long index, Value batch);

    /** Room for the state of another replica while it arrives. */
    Archive.Staging stage();

    /**
     * Replaces everything by a snapshot that holds all up to {@code index}; false if that failed.
     *
     * @param parts the state machine's state; null if the snapshot itself holds it
     */
    boolean install(long index, Value snapshot, @Nullable Iterator<Value> parts);

    /** Notifies Ω again whether this replica is fit to lead. */
    void stand();

    /** A transfer has ended. */
    void transferred();
  }

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /** After so many transfers that brought nothing, and so long, a warning is logged. */
  private static final int ATTEMPTS_TOLD = 10;

  private static final long ATTEMPTS_TOLD_NANOS = 10_000_000_000L;

  private final LogContext core;
  private final Owner owner;
  private final CommitTracker commits;
  private boolean active;

  /** The replica that is asked now, and how many in a row were of no help. */
  private int peer;

  private int helpless;
  private Clock.@Nullable Timer timer;

  /** The snapshot that is arriving. */
  private @Nullable SnapshotReceiver receiver;

  /** The number of the last transfer that is over for good. Late chunks of it do not count. */
  private long over;

  /** The parts of a snapshot that have arrived from a replica of an earlier release. */
  private final List<Value> parts = new ArrayList<>();

  private long partsOf;
  private long partsBytes;

  /** Whether it was logged, since this replica last caught up, that it gets no snapshot. */
  private boolean logged;

  /**
   * How many transfers in a row have begun at the same entry. Only a warning depends on this and on
   * the next two fields.
   */
  @Forgettable private int attempts;

  /** That entry. */
  @Forgettable private long attemptsAt = -1;

  /** When the first of these transfers began. */
  @Forgettable private long attemptsSince;

  Transfer(LogContext core, Owner owner, CommitTracker commits) {
    this.core = core;
    this.owner = owner;
    this.commits = commits;
    peer = core.process().self();
  }

  boolean isActive() {
    return active;
  }

  /** The replica that is asked now. */
  int peer() {
    return peer;
  }

  /** Begins to fetch missing entries, unless that is under way. */
  void begin(int preferred) {
    if (!active) {
      active = true;
      owner.stand();
      helpless = 0;
      if (preferred != 0 && preferred != core.process().self()) {
        peer = preferred;
      } else {
        next();
      }
      ask();
    }
  }

  void stop() {
    active = false;
    drop();
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  /** Drops what has arrived of a snapshot that is of no use here. */
  private void reject() {
    over = receiver != null ? receiver.transfer : over;
    drop();
  }

  private void drop() {
    if (receiver != null) {
      receiver.close();
      receiver = null;
    }
    parts.clear();
    partsOf = 0;
    partsBytes = 0;
  }

  /**
   * Chooses the next process to ask. That may be any process, because this replica may have missed
   * a change of the membership.
   */
  private void next() {
    int processes = core.process().processes();
    peer = 1 + peer % processes;
    if (peer == core.process().self()) {
      peer = 1 + peer % processes;
    }
  }

  private void ask() {
    if (timer != null) {
      timer.cancel();
    }
    core.send(peer, request());
    timer = core.after(core.settings().timing().silenceNanos(), this::silent);
  }

  /** Asks for more of the snapshot that is arriving, or for anything that helps. */
  private LogMessage.Fetch request() {
    long next = core.decided() + 1;
    if (receiver != null) {
      return new LogMessage.Fetch(next, receiver.transfer, receiver.arrived());
    }
    return partsBytes > 0
        ? new LogMessage.Fetch(next, partsOf, partsBytes)
        : new LogMessage.Fetch(next, LogMessage.Fetch.ANY_SNAPSHOT, 0);
  }

  /** Nothing new has arrived for a while. */
  private void silent() {
    long now = core.process().clock().now();
    if (receiver != null && receiver.isWorthWaiting(now, core.settings().timing().silenceNanos())) {
      ask();
    } else {
      noHelp();
    }
  }

  private void noHelp() {
    drop();
    // The replica that was asked first may be asked again, so this allows more attempts than there
    // are others.
    if (++helpless > core.process().processes()) {
      stop();
      owner.transferred();
    } else {
      next();
      ask();
    }
  }

  /** Entries have arrived. */
  void received(int from, LogMessage.Entries message) {
    if (!owner.follows()) {
      return;
    }
    owner.seen(message.proposal());
    long before = core.decided();
    long index = message.first();
    for (Value batch : message.batches()) {
      if (index++ == core.decided() + 1) {
        owner.decide(index - 1, batch);
      }
    }
    if (active && from == peer) {
      if (core.decided() > before) {
        helpless = 0;
      }
      if (core.decided() >= message.decided()) {
        boolean caughtUp = core.decided() > before || commits.highest() <= core.decided();
        if (caughtUp) {
          logged = false;
          stop();
          owner.transferred();
        } else {
          noHelp();
        }
      } else if (core.decided() > before) {
        ask();
      }
      // Otherwise these entries are no answer but news, which must not put the timer off.
    }
  }

  /** Some bytes of a snapshot have arrived. */
  void received(int from, LogMessage.SnapshotChunk chunk) {
    if (!owner.follows() || !active || from != peer || chunk.transfer() == over) {
      return;
    }
    owner.seen(chunk.proposal());
    SnapshotReceiver snapshot = receiver;
    boolean continues = snapshot != null && snapshot.transfer == chunk.transfer();
    if (chunk.snapshot() <= core.decided()) {
      if (continues) {
        drop(); // this replica has learned all of that in another way
        ask();
      }
      return;
    }
    long now = core.process().clock().now();
    if (snapshot == null || !continues) {
      if (snapshot != null && snapshot.arrived() > 0 && chunk.offset() > 0) {
        return; // late: that transfer was given up
      }
      drop();
      snapshot = new SnapshotReceiver(chunk, owner.stage(), now);
      receiver = snapshot;
    }
    try {
      if (!snapshot.add(chunk, now)) {
        return; // repeated, or an earlier one is missing; the timer asks again
      }
    } catch (MalformedValueException notOurs) {
      noSnapshot("the snapshot of replica " + from + " is not readable: " + notOurs.getMessage());
      reject(); // the next replica is asked when the timer runs out
      return;
    }
    helpless = 0;
    if (snapshot.arrived() > core.settings().snapshotBytesMax()) {
      noSnapshot(
          "the snapshot of replica "
              + from
              + SnapshotCodec.tooLarge(core.settings(), snapshot.arrived()));
      reject();
      return;
    }
    if (snapshot.isComplete()) {
      receiver = null;
      over = snapshot.transfer;
      boolean installed = owner.install(snapshot.index, snapshot.frame(), snapshot.state());
      snapshot.close();
      if (!installed) {
        return;
      }
    }
    if (active) {
      ask();
    }
  }

  /** A part of a snapshot has arrived from a replica of an earlier release. */
  void received(int from, LogMessage.Chunk chunk) {
    if (!owner.follows() || !active || from != peer) {
      return;
    }
    owner.seen(chunk.proposal());
    if (chunk.total() > core.settings().snapshotBytesMax()) {
      noSnapshot(
          "the snapshot of replica "
              + from
              + SnapshotCodec.tooLarge(core.settings(), chunk.total()));
    }
    boolean fits =
        chunk.snapshot() > core.decided()
            && chunk.total() >= 0
            && chunk.total() <= SnapshotCodec.wholeBytesMax(core.settings())
            && chunk.offset() <= chunk.total()
            && chunk.bytes().length() <= chunk.total() - chunk.offset();
    if (chunk.offset() == 0 && chunk.snapshot() != partsOf) {
      drop();
      partsOf = chunk.snapshot();
    }
    if (!fits || chunk.snapshot() != partsOf || chunk.offset() != partsBytes) {
      return; // late, or repeated; the timer asks again
    }
    parts.add(chunk.bytes());
    partsBytes += chunk.bytes().length();
    helpless = 0;
    if (partsBytes == chunk.total()) {
      ValueWriter whole = new ValueWriter((int) partsBytes);
      parts.forEach(whole::putBytes);
      drop();
      if (!owner.install(chunk.snapshot(), whole.toValue(), null)) {
        return; // the next replica is asked when the timer runs out
      }
    }
    if (active) {
      ask();
    }
  }

  /** Another replica has no snapshot. The next one is asked when the timer runs out. */
  void received(int from, LogMessage.Refused refused) {
    if (active && from == peer) {
      reject();
      noSnapshot("replica " + from + " cannot provide a snapshot: " + refused.why());
    }
  }

  /** Logs once why this replica stays behind. */
  void noSnapshot(String why) {
    if (!logged) {
      logged = true;
      LOG.warn(
          "replica {} has only reached entry {} and cannot obtain a snapshot to catch up: {}",
          core.process().self(),
          core.decided(),
          why);
    }
  }

  /**
   * The next entries are overwritten in the memories, and a transfer begins. If that happens again
   * and again while nothing arrives, perhaps nobody has them any more.
   */
  void countAttempt() {
    long now = core.process().clock().now();
    if (core.decided() != attemptsAt) {
      attemptsAt = core.decided();
      attemptsSince = now;
      attempts = 0;
    }
    attempts++;
    if (attempts >= ATTEMPTS_TOLD && now - attemptsSince >= ATTEMPTS_TOLD_NANOS) {
      attempts = Integer.MIN_VALUE; // once is enough
      noSnapshot(
          "no reachable replica has the next entries. Start all replicas with their existing"
              + " data on disk. If no replica has these entries, the entries are lost:"
              + " create a new group from a backup ('remora replica --restore')");
    }
  }
}
