package org.remora.socket.journal;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.CRC32C;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.memory.files.BootId;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LargeFiles;
import org.remora.memory.files.OperatingSystem;

/**
 * One file of the {@link Journal}, in which a memory host records its writes.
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
 *   60       4     in format 5, the base of the {@link SectorMap} divided by 4,096; otherwise 0
 *   64             records, then zeros
 *
 *   a record, with sizes in bytes:
 *   length (4) | CRC32C checksum (4) | type (1) | region (4) | register (4) | bytes
 * </pre>
 *
 * <p>The checksum covers the record's position in the file, its length and its content. Recovery
 * reads the records up to the first wrong checksum, which marks the point where writing was
 * interrupted. When the file grows, the new space is first filled with zeros. So a full disk causes
 * an error while the zeros are written, and not in the middle of a record.
 *
 * <p>The end offset in the header is updated after each record. So a killed host leaves at most one
 * incomplete record, and that record lies after the end offset. {@link JournalReader} tells such a
 * record from damage.
 *
 * <p>A new file has format 4. It changes to format 5 when it begins to overwrite outdated records
 * ({@link Recycler}). A position is then no offset in the file ({@link SectorMap}), and a region
 * may be defined more than once.
 *
 * <p>Formats 1 to 3, which earlier releases wrote, are format 4 with fewer types of record. So one
 * reader serves all five, and no migration is needed. Such a file gets format 4 when it is
 * continued.
 *
 * <p>A journal that forces each write also has <em>force marks</em>. A mark says up to which
 * position the file was on the disk before the mark was written. It shares its write with the next
 * record. It is a RUN record of process −1 and register 1, with that position (8) and the
 * incarnation (8). Clients do not know the incarnation, so their values cannot pass for marks. A
 * file of an earlier release may hold a copy of a mark with register 0, which is ignored.
 *
 * <p>The first record has the <em>number of the file</em>, by which a {@code JournalNote} tells an
 * older file from a later one. It is like a mark, but of register 2. A file of an earlier release
 * may have no number.
 *
 * <p>Callers must hold the journal's lock, except to force the file.
 */
public final class JournalFile {
  /** The position of the first record. */
  public static final int HEADER_BYTES = 64;

  static final long MAGIC = 0x524d52414a524e4cL; // RMRAJRNL
  static final int FORMAT_AT = 8;
  static final int FORMAT_MIN = 1;
  private static final int FORMAT_LINEAR = 4;
  static final int FORMAT_OF_RECYCLING = 5;
  static final int FORMAT_MAX = 5;
  static final int NUMBER_AT = 12;
  static final int INCARNATION_AT = 16;
  static final int BOOT_AT = 24;
  static final int CLEAN_AT = 40;
  static final int FORCED_AT = 44;
  static final int END_AT = 48;
  static final int SEAL_AT = 56;
  static final int BASE_AT = 60;
  static final int PREFIX_BYTES = 8;

  /** The size of a record without its value. */
  public static final int RECORD_BYTES = PREFIX_BYTES + 9;

  static final int MARK_PROCESS = -1;
  static final int MARK_REGISTER = 1;
  static final int NUMBER_REGISTER = 2;
  static final int MARK_BYTES = RECORD_BYTES + 2 * Long.BYTES;
  private static final int ROOM_BYTES = 1 << 20;
  private static final int BUFFER_BYTES = 256 << 10;

  /** Forced writes are small if there are more of them in {@link #ROOM_BYTES}. */
  private static final int LARGE_FORCES_MAX = 64;

  /**
   * Small, because Linux caches a file in blocks of the size of its writes. Forcing a record also
   * writes the zeros in the rest of its block.
   */
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(8 << 10);

  /** The file could not be filled with zeros. Its records are intact. */
  static final class NoRoomException extends IOException {
    private static final long serialVersionUID = 1;

    NoRoomException(IOException cause) {
      super(IoErrors.cause(cause, "no such file"), cause);
    }
  }

  private final FileChannel channel;

  /** The same file. A write returns when its bytes are on the disk. */
  private final FileChannel synchronous;

  /** The system's own identifier of the file, whatever its name. */
  final Object key;

  private final ByteBuffer encoded = ByteBuffer.allocateDirect(BUFFER_BYTES);

  /** Used by one forcing thread at a time. */
  private final ByteBuffer reread = ByteBuffer.allocateDirect(BUFFER_BYTES);

  /** The records with their stamps. */
  private final ByteBuffer pages = ByteBuffer.allocateDirect(BUFFER_BYTES / 2);

  private volatile SectorMap map;

  final long incarnation;

  /** The number of the file; 0 if it has none. */
  final long fileNumber;

  private final Value bootId;

  /** The position for the next force mark; 0 if none is due. */
  private long unmarked;

  /** The position of the next record. */
  private volatile long position;

  /** The position up to which records can be written without a larger file. */
  private long room;

  /** The offset up to which the file has been filled, with records or zeros. */
  private volatile long filled;

  /** A length that the file has on the disk. */
  private volatile long forcedLength;

  /** The forced writes since the file has grown. */
  private final AtomicInteger forces = new AtomicInteger();

  /**
   * Continues a file that has a header, after its last complete record. No intact record may follow
   * that one, unless {@link #cutOffUnfilled} removes it before the file is used.
   */
  JournalFile(
      FileChannel channel,
      Path path,
      Object key,
      long incarnation,
      long fileNumber,
      SectorMap map,
      long end)
      throws IOException {
    this.incarnation = incarnation;
    this.fileNumber = fileNumber;
    this.channel = channel;
    this.key = key;
    bootId = BootId.current(path);

    this.map = map;
    room = end;
    filled = map.isLinear() ? end : channel.size();
    noteEnd(end);
    synchronous = FileChannel.open(path, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
  }

  /** Begins a file by writing its header and its number. */
  static JournalFile begin(
      FileChannel channel,
      Path path,
      Object key,
      int number,
      long incarnation,
      long fileNumber,
      boolean forced)
      throws IOException {
    ByteBuffer made = ByteBuffer.allocate(HEADER_BYTES);
    made.putLong(MAGIC).putInt(FORMAT_LINEAR).putInt(number).putLong(incarnation);
    BootId.current(path).putInto(made);
    made.putInt(0).putInt(forced ? 1 : 0).putInt(SEAL_AT, seal(number, incarnation));
    write(channel, made.clear(), 0);
    JournalFile file =
        new JournalFile(
            channel, path, key, incarnation, fileNumber, SectorMap.LINEAR, HEADER_BYTES);
    try {
      file.append(Journal.RUN, MARK_PROCESS, NUMBER_REGISTER, file.withIncarnation(fileNumber));
    } catch (IOException e) {
      file.close();
      throw e;
    }
    return file;
  }

  private Value withIncarnation(long word) {
    return new ValueWriter(2 * Long.BYTES).putLong(word).putLong(incarnation).toValue();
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
    return position;
  }

  /** The size of the file, without the free room at its end if it is linear. */
  long bytes() {
    return map.isLinear() ? position : filled;
  }

  /** A length that the file has on the disk, with its free room. */
  long forcedLength() {
    return forcedLength;
  }

  /** Whether another program has cut off the end of the file. */
  boolean isShortened() throws IOException {
    return channel.size() < filled;
  }

  /** Whether the file has format 5. */
  private boolean isRecycled() {
    return !map.isLinear();
  }

  private static int recordBytes(Value value) {
    return RECORD_BYTES + value.length();
  }

  /** Whether a record with {@code bytes} bytes of content fits into the room. */
  boolean fits(int bytes) {
    return room - position >= (long) MARK_BYTES + RECORD_BYTES + bytes;
  }

  /**
   * Makes room for such a record.
   *
   * @return whether the room should be forced now. A forced write into room that is not on the disk
   *     must also write the file system's own records. For small writes that costs more than
   *     writing the zeros
   */
  boolean grow(int bytes) throws IOException {
    long end =
        map.pageEnd(position + Math.max(ROOM_BYTES, (long) MARK_BYTES + RECORD_BYTES + bytes));
    long before = filled;
    fill(map.fileBytes(end));
    room = Math.max(room, end);
    return forces.getAndSet(0) > LARGE_FORCES_MAX && filled > before;
  }

  /** Makes the first room, as far as the disk has any. A host starts on a full disk too. */
  void growIfPossible() throws IOException {
    try {
      grow(0);
    } catch (NoRoomException full) {
      if (!isOpen()) {
        throw full;
      }
      // Journal.reserve tries again, and reports the cause.
    }
  }

  private void fill(long size) throws NoRoomException {
    try {
      while (filled < size) {
        long at = filled;
        int count = (int) Math.min(ZEROS.capacity(), size - at);
        filled = at + channel.write(ZEROS.slice(0, count), at);
        room = map.isLinear() ? filled : room;
      }
    } catch (IOException e) {
      throw new NoRoomException(e);
    }
  }

  /** Changes to format 5, unless the file has it. */
  void allowRecycling() throws IOException {
    if (isRecycled()) {
      return;
    }
    SectorMap first = SectorMap.at(room + Math.floorMod(-room, SectorMap.PAGE_BYTES));
    fill(first.base + SectorMap.PAGE_BYTES);
    room = first.base;
    // First the map, then the header that names it, and only then records that need it.
    forceWrite(first.encode(), first.base);
    ByteBuffer header = read(channel, 0, HEADER_BYTES).putInt(FORMAT_AT, FORMAT_OF_RECYCLING);
    header.putInt(BASE_AT, Math.toIntExact(first.base / SectorMap.PAGE_BYTES));
    forceWrite(header, 0);

    map = first;
  }

  /** Makes recovery start at a position, and frees the earlier pages. */
  void startAt(long start, long forced) throws IOException {
    SectorMap next = map.withStart(start, forced, room);
    // On the disk before a freed page is overwritten: the old map still needs it.
    forceWrite(next.encode(), next.base);
    map = next;
  }

  /** Adds a record. Only if room was made for it is a full disk no cause of failure. */
  public void append(int type, int region, int register, Value value) throws IOException {
    if (isRecycled() && !fits(value.length())) {
      grow(value.length());
    }
    int bytes = MARK_BYTES + recordBytes(value);
    ByteBuffer records = bytes <= BUFFER_BYTES ? encoded.clear() : ByteBuffer.allocate(bytes);
    encodeForceMark(records);
    encode(records, type, region, register, value);
    add(records.flip());
  }

  /** Makes a force mark due: no power failure can tear the records before this position. */
  void forcedUpTo(long end) {
    unmarked = end > HEADER_BYTES ? end : 0;
  }

  /** Adds the force mark that is due, if there is room, without waiting for the next record. */
  void appendForceMark() throws IOException {
    if (unmarked != 0 && fits(0)) {
      encodeForceMark(encoded.clear());
      add(encoded.flip());
    }
  }

  private void encodeForceMark(ByteBuffer records) {
    if (unmarked != 0) {
      encode(records, Journal.RUN, MARK_PROCESS, MARK_REGISTER, withIncarnation(unmarked));
      unmarked = 0;
    }
  }

  /** Puts a record into the buffer for the next {@link #add}. */
  private void encode(ByteBuffer records, int type, int region, int register, Value value) {
    int start = records.position();
    long at = position + start;
    int length = recordBytes(value) - PREFIX_BYTES;
    records.putInt(length).putInt(0).put((byte) type).putInt(region).putInt(register);
    value.putInto(records);
    records.putInt(
        start + Integer.BYTES, checksum(at, records.slice(start + PREFIX_BYTES, length)));
  }

  private void add(ByteBuffer records) throws IOException {
    long end = position + records.remaining();
    map.write(channel, records, position, pages);
    if (end > room) { // A replacement gets its records without room.
      room = end;
      filled = end;
    }
    noteEnd(end);
  }

  private void noteEnd(long end) throws IOException {
    write(channel, encoded.clear().putLong(end).flip(), END_AT);
    position = end;
  }

  /**
   * Forces the records between two positions to the disk, by writing them again synchronously.
   * Forcing the whole file would also write the header and the free room, and take twice as long.
   */
  void force(long from, long to) throws IOException {
    forces.incrementAndGet();
    SectorMap now = map;
    long offset = now.offset(from);
    long bytes = to > now.runEnd(from) ? Long.MAX_VALUE : now.offset(to - 1) + 1 - offset;
    if (bytes > BUFFER_BYTES || OperatingSystem.isMac()) {
      force();
      return;
    }
    reread.clear().limit((int) bytes);
    while (reread.hasRemaining()) {
      if (channel.read(reread, offset + reread.position()) < 0) {
        throw new EOFException("the file was cut off");
      }
    }
    forceWrite(reread.flip(), offset);
  }

  private void forceWrite(ByteBuffer bytes, long offset) throws IOException {
    write(synchronous, bytes, offset);
  }

  /** Forces everything to the disk. */
  void force() throws IOException {
    long length = filled;
    channel.force(false);
    forcedLength = length;
  }

  /** Forces everything, and all that the file system records about the file. */
  void forceNew() throws IOException {
    channel.force(true);
    forcedLength = filled;
  }

  /** Cuts off the bytes that this object has not written, because free room must read as zeros. */
  void cutOffUnfilled() throws IOException {
    channel.truncate(filled);
  }

  /** Cuts off the free room, and marks the file as complete. Its records must be on the disk. */
  void end(boolean forced) throws IOException {
    if (map.isLinear()) {
      channel.truncate(position);
      filled = position;
    }
    mark(true, forced);
  }

  /** Whether the file can be used. An interrupt of a thread that uses it closes it. */
  boolean isOpen() {
    return channel.isOpen();
  }

  /** Closes the file, which also drops its lock. */
  void close() throws IOException {
    try (channel) {
      synchronous.close();
    }
  }

  /** Frees the room of a file that has no name any more, and closes it. */
  void discard() throws IOException {
    try {
      LargeFiles.empty(channel);
    } finally {
      close();
    }
  }

  /** Writes the format, the boot id and the two flags into the header, and forces them. */
  void mark(boolean clean, boolean forced) throws IOException {
    int format = isRecycled() ? FORMAT_OF_RECYCLING : FORMAT_LINEAR;
    write(channel, ByteBuffer.allocate(Integer.BYTES).putInt(0, format), FORMAT_AT);
    ByteBuffer marks = ByteBuffer.allocate(BootId.BYTES + 2 * Integer.BYTES);
    bootId.putInto(marks);
    marks.putInt(clean ? 1 : 0).putInt(forced ? 1 : 0).flip();
    channel.write(marks, BOOT_AT);
    forceNew();
  }

  /** Reads bytes at an offset. Those after the end of the file are zeros. */
  static ByteBuffer read(FileChannel from, long at, int bytes) throws IOException {
    ByteBuffer target = ByteBuffer.allocate(bytes);
    int count = 0;
    while (target.hasRemaining() && count >= 0) {
      count = from.read(target, at + target.position());
    }
    return target.clear();
  }

  static void write(FileChannel to, ByteBuffer bytes, long at) throws IOException {
    while (bytes.hasRemaining()) {
      to.write(bytes, at + bytes.position());
    }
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
