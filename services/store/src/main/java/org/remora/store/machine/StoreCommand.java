package org.remora.store.machine;

import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A command that changes the store. It is encoded as the fields below, in this order.
 *
 * <pre>
 *   conditional   1 byte: 1 for true, 0 for false
 *   key           a 4-byte length, then that many bytes
 *   expected      a 4-byte length, then that many bytes
 *   value         a 4-byte length, then that many bytes
 * </pre>
 *
 * <p>The symbol ⊥ means "no value", which differs from an empty value. It is encoded as the length
 * -1, with no bytes after it.
 *
 * @param conditional whether the change is made only if the key's current value equals {@code
 *     expected}
 * @param key any text
 * @param expected the value that the key must have for the change; ⊥ if the key must be absent
 * @param value the new value; ⊥ deletes the key
 */
public record StoreCommand(boolean conditional, String key, Value expected, Value value) {
  /** A command that sets a key, whatever value it has. */
  public static StoreCommand set(String key, Value value) {
    return new StoreCommand(false, key, Value.BOTTOM, value);
  }

  /** A command that sets a key only if it has the expected value. */
  public static StoreCommand setIf(String key, Value expected, Value value) {
    return new StoreCommand(true, key, expected, value);
  }

  /** The bytes to append to the log. */
  public Value encode() {
    Value name = Value.of(key);
    return new ValueWriter(
            1 + ValueWriter.sizeOf(name) + ValueWriter.sizeOf(expected) + ValueWriter.sizeOf(value))
        .putByte(conditional ? 1 : 0)
        .putValue(name)
        .putValue(expected)
        .putValue(value)
        .toValue();
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedValueException if the bytes are not a valid one
   */
  static StoreCommand decode(Value encoded) {
    ValueReader reader = new ValueReader(encoded);
    int conditional = reader.takeByte();
    if (conditional > 1) {
      throw new MalformedValueException(
          "the first byte of a store command must be 0 or 1, not " + conditional);
    }
    StoreCommand command =
        new StoreCommand(
            conditional == 1, text(reader.takeValue()), reader.takeValue(), reader.takeValue());
    reader.end();
    return command;
  }

  /**
   * Decodes a key.
   *
   * @throws MalformedValueException if it is not valid UTF-8
   */
  public static String text(Value value) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(value.asBuffer()).toString();
    } catch (CharacterCodingException e) {
      throw new MalformedValueException("the key is not valid UTF-8");
    }
  }
}
