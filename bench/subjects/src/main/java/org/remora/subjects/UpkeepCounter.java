package org.remora.subjects;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.remora.bench.Upkeep;
import org.remora.group.Member;

/**
 * Counts the compactions and snapshots of members with disks. A compaction ends by moving a new
 * file to the journal's name, which the file system reports as a creation.
 */
final class UpkeepCounter {
  /** Open until the JVM ends, like the members. */
  private final WatchService watch = FileSystems.getDefault().newWatchService();

  private final Map<WatchKey, Path> journalNames = new HashMap<>();
  private final List<Member> members;
  private long compactions;

  UpkeepCounter(List<Member> members) throws IOException {
    this.members = members;
    for (Member member : members) {
      Path journal = member.journalMetrics().orElseThrow().path().toAbsolutePath();
      journalNames.put(
          Objects.requireNonNull(journal.getParent())
              .register(watch, StandardWatchEventKinds.ENTRY_CREATE),
          journal.getFileName());
    }
  }

  Upkeep count() {
    journalNames.forEach(
        (key, name) -> {
          for (WatchEvent<?> event : key.pollEvents()) {
            if (event.kind().equals(StandardWatchEventKinds.OVERFLOW)) {
              throw new IllegalStateException("too many compactions to count; lower --seconds");
            }
            compactions += name.equals(event.context()) ? event.count() : 0;
          }
        });
    return new Upkeep(
        compactions,
        members.stream()
            .mapToLong(member -> member.storeMetrics().orElseThrow().snapshots().count())
            .sum());
  }
}
