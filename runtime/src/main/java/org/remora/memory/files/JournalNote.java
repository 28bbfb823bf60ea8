package org.remora.memory.files;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.EnumSet;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;

/**
 * A record of how far a memory's journal has reached, kept outside the journal. A journal that was
 * cut, zeroed at its end or replaced by an older copy looks intact by itself, but is behind its
 * note. A note is written only after its facts are on the disk. So it may lag, but a crash never
 * leaves it ahead of the journal.
 *
 * <pre>
 *   version (1) | incarnation (8) | file (8) | position (8) | length (8) | CRC32C (4)
 * </pre>
 *
 * <p>The host keeps the note as {@code FILE.forced}. A member keeps a copy as {@code .memory} in
 * its replica's store.
 *
 * @param incarnation the incarnation of the contents. The note says nothing about any other
 * @param file the number of the journal's file. It grows whenever the journal is written anew
 * @param position the position up to which that file has complete records
 * @param length the least length of that file, with its free room
 */
public record JournalNote(long incarnation, long file, long position, long length) {
  private static final String SUFFIX = ".forced";
  private static final byte VERSION = 1;
  private static final int CHECKED_BYTES = 1 + 4 * Long.BYTES;
  private static final int BYTES = CHECKED_BYTES + Integer.BYTES;

  /** The place of a journal's note. */
  public static Path beside(Path journal) throws IOException {
    Path real = Files.exists(journal) ? journal.toRealPath() : journal;
    return real.resolveSibling(real.getFileName() + SUFFIX);
  }

  /** The place of the copy in a replica's store. */
  public static Path in(Path store) {
    return store.resolve(".memory");
  }

  /**
   * Makes a host that this process starts on a journal keep and check a copy of its note in a
   * replica's store, until the result is closed. The host then notices an older journal beside a
   * newer store, also if the note beside the journal is as old.
   *
   * <p>The entries in the store would prove nothing. A healthy memory can lack entries that its own
   * machine's replica has, because the other memories were a majority.
   */
  public static AutoCloseable keepCopy(Path journal, Path store) {
    Map<Path, Path> copies = Platform.current().noteCopies();
    Path key = journal.toAbsolutePath().normalize();
    copies.put(key, in(store));
    return () -> copies.remove(key);
  }

  /** The place that {@link #keepCopy} has named for a journal; null for none. */
  public static @Nullable Path copyOf(Path journal) {
    return Platform.current().noteCopies().get(journal.toAbsolutePath().normalize());
  }

  /** The journal that a file is the note of, whether it exists or not; null for other files. */
  public static @Nullable Path journalOf(Path note) throws IOException {
    String name = String.valueOf(note.getFileName());
    return name.endsWith(SUFFIX) && Files.isReadable(note) && read(note) != null
        ? note.resolveSibling(name.substring(0, name.length() - SUFFIX.length()))
        : null;
  }

  /** Reads a note; null if it is missing, damaged or of another version. */
  public static @Nullable JournalNote read(Path path) throws IOException {
    if (!Files.isRegularFile(path)) {
      return null;
    }
    ByteBuffer bytes;
    try (InputStream in = Files.newInputStream(path)) {
      bytes = ByteBuffer.wrap(in.readNBytes(BYTES));
    } catch (IOException e) {
      throw new IOException("cannot read " + path + ": " + IoErrors.reason(e), e);
    }
    return bytes.limit() == BYTES
            && bytes.getInt(CHECKED_BYTES) == checksum(bytes)
            && bytes.get() == VERSION
        ? new JournalNote(bytes.getLong(), bytes.getLong(), bytes.getLong(), bytes.getLong())
        : null;
  }

  /** Writes and forces this note. It overwrites one sector, so it cannot tear and needs no room. */
  public void writeTo(Path path) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES).put(VERSION);
    bytes.putLong(incarnation).putLong(file).putLong(position).putLong(length);
    bytes.putInt(checksum(bytes)).flip();
    try (FileChannel channel =
        FileChannel.open(
            path,
            EnumSet.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            DurableFiles.ownerOnly(path))) {
      boolean isNew = channel.size() == 0;
      while (bytes.hasRemaining()) {
        channel.write(bytes, bytes.position());
      }
      channel.force(false);
      if (isNew) {
        DurableFiles.forceName(path);
      }
    } catch (IOException e) {
      throw new IOException("cannot write " + path + ": " + IoErrors.reason(e), e);
    }
  }

  private static int checksum(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.slice(0, CHECKED_BYTES));
    return (int) crc.getValue();
  }

  /** This note without the length. It then stays true when a clean stop cuts off the free room. */
  public JournalNote withoutLength() {
    return new JournalNote(incarnation, file, position, 0);
  }

  /** Whether this note names later records of the same incarnation than another. */
  public boolean isAheadOf(JournalNote other) {
    return incarnation == other.incarnation
        && (file == other.file ? position > other.position : file > other.file);
  }
}
