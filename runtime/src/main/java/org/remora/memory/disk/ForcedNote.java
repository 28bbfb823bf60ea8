package org.remora.memory.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.remora.memory.Value;
import org.remora.memory.files.BootId;

/**
 * The file {@code .forced} of a store that was not closed. It tells the records that a power
 * failure has torn from damage: the disk may write the sectors of unforced records in any order.
 *
 * <pre>
 *   boot id of the writer (16) | a record up to which all were forced (8) | version (1) | CRC32C (4)
 * </pre>
 *
 * <p>Only the first version of a run is forced, so after a power failure the number may be too low.
 * It is never too high.
 *
 * @param wentDown whether the system has restarted since the note was written
 * @param number the record up to which all were forced
 */
record ForcedNote(boolean wentDown, long number) {
  private static final byte VERSION = 1;
  private static final int CHECKED_BYTES = BootId.BYTES + Long.BYTES + 1;
  private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

  static Path file(Path directory) {
    return directory.resolve(".forced");
  }

  /** Reads the note. One that is missing, damaged or of another version excuses nothing. */
  static ForcedNote read(Path directory) throws IOException {
    Path file = file(directory);
    if (Files.exists(file) && Files.size(file) == BYTES) {
      ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
      if (bytes.getInt(CHECKED_BYTES) == checksum(bytes)
          && bytes.get(CHECKED_BYTES - 1) == VERSION) {
        boolean isThisBoot = Value.copyOf(bytes, 0, BootId.BYTES).equals(BootId.current(file));
        return new ForcedNote(!isThisBoot, bytes.getLong(BootId.BYTES));
      }
    }
    return new ForcedNote(false, 0);
  }

  /** Overwrites the note. It lies within one sector, and so cannot tear. */
  static void write(FileChannel file, Value bootId, long number) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    bootId.putInto(bytes);
    bytes.putLong(number).put(VERSION).putInt(checksum(bytes)).flip();
    while (bytes.hasRemaining()) {
      file.write(bytes, bytes.position());
    }
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, CHECKED_BYTES));
    return (int) crc.getValue();
  }

  /** Whether a power failure explains the loss of a record, whatever follows it. */
  boolean excuses(long record) {
    return wentDown && record > number;
  }
}
