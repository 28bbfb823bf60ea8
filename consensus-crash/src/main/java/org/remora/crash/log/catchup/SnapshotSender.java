package org.remora.crash.log.catchup;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.remora.crash.log.format.LogMessage;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.parts.Parts;

/**
 * A snapshot on its way to one replica. It is encoded while it is sent: this class holds only a
 * bounded window of unacknowledged chunks, whatever the size of the state.
 *
 * <p>The receiver says how many bytes it has, and gets the next chunks. If the receiver reports the
 * same number twice, a chunk or one of its reports was lost. All bytes after the reported position
 * are then sent again.
 */
final class SnapshotSender {
  /** The most chunks in flight. Several hide the round trips. */
  static final int CHUNKS = 4;

  /** The number of this transfer, as in {@link LogMessage.SnapshotChunk}. */
  final long number;

  /** The snapshot includes all entries up to this one. */
  final long index;

  /** The time at which this transfer began. */
  final long begunAt;

  /** When the receiver last showed that it waits. */
  long heardAt;

  /** Whether another thread is running {@link #encode}. */
  boolean encodes;

  private final Iterator<Value> parts;
  private final int chunkBytes;

  /** The chunks that are not known to have arrived. */
  private final List<Value> chunks = new ArrayList<>(CHUNKS);

  /** How many of these were sent. */
  private int sent;

  /** The position of the first of these. All bytes before it have arrived. */
  private long arrived;

  private long bytes;

  /** The rest of the part that is being encoded. Only {@link #encode} uses it and the parts. */
  private Value rest = Value.EMPTY;

  private boolean ended;

  /**
   * Begins a transfer.
   *
   * @param parts the log's own state, and then the parts of the state machine's
   * @param begunAt the present time
   */
  SnapshotSender(long number, long index, Iterator<Value> parts, int chunkBytes, long begunAt) {
    this.number = number;
    this.index = index;
    this.parts = parts;
    this.chunkBytes = chunkBytes;
    this.begunAt = begunAt;
    heardAt = begunAt;
  }

  /** Whether the receiver may not have a single chunk yet. */
  boolean isAtBeginning() {
    return arrived == 0;
  }

  /** The receiver has asked for what comes after so many bytes. */
  void askedFrom(long offset) {
    if (offset == arrived) {
      sent = 0;
    }
    while (arrived < offset && !chunks.isEmpty()) {
      arrived += chunks.remove(0).length();
      sent = Math.max(0, sent - 1);
    }
  }

  /** How many further chunks may be encoded now. */
  int room() {
    return ended ? 0 : CHUNKS - chunks.size();
  }

  /** Encoded bytes, and whether the snapshot ends with them. */
  record Encoded(Value bytes, boolean last) {}

  /** Adds the next result of {@link #encode}. */
  void add(Encoded chunk) {
    chunks.add(chunk.bytes);
    bytes += chunk.bytes.length();
    ended = chunk.last;
  }

  /** The encoded chunks that are to be sent now. */
  List<LogMessage.SnapshotChunk> due(long proposal) {
    List<LogMessage.SnapshotChunk> due = new ArrayList<>();
    long offset = arrived;
    for (int i = 0; i < chunks.size(); i++) {
      Value chunk = chunks.get(i);
      if (i >= sent) {
        boolean last = ended && i == chunks.size() - 1;
        due.add(new LogMessage.SnapshotChunk(proposal, index, number, offset, last, chunk));
      }
      offset += chunk.length();
    }
    sent = chunks.size();
    return due;
  }

  /** The size of the snapshot as far as it is encoded. */
  long bytes() {
    return bytes;
  }

  /**
   * Encodes the next chunk, on any one thread at a time. The length of a part is never split.
   * Throws what the user's code throws.
   */
  Encoded encode() {
    boolean last = false;
    List<Value> pieces = new ArrayList<>();
    int length = 0;
    while (!last && (length == 0 || length + Integer.BYTES < chunkBytes)) {
      if (rest.length() == 0) {
        rest = parts.next();
        int partBytes = rest.isBottom() ? -1 : rest.length();
        pieces.add(new ValueWriter(Integer.BYTES).putInt(partBytes).toValue());
        length += Integer.BYTES;
      }
      int taken = Math.min(rest.length(), Math.max(0, chunkBytes - length));
      pieces.add(rest.slice(0, taken));
      rest = rest.slice(taken, rest.length() - taken);
      length += taken;
      last = rest.length() == 0 && !parts.hasNext();
    }
    return new Encoded(Parts.joinIfSeveral(pieces), last);
  }
}
