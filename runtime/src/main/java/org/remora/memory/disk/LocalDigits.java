package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.remora.memory.disk.ArchiveFiles.Kind;

/**
 * Renames the files of a store that an earlier release has numbered in the digits of its locale. It
 * is not in the module {@code migrate}, because programs also open stores without a group.
 */
final class LocalDigits {
  private LocalDigits() {}

  /** Each file moves atomically, so the next start continues after a kill. */
  static void replace(Path directory) throws IOException {
    for (Kind kind : List.of(Kind.SNAPSHOT, Kind.RECORDS)) {
      for (Map.Entry<Long, Path> found : ArchiveFiles.files(directory, kind).entrySet()) {
        Path name = ArchiveFiles.file(directory, kind, found.getKey());
        if (!name.equals(found.getValue())) {
          Files.move(found.getValue(), name);
        }
      }
    }
  }
}
