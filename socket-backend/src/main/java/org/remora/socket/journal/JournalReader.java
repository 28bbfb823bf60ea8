package org.remora.socket.journal;

import static org.remora.socket.journal.JournalFile.HEADER_BYTES;
import static org.remora.socket.journal.JournalFile.PREFIX_BYTES;
import static org.remora.socket.journal.JournalFile.RECORD_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Reads and verifies a {@link JournalFile}, and changes nothing.
 *
 * <p>Reading stops at the first record that fails its checksum. That is damage, unless the record
 * is a <em>torn tail</em>: it was being written when the host ended, and so was not acknowledged.
 *
 * <ul>
 *   <li>If only the host has ended, a torn tail lies at or after the end offset of the header.
 *   <li>If the system went down, that offset may be ahead of the records on the disk, or behind
 *       them. But free room holds zeros, and a disk writes a sector as a whole. So a torn record
 *       has only zeros in its checksum, or in some sector. A flipped bit does not look like that.
 * </ul>
 */
public final class JournalReader {
  /** The smallest unit that a disk writes. */
  private static final int SECTOR_BYTES = 512;

  private final FileChannel channel;
  private final Path file;
  private final long size;
  private final ByteBuffer header;
  private final int number;

  /**
   * Reads the header.
   *
   * @param memory the number of the memory that the journal must belong to; 0 for any
   * @throws IOException if the file is no journal of that memory, has the format of a later release
   *     or is {@linkplain DamagedJournalException damaged}; the message says which
   */
  public JournalReader(FileChannel channel, Path file, int memory) throws IOException {
    this.channel = channel;
    this.file = file;
    size = channel.size();
    header = read(0, HEADER_BYTES);
    number = header.getInt(JournalFile.NUMBER_AT);
    int seal = header.getInt(JournalFile.SEAL_AT);
    boolean isSealed = seal == JournalFile.seal(number, incarnation());
    boolean hasMagic = header.getLong(0) == JournalFile.MAGIC;
    if (!hasMagic && (size < HEADER_BYTES || !isSealed)) {
      throw new IOException(
          file
              + (size == 0 ? " is empty, so it is not a journal" : " is not a journal")
              + "; the file is left unchanged");
    }
    if (format() > JournalFile.FORMAT_MAX) {
      throw new IOException(
          file
              + " is a journal of format "
              + format()
              + "; this release reads formats "
              + JournalFile.FORMAT_MIN
              + " to "
              + JournalFile.FORMAT_MAX);
    }
    if (size < HEADER_BYTES) {
      throw new DamagedJournalException(file, size);
    }
    int flags = header.getInt(JournalFile.CLEAN_AT) | header.getInt(JournalFile.FORCED_AT);
    if (!hasMagic
        || format() < JournalFile.FORMAT_MIN
        || (seal != 0 && !isSealed)
        || (flags & ~1) != 0) {
      throw new DamagedJournalException(file, 0);
    }
    if (memory != 0 && number != memory) {
      throw new IOException(
          file + " is not a journal of memory " + memory + ", but of memory " + number);
    }
  }

  /** Whether a file begins like a journal, but for one flipped bit at most. */
  public static boolean isJournal(FileChannel channel) throws IOException {
    ByteBuffer magic = ByteBuffer.allocate(Long.BYTES);
    return channel.read(magic, 0) == Long.BYTES
        && Long.bitCount(magic.getLong(0) ^ JournalFile.MAGIC) <= 1;
  }

  /** The version of the file's format. */
  public int format() {
    return header.getInt(JournalFile.FORMAT_AT);
  }

  /** The number of the memory. */
  public int number() {
    return number;
  }

  /** The incarnation of the contents. */
  public long incarnation() {
    return header.getLong(JournalFile.INCARNATION_AT);
  }

  /** Whether the last host has closed the file. */
  public boolean isClean() {
    return header.getInt(JournalFile.CLEAN_AT) == 1;
  }

  /** Whether the system went down while a host had the file open. */
  private boolean wentDown() {
    return !isClean()
        && !Value.copyOf(header, JournalFile.BOOT_AT, BootId.BYTES).equals(BootId.current());
  }

  /** Whether acknowledged writes may be missing without a trace, because they were not forced. */
  public boolean isOutdated() {
    return wentDown() && header.getInt(JournalFile.FORCED_AT) != 1;
  }

  /**
   * Passes on the complete records, and returns where they end.
   *
   * @throws DamagedJournalException after the last good record, if acknowledged ones are missing
   */
  public long replay(Journal.Contents contents) throws IOException {
    long at = HEADER_BYTES;
    for (ByteBuffer record = record(at); record != null; record = record(at)) {
      int length = record.capacity();
      contents.recovered(
          record.get(0), record.getInt(1), record.getInt(5), Value.copyOf(record, 9, length - 9));
      at += PREFIX_BYTES + length;
    }
    if (wentDown() ? !isOutdated() && !isUnwritten(at) : at < notedEnd()) {
      throw new DamagedJournalException(file, at);
    }
    return at;
  }

  /** Whether a write was interrupted at the place where {@link #replay} has ended. */
  public boolean isTornAt(long end) throws IOException {
    return end < notedEnd() || !isZero(end, end + RECORD_BYTES);
  }

  private long notedEnd() {
    return header.getLong(JournalFile.END_AT);
  }

  /** The content of the record at a position; null if no intact one is there. */
  private @Nullable ByteBuffer record(long at) throws IOException {
    ByteBuffer prefix = read(at, PREFIX_BYTES);
    return record(at, prefix.getInt(0), prefix.getInt(4));
  }

  private @Nullable ByteBuffer record(long at, int length, int checksum) throws IOException {
    if (length < RECORD_BYTES - PREFIX_BYTES || length > size - at - PREFIX_BYTES) {
      return null;
    }
    ByteBuffer record = read(at + PREFIX_BYTES, length);
    return JournalFile.checksum(at, record) == checksum ? record.clear() : null;
  }

  /** Whether a part of the record at a position has never reached the disk. */
  private boolean isUnwritten(long at) throws IOException {
    ByteBuffer prefix = read(at, PREFIX_BYTES);
    int length = prefix.getInt(0);
    int checksum = prefix.getInt(4);
    if (checksum == 0) {
      return true;
    }
    // A flipped bit in the length would make the record reach into the free room.
    for (int bit = 0; bit < Integer.SIZE; bit++) {
      if (record(at, length ^ (1 << bit), checksum) != null) {
        return false;
      }
    }
    long next = at + PREFIX_BYTES + length;
    boolean isPossible = next >= at + RECORD_BYTES && (at >= notedEnd() || next <= notedEnd());
    boolean isLengthRight = isPossible && (next == notedEnd() || record(next) != null);
    long end = isPossible ? next : at + PREFIX_BYTES;
    long from = at;
    while (from < end) {
      long to = (from / SECTOR_BYTES + 1) * SECTOR_BYTES;
      // The first bytes of most lengths are zeros anyway.
      if (isZero(from, to) && !(isLengthRight && to - at < Integer.BYTES)) {
        return true;
      }
      from = to;
    }
    return false;
  }

  private boolean isZero(long from, long to) throws IOException {
    int bytes = (int) (to - from);
    return read(from, bytes).equals(ByteBuffer.allocate(bytes));
  }

  /** Reads bytes. Those after the end of the file are zeros. */
  private ByteBuffer read(long at, int bytes) throws IOException {
    ByteBuffer target = ByteBuffer.allocate(bytes);
    int count = 0;
    while (target.hasRemaining() && count >= 0) {
      count = channel.read(target, at + target.position());
    }
    return target.clear();
  }
}
