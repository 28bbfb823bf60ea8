package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.remora.memory.disk.ArchiveFiles.Kind;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.LargeFiles;

/**
 * Keeps the files of a history that a fetched state has replaced without a comparison. The Nth such
 * history is renamed to {@code skipped.uncompared-N.NAME}.
 *
 * <p>The files can be renamed only when the new snapshot is complete. So an empty <em>marker</em>,
 * {@code skipped.uncompared-N.until-L}, is forced first: files that begin at or before record L are
 * to be kept. The next start completes the renaming, and deletes the marker.
 */
final class UncomparedFiles {
  private static final String PREFIX = "skipped.uncompared-";
  private static final Pattern NAME =
      Pattern.compile(Pattern.quote(PREFIX) + "(\\d{1,18})\\.(?:until-(\\d{1,18})|.+)");

  /** A replica that falls behind again and again must not fill the disk. */
  private static final int HISTORIES_MAX = 2;

  private final Path directory;

  /** The files of each history, with its marker, by N. */
  private final NavigableMap<Long, List<Path>> histories = new TreeMap<>();

  /** The N of each marker, by L. */
  private final NavigableMap<Long, Long> markers = new TreeMap<>();

  /** Lists the directory. Each use needs a new object, because operators may delete the files. */
  UncomparedFiles(Path directory) throws IOException {
    this.directory = directory;
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        if (name.matches()) {
          long history = Long.parseLong(name.group(1));
          histories.computeIfAbsent(history, _ -> new ArrayList<>()).add(file);
          if (name.group(2) != null) {
            markers.put(Long.parseLong(name.group(2)), history);
          }
        }
      }
    }
  }

  /** The names of all kept files, for users. */
  static String names(Path directory) {
    return directory.resolve(PREFIX) + "*";
  }

  /** Marks the history up to a record as one to keep. May be repeated after a failure. */
  void mark(long last) throws IOException {
    if (!markers.containsKey(last)) {
      makeRoom();
      Files.createFile(marker(histories.isEmpty() ? 1 : histories.lastKey() + 1, last));
    }
    DirectorySync.force(directory);
  }

  /**
   * Deletes the oldest histories, but not the first one of this run. The replica has started with
   * that one, so it is the most likely to differ.
   */
  private void makeRoom() throws IOException {
    long firstOfRun = markers.isEmpty() ? 0 : markers.firstEntry().getValue();
    int count = histories.size();
    for (Map.Entry<Long, List<Path>> history : histories.entrySet()) {
      if (count >= HISTORIES_MAX && history.getKey() != firstOfRun) {
        count--;
        for (Path file : history.getValue()) {
          LargeFiles.delete(file);
        }
      }
    }
  }

  /** Renames a replaced file if it is marked, and returns whether it was. */
  boolean keep(Kind kind, long number) throws IOException {
    Map.Entry<Long, Long> marker = markers.ceilingEntry(number);
    if (marker != null) {
      ArchiveFiles.setAside(ArchiveFiles.file(directory, kind, number), PREFIX + marker.getValue());
    }
    return marker != null;
  }

  /** At a start: renames the marked files that the recovered snapshot replaces. */
  void complete(long snapshot) throws IOException {
    if (markers.isEmpty()) {
      return;
    }
    for (Kind kind : List.of(Kind.SNAPSHOT, Kind.RECORDS)) {
      for (long number : ArchiveFiles.files(directory, kind).headMap(snapshot).keySet()) {
        keep(kind, number);
      }
    }
    // Without its marker, a file that still has its old name would be deleted.
    DirectorySync.force(directory);
    for (Map.Entry<Long, Long> marker : markers.entrySet()) {
      Files.delete(marker(marker.getValue(), marker.getKey()));
    }
  }

  /** A line for users for each kept history. */
  List<String> notes() {
    return histories.keySet().stream()
        .map(history ->
            "a history that could not be compared with a fetched state is kept as "
                + directory.resolve(PREFIX + history)
                + ".*")
        .toList();
  }

  private Path marker(long history, long last) {
    return directory.resolve(PREFIX + history + ".until-" + last);
  }
}
