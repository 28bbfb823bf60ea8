package org.remora.crash.log.format;

import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The payload of {@link Command.Kind#ADDRESSES}, and a part of snapshots.
 *
 * @param version 0 before the first such entry
 * @param content is not interpreted by the log
 */
public record Addresses(long version, Value content) {
  /** The addresses with which a log begins. */
  public static final Addresses NONE = new Addresses(0, Value.EMPTY);

  /** The version, and then the content. */
  public Value encode() {
    return new ValueWriter().putLong(version).putValue(content).toValue();
  }

  /** Reads a payload; throws {@link org.remora.memory.MalformedValueException} if it is none. */
  public static Addresses decode(Value payload) {
    ValueReader reader = new ValueReader(payload);
    Addresses read = new Addresses(reader.takeLong(), reader.takeValue());
    reader.end();
    return read;
  }
}
