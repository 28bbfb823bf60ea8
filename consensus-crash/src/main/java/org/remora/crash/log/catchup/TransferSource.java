package org.remora.crash.log.catchup;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.leader.Leadership;
import org.remora.crash.log.state.EntryCache;
import org.remora.crash.log.state.ReplicatedState;
import org.remora.crash.log.state.SnapshotCodec;
import org.remora.log.internal.Thrown;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The sending end of a state {@link Transfer}. It sends a lagging replica the entries which that
 * replica lacks, or a snapshot if those entries are no longer kept. After it has restored a
 * snapshot, the receiver needs the entries that follow the snapshot. So the sender retains extra
 * entries during the transfer, and for the time that the receiver is expected to need for
 * restoring.
 */
final class TransferSource {

  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  /**
   * After a failed snapshot, the state machine is not asked again for this many hold-back times.
   */
  private static final int REFUSED_HOLD_BACKS = 10;

  /**
   * To restore a large state takes at most about this many times as long as to encode and send it.
   * A database inserts rows far more slowly than it reads them.
   */
  private static final int RESTORE_FACTOR = 64;

  /**
   * An inquiry is answered with entries up to this part of a chunk. Several replicas may answer.
   */
  private static final int INQUIRY_PART = 16;

  /** The entries that are kept, mostly in files, for the receiver of a state that needs a pause. */
  private static final long KEPT_IN_PAUSE_BYTES = 1 << 30;

  private final LogContext core;
  private final ReplicatedState state;
  private final Leadership leadership;
  private final EntryCache cache;

  /** The snapshots that this replica sends, by receiver. Each is of its own moment. */
  private final Map<Integer, SnapshotSender> senders = new TreeMap<>();

  /** The replicas that got a snapshot, or are getting one, and still need the entries after it. */
  private final Set<Integer> receivers = new TreeSet<>();

  /** The number of the last snapshot; 0 if there was none. */
  private long lastNumber;

  /** How many bytes of entries are kept beyond the usual bound for their receivers. */
  private long kept;

  /** Why this replica has no snapshot for others; empty if it has not failed to make one. */
  private String refusal = "";

  /** When the state machine may be asked again after that: a snapshot may take long. */
  private long refusedUntil;

  /** When the replica that got the last snapshot will have restored it, by a cautious estimate. */
  private long restoredAt = Long.MIN_VALUE / 2;

  /** Drops the snapshots when no replica has asked for a while. */
  private Clock.@Nullable Timer asked;

  TransferSource(LogContext core, ReplicatedState state, Leadership leadership) {
    this.core = core;
    this.state = state;
    this.leadership = leadership;
    cache = state.cache();
  }

  /** Another replica asks for entries or a snapshot. */
  void received(int from, LogMessage.Fetch fetch) {
    SnapshotSender sent = senders.get(from);
    if (fetch.next() < 1) {
      return;
    }
    // A missing member gets no snapshot in a dispute, and can end it only with the entries.
    EntryCache entries = state.divergence().entriesForVoters(cache);
    boolean requiresSnapshot = fetch instanceof LogMessage.FetchSnapshot asks && asks.required();
    boolean needsSnapshot = fetch.next() < entries.first() || requiresSnapshot;
    boolean needsTiedEntries = core.isTied() && fetch.next() <= core.decided();
    if ((needsSnapshot || needsTiedEntries) && refusesInDispute(from)) {
      return;
    }
    if (needsSnapshot && state.lacksSkippedData()) {
      // The receiver may be the last one that can still apply those entries from the ring. It gets
      // no offer either, because it reads no memory while it has a source.
      senders.remove(from);
      core.send(from, new LogMessage.Refused("it still fetches the data of skipped entries"));
      return;
    }
    LogMessage.FetchChunks more = fetch instanceof LogMessage.FetchChunks chunks ? chunks : null;
    boolean isOfTransfer = fetch.next() <= core.decided() + 1;
    if (sent != null && isOfTransfer) {
      sent.heardAt = core.process().clock().now();
      if (fetch.next() > sent.index && more == null && !requiresSnapshot) {
        senders.remove(from); // it has that state now
        sent = null;
      } else if (sent.encodes && (more == null || more.transfer() != sent.number)) {
        return; // any answer would overtake the chunk, and make it look lost
      }
    }
    if (asked != null && isOfTransfer) {
      if (fetch.next() >= cache.first()
          && fetch.next() <= cache.next()
          && cache.fits(fetch.next(), core.settings().chunkBytes())) {
        if (receivers.remove(from) && receivers.isEmpty()) {
          restoredAt = Long.MIN_VALUE / 2;
        }
      }
      awaitNext();
    }
    if (sent != null && more != null && more.transfer() == sent.number) {
      answer(from, sent, more.offset());
    } else if (fetch.next() > core.decided()) {
      core.send(
          from,
          new LogMessage.Entries(
              leadership.highestSeen(), core.decided(), fetch.next(), List.of()));
    } else if (wantsOffer(fetch, entries)) {
      core.send(from, new LogMessage.Offer(core.decided(), entries.first()));
    } else if (!needsSnapshot) {
      core.send(
          from,
          new LogMessage.Entries(
              leadership.highestSeen(),
              core.decided(),
              fetch.next(),
              entries.from(fetch.next(), core.settings().chunkBytes())));
    } else {
      // If nothing of the last snapshot has arrived, it was perhaps lost, and is sent again.
      boolean usable = sent != null && sent.isAtBeginning() && sent.index + 1 >= cache.first();
      if (sent == null || !usable) {
        sent = beginTransfer(from, fetch.next() - 1);
      }
      if (sent != null) {
        answer(from, sent, 0);
      }
    }
  }

  /** Another replica waits for the answer to its last request. */
  void received(int from, LogMessage.FetchMarker marker) {
    keepFor(from);
    SnapshotSender sent = senders.get(from);
    // An echo during the encoding would overtake the chunk, and make it look lost.
    if (sent == null || !sent.encodes) {
      core.send(from, new LogMessage.FetchEcho(marker.number()));
    }
  }

  /** Another replica still needs its snapshot, and the entries after it. */
  void keepFor(int replica) {
    SnapshotSender sent = senders.get(replica);
    if (sent != null) {
      sent.heardAt = core.process().clock().now();
    }
    if (asked != null) {
      awaitNext();
    }
  }

  /** A copy of a state in dispute would vote for it, and could make a wrong state the majority. */
  private boolean refusesInDispute(int to) {
    if (core.isDisputed()) {
      senders.remove(to);
      state.divergence().refusedSnapshot(to);
      core.send(to, new LogMessage.Refused("its state differs from that of another replica"));
    }
    return core.isDisputed();
  }

  private boolean wantsOffer(LogMessage.Fetch fetch, EntryCache entries) {
    boolean isKept = fetch.next() >= entries.first();
    return switch (fetch) {
      case LogMessage.Inquiry(long next) ->
          !isKept || !entries.fits(next, core.settings().chunkBytes() / INQUIRY_PART);
      case LogMessage.FetchEntries _ -> !isKept;
      case LogMessage.FetchSnapshot _, LogMessage.FetchChunks _ -> false;
    };
  }

  /**
   * Begins to send the present state to a replica; returns null during a backlog. Also returns
   * null, and refuses, if that fails, or has failed a short time ago.
   */
  private @Nullable SnapshotSender beginTransfer(int to, long itsLast) {
    long now = core.process().clock().now();
    senders.remove(to);
    if (!refusal.isEmpty() && now < refusedUntil) {
      core.send(to, new LogMessage.Refused(refusal));
      return null;
    } else if (core.hasBacklog()) {
      return null; // The receiver asks again after the echo of its next marker.
    }
    if (lastNumber == 0) {
      // Chunks of the previous run of this process may still arrive.
      lastNumber = core.process().nonceBelow(Long.MAX_VALUE / 2);
    }
    lastNumber++;
    try {
      Iterator<Value> parts = state.partsFor(itsLast);
      SnapshotSender begun =
          new SnapshotSender(lastNumber, core.decided(), parts, core.settings().chunkBytes(), now);
      senders.put(to, begun);
      receivers.add(to);
      if (core.hasBacklog()) {
        // The log goes on while the state is encoded, and no chunk has shown its size yet.
        keepAtLeast(KEPT_IN_PAUSE_BYTES);
      }
      return begun;
    } catch (Throwable thrown) { // the user's code: affects only the replica that asked
      refuse(to, thrown);
      return null;
    }
  }

  /** A replica asks for its snapshot from {@code offset} on. */
  private void answer(int to, SnapshotSender snapshot, long offset) {
    snapshot.askedFrom(offset);
    send(to, snapshot);
  }

  /** Encodes a chunk on the archive's thread, because taking a part may take long. */
  private void encodeNext(int to, SnapshotSender snapshot) {
    snapshot.encodes = true;
    state
        .keeper()
        .offload(() -> {
          try {
            SnapshotSender.Encoded chunk = snapshot.encode();
            resume(
                to,
                snapshot,
                () -> {
                  snapshot.add(chunk);
                  send(to, snapshot);
                });
          } catch (Throwable thrown) { // the user's code: affects only the replica that asked
            resume(to, snapshot, () -> refuse(to, thrown));
          }
        });
  }

  private void resume(int to, SnapshotSender snapshot, Runnable step) {
    core.process()
        .execute(() -> {
          snapshot.encodes = false;
          if (!core.isClosed() && senders.get(to) == snapshot) {
            step.run();
          }
        });
  }

  /** Sends a replica the next chunks of its snapshot. */
  private void send(int to, SnapshotSender snapshot) {
    if (refusesInDispute(to)) {
      return;
    }
    long now = core.process().clock().now();
    snapshot.heardAt = now; // the time for encoding is not the receiver's silence
    List<LogMessage.SnapshotChunk> due = snapshot.due(leadership.highestSeen());
    if (snapshot.bytes() > core.settings().snapshotBytesMax()) {
      refuse(to, "the state" + SnapshotCodec.tooLarge(core.settings(), snapshot.bytes()), null);
      return;
    }
    due.forEach(chunk -> core.send(to, chunk));
    // Entries that are decided during the transfer must still be here after it. Otherwise the
    // receiver of a busy log would be behind again and again. A transfer must be faster than the
    // log grows, or nothing helps: so room for as many bytes as were sent is enough. While the
    // receiver restores the state, as many may be decided again.
    boolean ends = !due.isEmpty() && due.get(due.size() - 1).last();
    keepAtLeast(ends ? 2 * snapshot.bytes() : snapshot.bytes());
    if (ends) {
      refusal = "";
      restoredAt = Math.max(restoredAt, now + RESTORE_FACTOR * (now - snapshot.begunAt));
    }
    awaitNext();
    if (snapshot.room() > 0 && !snapshot.encodes) {
      encodeNext(to, snapshot);
    }
  }

  private void keepAtLeast(long bytes) {
    if (bytes > kept) {
      keep(bytes);
    }
  }

  private void keep(long bytes) {
    kept = bytes;
    cache.keepMore(bytes);
  }

  private void refuse(int to, Throwable thrown) {
    refuse(to, "the state machine's snapshot code threw " + Thrown.text(thrown), thrown);
  }

  /** Ends a transfer, or does not begin it. */
  private void refuse(int to, String why, @Nullable Throwable cause) {
    senders.remove(to);
    if (cause != null && !core.rules().containsSnapshotFailures()) {
      throw new IllegalStateException(why, cause);
    }
    if (refusal.isEmpty()) {
      LOG.warn(
          "replica {} cannot provide a snapshot to replicas that lag behind: {}",
          core.process().self(),
          why,
          cause);
    }
    refusal = why;
    refusedUntil =
        core.process().clock().now()
            + REFUSED_HOLD_BACKS * core.settings().timing().holdBackNanos();
    if (senders.isEmpty()) {
      keep(0);
    }
    core.send(to, new LogMessage.Refused(why));
  }

  /** Keeps the snapshots and the entries after them until no replica has asked for a while. */
  private void awaitNext() {
    if (asked != null) {
      asked.cancel();
    }
    long now = core.process().clock().now();
    // A receiver that waits sends markers far more often; see Transfer.silent.
    long patience = Transfer.SNAPSHOT_SILENCES * core.settings().timing().silenceNanos();
    senders.values().removeIf(snapshot -> !snapshot.encodes && now - snapshot.heardAt > patience);
    long usual = core.settings().timing().holdBackNanos();
    asked =
        core.after(
            Math.max(receivers.isEmpty() ? usual : Math.max(usual, patience), restoredAt - now),
            () -> {
              asked = null;
              if (senders.values().stream().anyMatch(snapshot -> snapshot.encodes)) {
                awaitNext(); // the receivers wait for this replica
                return;
              }
              senders.clear();
              receivers.clear();
              keep(0);
            });
  }
}
