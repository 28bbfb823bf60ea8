package org.remora.memory.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.remora.memory.Archive;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;

/**
 * The file {@code .tie} in a replica's store: the format's version, and the note of {@link
 * Archive#noteTie}. Earlier releases ignore it.
 */
final class TieFile {
  private static final String NAME = ".tie";
  private static final String VERSION = "remora tie 1\n";

  private TieFile() {}

  /** As {@link Archive#tie}. */
  static String read(Path directory) {
    Path file = directory.resolve(NAME);
    try {
      String text = new String(Files.readAllBytes(file), UTF_8);
      return text.startsWith(VERSION) && !text.equals(VERSION)
          ? text.substring(VERSION.length())
          : file + " is damaged, or not of version 1";
    } catch (NoSuchFileException none) {
      return "";
    } catch (IOException e) {
      return "cannot read " + file + ": " + IoErrors.reason(e);
    }
  }

  /** As {@link Archive#noteTie}. */
  static String write(Path directory, String note) {
    Path file = directory.resolve(NAME);
    try {
      if (note.isEmpty()) {
        Files.deleteIfExists(file);
        DirectorySync.force(directory);
      } else {
        byte[] text = (VERSION + note).getBytes(UTF_8);
        DurableFiles.replace(file, directory.resolve(NAME + ".partial"), out -> out.write(text));
      }
      return "";
    } catch (IOException e) {
      return "cannot change " + file + ": " + IoErrors.reason(e);
    }
  }
}
