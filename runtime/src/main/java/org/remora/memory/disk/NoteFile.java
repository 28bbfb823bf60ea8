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

/** A small file in a replica's store: the format's version, and a note. */
enum NoteFile {
  /** For {@link Archive#noteTie}. */
  TIE("tie"),
  /** For {@link Archive#noteSource}. */
  SOURCE("source");

  private final String fileName;
  private final String version;

  NoteFile(String word) {
    fileName = "." + word;
    version = "remora " + word + " 1\n";
  }

  Path in(Path directory) {
    return directory.resolve(fileName);
  }

  /** The note, or why it is unreadable; empty if there is none. */
  String read(Path directory) {
    Path file = in(directory);
    try {
      String text = new String(Files.readAllBytes(file), UTF_8);
      return text.startsWith(version) && !text.equals(version)
          ? text.substring(version.length())
          : file + " is damaged, or not of version 1";
    } catch (NoSuchFileException none) {
      return "";
    } catch (IOException e) {
      return "cannot read " + file + ": " + IoErrors.reason(e);
    }
  }

  /** An empty note deletes the file. Returns the reason for a failure, or else an empty text. */
  String write(Path directory, String note) {
    Path file = in(directory);
    try {
      if (note.isEmpty()) {
        Files.deleteIfExists(file);
        DirectorySync.force(directory);
      } else {
        byte[] text = (version + note).getBytes(UTF_8);
        DurableFiles.replace(
            file, directory.resolve(fileName + ".partial"), out -> out.write(text));
      }
      return "";
    } catch (IOException e) {
      return "cannot change " + file + ": " + IoErrors.reason(e);
    }
  }
}
