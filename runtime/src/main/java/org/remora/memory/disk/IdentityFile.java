package org.remora.memory.disk;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;

/**
 * The file in a replica's store that names the store's log. It has one line: {@code remora log},
 * the format version, the identity of the log, and the identity's CRC-32C in hexadecimal. It is
 * written once, and never changed. Calls for one directory must not overlap.
 */
public final class IdentityFile {
  /** The name of the file in the store's directory. */
  public static final String NAME = "identity";

  static final int NAME_BYTES_MAX = 128;

  private static final int VERSION = 1;
  private static final int BYTES_MAX = 256;
  private static final Pattern LINE = Pattern.compile("remora log (\\d+) (\\S+) (\\S+)\\s*");

  private IdentityFile() {}

  /** The file fails its checksum. It stays in place: nobody knows whose store this is. */
  static final class DamagedException extends IOException {
    private static final long serialVersionUID = 1;

    DamagedException(String message) {
      super(message);
    }
  }

  /**
   * The log that a store belongs to; empty if the store does not exist, or names none yet.
   *
   * @throws IOException if the file is unreadable, damaged or of a newer format
   */
  public static Optional<String> read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    Matcher line;
    try (InputStream in = Files.newInputStream(file)) {
      line = LINE.matcher(new String(in.readNBytes(BYTES_MAX), ISO_8859_1));
    } catch (IOException e) {
      throw new IOException("cannot read " + file + ": " + IoErrors.reason(e), e);
    }
    if (line.matches() && !line.group(1).equals(Integer.toString(VERSION))) {
      throw new IOException(
          file + " has format " + line.group(1) + "; this release knows format " + VERSION);
    }
    if (!line.matches() || !line.group(3).equals(checksum(line.group(2)))) {
      throw new DamagedException(
          file + " is damaged. If the store is this group's, move that file away: it is made anew");
    }
    return Optional.of(line.group(2));
  }

  /**
   * Records the log of a store, unless it is recorded already. Makes the directory if there is
   * none. The record survives a power failure.
   *
   * @param log at most 128 digits, lower-case letters and hyphens
   * @throws IOException if the store belongs to another log, which the message names, or if the
   *     file cannot be read or written. An existing file is unchanged then
   */
  public static void claim(Path directory, String log) throws IOException {
    checkName(log);
    Optional<String> recorded = read(directory);
    if (recorded.isPresent()) {
      if (!recorded.get().equals(log)) {
        throw new IOException(
            "the store %s belongs to log %s, not to log %s. It is unchanged: move it to a safe place"
                .formatted(directory, recorded.get(), log));
      }
      DirectorySync.force(directory); // The writer may have been killed before it did so.
      return;
    }
    Path file = directory.resolve(NAME);
    String line = "remora log " + VERSION + " " + log + " " + checksum(log) + "\n";
    try {
      DurableFiles.createPrivateDirectories(directory);
      DurableFiles.replace(
          file, ArchiveFiles.unfinished(file), out -> out.write(line.getBytes(ISO_8859_1)));
    } catch (IOException e) {
      throw new IOException("cannot write " + file + ": " + IoErrors.reason(e), e);
    }
  }

  static boolean isName(String log) {
    return log.length() <= NAME_BYTES_MAX && log.matches("[0-9a-z-]+");
  }

  static void checkName(String log) {
    if (!isName(log)) {
      throw new IllegalArgumentException("not the identity of a log: " + log);
    }
  }

  private static String checksum(String log) {
    CRC32C checksum = new CRC32C();
    checksum.update(log.getBytes(ISO_8859_1));
    return Long.toHexString(checksum.getValue());
  }
}
