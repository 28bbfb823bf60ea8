package org.remora.group.config;

import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import org.remora.group.GroupException;

/** Reads a small text file that the user has named, such as a group file or a key. */
public final class InputFile {
  private InputFile() {}

  /**
   * The text of a file in UTF-8, UTF-16 or Windows-1252, without its byte order mark.
   *
   * @throws GroupException that names the file and the cause, if it cannot be read, has more than
   *     {@code bytesMax} bytes, or is no text
   */
  public static String read(Path file, int bytesMax) {
    return read(file, bytesMax, "");
  }

  /** The same; {@code remedy} ends the message if the file is no text. */
  static String read(Path file, int bytesMax, String remedy) {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(bytesMax + 1);
    } catch (NoSuchFileException e) {
      throw new GroupException(file + ": no such file");
    } catch (AccessDeniedException e) {
      throw new GroupException(file + ": cannot be read: permission denied");
    } catch (IOException e) {
      throw new GroupException(file + ": cannot be read: " + e.getMessage());
    }
    if (bytes.length > bytesMax) {
      throw new GroupException(file + ": larger than " + bytesMax + " bytes");
    }
    String text;
    try {
      text = charset(bytes).newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new GroupException(
          file
              + ": the file is not UTF-8, and its encoding is uncertain: save it as UTF-8"
              + remedy);
    }
    if (text.indexOf('\0') >= 0) {
      throw new GroupException(file + ": the file is not text" + remedy);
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
