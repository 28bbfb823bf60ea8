package org.remora.topology.io;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Function;
import org.remora.topology.BadGraphException;

/** Reads text files in UTF-8. */
public final class TextFile {
  private static final String NO_TEXT = "the file is not text in UTF-8; save it as UTF-8";

  /** Kinds of files that are not text, with their first bytes and advice for the user. */
  private enum Binary {
    ZIP(
        "PK\u0003\u0004",
        "the file is a workbook or an archive: save the table as CSV, or unpack the archive"),
    OLD_WORKBOOK("\u00D0\u00CF\u0011\u00E0", "the file is a workbook: save the table as CSV"),
    GZIP("\u001F\u008B", "the file is compressed: unpack it first"),
    ZSTD("(\u00B5/\u00FD", "the file is compressed: unpack it first"),
    XZ("\u00FD7zXZ", "the file is compressed: unpack it first"),
    BZIP2("BZh", "the file is compressed: unpack it first"),
    PDF("%PDF", "the file is a PDF: export the data as text");

    private final String start;
    private final String what;

    Binary(String start, String what) {
      this.start = start;
      this.what = what;
    }
  }

  private TextFile() {}

  /**
   * Reads a file and parses its text with {@code understand}; every error names the file.
   *
   * @throws BadGraphException if it is no text, or {@code understand} throws one
   * @throws UncheckedIOException if reading fails
   */
  public static <T> T read(Path file, Function<String, T> understand) {
    String name = String.valueOf(file.getFileName());
    try {
      byte[] bytes = Files.readAllBytes(file);
      refuseBinary(start(bytes));
      return understand.apply(decode(bytes));
    } catch (BadGraphException e) {
      throw new BadGraphException(name + ": " + e.getMessage(), e);
    } catch (NoSuchFileException e) {
      throw new BadGraphException(file + ": there is no such file", e);
    } catch (IOException e) {
      throw new UncheckedIOException(file + ": " + e.getMessage(), e);
    }
  }

  /** The text in the bytes of a file, without its byte order mark. */
  private static String decode(byte[] bytes) {
    String text;
    try {
      text = StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new BadGraphException(NO_TEXT, e);
    }
    if (text.indexOf('\0') >= 0) {
      throw new BadGraphException(NO_TEXT);
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private static String start(byte[] bytes) {
    return new String(bytes, 0, Math.min(bytes.length, 200), StandardCharsets.ISO_8859_1);
  }

  private static void refuseBinary(String start) {
    for (Binary binary : Binary.values()) {
      if (start.startsWith(binary.start)) {
        throw new BadGraphException(binary.what);
      }
    }
  }
}
