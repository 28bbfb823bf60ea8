package org.remora.topology;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.IllegalCharsetNameException;
import java.nio.charset.StandardCharsets;
import java.nio.charset.UnsupportedCharsetException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Decodes text files in the encodings that editors and spreadsheets save. */
public final class TextFile {
  private static final Pattern DECLARED =
      Pattern.compile("^<\\?xml[^>]*?encoding\\s*=\\s*[\"']([A-Za-z0-9._:-]+)[\"']");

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
  static <T> T read(Path file, Function<String, T> understand) {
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

  /**
   * The text in the bytes of a file, without its byte order mark. That mark or an XML declaration
   * selects the encoding. Otherwise it is UTF-8, unless the bytes are clearly UTF-16 or
   * Windows-1252.
   *
   * @throws BadGraphException if the bytes are not text, or their encoding is uncertain
   */
  public static String decode(byte[] bytes) {
    String text = characters(bytes);
    if (text.indexOf('\0') >= 0) {
      throw new BadGraphException("the file is not text");
    }
    return text;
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

  private static String characters(byte[] bytes) {
    String start = start(bytes);
    if (start.startsWith("\u00EF\u00BB\u00BF")) {
      return afterMark(bytes, 3, StandardCharsets.UTF_8, "UTF-8");
    }
    if (start.startsWith("\u00FF\u00FE")) {
      return afterMark(bytes, 2, StandardCharsets.UTF_16LE, "UTF-16");
    }
    if (start.startsWith("\u00FE\u00FF")) {
      return afterMark(bytes, 2, StandardCharsets.UTF_16BE, "UTF-16");
    }
    if (start.length() > 3 && start.charAt(0) != 0 && start.charAt(1) == 0) {
      return text(bytes, 0, StandardCharsets.UTF_16LE, "the file is not text");
    }
    if (start.length() > 3 && start.charAt(0) == 0 && start.charAt(1) != 0) {
      return text(bytes, 0, StandardCharsets.UTF_16BE, "the file is not text");
    }
    Matcher declared = DECLARED.matcher(start);
    if (declared.find()) {
      String name = declared.group(1);
      return text(
          bytes,
          0,
          charset(name),
          "the file declares the encoding " + name + ", but is not valid " + name);
    }
    String text = textOrNull(bytes, 0, StandardCharsets.UTF_8);
    if (text == null && isWesternEuropean(bytes)) {
      text = textOrNull(bytes, 0, Charset.forName("windows-1252"));
    }
    if (text == null) {
      throw new BadGraphException(
          "the file is not UTF-8, and its encoding is uncertain: save it as UTF-8");
    }
    return text;
  }

  private static String afterMark(byte[] bytes, int markBytes, Charset charset, String name) {
    String error =
        "the file is not valid %s, although it starts with a %s byte order mark"
            .formatted(name, name);
    return text(bytes, markBytes, charset, error);
  }

  private static Charset charset(String name) {
    try {
      return Charset.forName(name);
    } catch (IllegalCharsetNameException | UnsupportedCharsetException e) {
      throw new BadGraphException("the encoding " + name + " is unknown", e);
    }
  }

  private static String text(byte[] bytes, int from, Charset charset, String what) {
    String text = textOrNull(bytes, from, charset);
    if (text == null) {
      throw new BadGraphException(what);
    }
    return text;
  }

  private static @Nullable String textOrNull(byte[] bytes, int from, Charset charset) {
    try {
      ByteBuffer rest = ByteBuffer.wrap(bytes, from, bytes.length - from);
      return charset.newDecoder().decode(rest).toString(); // Reports errors, as new String doesn't.
    } catch (CharacterCodingException e) {
      return null;
    }
  }

  /**
   * Whether the text is Windows-1252 without doubt: each byte outside ASCII is a letter that
   * Windows-1250, -1252 and -1254 share, at most two together and beside an ASCII letter, as in
   * "Größe". In the code pages of DOS and of old Macs such words have bytes below C0, and Cyrillic
   * or Greek ones have longer runs.
   */
  private static boolean isWesternEuropean(byte[] bytes) {
    String shared = "ÁÂÄÇÉËÍÎÓÔÖÚÜßáâäçéëíîóôöúü";
    for (int i = 0; i < bytes.length; ) {
      int start = i;
      while (i < bytes.length && bytes[i] < 0) {
        if (shared.indexOf((char) (bytes[i] & 0xFF)) < 0) {
          return false;
        }
        i++;
      }
      boolean letterBeside =
          (start > 0 && Character.isLetter(bytes[start - 1]))
              || (i < bytes.length && Character.isLetter(bytes[i]));
      if (i - start > 2 || (i > start && !letterBeside)) {
        return false;
      }
      i += i == start ? 1 : 0;
    }
    return true;
  }
}
