package org.remora.memory.files;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Path;

/** Decodes a text file that an editor may have saved. Thread-safe. */
public final class SavedText {
  private static final String NO_TEXT = ": the file is not text in UTF-8; save it as UTF-8";

  private SavedText() {}

  /**
   * The text in a file's bytes, in UTF-8, without its byte order mark.
   *
   * @throws IOException that names the file, if the bytes are no such text
   */
  public static String decode(Path file, byte[] bytes) throws IOException {
    String text;
    try {
      text = UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new IOException(file + NO_TEXT, e);
    }
    if (text.indexOf('\0') >= 0) {
      throw new IOException(file + NO_TEXT);
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }
}
