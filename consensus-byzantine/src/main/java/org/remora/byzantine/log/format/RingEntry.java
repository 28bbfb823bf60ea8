package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.common.Statement;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * One log entry with its signature, as stored in a register of the leader's ring buffer.
 *
 * @param signature the leader's signature over the log up to and including this entry
 * @param hash the hash of that log, so that a reader can check the signature without the earlier
 *     entries; empty if the memories are trusted
 */
public record RingEntry(long epoch, long index, Value entry, Value signature, Value hash) {
  static final int HEADER_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;
  static final int HASH_BYTES = Integer.BYTES + Statement.DIGEST_BYTES;

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    boolean hasHash = hash.length() > 0;
    ValueWriter writer =
        new ValueWriter(
                HEADER_BYTES + entry.length() + signature.length() + (hasHash ? HASH_BYTES : 0))
            .putLong(epoch)
            .putLong(index)
            .putValue(entry)
            .putValue(signature);
    return (hasHash ? writer.putValue(hash) : writer).toValue();
  }

  /** Decodes the content of a register; null if it holds no entry. Any input is safe. */
  public static @Nullable RingEntry decode(Value register) {
    try {
      ValueReader reader = new ValueReader(register);
      RingEntry entry =
          new RingEntry(
              reader.takeLong(),
              reader.takeLong(),
              reader.takeValue(),
              reader.takeValue(),
              reader.isAtEnd() ? Value.EMPTY : reader.takeValue());
      reader.end();
      return entry.entry.isBottom() || entry.signature.isBottom() || entry.hash.isBottom()
          ? null
          : entry;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
