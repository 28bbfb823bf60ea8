package org.remora.memory.disk;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * Writes the {@link NoteFile}s of a store, and repairs them. Without them, a restarted replica
 * could serve a disputed history, or vote for a state that it has only fetched. Thread-safe.
 */
final class ReplicaNotes {
  private final Path directory;
  private final Map<NoteFile, String> wanted = new EnumMap<>(NoteFile.class);
  private final Set<NoteFile> failed = EnumSet.noneOf(NoteFile.class);

  ReplicaNotes(Path directory) {
    this.directory = directory;
  }

  /** As {@link NoteFile#read}. The note is kept from then on. */
  synchronized String read(NoteFile file) {
    String note = file.read(directory);
    if (Files.exists(file.in(directory))) {
      wanted.putIfAbsent(file, note);
    }
    return note;
  }

  /** As {@link NoteFile#write}. After a failure, {@link #repair} tries again. */
  synchronized String write(NoteFile file, String note) {
    wanted.put(file, note);
    String failure = file.write(directory, note);
    if (failure.isEmpty()) {
      failed.remove(file);
    } else {
      failed.add(file);
    }
    return failure;
  }

  /** Writes each note that is missing or outdated. Returns a failure, or else an empty text. */
  synchronized String repair() {
    String failure = "";
    for (NoteFile file : NoteFile.values()) {
      String note = wanted.getOrDefault(file, "");
      if (failure.isEmpty()
          && (failed.contains(file) || (!note.isEmpty() && Files.notExists(file.in(directory))))) {
        failure = write(file, note);
        if (failure.isEmpty()) {
          System.getLogger(FileArchive.class.getName())
              .log(
                  System.Logger.Level.WARNING,
                  file.in(directory) + " was missing or outdated, and is repaired");
        }
      }
    }
    return failure;
  }
}
