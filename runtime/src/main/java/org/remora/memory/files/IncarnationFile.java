package org.remora.memory.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.memory.Memory;

/**
 * A file that lets a memory's host refuse to start after the memory has lost its contents. A memory
 * gets a new <em>incarnation</em> number whenever it starts empty. The file records the number from
 * the memory's very first start. At every later start, the host refuses to run if the memory's
 * number differs from the recorded one. Single-decision consensus needs this check. Without it, a
 * process that starts after the loss would mistake the emptied memory for one that was never
 * written. The Byzantine log only needs the restart {@linkplain #reported reported}.
 *
 * <p>The file has one line: {@code remora incarnation}, the format version, and the incarnation in
 * hexadecimal.
 */
public final class IncarnationFile {
  private static final int VERSION = 1;
  private static final String HEAD = "remora incarnation " + VERSION + " ";
  private static final int BYTES_MAX = 64;
  private static final Pattern LINE = Pattern.compile("remora incarnation (\\d+) (\\S+)\\s*");

  private IncarnationFile() {}

  /**
   * Records an incarnation if the file is missing or empty, and otherwise compares it with the
   * recorded one. The record survives a power failure, and is never changed.
   *
   * @param memory the number of the memory, for messages
   * @throws IOException if the file has another incarnation or other contents, or cannot be read or
   *     written; the host must not serve then
   */
  public static void check(Path file, int memory, long incarnation) throws IOException {
    if (!names(file, recorded(file, memory, incarnation), incarnation)) {
      throw new IOException(
          "memory "
              + memory
              + " has lost its contents: the file "
              + file
              + " shows that it ran before. The memory must stay stopped: processes that start"
              + " later would mistake it for a memory that was never written");
    }
  }

  /**
   * As {@link #check}, but a later incarnation may start. Returns the number that the host must
   * report: the given one for the first incarnation, and else one that {@link Memory#hasRestarted}
   * recognises. The same incarnation always gets the same number.
   *
   * @throws IOException if the file has other contents, or cannot be read or written
   */
  public static long reported(Path file, int memory, long incarnation) throws IOException {
    String text = recorded(file, memory, incarnation);
    // A record that was cut or zeroed still shows that the memory ran before.
    boolean hasLostNumber = HEAD.startsWith(text.replace("\0", ""));
    return !hasLostNumber && names(file, text, incarnation) ? incarnation : restarted(incarnation);
  }

  /** The number that {@link #reported} gives to an incarnation that is not the first. */
  public static long restarted(long incarnation) {
    return 2 + Long.remainderUnsigned(incarnation, Memory.RESTARTED_MAX - 1);
  }

  /** The text of the file. A missing or empty one gets this incarnation first. */
  private static String recorded(Path file, int memory, long incarnation) throws IOException {
    try {
      String text = read(file);
      if (text.isEmpty()) {
        text = HEAD + Long.toHexString(incarnation) + "\n";
        write(file, text);
      } else {
        DurableFiles.forceName(file); // The writer may have been killed before it did so.
      }
      return text;
    } catch (IOException e) {
      throw new IOException(
          "cannot record the start of memory " + memory + " in " + file + ": " + IoErrors.reason(e),
          e);
    }
  }

  private static boolean names(Path file, String text, long incarnation) throws IOException {
    Matcher line = LINE.matcher(text);
    if (!line.matches()) {
      throw new IOException(
          file
              + " is not an incarnation file (the record of a memory's first start):"
              + " check the path; for a new memory, use an unused path or an empty file");
    }
    if (!line.group(1).equals(Integer.toString(VERSION))) {
      throw new IOException(
          file + " has format " + line.group(1) + "; this release knows format " + VERSION);
    }
    return line.group(2).equals(Long.toHexString(incarnation));
  }

  private static String read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return new String(in.readNBytes(BYTES_MAX), ISO_8859_1);
    } catch (NoSuchFileException missing) {
      return "";
    }
  }

  private static void write(Path file, String line) throws IOException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      // An operator has prepared the file, and its directory may be read-only.
      DurableFiles.force(Files.writeString(file, line));
    } else {
      Path draft = file.resolveSibling(file.getFileName() + ".part");
      DurableFiles.replace(file, draft, out -> out.write(line.getBytes(ISO_8859_1)));
    }
  }
}
