package org.remora.store.machine;

import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * A log command that restores one piece of a backup into the key-value store. A restore can begin
 * only in a store that has never been changed. Later pieces must belong to the same backup.
 * Otherwise the store ignores the piece, and the result reports a failure. The command is encoded
 * as these fields, in this order:
 *
 * <pre>
 *   kind      1 byte, always 2
 *   last      1 byte: 1 for true, 0 for false
 *   series    4 bytes
 *   backup    a 4-byte length, then that many bytes
 *   content   a 4-byte length, then that many bytes
 * </pre>
 *
 * @param series a random number that becomes part of the ids of the store's client sessions, so
 *     that these ids differ from those of the original store and of other restored stores. The
 *     store keeps the number from the first piece that it applies, and reports it in its {@link
 *     KeyValueStore.Summary}
 * @param backup identifies the backup, so that pieces of different backups are never mixed
 * @param last whether this is the last piece, which is sent after all other pieces were applied
 * @param content alternating keys and values; in the last piece, the {@link KeyValueStore.Summary}
 *     of the store that was backed up, from which the restored store takes its command count and
 *     digest
 */
public record RestoreCommand(int series, Value backup, boolean last, Value content) {
  private static final int KIND = 2;

  /** The size of a command without the backup's id and the content. */
  public static final int HEADER_BYTES = 2 + 3 * Integer.BYTES;

  /** Whether these bytes are a command of this kind. */
  static boolean isOne(Value encoded) {
    return encoded.length() > 0 && encoded.byteAt(0) == KIND;
  }

  /** The bytes to append to the log. */
  public Value encode() {
    return new ValueWriter(HEADER_BYTES + backup.length() + content.length())
        .putByte(KIND)
        .putByte(last ? 1 : 0)
        .putInt(series)
        .putValue(backup)
        .putValue(content)
        .toValue();
  }

  /**
   * Decodes a command.
   *
   * @throws MalformedValueException if the bytes are not a valid one
   */
  static RestoreCommand decode(Value encoded) {
    ValueReader reader = new ValueReader(encoded);
    int kind = reader.takeByte();
    int last = reader.takeByte();
    if (kind != KIND || last > 1) {
      throw new MalformedValueException(
          "malformed restore command in the log: invalid header with kind "
              + kind
              + ", last-piece flag "
              + last);
    }
    RestoreCommand command =
        new RestoreCommand(reader.takeInt(), reader.takeValue(), last == 1, reader.takeValue());
    reader.end();
    if (command.backup.length() == 0 || command.content.isBottom()) {
      throw new MalformedValueException(
          "malformed restore command in the log: the backup's id or the data is missing");
    }
    return command;
  }
}
