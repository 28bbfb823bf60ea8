package org.remora.group.database;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.group.Database;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data of databases that were rewound while they were ahead of the log. The log may never reach
 * their positions, so each may be the only copy. A file's name has the position and its hash.
 */
final class KeptViews {
  private static final Logger LOG = LoggerFactory.getLogger(Database.class);
  private static final Pattern NAME = Pattern.compile("database-(\\d{1,18})-([0-9a-f]{16})");
  private static final String ADVICE =
      "docs/DATABASE.md says how to read it. Keep it unless you know that you do not need that data";

  private record Kept(Path file, long count, long hash) {}

  private final Path directory;

  /** The files whose positions the log has not reached in this run. */
  private final List<Kept> awaited = new ArrayList<>();

  /** Finds the files of earlier runs. The caller holds the lock of this store. */
  KeptViews(Path directory) throws IOException {
    this.directory = directory;
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        String name = String.valueOf(file.getFileName());
        Matcher parts = NAME.matcher(name);
        if (parts.matches()) {
          long hash = Long.parseUnsignedLong(parts.group(2), 16);
          awaited.add(new Kept(file, Long.parseLong(parts.group(1)), hash));
          LOG.warn("{} has data that the log has not confirmed. {}", file, ADVICE);
        } else if (name.startsWith(".database-") && name.endsWith(".partial")) {
          Files.delete(file); // The database was not changed before this draft was finished.
        }
      }
    }
  }

  /** Writes the parts of a view, and forces them to the disk. */
  void keep(Position position, Iterator<Value> parts) throws IOException {
    Path file =
        directory.resolve(
            String.format(Locale.ROOT, "database-%d-%016x", position.count(), position.hash()));
    StateFile.save(file, "", position.count(), parts);
    awaited.removeIf(same -> same.file.equals(file));
    awaited.add(new Kept(file, position.count(), position.hash()));
    LOG.warn(
        "the database is ahead of the log, but must be loaded again. {} keeps its data until the"
            + " log has confirmed its {} commands",
        file,
        position.count());
  }

  /** Deletes the file that has the state at this position of the log. */
  void reached(Position ofLog) {
    for (Iterator<Kept> all = awaited.iterator(); all.hasNext(); ) {
      Kept kept = all.next();
      if (kept.count > ofLog.count()) {
        continue;
      }
      all.remove();
      if (kept.count < ofLog.count()) {
        LOG.warn(
            "{} stays, because a snapshot has skipped the comparison of its commands. {}",
            kept.file,
            ADVICE);
      } else if (kept.hash != ofLog.hash()) {
        LOG.error("{} stays, because the log has other commands. {}", kept.file, ADVICE);
      } else {
        delete(kept.file);
      }
    }
  }

  private static void delete(Path file) {
    try {
      Files.deleteIfExists(file); // If a power cut undoes this, the next run only warns.
      LOG.info("the log has confirmed the data in {}, so that file is deleted", file);
    } catch (IOException e) {
      LOG.warn("cannot delete {}, which is no longer needed: {}", file, e.toString());
    }
  }
}
