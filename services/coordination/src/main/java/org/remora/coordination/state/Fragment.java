package org.remora.coordination.state;

import java.util.ArrayList;
import java.util.List;
import org.remora.coordination.wire.FrameReader;
import org.remora.coordination.wire.RecordWriter;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * A log command that carries a piece of an encoded {@link Batch} of client requests. A batch may
 * have to be split, because even the data of a single znode (a node of the data tree) can be larger
 * than a log command. The batch takes effect when its last fragment is applied.
 *
 * @param member the number of the server that sends this fragment, from 1; a server sends one batch
 *     at a time. Among liars the log's authenticated sender counts instead
 * @param batch a number that no other batch of that server has, so that fragments of abandoned
 *     batches can be dropped
 * @param offset the position of this fragment's bytes in the batch
 * @param total how many bytes the batch has
 */
public record Fragment(int member, long batch, int offset, int total, Value bytes) {
  /** The size of an encoded fragment without the bytes of the batch. */
  static final int HEADER_BYTES = 3 * Integer.BYTES + Long.BYTES + Integer.BYTES;

  /** Size limit of a batch, which has room for the largest client frame and its overhead. */
  public static final int TOTAL_MAX = FrameReader.BYTES_LIMIT + (3 << 20);

  /** Size limit of a batch of a server that may not open sessions. */
  static final int SMALL_TOTAL_MAX = 2 << 20;

  /** Cuts an encoded batch into log commands of at most {@code commandBytes} each. */
  public static List<Value> split(int member, long batch, Value whole, int commandBytes) {
    int room = commandBytes - HEADER_BYTES;
    List<Value> fragments = new ArrayList<>();
    for (int at = 0; at < whole.length(); at += room) {
      Value bytes = whole.slice(at, Math.min(room, whole.length() - at));
      fragments.add(new Fragment(member, batch, at, whole.length(), bytes).encode());
    }
    return fragments;
  }

  /** The log command. */
  public Value encode() {
    return new RecordWriter(HEADER_BYTES + bytes.length())
        .putInt(member)
        .putLong(batch)
        .putInt(offset)
        .putInt(total)
        .putValue(bytes)
        .toValue();
  }

  /**
   * Decodes a fragment.
   *
   * @throws MalformedValueException if the log command is not a valid fragment
   */
  static Fragment decode(Value command) {
    ValueReader reader = new ValueReader(command);
    Fragment fragment =
        new Fragment(
            reader.takeInt(),
            reader.takeLong(),
            reader.takeInt(),
            reader.takeInt(),
            reader.takeValue());
    reader.end();
    if (fragment.member < 1
        || fragment.total < 0
        || fragment.total > TOTAL_MAX
        || fragment.offset < 0
        || fragment.offset > fragment.total - fragment.bytes.length()) {
      throw new MalformedValueException("a part of a batch has an invalid sender, offset or size");
    }
    return fragment;
  }
}
