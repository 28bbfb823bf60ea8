package org.remora.byzantine.log.format;

import org.jspecify.annotations.Nullable;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * One log entry with its signature, as stored in a register of the leader's ring buffer.
 *
 * @param signature the leader's signature over the log up to and including this entry
 */
public record RingEntry(long epoch, long index, Value entry, Value signature) {
  static final int HEADER_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;

  /** The bytes that {@link #decode} reads. */
  public Value encode() {
    return new ValueWriter(HEADER_BYTES + entry.length() + signature.length())
        .putLong(epoch)
        .putLong(index)
        .putValue(entry)
        .putValue(signature)
        .toValue();
  }

  /** Decodes the content of a register; null if it holds no entry. Any input is safe. */
  public static @Nullable RingEntry decode(Value register) {
    try {
      ValueReader reader = new ValueReader(register);
      RingEntry entry =
          new RingEntry(
              reader.takeLong(), reader.takeLong(), reader.takeValue(), reader.takeValue());
      reader.end();
      return entry.entry.isBottom() || entry.signature.isBottom() ? null : entry;
    } catch (MalformedValueException garbage) {
      return null;
    }
  }
}
