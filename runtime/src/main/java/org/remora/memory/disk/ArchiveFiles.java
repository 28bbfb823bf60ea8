package org.remora.memory.disk;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.UninterruptibleFile;
import org.remora.memory.parts.Rereadable;

/**
 * The formats of the files in which a {@link FileArchive} keeps a replica's log records and
 * snapshots. Sizes in bytes are in parentheses. Numbers are big-endian.
 *
 * <pre>
 *   header      magic (8) | format version (4) | kind (4) | N (8)
 *   record      length (4) | checksum xor mask (4) | record number (8) | bytes
 *   part        length (4) | bytes
 *
 *   file        kind  layout
 *   records-N   'r'   header | mask (4) | record ...
 *   snapshot-N  's'   header | part ... | end mark (4) | checksum (4)
 *   closed      'c'   header; exists only after a clean shutdown
 *   forgotten         empty; if it exists, all other files count as deleted
 *   forgotten.*       the files that were forgotten first; never read
 *   skipped.*         records after a gap, in the only copy of a state; never read
 *   skipped.uncompared-N.*  see {@link UncomparedFiles}
 *   barred            text; if it exists, the archive does not open, for that reason
 *   identity          a line of text that names the log; see {@link IdentityFile}
 *   diverged*, resolution*, skipped.diverged-N, skipped.resolved-N.*  see {@link DivergedFiles}
 *   lock              empty
 *   .forced           see {@link ForcedNote}
 *   .reserve          see {@link ReserveFile}
 *   damaged-N.*       see {@link DamagedFiles}
 * </pre>
 *
 * <p>A backup ({@link StateFile}) has the layout of a snapshot, and the kind 'b'. In version 2 its
 * first part is the identity of its log, as text, which may be empty.
 *
 * <p>The magic is the text {@code RMRARCHV}. N is a record number: the first record of a records
 * file, the last record that a snapshot covers, or the last record before the archive was closed.
 * The end mark is −2. A part of length −1 stands for {@link Value#BOTTOM}. Checksums are CRC32C. A
 * record's checksum covers the record number and the bytes; a snapshot's checksum covers all
 * preceding bytes of the file. Each records file has a mask of its own, a number that clients
 * cannot predict.
 *
 * <p>Records files and backups have format version 2; the other files have version 1. Backups of
 * version 1, which earlier releases wrote, are still read: users keep them anywhere, so no
 * migration finds them.
 *
 * <p><b>Leftovers.</b> To create a records file, the archive may overwrite an obsolete one ({@link
 * SpareFiles}). Old records may then remain after the last new record, or in pages whose new
 * content was lost in a power failure. They must not be mistaken for new ones. Usually their
 * numbers are too low: the records of a file are numbered from N without a gap. The numbers are not
 * enough in two cases:
 *
 * <ul>
 *   <li>A power failure loses a record, but later records survive. The restarted process gives the
 *       same numbers to new records. It writes them to a new records file, which has a new mask. If
 *       that file overwrites the old one, the surviving records therefore fail the checksum.
 *   <li>A client's command contains bytes that look like a record. These bytes fail the checksum,
 *       because the client does not know the mask.
 * </ul>
 *
 * <p>A power failure may also lose the new header of an overwritten file. The file is then ignored,
 * because the N in its old header does not match the file's name.
 */
final class ArchiveFiles {
  static final int HEADER_BYTES = 24;
  static final int RECORDS_HEADER_BYTES = HEADER_BYTES + Integer.BYTES;
  static final int RECORD_HEADER_BYTES = 16;
  static final int END_OF_PARTS = -2;
  static final String CLOSED = "closed";
  static final String BARRED = "barred";
  static final String LOCK = "lock";
  private static final String FORGOTTEN = "forgotten";

  private static final long MAGIC = 0x524d524152434856L; // RMRARCHV
  private static final int REWRITE_BYTES = 1 << 18;
  private static final String PART_OF_FILE = ".part";
  private static final Pattern OURS =
      Pattern.compile(
          "(records|snapshot)-\\p{Nd}{19}(\\.part)?|identity(\\.part)?|closed|forgotten|barred|lock"
              + "|(diverged|resolution(\\.barred)?|barred)(\\.part)?|diverged\\.(resolved|replayed)"
              + "|(damaged-\\d+|forgotten|skipped)\\..+|database-\\d+-[0-9a-f]{16}");

  /** The kind of a file. */
  enum Kind {
    RECORDS('r', "records-", 2),
    SNAPSHOT('s', "snapshot-", 1),
    CLOSED('c', ArchiveFiles.CLOSED, 1),
    BACKUP('b', "backup-", 2),
    DIVERGED('d', "diverged-", 2);

    private final int code;
    private final String prefix;

    /** The newest format, in which files are written. */
    private final int version;

    Kind(int code, String prefix, int version) {
      this.code = code;
      this.prefix = prefix;
      this.version = version;
    }
  }

  /** Receives the records of a file. */
  interface RecordTaker {
    /** Takes one record; returns false to stop reading. */
    boolean take(long number, Value record);
  }

  private ArchiveFiles() {}

  static Path file(Path directory, Kind kind, long number) {
    return directory.resolve(kind.prefix + String.format(Locale.ROOT, "%019d", number));
  }

  /** The name of a snapshot until it is complete. */
  static Path unfinished(Path file) {
    return file.resolveSibling(file.getFileName() + PART_OF_FILE);
  }

  /** Opens a file for writing, and creates or truncates it. */
  static FileChannel openEmpty(Path file) throws IOException {
    return FileChannel.open(
        file,
        StandardOpenOption.CREATE,
        StandardOpenOption.TRUNCATE_EXISTING,
        StandardOpenOption.WRITE);
  }

  /**
   * Checks that a directory holds nothing but files of an archive, or nothing at all.
   *
   * @throws IOException if it holds anything else, and so has another use
   */
  static void checkOurs(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName());
        // File systems and file managers add their own, such as .nfs123 and .DS_Store.
        if (!OURS.matcher(name).matches() && !name.equals("lost+found") && !name.startsWith(".")) {
          throw new IOException(
              directory
                  + " is not a replica's store: it holds the unrelated file "
                  + name
                  + ". Name another directory");
        }
      }
    }
  }

  /** Whether a directory has a file of an archive, other than the lock. */
  static boolean hasOurs(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .anyMatch(name -> OURS.matcher(name).matches() && !name.equals(LOCK));
    }
  }

  /** The numbers in the names of all finished files of a kind, the lowest first. */
  static List<Long> numbers(Path directory, Kind kind) throws IOException {
    return List.copyOf(files(directory, kind).keySet());
  }

  /** All finished files of a kind, by the numbers in their names. */
  static NavigableMap<Long, Path> files(Path directory, Kind kind) throws IOException {
    NavigableMap<Long, Path> found = new TreeMap<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, kind.prefix + "*")) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName());
        if (!name.endsWith(PART_OF_FILE)) {
          found.put(Long.parseLong(name.substring(kind.prefix.length())), file);
        }
      }
    } catch (NumberFormatException e) {
      throw new IOException(directory + " has a file whose number is too large for a store", e);
    }
    return found;
  }

  /** Deletes the snapshots that a crash has interrupted: nothing else would ever remove them. */
  static void deleteUnfinished(Path directory) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + PART_OF_FILE)) {
      for (Path file : files) {
        Files.delete(file);
      }
    }
  }

  static ByteBuffer header(Kind kind, long number) {
    return ByteBuffer.allocate(HEADER_BYTES)
        .putLong(MAGIC)
        .putInt(kind.version)
        .putInt(kind.code)
        .putLong(number)
        .flip();
  }

  /** The header of a file of records. */
  static ByteBuffer header(long first, int mask) {
    return ByteBuffer.allocate(RECORDS_HEADER_BYTES)
        .put(header(Kind.RECORDS, first))
        .putInt(mask)
        .flip();
  }

  /** Reads a header and returns the number in it, or −1 if it is cut off or damaged. */
  static long readHeader(Path file, Kind kind, DataInputStream in) throws IOException {
    Header header = header(file, kind, in);
    return header == null ? -1 : header.number;
  }

  record Header(int version, long number) {}

  /** Reads a header; null if it is cut off or damaged. */
  static @Nullable Header header(Path file, Kind kind, DataInputStream in) throws IOException {
    try {
      boolean hasMagic = in.readLong() == MAGIC;
      int version = in.readInt();
      int oldest = kind == Kind.RECORDS ? kind.version : 1;
      // A version below 1 is damage, if the name shows that the file is one of the store.
      if (hasMagic
          && (version > kind.version
              || (version < oldest && (version >= 1 || kind == Kind.BACKUP)))) {
        throw new IOException(
            file
                + " has format "
                + version
                + "; this release reads "
                + (kind.version == oldest ? "format " : "formats " + oldest + " to ")
                + kind.version);
      }
      if (hasMagic && version >= 1 && in.readInt() == kind.code) {
        return new Header(version, in.readLong());
      }
      if (kind == Kind.BACKUP) {
        throw new IOException(file + " is not a backup file");
      }
      if (kind == Kind.DIVERGED) {
        throw new IOException(
            file
                + " is not the saved state of a replica that differed: name the file 'diverged' of"
                + " a store");
      }
      return null; // the name shows that the file is one of the store
    } catch (EOFException cutOff) {
      return null;
    }
  }

  /** Whether a crash has interrupted the writing of the note of a clean shutdown. */
  static boolean isUnwritten(Path note) throws IOException {
    try (InputStream in = Files.newInputStream(note)) {
      byte[] bytes = in.readNBytes(HEADER_BYTES);
      return Arrays.equals(bytes, new byte[bytes.length]);
    }
  }

  /** The last record of the previous run, if that was closed properly; −1 otherwise. */
  static long closedAfter(Path directory) throws IOException {
    Path note = directory.resolve(CLOSED);
    if (!Files.exists(note)) {
      return -1;
    }
    try (DataInputStream in = new DataInputStream(Files.newInputStream(note))) {
      return readHeader(note, Kind.CLOSED, in);
    }
  }

  /**
   * Writes the records after a number again, in place. After a failed force the system shows them
   * from its cache, but no later force would write them.
   */
  static void rewriteAfter(Path directory, long forced) throws IOException {
    NavigableMap<Long, Path> files = files(directory, Kind.RECORDS);
    long first = Objects.requireNonNullElse(files.floorKey(forced + 1), 0L);
    for (Map.Entry<Long, Path> each : files.tailMap(first).entrySet()) {
      long at =
          readRecords(each.getValue(), each.getKey(), (number, record) -> number <= forced).offset;
      try (UninterruptibleFile file = UninterruptibleFile.writing(each.getValue())) {
        for (; at < file.size(); at += REWRITE_BYTES) {
          file.write(file.from(at).readNBytes(REWRITE_BYTES), at);
        }
      }
    }
  }

  /** Forces all files of records to the disk, with their names. */
  static void forceRecords(Path directory) throws IOException {
    for (Path file : files(directory, Kind.RECORDS).values()) {
      DurableFiles.forceContents(file);
    }
    DirectorySync.force(directory);
  }

  /** The reason why the archive must not be opened, for users; empty if it is not barred. */
  static Optional<String> barred(Path directory) throws IOException {
    Path note = directory.resolve(BARRED);
    if (!Files.exists(note)) {
      return Optional.empty();
    }
    String why = new String(Files.readAllBytes(note), StandardCharsets.UTF_8);
    return Optional.of(
        why.startsWith(DivergedFiles.BAR)
            ? new DivergedFiles(directory).refusal(why)
            : ("the store %s is barred: %s. It may hold the only copy of answered commands. To join"
                    + " the others, move it to a safe place. To use it anyway, delete %s")
                .formatted(directory, why, note));
  }

  static boolean isForgotten(Path directory) {
    return Files.exists(directory.resolve(FORGOTTEN));
  }

  /**
   * Empties an archive that is marked as forgotten, and deletes the mark last. Only earlier
   * releases wrote that mark, for a wrong state, which no start may use. The files are renamed,
   * unless those of an earlier time are still kept.
   */
  static void clearForgotten(Path directory) throws IOException {
    if (!isForgotten(directory)) {
      return;
    }
    Path note = directory.resolve(FORGOTTEN + ".txt");
    boolean keeps = !Files.exists(note);
    for (Kind kind : List.of(Kind.SNAPSHOT, Kind.RECORDS)) {
      for (Path file : files(directory, kind).values()) {
        if (keeps) {
          setAside(file, FORGOTTEN);
        } else {
          Files.delete(file);
        }
      }
    }
    Files.deleteIfExists(ForcedNote.file(directory));
    DirectorySync.force(directory);
    Files.writeString(note, "The files forgotten.* hold a wrong state. They may be deleted.\n");
    Files.delete(directory.resolve(FORGOTTEN));
  }

  /** Renames a file to {@code PREFIX.NAME}, so that no run reads it. */
  static void setAside(Path file, String prefix) throws IOException {
    Files.move(
        file,
        file.resolveSibling(prefix + "." + file.getFileName()),
        StandardCopyOption.ATOMIC_MOVE);
  }

  /** Puts the header of a record into a buffer. */
  static void putRecordHeader(ByteBuffer into, long number, Value record, int mask) {
    into.putInt(record.length()).putInt(checksum(number, record) ^ mask).putLong(number);
  }

  private static int checksum(long number, Value record) {
    CRC32C crc = new CRC32C();
    crc.update(ByteBuffer.allocate(Long.BYTES).putLong(number).flip());
    crc.update(record.asBuffer());
    return (int) crc.getValue();
  }

  /**
   * The place where the reading of a file of records has stopped.
   *
   * @param offset the position after the last good record; 0 if the header is not good
   * @param next the number of the record that belongs there
   */
  record End(Path file, long offset, long next, int mask) {}

  /**
   * Hands over the records of the file that begins with record {@code first}, up to the first one
   * that is damaged or does not continue the others. Stops when told to.
   */
  static End readRecords(Path file, long first, RecordTaker taker) throws IOException {
    long size = Files.size(file);
    try (DataInputStream in = open(file)) {
      in.mark(RECORDS_HEADER_BYTES);
      Header header = header(file, Kind.RECORDS, in);
      long at = RECORDS_HEADER_BYTES;
      if (size < at) {
        return new End(file, 0, first, 0);
      }
      in.reset();
      in.skipNBytes(HEADER_BYTES);
      int mask = in.readInt();
      if (header == null || header.number != first) {
        return new End(file, 0, first, mask);
      }
      long number = first;
      while (size - at >= RECORD_HEADER_BYTES) {
        int length = in.readInt();
        int checksum = in.readInt();
        if (in.readLong() != number || length < 0 || length > size - at - RECORD_HEADER_BYTES) {
          break;
        }
        Value record = Value.of(in.readNBytes(length));
        if (record.length() != length
            || (checksum(number, record) ^ mask) != checksum
            || !taker.take(number, record)) {
          break;
        }
        at += RECORD_HEADER_BYTES + length;
        number++;
      }
      return new End(file, at, number, mask);
    }
  }

  /**
   * Writes a state, as a snapshot or a backup; the stream is flushed, and stays open.
   *
   * @param log the identity that a backup names; empty for none
   * @param isObsolete asked before each part
   * @return false if it was abandoned because it is obsolete
   */
  static boolean writeState(
      OutputStream to,
      Kind kind,
      String log,
      long number,
      Iterator<Value> parts,
      BooleanSupplier isObsolete)
      throws IOException {
    CRC32C crc = new CRC32C();
    DataOutputStream out =
        new DataOutputStream(new CheckedOutputStream(new BufferedOutputStream(to, 1 << 18), crc));
    out.write(header(kind, number).array());
    if (kind != Kind.SNAPSHOT) {
      out.writeInt(log.length());
      out.writeBytes(log);
    }
    while (parts.hasNext()) {
      if (isObsolete.getAsBoolean()) {
        return false;
      }
      Value part = parts.next();
      out.writeInt(part.isBottom() ? -1 : part.length());
      out.write(part.toBytes());
    }
    out.writeInt(END_OF_PARTS);
    out.writeInt((int) crc.getValue());
    out.flush();
    return true;
  }

  /** Whether a file is a complete and undamaged snapshot of the records up to a number. */
  static boolean isWhole(Path file, long number) throws IOException {
    try (DataInputStream in = open(file)) {
      return readHeader(file, Kind.SNAPSHOT, in) == number && wholeBytes(file, Kind.SNAPSHOT) >= 0;
    }
  }

  /** The length of a state's file, in bytes; −1 if the state is incomplete or damaged. */
  static long wholeBytes(Path file, Kind kind) throws IOException {
    CRC32C crc = new CRC32C();
    try (DataInputStream in =
        new DataInputStream(
            new CheckedInputStream(new BufferedInputStream(Files.newInputStream(file)), crc))) {
      if (readHeader(file, kind, in) < 0) {
        return -1;
      }
      long bytes = HEADER_BYTES;
      for (int length = in.readInt(); length != END_OF_PARTS; length = in.readInt()) {
        if (length < -1) {
          return -1;
        }
        in.skipNBytes(Math.max(0, length));
        bytes += Integer.BYTES + Math.max(0, length);
      }
      int expected = (int) crc.getValue();
      return in.readInt() == expected ? bytes + 2 * Integer.BYTES : -1;
    } catch (EOFException cutOff) {
      return -1;
    }
  }

  /** Reads a part of a state, whose length was read; −1 stands for ⊥. */
  static Value readPart(DataInputStream in, int length) throws IOException {
    if (length < 0) {
      return Value.BOTTOM;
    }
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new EOFException("the file ends in the middle of a snapshot part");
    }
    return Value.of(bytes);
  }

  /** The parts of a complete snapshot, read one by one; the file is closed after the last. */
  static final class Parts implements StateFile.Parts, Rereadable {
    private final Path file;
    private final DataInputStream in;
    private @Nullable Value next;

    /** The positions of the parts that were taken, and of the next one. */
    private final List<Long> starts = new ArrayList<>(List.of((long) HEADER_BYTES));

    Parts(Path file) throws IOException {
      this.file = file;
      in = open(file);
      in.skipNBytes(HEADER_BYTES);
      read();
    }

    private void read() throws IOException {
      int length = in.readInt();
      if (length == END_OF_PARTS) {
        next = null;
        in.close();
      } else {
        next = readPart(in, length);
      }
    }

    @Override
    public boolean hasNext() {
      return next != null;
    }

    @Override
    public Value next() {
      if (next == null) {
        throw new NoSuchElementException();
      }
      Value part = Objects.requireNonNull(next);
      starts.add(starts.get(starts.size() - 1) + Integer.BYTES + part.length());
      try {
        read();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return part;
    }

    @Override
    public IntFunction<Value> fromHere() {
      int from = starts.size() - 1;
      return number -> {
        try (UninterruptibleFile again = UninterruptibleFile.reading(file)) {
          DataInputStream part = again.from(starts.get(from + number));
          int length = part.readInt();
          // Another file may have taken this name. A wrong length must not fill the heap.
          if (length > starts.get(from + number + 1) - starts.get(from + number)) {
            throw new IOException(file + " has changed while it was in use");
          }
          return readPart(part, length);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      };
    }

    @Override
    public void close() throws IOException {
      in.close();
    }
  }

  private static DataInputStream open(Path file) throws IOException {
    return new DataInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 16));
  }
}
