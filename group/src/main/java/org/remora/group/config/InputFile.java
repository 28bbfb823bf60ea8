package org.remora.group.config;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.remora.group.GroupException;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/** Reads a small text file that the user has named, such as a group file or a key. */
public final class InputFile {
  private InputFile() {}

  /**
   * The text of a file in UTF-8, or in the encoding that its byte order mark names.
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
    String noText = file + ": the file is not text in UTF-8; save it as UTF-8" + remedy;
    String text;
    try {
      text = new YamlUnicodeReader(new ByteArrayInputStream(bytes)).readAllAsString();
    } catch (IOException e) {
      throw new GroupException(noText);
    }
    if (text.indexOf('\0') >= 0) {
      throw new GroupException(noText);
    }
    return text;
  }
}
