package org.remora.coordination;

import java.util.ArrayList;
import java.util.List;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;

/**
 * A log command that carries one part of an encoded {@link Batch} of client requests. A batch may
 * have to be split, because even the data of a single znode (a node of the data tree) can be larger
 * than a command. The batch takes effect when its last part is applied.
 *
 * @param member the number of the replica that sends this part (replicas are numbered from 1); a
 *     replica sends one batch at a time
 * @param batch a number that no other batch of that replica has, so that parts of abandoned batches
 *     can be dropped
 * @param offset the position of this part's bytes in the batch
 * @param total how many bytes the batch has
 */
record Part(int member, long batch, int offset, int total, Value bytes) {
  /** The size of an encoded part without the bytes of the batch. */
  static final int HEADER_BYTES = 3 * Integer.BYTES + Long.BYTES + Integer.BYTES;

  /** Size limit of a batch, which has room for the largest client frame and its overhead. */
  static final int TOTAL_MAX = 4 << 20;

  static List<Value> split(int member, long batch, Value whole, int commandBytes) {
    int room = commandBytes - HEADER_BYTES;
    List<Value> parts = new ArrayList<>();
    for (int at = 0; at < whole.length(); at += room) {
      Value bytes = whole.slice(at, Math.min(room, whole.length() - at));
      parts.add(new Part(member, batch, at, whole.length(), bytes).encode());
    }
    return parts;
  }

  private Value encode() {
    return new RecordWriter(HEADER_BYTES + bytes.length())
        .putInt(member)
        .putLong(batch)
        .putInt(offset)
        .putInt(total)
        .putValue(bytes)
        .toValue();
  }

  /**
   * Decodes a part.
   *
   * @throws MalformedValueException if the command is not a valid part
   */
  static Part decode(Value command) {
    ValueReader reader = new ValueReader(command);
    Part part =
        new Part(
            reader.takeInt(),
            reader.takeLong(),
            reader.takeInt(),
            reader.takeInt(),
            reader.takeValue());
    reader.end();
    if (part.member < 1
        || part.total > TOTAL_MAX
        || part.offset < 0
        || part.offset > part.total - part.bytes.length()) {
      throw new MalformedValueException("a part of a batch has an invalid sender, offset or size");
    }
    return part;
  }
}
