package org.remora.memory.disk;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;

/**
 * A backup: the whole state of a replica in one file. The file begins with a magic number, the
 * version of its format and the position of the state in the log. Then come the identity of that
 * log, and the parts of the state, each with its length. The file ends with an end mark and a
 * checksum of everything before it. So a file that is damaged, truncated, of another version or of
 * another kind is detected.
 *
 * <p>Thread-safe; the file must not change while it is in use.
 */
public final class StateFile {
  private static final int BYTES_MIN = ArchiveFiles.HEADER_BYTES + 2 * Integer.BYTES;

  private final Path file;
  private final ArchiveFiles.Kind kind;

  /** Null in format 1, which has no such field. */
  private final @Nullable String log;

  private final long number;
  private final long bytes;
  private final int checksum;

  private StateFile(
      Path file,
      ArchiveFiles.Kind kind,
      @Nullable String log,
      long number,
      long bytes,
      int checksum) {
    this.kind = kind;
    this.file = file;
    this.log = log;
    this.number = number;
    this.bytes = bytes;
    this.checksum = checksum;
  }

  /** The parts of a state, read one by one; {@link java.io.UncheckedIOException} if that fails. */
  public interface Parts extends Iterator<Value>, AutoCloseable {
    @Override
    void close() throws IOException;
  }

  /**
   * Writes a state that names no log. The stream is flushed, and stays open.
   *
   * @param number the state holds everything up to this entry of the log
   * @param parts the parts of the state, fetched one by one, so that the whole state is never held
   *     in memory
   */
  public static void write(OutputStream out, long number, Iterator<Value> parts)
      throws IOException {
    write(out, "", number, parts);
  }

  /**
   * As above, for the state of a log.
   *
   * @param log its identity, as in {@link IdentityFile#claim}; empty if it has none
   */
  public static void write(OutputStream out, String log, long number, Iterator<Value> parts)
      throws IOException {
    if (!log.isEmpty()) {
      IdentityFile.checkName(log);
    }
    ArchiveFiles.writeState(out, ArchiveFiles.Kind.BACKUP, log, number, parts, () -> false);
  }

  /**
   * Writes a state to a file that only its owner may read, in place of any file of that name. The
   * file appears whole or not at all, also after a power failure.
   *
   * @param log as for {@link #write(OutputStream, String, long, Iterator)}
   * @throws IOException with a message for users
   */
  public static void save(Path file, String log, long number, Iterator<Value> parts)
      throws IOException {
    try {
      DurableFiles.replace(file, out -> write(out, log, number, parts));
    } catch (IOException e) {
      throw new IOException("cannot write " + file + ": " + IoErrors.reason(e), e);
    }
  }

  /**
   * Opens a file and reads its beginning and end; {@link #check} reads all of it.
   *
   * @throws IOException if it cannot be read, or is not a backup; the message is meant for users
   */
  public static StateFile open(Path file) throws IOException {
    return open(file, ArchiveFiles.Kind.BACKUP);
  }

  static StateFile open(Path file, ArchiveFiles.Kind kind) throws IOException {
    if (!Files.exists(file)) {
      throw new IOException(file + " does not exist");
    }
    if (!Files.isRegularFile(file)) {
      throw new IOException(file + " is not a file");
    }
    try (DataInputStream in = new DataInputStream(Files.newInputStream(file));
        FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
      long bytes = channel.size();
      if (bytes == 0) {
        throw new IOException(file + " is empty");
      }
      ArchiveFiles.Header header = ArchiveFiles.header(file, kind, in);
      if (header == null || header.number() < 0 || bytes < BYTES_MIN) {
        throw damaged(file);
      }
      String log = header.version() == 1 ? null : readLog(file, in);
      ByteBuffer last = ByteBuffer.allocate(Integer.BYTES);
      while (last.hasRemaining()) {
        if (channel.read(last, bytes - last.remaining()) < 0) {
          throw damaged(file);
        }
      }
      return new StateFile(file, kind, log, header.number(), bytes, last.getInt(0));
    } catch (FileSystemException e) {
      throw unreadable(e);
    }
  }

  private static String readLog(Path file, DataInputStream in) throws IOException {
    int length = in.readInt();
    byte[] name = in.readNBytes(Math.max(0, Math.min(length, IdentityFile.NAME_BYTES_MAX)));
    String log = new String(name, StandardCharsets.ISO_8859_1);
    if (name.length != length || !(log.isEmpty() || IdentityFile.isName(log))) {
      throw damaged(file);
    }
    return log;
  }

  private static IOException damaged(Path file) {
    return new IOException(file + " is damaged, or a part of it is missing");
  }

  private static IOException unreadable(IOException why) {
    return new IOException(IoErrors.reason(why), why);
  }

  /**
   * Reads and checks the whole file.
   *
   * @throws IOException if it is incomplete or damaged; the message is meant for users
   */
  public void check() throws IOException {
    long whole;
    try {
      whole = ArchiveFiles.wholeBytes(file, kind);
    } catch (FileSystemException e) {
      throw unreadable(e);
    }
    if (whole != bytes) {
      throw damaged(file);
    }
  }

  /** The path of the file. */
  public Path path() {
    return file;
  }

  /** The identity of the log that the state was taken from; empty if the file names none. */
  public String log() {
    return log == null ? "" : log;
  }

  /** The state holds everything up to this entry of the log. */
  public long number() {
    return number;
  }

  /** The length of the file, in bytes. */
  public long bytes() {
    return bytes;
  }

  /**
   * The checksum at the end of the file: together with the number and the length, it identifies a
   * backup.
   */
  public int checksum() {
    return checksum;
  }

  /**
   * The parts of the state; the caller must close them. The file must have been {@linkplain #check
   * checked}.
   */
  public Parts parts() throws IOException {
    Parts parts = new ArchiveFiles.Parts(file);
    if (log != null) {
      parts.next(); // the identity
    }
    return parts;
  }

  /**
   * Forces the file to the disk and then renames it within its directory, in place of any other
   * file of that name. So a crash of the machine never leaves an incomplete file under that name.
   */
  public void moveTo(Path target) throws IOException {
    DurableFiles.move(file, target);
  }
}
