package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.remora.memory.disk.ArchiveFiles.Kind;

/** Adapts the stores that earlier releases have written. */
final class EarlierReleases {
  private EarlierReleases() {}

  /** Renames the files that an earlier release has numbered in the digits of its locale. */
  static void useAsciiDigits(Path directory) throws IOException {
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
