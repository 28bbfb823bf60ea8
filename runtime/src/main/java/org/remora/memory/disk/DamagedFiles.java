package org.remora.memory.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;
import org.remora.memory.platform.Platform;

/**
 * Keeps the damaged files of a store. The Nth start that finds damage renames them to {@code
 * damaged-N.NAME}, and writes its findings to {@code damaged-N.txt}. Only an operator deletes them.
 */
final class DamagedFiles {
  private static final String PREFIX = "damaged-";

  private DamagedFiles() {}

  /**
   * Moves aside what a check has found. A crash at any step loses nothing: the next start finds the
   * rest of the damage.
   */
  static void keep(Path directory, StoreCheck check) throws IOException {
    if (check.damage().isEmpty()) {
      return;
    }
    int number = 1;
    while (!named(directory, PREFIX + number + ".*").isEmpty()) {
      number++;
    }
    String prefix = PREFIX + number + ".";
    String findings = String.join("; ", check.damage());
    Path note = directory.resolve(prefix + "txt");
    Path partly = check.partlyUsable;
    Path copy = partly == null ? note : directory.resolve(prefix + partly.getFileName());
    try {
      if (partly != null) {
        DurableFiles.force(Files.copy(partly, copy));
      }
      String when = Instant.ofEpochSecond(Platform.current().currentTimeMillis() / 1000).toString();
      byte[] text = (findings + " (found " + when + ")\n").getBytes(UTF_8);
      DurableFiles.replace(note, ArchiveFiles.unfinished(note), out -> out.write(text));
    } catch (IOException e) {
      // Otherwise each attempt to start would leave more of them on a disk that is full.
      Files.deleteIfExists(copy);
      Files.deleteIfExists(note);
      throw new IOException(
          findings + ". Keeping a copy failed, so nothing was changed: " + IoErrors.reason(e), e);
    }
    for (Path file : check.unusable) {
      Files.move(file, directory.resolve(prefix + file.getFileName()));
    }
    // Once the file is cut, its end looks like a skip, and a start would delete the later files.
    // So those must have their new names first.
    DirectorySync.force(directory);
    if (partly != null) {
      try (FileChannel file = FileChannel.open(partly, StandardOpenOption.WRITE)) {
        // Not forced. If the cut is lost, a start finds the same damage again, unless a newer file
        // continues the records. Then the rest of this one is never read.
        file.truncate(check.usableBytes);
      }
    }
  }

  /** The findings of each start that has moved files aside, with the names of those files. */
  static List<String> notes(Path directory) throws IOException {
    List<String> notes = new ArrayList<>();
    for (Path note : named(directory, PREFIX + "*.txt")) {
      notes.add(
          new String(Files.readAllBytes(note), UTF_8).strip()
              + ". The files are kept as "
              + note.toString().replaceFirst("txt$", "*"));
    }
    return List.copyOf(notes);
  }

  private static List<Path> named(Path directory, String glob) throws IOException {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, glob)) {
      files.forEach(found::add);
    }
    found.sort(null);
    return found;
  }
}
