package org.remora.socket.journal;

import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.util.zip.CRC32C;
import org.remora.memory.Value;

/**
 * One memory-mapped file of the {@link Journal}, in which a memory host records its writes.
 *
 * <pre>
 *   offset  bytes  field
 *    0       8     the text RMRAJRNL
 *    8       4     format version
 *   12       4     number of the memory
 *   16       8     incarnation number, which changes when the memory loses its contents
 *   24      16     boot id of the operating system
 *   40       4     1 if the file was closed cleanly
 *   44       4     1 if each write is forced to the disk before it is acknowledged
 *   48       8     end offset: the position after the last complete record
 *   56       4     CRC32C of the number and the incarnation; 0 in files of earlier releases
 *   60       4     unused
 *   64             records, then zeros
 *
 *   a record, with sizes in bytes:
 *   length (4) | CRC32C checksum (4) | type (1) | region (4) | register (4) | bytes
 * </pre>
 *
 * <p>The checksum covers the record's position in the file, its length and its content. Recovery
 * reads the records up to the first wrong checksum, which marks the point where writing was
 * interrupted. When the file grows, the new space is filled with zeros before it is mapped. So a
 * full disk causes an error while the zeros are written, and not in the middle of a record.
 *
 * <p>The end offset in the header is updated after each record. So a killed host leaves at most one
 * incomplete record, and that record lies after the end offset. {@link JournalReader} tells such a
 * record from damage.
 *
 * <p>Format 2 adds {@link Journal#RUN} records to format 1. When a process restarts, the host
 * accepts the new run of that process and rejects the old run from then on. A RUN record stores
 * which run was accepted. A file changes to format 2 with its first such record, so that older
 * releases refuse the file. Otherwise they would forget which runs must be rejected.
 *
 * <p>Format 3 adds two types of record for fenced regions ({@code LegalChange.Fenced}). Such a
 * region has a current epoch, and executes only the operations that are tagged with that epoch. A
 * {@link Journal#DEFINE_FENCED} record defines such a region. A {@link Journal#WISH} record stores
 * that a process has asked for a new epoch.
 *
 * <p>Callers must hold the journal's lock.
 */
public final class JournalFile {
  /** The position of the first record. */
  public static final int HEADER_BYTES = 64;

  static final long MAGIC = 0x524d52414a524e4cL; // RMRAJRNL
  static final int FORMAT_AT = 8;
  static final int FORMAT_MIN = 1;
  private static final int FORMAT_OF_RUNS = 2;
  private static final int FORMAT_OF_FENCES = 3;
  static final int FORMAT_MAX = 3;
  static final int NUMBER_AT = 12;
  static final int INCARNATION_AT = 16;
  static final int BOOT_AT = 24;
  static final int CLEAN_AT = 40;
  static final int FORCED_AT = 44;
  static final int END_AT = 48;
  static final int SEAL_AT = 56;
  static final int PREFIX_BYTES = 8;
  static final int RECORD_BYTES = PREFIX_BYTES + 9;
  private static final int WINDOW_BYTES = 4 << 20;

  final FileChannel channel;

  /** The system's own identifier of the file, whatever its name. */
  final Object key;

  /** Maps the header. */
  private final MappedByteBuffer header;

  /** Maps the file from {@link #windowAt} on. Its position is that of the next record. */
  private MappedByteBuffer window;

  private long windowAt;

  /** Up to where the file has been filled, with records or zeros. */
  private long room;

  /** Continues a file that has a header, after its last complete record. */
  JournalFile(FileChannel channel, Object key, long end) throws IOException {
    this.channel = channel;
    this.key = key;
    // Anything after the last complete record is cut off, because free room must read as zeros.
    channel.truncate(end);
    room = end;
    window = map(end, WINDOW_BYTES);
    windowAt = end;
    header = channel.map(FileChannel.MapMode.READ_WRITE, 0, HEADER_BYTES);
    header.putLong(END_AT, end);
  }

  /** Begins an empty file by writing its header. */
  static JournalFile begin(
      FileChannel channel, Object key, int number, long incarnation, boolean forced)
      throws IOException {
    ByteBuffer made = ByteBuffer.allocate(HEADER_BYTES);
    made.putLong(MAGIC).putInt(FORMAT_MIN).putInt(number).putLong(incarnation);
    BootId.current().putInto(made);
    made.putInt(0).putInt(forced ? 1 : 0).putInt(SEAL_AT, seal(number, incarnation));
    channel.write(made.clear(), 0);
    return new JournalFile(channel, key, HEADER_BYTES);
  }

  /** The checksum of the fields of the header that never change. */
  static int seal(int number, long incarnation) {
    CRC32C crc = new CRC32C();
    crc.update(
        ByteBuffer.allocate(Integer.BYTES + Long.BYTES).putInt(number).putLong(incarnation).flip());
    return (int) crc.getValue();
  }

  /** The position of the next record in the file. */
  long position() {
    return windowAt + window.position();
  }

  /** Whether a record with {@code bytes} bytes of content fits into the mapped room. */
  boolean fits(int bytes) {
    return window.remaining() >= (long) RECORD_BYTES + bytes;
  }

  /** Makes room for such a record. Returns the previous window, which may not be forced yet. */
  MappedByteBuffer grow(int bytes) throws IOException {
    long at = position();
    MappedByteBuffer next = map(at, (int) Math.max(WINDOW_BYTES, (long) RECORD_BYTES + bytes));
    MappedByteBuffer former = window;
    window = next;
    windowAt = at;
    return former;
  }

  /** The mapped part of the file, to be forced up to its position. */
  MappedByteBuffer window() {
    return window;
  }

  /** The first format that has records of this type. */
  private static int formatOf(int type) {
    return switch (type) {
      case Journal.RUN -> FORMAT_OF_RUNS;
      case Journal.DEFINE_FENCED, Journal.WISH -> FORMAT_OF_FENCES;
      default -> FORMAT_MIN;
    };
  }

  /** Puts a record, for which there must be room. */
  void put(int type, int region, int register, Value value) {
    int format = formatOf(type);
    if (format > FORMAT_MIN && format > header.getInt(FORMAT_AT)) {
      header.putInt(FORMAT_AT, format);
    }
    long at = position();
    int start = window.position();
    int length = RECORD_BYTES - PREFIX_BYTES + value.length();
    window.position(start + PREFIX_BYTES);
    window.put((byte) type).putInt(region).putInt(register);
    value.putInto(window);
    ByteBuffer content = window.duplicate();
    content.limit(window.position()).position(start + PREFIX_BYTES);
    window.putInt(start, length).putInt(start + 4, checksum(at, content.slice()));
    VarHandle.releaseFence(); // the end must be noted after the record
    header.putLong(END_AT, position());
  }

  /** Puts a record, after making room for it if necessary. */
  public void append(int type, int region, int register, Value value) throws IOException {
    if (!fits(value.length())) {
      grow(value.length());
    }
    put(type, region, register, value);
  }

  /** Forces everything to the disk. */
  void force() throws IOException {
    window.force();
    channel.force(true);
  }

  /** Forces everything, and marks the file as complete. */
  void end(boolean forced) throws IOException {
    window.force();
    channel.truncate(position());
    channel.force(true);
    mark(true, forced);
  }

  /** Writes the boot id and the two flags into the header, and forces them to the disk. */
  void mark(boolean clean, boolean forced) throws IOException {
    ByteBuffer marks = ByteBuffer.allocate(BootId.BYTES + 2 * Integer.BYTES);
    BootId.current().putInto(marks);
    marks.putInt(clean ? 1 : 0).putInt(forced ? 1 : 0).flip();
    channel.write(marks, BOOT_AT);
    channel.force(true);
  }

  /**
   * Maps {@code bytes} bytes from {@code at} on. Fills them with zeros first where the file has not
   * been filled yet.
   */
  private MappedByteBuffer map(long at, int bytes) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocate(64 * 1_024);
    while (room < at + bytes) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), at + bytes - room));
      room += channel.write(zeros, room);
    }
    return channel.map(FileChannel.MapMode.READ_WRITE, at, bytes);
  }

  static int checksum(long at, ByteBuffer content) {
    CRC32C crc = new CRC32C();
    ByteBuffer place = ByteBuffer.allocate(Long.BYTES + Integer.BYTES);
    place.putLong(at).putInt(content.remaining()).flip();
    crc.update(place);
    crc.update(content);
    return (int) crc.getValue();
  }
}
