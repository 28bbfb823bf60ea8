package org.remora.memory.files;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Arrays;

/** Decodes a text file that an editor may have saved. Thread-safe. */
public final class SavedText {
  private SavedText() {}

  /**
   * The text in a file's bytes, in UTF-8, UTF-16 or Windows-1252, without its byte order mark.
   *
   * @throws IOException that names the file, if the bytes are no text
   */
  public static String decode(Path file, byte[] bytes) throws IOException {
    String text;
    try {
      text = charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new IOException(
          file + ": the file is not UTF-8, and its encoding is uncertain: save it as UTF-8", e);
    }
    if (text.indexOf('\0') >= 0) {
      throw new IOException(file + ": the file is not text");
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  private static Charset charset(byte[] bytes) {
    int start = bytes.length < 2 ? 0 : Short.toUnsignedInt(ByteBuffer.wrap(bytes).getShort());
    if (start == 0xFFFE || (start != 0 && bytes[1] == 0)) {
      return UTF_16LE;
    } else if (start == 0xFEFF || (start != 0 && bytes[0] == 0)) {
      return UTF_16BE;
    }
    boolean isUtf8 = Arrays.equals(new String(bytes, UTF_8).getBytes(UTF_8), bytes);
    return isUtf8 || start == 0xEFBB ? UTF_8 : Charset.forName("windows-1252");
  }
}
