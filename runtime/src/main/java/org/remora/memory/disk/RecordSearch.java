package org.remora.memory.disk;

import static org.remora.memory.disk.ArchiveFiles.RECORD_HEADER_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.zip.CRC32C;

/**
 * Searches a file of records for an intact one after the place where reading has stopped. The
 * damage may be in a length, so each offset is tried.
 */
final class RecordSearch {
  private static final int PIECE_BYTES = 1 << 16;

  private RecordSearch() {}

  /** Whether the file has a record that was written completely, and that recovery cannot reach. */
  static boolean findsAfter(ArchiveFiles.End end) throws IOException {
    try (FileChannel file = FileChannel.open(end.file())) {
      long size = file.size();
      // A client's command can look like many long records. This bounds the work for them.
      long budget = 4 * size;
      ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES + RECORD_HEADER_BYTES);
      Map<Long, Integer> errors = new HashMap<>(); // by the distance from the next number
      for (long from = end.offset(); from < size && budget > 0; from += PIECE_BYTES) {
        read(file, piece.clear(), from);
        int offsets = Math.min(PIECE_BYTES, piece.limit() - RECORD_HEADER_BYTES + 1);
        for (int i = 0; i < offsets && budget > 0; i++) {
          long at = from + i;
          long ahead = piece.getLong(i + Long.BYTES) - end.next();
          if (ahead < 0 || ahead > (at - end.offset()) / RECORD_HEADER_BYTES) {
            continue;
          }
          int length = piece.getInt(i);
          if (length < 0 || length > size - at - RECORD_HEADER_BYTES) {
            continue;
          }
          budget -= length;
          int wrong = checksum(file, at, length) ^ end.mask() ^ piece.getInt(i + Integer.BYTES);
          // One flipped bit in the file's mask spoils the checksums of all records by that bit.
          if (wrong == 0 || (at == end.offset() && Integer.bitCount(wrong) == 1)) {
            return true;
          }
          // The mask may be lost with the header. Consecutive records then have the same error.
          if (end.offset() == 0) {
            if (Objects.equals(errors.remove(ahead - 1), wrong)) {
              return true;
            }
            errors.put(ahead, wrong);
          }
        }
      }
      return false;
    }
  }

  private static int checksum(FileChannel file, long record, int length) throws IOException {
    CRC32C crc = new CRC32C();
    long end = record + RECORD_HEADER_BYTES + length;
    ByteBuffer piece = ByteBuffer.allocate(Math.min(PIECE_BYTES - Long.BYTES, length) + Long.BYTES);
    for (long at = record + Long.BYTES; at < end; at += piece.capacity()) {
      read(file, piece.clear().limit((int) Math.min(piece.capacity(), end - at)), at);
      crc.update(piece);
    }
    return (int) crc.getValue();
  }

  /** Fills a buffer as far as the file reaches, and flips it. */
  private static void read(FileChannel file, ByteBuffer into, long at) throws IOException {
    int count = 0;
    while (into.hasRemaining() && count >= 0) {
      count = file.read(into, at + into.position());
    }
    into.flip();
  }
}
