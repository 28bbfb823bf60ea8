package org.remora.group.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.crash.log.ReplicatedLog;
import org.remora.group.Divergence;
import org.remora.memory.Archive;
import org.remora.memory.MalformedValueException;
import org.remora.memory.disk.StoreCheck;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.JournalNote;
import org.remora.memory.internal.LogIdentity;
import org.remora.socket.host.JournalCheck;

/**
 * The result of verifying the store of a replica or of a memory that does not run. Verifying reads
 * every file that a start would read, and changes nothing.
 *
 * @param path the directory of a replica's store, or the journal of a memory
 * @param kind the kind of member that keeps the store
 * @param state whether it is intact
 * @param log the identity of its log; empty if it names none
 * @param lastEntry for a replica, the last entry that a start would recover. For a memory of the
 *     crash log, the highest entry written there, decided or not. 0 for none
 * @param closed whether the member was stopped cleanly, and nothing is missing
 * @param problems lines for users: each damage, or the reason why the store is barred or was not
 *     checked
 * @param notes lines for users about what is no damage, such as a torn tail, a saved state or a
 *     pending {@linkplain Divergence resolution}
 * @param keptAside lines for users about damaged or replaced files that are kept
 */
public record StoreReport(
    Path path,
    Kind kind,
    State state,
    String log,
    long lastEntry,
    boolean closed,
    List<String> problems,
    List<String> notes,
    List<String> keptAside) {

  /** The deepest store is in {@code GROUP/data/member-N/}. */
  private static final int DEPTH_MAX = 4;

  /** The beginning of a Byzantine log's identity, which is also the name of its region. */
  private static final String BYZANTINE = "byzantine-log-";

  /** The kind of member that keeps a store. */
  public enum Kind {
    /** A directory with snapshots and records. */
    REPLICA,
    /** A journal. */
    MEMORY,
    /** The blocks of an orderer. Only {@code remora inspect} verifies them. */
    BLOCKS
  }

  /** The verdict on a store. */
  public enum State {
    /** No damage was found. */
    INTACT,
    /** Data that was written completely is wrong or missing. */
    DAMAGED,
    /**
     * The files are intact, but their replica has found that its history or state differs from the
     * others'.
     */
    BARRED,
    /** The store is in use, cannot be read, or has the format of a later release. */
    NOT_CHECKED
  }

  /** Copies the lists. */
  public StoreReport {
    problems = List.copyOf(problems);
    notes = List.copyOf(notes);
    keptAside = List.copyOf(keptAside);
  }

  /**
   * Finds stores, in the order of their paths.
   *
   * @param path one store, or a directory with stores up to four levels below it
   * @throws IOException if the path does not exist, or a part of it cannot be read; the message is
   *     meant for users
   */
  public static List<Path> find(Path path) throws IOException {
    if (!Files.exists(path)) {
      throw new IOException(path + " does not exist");
    }
    if (Files.isRegularFile(path)) {
      return List.of(path);
    }
    List<Path> found = new ArrayList<>();
    try {
      find(path, DEPTH_MAX, new HashSet<>(), found);
    } catch (AccessDeniedException e) {
      throw new IOException(IoErrors.reason(e), e);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
    return List.copyOf(found);
  }

  private static void find(Path path, int depth, Set<Path> seen, List<Path> found)
      throws IOException {
    if (!Files.exists(path) || path.endsWith("lost+found") || !seen.add(path.toRealPath())) {
      return;
    }
    if (!Files.isDirectory(path)) {
      Path noted = JournalNote.journalOf(path);
      if (noted != null && Files.notExists(noted)) {
        found.add(noted);
      } else if (JournalCheck.isJournal(path)) {
        found.add(path);
      }
    } else if (hasBlocks(path) || StoreCheck.isStore(path)) {
      found.add(path);
    } else if (depth > 0) {
      try (Stream<Path> files = Files.list(path)) {
        for (Path file : files.sorted().toList()) {
          find(file, depth - 1, seen, found);
        }
      }
    }
  }

  /** Whether a directory holds the blocks of an orderer. */
  public static boolean hasBlocks(Path directory) {
    return Files.exists(directory.resolve("ledgers.lock"));
  }

  /** Verifies one store. A failure to read it is reported as {@link State#NOT_CHECKED}. */
  public static StoreReport of(Path store) {
    Kind kind =
        hasBlocks(store) ? Kind.BLOCKS : Files.isDirectory(store) ? Kind.REPLICA : Kind.MEMORY;
    try {
      if (kind == Kind.BLOCKS) {
        throw new IOException(store + " holds the blocks of an orderer: use 'remora inspect'");
      }
      return kind == Kind.REPLICA ? ofReplica(store) : ofMemory(store);
    } catch (IOException e) {
      return new StoreReport(
          store,
          kind,
          State.NOT_CHECKED,
          "",
          0,
          false,
          List.of(IoErrors.reason(e)),
          List.of(),
          List.of());
    }
  }

  private static StoreReport ofReplica(Path directory) throws IOException {
    StoreCheck check = StoreCheck.of(directory);
    State undamaged = check.barred().isEmpty() ? State.INTACT : State.BARRED;
    List<String> notes = new ArrayList<>(check.divergence());
    if (check.tornBytes() > 0) {
      notes.add(
          "torn tail: "
              + check.tornBytes()
              + " bytes after the last entry are left from a crash. This is no damage");
    }
    return new StoreReport(
        directory,
        Kind.REPLICA,
        check.damage().isEmpty() ? undamaged : State.DAMAGED,
        check.log(),
        lastEntry(directory, check),
        check.isWhole(),
        Stream.concat(check.damage().stream(), check.barred().stream()).toList(),
        notes,
        check.keptAside());
  }

  /** The crash log has one record for each entry. The Byzantine log has more. */
  private static long lastEntry(Path directory, StoreCheck check) throws IOException {
    if (!check.log().isEmpty() && !check.log().startsWith(BYZANTINE)) {
      return check.last();
    }
    try {
      long last = ByzantineLog.lastEntryIn(recovery -> read(check, recovery));
      return last < 0 ? check.last() : last;
    } catch (MalformedValueException | UncheckedIOException e) {
      throw new IOException("cannot read " + directory + ": " + e.getMessage(), e);
    } catch (NoClassDefFoundError | IllegalAccessError absent) {
      return check.last(); // the application has no Byzantine log, which is optional
    }
  }

  /** As {@link StoreCheck#read}, with an unchecked exception. */
  public static void read(StoreCheck check, Archive.Recovery recovery) {
    try {
      check.read(recovery);
    } catch (IOException e) {
      throw new UncheckedIOException(IoErrors.reason(e), e);
    }
  }

  private static StoreReport ofMemory(Path file) throws IOException {
    AtomicLong last = new AtomicLong();
    AtomicReference<String> byzantine = new AtomicReference<>("");
    JournalCheck check =
        JournalCheck.of(
            file,
            (region, value) -> {
              last.accumulateAndGet(ReplicatedLog.entryIn(region, value), Math::max);
              if (region.name().startsWith(BYZANTINE)) {
                byzantine.set(region.name());
              }
            });
    List<String> notes = new ArrayList<>();
    if (check.isTorn()) {
      notes.add("torn tail: a crash has interrupted the last write. This is no damage");
    }
    if (check.isOutdated()) {
      notes.add(
          "the memory would start empty: its writes were not forced to the disk, and the system"
              + " has been restarted since; or it crashed while it answered from RAM");
    }
    return new StoreReport(
        file,
        Kind.MEMORY,
        check.damage().isEmpty() ? State.INTACT : State.DAMAGED,
        check.log() == 0 ? Objects.requireNonNull(byzantine.get()) : LogIdentity.text(check.log()),
        last.get(),
        check.isClosed() && check.damage().isEmpty(),
        check.damage().stream().toList(),
        notes,
        check.keptAside().stream().map(kept -> "a damaged journal is kept as " + kept).toList());
  }
}
