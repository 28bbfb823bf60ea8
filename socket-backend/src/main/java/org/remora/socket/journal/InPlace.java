package org.remora.socket.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/**
 * Prepares the file of a {@link Journal} that was not closed to be continued, on a disk without
 * room for a new file. A crash at any point leaves the same complete records.
 */
final class InPlace {
  private static final int STEP_BYTES = 256 << 10;

  private InPlace() {}

  /** Writes the whole file again, erases all after the last complete record, and forces that. */
  static void repair(FileChannel channel, SectorMap map, long end, JournalRules rules)
      throws IOException {
    long size = channel.size();
    for (long at = 0; at < size && rules.writesAnew(); at += STEP_BYTES) {
      int bytes = (int) Math.min(STEP_BYTES, size - at);
      JournalFile.write(channel, JournalFile.read(channel, at, bytes), at);
    }
    // Intact records may follow a torn one, and would come back once new records reach them.
    long last = map.positions(size);
    for (long from = end; from < last; from = map.runEnd(from)) {
      long stop = Math.min(size, map.offset(Math.min(last, map.runEnd(from)) - 1) + 1);
      for (long at = map.offset(from); at < stop; at += STEP_BYTES) {
        JournalFile.write(channel, ByteBuffer.allocate((int) Math.min(STEP_BYTES, stop - at)), at);
      }
    }
    channel.force(true);
  }
}
