package org.remora.socket.journal;

import static org.remora.socket.journal.JournalFile.HEADER_BYTES;
import static org.remora.socket.journal.JournalFile.MARK_BYTES;
import static org.remora.socket.journal.JournalFile.PREFIX_BYTES;
import static org.remora.socket.journal.JournalFile.RECORD_BYTES;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.BootId;
import org.remora.memory.files.JournalNote;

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
 *       has only zeros in its checksum, or in some sector. A value may have such zeros too. So the
 *       record is damaged all the same if a later force mark covers it, or if one flipped bit
 *       explains its checksum.
 * </ul>
 *
 * <p>A file that has lost its end has lost those marks too. So it is also damaged if it is behind
 * its {@link JournalNote}.
 */
public final class JournalReader {
  private static final int SEARCH_BYTES = 64 << 10;

  /** The polynomial of CRC32C, with its bits reversed. */
  private static final int POLYNOMIAL = 0x82f63b78;

  private final FileChannel channel;
  private final Path file;
  private final JournalRules rules;
  final SectorMap map;

  /** The end of the positions that the file has. */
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
    this(channel, file, memory, JournalRules.KEPT);
  }

  JournalReader(FileChannel channel, Path file, int memory, JournalRules rules) throws IOException {
    this.channel = channel;
    this.file = file;
    this.rules = rules;
    long bytes = channel.size();
    header = JournalFile.read(channel, 0, HEADER_BYTES);
    number = header.getInt(JournalFile.NUMBER_AT);
    int seal = header.getInt(JournalFile.SEAL_AT);
    boolean isSealed = seal == JournalFile.seal(number, incarnation());
    boolean hasMagic = header.getLong(0) == JournalFile.MAGIC;
    if (!hasMagic && (bytes < HEADER_BYTES || !isSealed)) {
      if (isRemainderOfMagic() && JournalLock.wasUsed(file)) {
        throw new DamagedJournalException(
            file + (bytes == 0 ? " is empty" : " has lost its header"));
      }
      throw new IOException(
          file
              + (bytes == 0 ? " is empty, so it is not a journal" : " is not a journal")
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
    if (bytes < HEADER_BYTES) {
      throw new DamagedJournalException(file, bytes);
    }
    long base = Integer.toUnsignedLong(header.getInt(JournalFile.BASE_AT)) * SectorMap.PAGE_BYTES;
    int flags = header.getInt(JournalFile.CLEAN_AT) | header.getInt(JournalFile.FORCED_AT);
    if (!hasMagic
        || format() < JournalFile.FORMAT_MIN
        || (seal != 0 && !isSealed)
        || isRecycled() != (base != 0)
        || (flags & ~1) != 0) {
      throw new DamagedJournalException(file, 0);
    }
    if (memory != 0 && number != memory) {
      throw new IOException(
          file
              + " is not a journal of memory "
              + memory
              + ", but of memory "
              + number
              + ". Give each memory its own store again");
    }
    SectorMap found =
        isRecycled()
            ? SectorMap.decode(base, JournalFile.read(channel, base, SectorMap.SECTOR_BYTES))
            : SectorMap.LINEAR;
    if (found == null) {
      throw new DamagedJournalException(file, base);
    }
    map = found;
    size = map.positions(bytes);
  }

  /** Whether cutting or zeroing explains the first bytes. */
  private boolean isRemainderOfMagic() {
    return (header.getLong(0) & ~JournalFile.MAGIC) == 0;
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

  private boolean isRecycled() {
    return format() == JournalFile.FORMAT_OF_RECYCLING;
  }

  /** The number of the memory. */
  public int number() {
    return number;
  }

  /** The incarnation of the contents. */
  public long incarnation() {
    return header.getLong(JournalFile.INCARNATION_AT);
  }

  /** The number of the file; 0 if it has none. */
  long fileNumber() throws IOException {
    ByteBuffer first = record(HEADER_BYTES);
    return first != null && isMark(first) && first.getInt(5) == JournalFile.NUMBER_REGISTER
        ? first.getLong(RECORD_BYTES - PREFIX_BYTES)
        : 0;
  }

  /** Whether the last host has closed the file. */
  public boolean isClean() {
    return header.getInt(JournalFile.CLEAN_AT) == 1;
  }

  /** Whether the system went down while a host had the file open. */
  private boolean wentDown() {
    return !isClean()
        && !Value.copyOf(header, JournalFile.BOOT_AT, BootId.BYTES).equals(BootId.current(file));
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
    long at = map.start;
    for (ByteBuffer record = record(at); record != null; record = record(at)) {
      int length = record.capacity();
      if (!isMark(record)) {
        contents.recovered(
            record.get(0), record.getInt(1), record.getInt(5), Value.copyOf(record, 9, length - 9));
      }
      at += PREFIX_BYTES + length;
    }
    if (at < map.forcedEnd || (wentDown() ? !isOutdated() && !mayBeTorn(at) : at < notedEnd())) {
      throw new DamagedJournalException(file, map.offset(at));
    }
    compare(at, JournalNote.beside(file));
    return at;
  }

  /**
   * Compares the file with a note, if there is one at that path.
   *
   * @param end the result of {@link #replay}
   * @throws DamagedJournalException if the file is behind the note
   */
  public void compare(long end, Path path) throws IOException {
    JournalNote note = JournalNote.read(path);
    long fileNumber = fileNumber();
    // A file with records but without a number is of an earlier release, which may have written it
    // after the note. An outdated file is discarded anyway.
    if (note == null
        || note.incarnation() != incarnation()
        || (fileNumber == 0 && end > HEADER_BYTES)
        || isOutdated()) {
      return;
    }
    if (note.isAheadOf(new JournalNote(incarnation(), fileNumber, end, 0))) {
      throw new DamagedJournalException(
          file + " has lost its end, or is an older copy: " + path + " names later records");
    }
    if (note.file() == fileNumber && channel.size() < note.length()) {
      throw new DamagedJournalException(
          file + " was cut from at least " + note.length() + " bytes to " + channel.size());
    }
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

  private static boolean isMark(ByteBuffer record) {
    return record.get(0) == Journal.RUN && record.getInt(1) == JournalFile.MARK_PROCESS;
  }

  /** Whether a power failure explains that no intact record is at a position. */
  private boolean mayBeTorn(long at) throws IOException {
    return isUnwritten(at) && !wasForced(at) && !hasFlippedBit(at);
  }

  /** Whether a force mark covers a position. Lengths may be damaged, so each offset is tried. */
  private boolean wasForced(long at) throws IOException {
    int length = MARK_BYTES - PREFIX_BYTES;
    for (long from = at; from < size; from += SEARCH_BYTES) {
      ByteBuffer piece = read(from, SEARCH_BYTES + MARK_BYTES);
      for (int i = 0; i < SEARCH_BYTES; i++) {
        if (piece.getInt(i) == length
            && piece.getLong(i + RECORD_BYTES) > at
            && piece.getLong(i + RECORD_BYTES + Long.BYTES) == incarnation()) {
          ByteBuffer record = record(from + i);
          if (record != null && isMark(record) && record.getInt(5) == JournalFile.MARK_REGISTER) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /**
   * Whether a record is intact but for one bit in a sector that was written. This serves where no
   * mark does: for the last forced records, and for files of earlier releases.
   */
  private boolean hasFlippedBit(long at) throws IOException {
    ByteBuffer prefix = read(at, PREFIX_BYTES);
    int length = prefix.getInt(0);
    long content = at + PREFIX_BYTES;
    if (length < RECORD_BYTES - PREFIX_BYTES || length > size - content) {
      return false;
    }
    int difference = prefix.getInt(4) ^ JournalFile.checksum(at, read(content, length));
    if (Integer.bitCount(difference) == 1) {
      return isWritten(at, content - 1 - Integer.numberOfTrailingZeros(difference) / Byte.SIZE);
    }
    // A CRC is linear: the effect of a flipped bit depends only on its distance from the end.
    int effect = 1;
    for (long bit = (long) length * Byte.SIZE - 1; bit >= 0; bit--) {
      effect = (effect >>> 1) ^ ((effect & 1) * POLYNOMIAL);
      if (effect == difference) {
        return isWritten(at, content + bit / Byte.SIZE);
      }
    }
    return false;
  }

  /** Whether the sector of a position has more than zeros from the beginning of a record on. */
  private boolean isWritten(long record, long position) throws IOException {
    return !isZero(Math.max(record, map.sectorStart(position)), map.sectorEnd(position));
  }

  /** Whether a part of the record at a position looks as if it had never reached the disk. */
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
      long to = map.sectorEnd(from);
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

  private ByteBuffer read(long at, int bytes) throws IOException {
    return map.read(channel, at, bytes, rules);
  }
}
