package org.remora.group.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IncarnationFile;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The record of the first start of a Byzantine log's memory. A log begins on a quorum of memories
 * that have never run before. The record lies beside the journal, and is lost with that disk. So a
 * memory without both also counts as emptied, and not as new, if:
 *
 * <ul>
 *   <li>a copy of its record lies beside the group file;
 *   <li>the store of another member in its directory has decided entries of this log; or
 *   <li>no copy can be written, and no operator has said that the group is new.
 * </ul>
 *
 * <p>A false alarm at a few memories is harmless, because a running log takes them up.
 */
final class MemoryStart {
  private static final Logger LOG = LoggerFactory.getLogger(Starts.class);

  /** No memory has this incarnation, so with it in the record every one counts as a later one. */
  private static final long UNKNOWN = 0;

  private final GroupFile file;
  private final ByzantineGroup group;
  private final int number;
  private final Path record;
  private final Path copy;

  /** With this file an operator says that the group is new. It counts for one start. */
  private final Path request;

  private MemoryStart(GroupFile file, ByzantineGroup group, int number, MemorySettings given) {
    this.file = file;
    this.group = group;
    this.number = number;
    record = Starts.besideMemory(file, given, group.firstStartFile(number)).toAbsolutePath();
    copy = file.beside(group.firstStartFile(number));
    request = record.resolveSibling("memory-" + number + ".new");
  }

  /** Writes the record before the memory starts, if there is a sign that it has run before. */
  static MemoryStart prepare(GroupFile file, ByzantineGroup group, int number, MemorySettings given)
      throws IOException {
    MemoryStart start = new MemoryStart(file, group, number, given);
    if (given.has("store")) {
      start.prepare(Files.exists(given.path("store")));
    }
    return start;
  }

  Path record() {
    return record;
  }

  private void prepare(boolean hasJournal) throws IOException {
    if (Files.exists(request)) {
      Files.deleteIfExists(copy);
      Files.deleteIfExists(record);
    } else if (!Files.exists(record) && Files.exists(copy)) {
      // It may also be the only record: of a memory that had no journal, or that ran on a card.
      DurableFiles.replace(record, out -> Files.copy(copy, out));
    } else if (!Files.exists(record) && !hasJournal) {
      String sign = sign();
      if (!sign.isEmpty()) {
        IncarnationFile.check(record, number, UNKNOWN);
        LOG.warn(
            "memory {} joins a running log, but begins no new log: {}. If the group has never run,"
                + " create the file {} and the like for each memory, and restart all members",
            number,
            sign,
            request);
      }
    }
  }

  /** Whether the record comes from a {@link #sign}, and not from a start. */
  private boolean isGuessed() throws IOException {
    return Files.readString(record, ISO_8859_1).strip().endsWith(" " + UNKNOWN);
  }

  private String sign() throws IOException {
    for (Path member : FoundingSigns.otherMembers(file, number)) {
      // A check takes the lock of a store for a moment, so it spares a member's first start.
      if (FoundingSigns.children(member, "memory-.*[.]started").isEmpty()) {
        continue;
      }
      for (Path store : FoundingSigns.children(member, "replica(-.*)?")) {
        // A store that is in use has no last entry here: its member shares this directory.
        StoreReport report = StoreReport.of(store);
        if (report.log().equals(group.region().name()) && report.lastEntry() > 0) {
          return FoundingSigns.besideStore(store);
        }
      }
    }
    return mayBeginSuccessor() ? "" : FoundingSigns.unwritableFolder(file, "memory-" + number);
  }

  /**
   * A successor begins on its new memory, and on those whose volumes have served an earlier log.
   * Any other empty memory may have lost entries of the successor.
   */
  private boolean mayBeginSuccessor() throws IOException {
    Successions.Step step = file.step();
    return step != null
        && (step.replacement().number(true) == number
            || !FoundingSigns.children(
                    record.resolveSibling(""), "memory-" + number + "-.*[.]started")
                .isEmpty());
  }

  /** Copies the record of a memory that has started, so that it outlives the journal's disk. */
  void started() {
    try {
      Files.deleteIfExists(request);
    } catch (IOException e) {
      LOG.warn("memory {} cannot remove {}; do that yourself ({})", number, request, e.toString());
    }
    try {
      // A guess must not stay behind when the right volume is back.
      if (FoundingSigns.hasFolder(file)
          && Files.exists(record)
          && !Files.exists(copy)
          && !isGuessed()) {
        byte[] text = Files.readAllBytes(record);
        DurableFiles.replace(
            copy.toAbsolutePath(),
            copy.resolveSibling(".started-" + number).toAbsolutePath(),
            out -> out.write(text));
      }
    } catch (IOException e) {
      LOG.info(
          "memory {} cannot write {}. While that folder is read-only, a log begins only on request"
              + " ({})",
          number,
          copy,
          e.toString());
    }
  }
}
