package org.remora.crash.log.format;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A log entry as it is stored in a register of a memory's ring buffer. The diagram shows byte
 * offsets.
 *
 * <pre>
 *   0       8          16            24
 *   +-------+----------+-------------+-------+
 *   | index | proposal | decidedUpTo | batch |
 *   +-------+----------+-------------+-------+
 * </pre>
 *
 * @param index its place in the log, from 1
 * @param proposal the proposal number under which the batch was accepted
 * @param decidedUpTo the index up to which all entries were decided when the leader wrote this
 *     entry
 * @param batch the commands; none for a no-op
 */
public record Entry(long index, long proposal, long decidedUpTo, Value batch) {

  /** The size of an entry without its batch. */
  public static final int HEADER_BYTES = 3 * Long.BYTES;

  /** Encodes an entry with a batch that is encoded already. */
  public static Value encode(long index, long proposal, long decidedUpTo, Value batch) {
    return new ValueWriter(HEADER_BYTES + batch.length())
        .putLong(index)
        .putLong(proposal)
        .putLong(decidedUpTo)
        .putBytes(batch)
        .toValue();
  }

  /** Encodes an entry with these commands as its batch, copying them once. */
  public static Value encode(long index, long proposal, long decidedUpTo, List<Command> batch) {
    int bytes = HEADER_BYTES;
    for (int i = 0; i < batch.size(); i++) {
      bytes += batch.get(i).bytes();
    }
    ValueWriter writer = new ValueWriter(bytes);
    writer.putLong(index).putLong(proposal).putLong(decidedUpTo);
    for (int i = 0; i < batch.size(); i++) {
      batch.get(i).encodeTo(writer);
    }
    return writer.toValue();
  }

  /** The batch of an encoded entry, without a copy. */
  public static Value batchOf(Value register) {
    return register.slice(HEADER_BYTES, register.length() - HEADER_BYTES);
  }

  /** The entry in a register; null if it holds none. */
  public static @Nullable Entry decode(Value register) {
    if (register.length() < HEADER_BYTES) {
      return null;
    }
    ValueReader reader = new ValueReader(register);
    Entry entry =
        new Entry(reader.takeLong(), reader.takeLong(), reader.takeLong(), batchOf(register));
    return entry.index < 1 || entry.proposal < 1 ? null : entry;
  }
}
