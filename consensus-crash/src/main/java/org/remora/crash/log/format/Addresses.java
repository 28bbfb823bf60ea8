package org.remora.crash.log.format;

import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The payload of {@link Command.Kind#ADDRESSES}, and a part of snapshots.
 *
 * @param version 0 before the first such entry
 * @param content is not interpreted by the log
 * @param members the entry has an effect only on the configuration with this index; or {@link
 *     Membership.Request#ANY}
 */
public record Addresses(long version, Value content, long members) {
  /** The addresses with which a log begins. */
  public static final Addresses NONE = new Addresses(0, Value.EMPTY);

  /** Addresses without a condition. */
  public Addresses(long version, Value content) {
    this(version, content, Membership.Request.ANY);
  }

  /** The version, the content, and the condition if there is one. */
  public Value encode() {
    ValueWriter writer = new ValueWriter().putLong(version).putValue(content);
    return (members == Membership.Request.ANY ? writer : writer.putLong(members)).toValue();
  }

  /** Reads a payload; throws {@link org.remora.memory.MalformedValueException} if it is none. */
  public static Addresses decode(Value payload) {
    ValueReader reader = new ValueReader(payload);
    Addresses read =
        new Addresses(
            reader.takeLong(),
            reader.takeValue(),
            reader.isAtEnd() ? Membership.Request.ANY : reader.takeLong());
    reader.end();
    return read;
  }
}
