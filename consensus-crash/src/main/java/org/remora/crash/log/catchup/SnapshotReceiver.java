package org.remora.crash.log.catchup;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.parts.Parts;

/**
 * Receives a snapshot from another replica; the sending side is {@link SnapshotSender}. A snapshot
 * is a sequence of parts, and each part is sent in chunks. This class puts the chunks in order and
 * reassembles the parts. The replica's archive (its local storage) keeps the parts until the
 * snapshot is complete.
 */
final class SnapshotReceiver {
  /** The number of the transfer, as in {@link LogMessage.SnapshotChunk}. */
  final long transfer;

  /** The snapshot includes all entries up to this one. */
  final long index;

  private final Archive.Staging state;

  /** The log's own state, which is the first part. */
  private @Nullable Value frame;

  /** Chunks that arrived before an earlier one, by their position. */
  private final TreeMap<Long, LogMessage.SnapshotChunk> early = new TreeMap<>();

  /** The beginning of the next part, and how many bytes of it are missing. */
  private final List<Value> pieces = new ArrayList<>();

  private int missing;

  private long arrived;
  private boolean complete;

  /**
   * Begins to receive.
   *
   * @param first any chunk of the snapshot; still to be added
   * @param state keeps the parts of the state machine's state
   */
  SnapshotReceiver(LogMessage.SnapshotChunk first, Archive.Staging state) {
    transfer = first.transfer();
    index = first.snapshot();
    this.state = state;
  }

  /**
   * Adds a chunk of this transfer; returns whether more bytes are there without a gap.
   *
   * @throws MalformedValueException if the bytes are no snapshot
   */
  boolean add(LogMessage.SnapshotChunk chunk) {
    boolean fits = chunk.offset() == arrived || early.size() < SnapshotSender.CHUNKS;
    if (chunk.offset() < arrived || complete || !fits) {
      return false;
    }
    long before = arrived;
    early.put(chunk.offset(), chunk);
    for (var next = early.remove(arrived); next != null; next = early.remove(arrived)) {
      assemble(next.bytes());
      arrived += next.bytes().length();
      complete = next.last();
    }
    if (complete && (missing > 0 || frame == null)) {
      throw new MalformedValueException("the last part of the snapshot is incomplete");
    }

    return arrived > before;
  }

  private void assemble(Value bytes) {
    for (int at = 0; at < bytes.length(); ) {
      if (missing == 0) {
        missing = new ValueReader(bytes.slice(at, bytes.length() - at)).takeInt();
        at += Integer.BYTES;
        if (missing < -1) {
          throw new MalformedValueException(
              "the length field of a part of the snapshot has the invalid value " + missing);
        }
        if (missing <= 0) {
          add(missing == 0 ? Value.EMPTY : Value.BOTTOM);
          missing = 0;
        }
      } else {
        int taken = Math.min(missing, bytes.length() - at);
        pieces.add(bytes.slice(at, taken));
        at += taken;
        missing -= taken;
        if (missing == 0) {
          add(Parts.joinIfSeveral(pieces));
          pieces.clear();
        }
      }
    }
  }

  private void add(Value part) {
    if (frame == null) {
      frame = part;
    } else {
      state.add(part);
    }
  }

  /** How many bytes have arrived without a gap. */
  long arrived() {
    return arrived;
  }

  boolean isBacklogged() {
    return state.isBacklogged();
  }

  boolean isComplete() {
    return complete;
  }

  /** The log's own state, in a complete snapshot. */
  Value frame() {
    return Objects.requireNonNull(frame);
  }

  /** The parts of the state machine's state, in a complete snapshot; to be taken once. */
  Iterator<Value> state() {
    return state.parts();
  }

  /** Frees the parts. */
  void close() {
    state.close();
  }
}
