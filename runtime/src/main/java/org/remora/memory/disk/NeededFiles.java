package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.remora.memory.disk.ArchiveFiles.Kind;
import org.remora.memory.files.FileStamp;

/**
 * The files from which the next run would recover: the newest snapshot, and the files of records
 * after it. A file leaves this list before the archive itself deletes or overwrites it. Guarded by
 * the lock of the {@link RecordWriter}.
 */
final class NeededFiles {
  /** The key of the snapshot. A file of records has the number of its first record, from 1. */
  private static final long SNAPSHOT = 0;

  /** A file with its key, and the size that its contents need. */
  record Needed(long first, FileStamp stamp) {}

  private final NavigableMap<Long, Needed> files = new TreeMap<>();

  /** The last record that the snapshot covers. */
  private long covered;

  /** The files of a store that was just checked and tidied. */
  static NeededFiles of(Path directory, StoreCheck check) throws IOException {
    NeededFiles needed = new NeededFiles();
    if (check.snapshot() >= 0) {
      Path file = ArchiveFiles.file(directory, Kind.SNAPSHOT, check.snapshot());
      needed.snapshot(check.snapshot(), FileStamp.of(file));
    }
    for (Map.Entry<Long, Path> file :
        ArchiveFiles.files(directory, Kind.RECORDS).headMap(check.last(), true).entrySet()) {
      needed.records(file.getKey(), FileStamp.of(file.getValue()));
    }
    return needed;
  }

  /** A snapshot replaces the earlier one, and the files that begin with a record of its own. */
  void snapshot(long number, FileStamp stamp) {
    covered = number;
    files.headMap(number, true).clear();
    files.put(SNAPSHOT, new Needed(SNAPSHOT, stamp));
  }

  /** Adds a file of records, unless the snapshot has overtaken it. */
  void records(long first, FileStamp stamp) {
    if (first > covered) {
      files.put(first, new Needed(first, stamp));
    }
  }

  /** A file of records must now have this size. */
  void setSize(long first, long bytes) {
    files.computeIfPresent(first, (key, file) -> new Needed(key, file.stamp.withBytes(bytes)));
  }

  /** Removes a file that is lost, or about to be begun again. */
  void remove(long first) {
    files.remove(first);
  }

  /** Removes the snapshot if it has this number. */
  void removeSnapshot(long number) {
    if (number == covered) {
      remove(SNAPSHOT);
    }
  }

  /** Whether a result of {@link #all} still holds. */
  @SuppressWarnings("ReferenceEquality") // A later file may have the same name, key and size.
  boolean isCurrent(Needed file) {
    return files.get(file.first) == file;
  }

  List<Needed> all() {
    return List.copyOf(files.values());
  }
}
