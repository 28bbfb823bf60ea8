package org.remora.memory.disk;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Archive.Resolution;
import org.remora.memory.Value;
import org.remora.memory.disk.ArchiveFiles.Kind;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LockFile;

/**
 * The files in the store of a replica that differed from others, or from its own records.
 *
 * <pre>
 *   diverged              its saved state: the layout of a backup, and the kind 'd'
 *   diverged.resolved     empty; an operator has decided since that state was saved
 *   diverged.replayed     empty; that state is from a failed replay, and has given no answers
 *   skipped.diverged-N    an earlier saved state
 *   resolution            the decision: the line "follow", or a copy of a saved state
 *   resolution.barred     the bar that the decision has lifted
 *   skipped.resolved-N.*  the snapshots and records at the time of a decision
 * </pre>
 *
 * <p>A decision leaves {@code diverged} in place, because other members may still have to take it.
 */
public final class DivergedFiles {
  /** The first line of a bar that a decision lifts. */
  static final String BAR = "diverged\n";

  static final String RESOLUTION = "resolution";

  private static final String FOLLOW = "follow\n";
  private static final String COPY = "skipped.resolved-";
  private static final String EARLIER = "skipped.diverged-";

  private final Path directory;
  private final Path saved;
  private final Path decided;
  private final Path resolution;
  private final Path bar;
  private final Path lifted;
  private final Path ofReplay;

  /** The files in the directory of a {@link FileArchive}. */
  public DivergedFiles(Path directory) {
    this.directory = directory;
    saved = directory.resolve("diverged");
    decided = directory.resolve("diverged.resolved");
    resolution = directory.resolve(RESOLUTION);
    bar = directory.resolve(ArchiveFiles.BARRED);
    lifted = directory.resolve("resolution.barred");
    ofReplay = directory.resolve("diverged.replayed");
  }

  /** The file that {@link Archive#keepDiverged} writes. It may not exist. */
  public Path savedState() {
    return saved;
  }

  String nextSteps(boolean isAlone) {
    if (isAlone) {
      return "To accept the state that this program has computed, run 'remora resolve %s --take %s'"
          .formatted(directory, saved);
    }
    return ("Mend the program first. If a majority went on, run 'remora resolve %s --follow'."
            + " Otherwise choose one replica's saved state (here: %s), and run"
            + " 'remora resolve STORE --take FILE' with it at every member")
        .formatted(directory, saved);
  }

  String refusal(String note) {
    String why = note.substring(BAR.length());
    // The commands come before the reason, because a long error line is cut off.
    return "the store "
        + directory
        + " is barred until you run 'remora resolve' ('remora inspect' has the details): "
        + why
        + (why.contains(nextSteps(false)) ? "" : ". " + nextSteps(false));
  }

  /** Bars the store in one step: a torn note would look like a bar of another cause. */
  void bar(String why) throws IOException {
    replace(bar, out -> out.write((BAR + why).getBytes(UTF_8)));
  }

  void liftBar() throws IOException {
    delete(bar);
  }

  /** After a crash, a new bar must not name the state of an earlier resolution or replay. */
  void setAsideIfOutdated() throws IOException {
    if (Files.exists(decided) || Files.exists(ofReplay)) {
      setAside();
    }
  }

  void setAside() throws IOException {
    if (Files.exists(saved)) {
      Files.move(saved, directory.resolve(EARLIER + (highest(EARLIER) + 1)), ATOMIC_MOVE);
    }
    Files.deleteIfExists(decided);
    Files.deleteIfExists(ofReplay);
    // A power cut must not undo the move: an operator could then choose the outdated state.
    DirectorySync.force(directory);
  }

  void save(long index, Iterator<Value> parts, boolean replayed) throws IOException {
    if (Files.exists(saved)
        && !Files.exists(decided)
        && !Files.exists(ofReplay)
        && reaches(index)) {
      return; // A restart has only replayed. The first state is the one that gave answers.
    }
    setAside();
    if (replayed) {
      Files.write(ofReplay, new byte[0]);
    }
    String log = IdentityFile.read(directory).orElse("");
    replace(
        saved, out -> ArchiveFiles.writeState(out, Kind.DIVERGED, log, index, parts, () -> false));
  }

  private boolean reaches(long index) {
    try {
      return checked(saved).number() >= index;
    } catch (IOException unusable) {
      return false; // It is set aside, not lost.
    }
  }

  /**
   * Records an operator's decision in a store that is not open, in place of any earlier one. After
   * a power failure the store is as before, or has the decision; if it is still barred, repeat the
   * call.
   *
   * @param take a saved state; null to follow the other replicas
   * @return the names of the copies of the former contents, for users
   * @throws IOException with a message for users
   */
  public String resolve(@Nullable Path take) throws IOException {
    try {
      LockFile lock = lock();
      try (lock) {
        checkDecision(take);
        String copy = copyContents();
        if (Files.exists(bar)) {
          replace(lifted, out -> Files.copy(bar, out));
        } else if (!Files.exists(resolution)) {
          Files.deleteIfExists(lifted); // A crash has left it from an earlier decision.
        }
        if (take == null) {
          replace(resolution, out -> out.write(FOLLOW.getBytes(UTF_8)));
        } else {
          replace(resolution, out -> Files.copy(take, out));
        }
        Files.write(decided, new byte[0]);
        // Last: without both bar and resolution, a start would use the state that differed.
        liftBar();
        return copy;
      }
    } catch (FileSystemException e) {
      throw new IOException("cannot resolve " + directory + ": " + IoErrors.reason(e), e);
    }
  }

  /**
   * Takes back a decision that no run has carried out, and puts back the bar that it has lifted.
   *
   * @return whether the store is barred now
   * @throws IOException with a message for users
   */
  public boolean cancel() throws IOException {
    try {
      LockFile lock = lock();
      try (lock) {
        if (!Files.exists(resolution)) {
          throw new IOException(
              directory
                  + " has no pending resolution: none was made, or a start has carried it out");
        }
        if (Files.exists(lifted) && !Files.exists(bar)) {
          Files.deleteIfExists(decided);
          replace(bar, out -> Files.copy(lifted, out)); // First, for the same reason as in resolve.
        }
        endResolution();
        return Files.exists(bar);
      }
    } catch (FileSystemException e) {
      throw new IOException("cannot change " + directory + ": " + IoErrors.reason(e), e);
    }
  }

  private LockFile lock() throws IOException {
    if (!Files.isDirectory(directory) || !ArchiveFiles.hasOurs(directory)) {
      throw new IOException(directory + " is not a replica's store");
    }
    ArchiveFiles.checkOurs(directory);
    return FileArchive.lock(directory);
  }

  private void checkDecision(@Nullable Path take) throws IOException {
    if (Files.exists(bar) && !new String(Files.readAllBytes(bar), UTF_8).startsWith(BAR)) {
      throw new IOException(
          "choosing a state does not lift this bar: "
              + ArchiveFiles.barred(directory).orElseThrow());
    }
    if (take != null) {
      String log = checked(take).log();
      String own = IdentityFile.read(directory).orElse(log);
      if (!own.equals(log)) {
        throw new IOException(
            "%s is a state of %s, but the store %s belongs to log %s"
                .formatted(take, log.isEmpty() ? "an unnamed log" : "log " + log, directory, own));
      }
    }
  }

  /** Completes the newest copy if it is of the present contents, and otherwise makes another. */
  private String copyContents() throws IOException {
    long newest = highest(COPY);
    String prefix =
        COPY + (newest > 0 && isCurrent(COPY + newest + ".") ? newest : newest + 1) + ".";
    for (Kind kind : List.of(Kind.SNAPSHOT, Kind.RECORDS)) {
      for (Path file : ArchiveFiles.files(directory, kind).values()) {
        replace(directory.resolve(prefix + file.getFileName()), out -> Files.copy(file, out));
      }
    }
    return directory.resolve(prefix) + "*";
  }

  private boolean isCurrent(String prefix) throws IOException {
    for (String name : namesAfter(prefix)) {
      Path file = directory.resolve(name);
      if (!Files.exists(file) || Files.mismatch(file, directory.resolve(prefix + name)) >= 0) {
        return false;
      }
    }
    return true;
  }

  private long highest(String prefix) throws IOException {
    return numbers(prefix).max().orElse(0);
  }

  private LongStream numbers(String prefix) throws IOException {
    return namesAfter(prefix).stream()
        .map(name -> name.split("\\.", 2)[0])
        .filter(number -> number.matches("\\d{1,18}"))
        .mapToLong(Long::parseLong)
        .distinct()
        .sorted();
  }

  /** The rest of the name of each finished file that has a prefix. */
  private List<String> namesAfter(String prefix) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .map(file -> String.valueOf(file.getFileName()))
          .filter(name -> name.startsWith(prefix) && !name.endsWith(".part"))
          .map(name -> name.substring(prefix.length()))
          .toList();
    }
  }

  /**
   * Reads and verifies the decision that no run has carried out yet.
   *
   * @throws IOException if it is damaged or unreadable; the message is meant for users
   */
  public Optional<Resolution> resolution() throws IOException {
    if (!Files.exists(resolution)) {
      return Optional.empty();
    }
    if (Files.size(resolution) == FOLLOW.length()
        && new String(Files.readAllBytes(resolution), UTF_8).equals(FOLLOW)) {
      return Optional.of(new Resolution.Follow());
    }
    try {
      StateFile state = checked(resolution);
      return Optional.of(new Resolution.Take(state.number(), () -> parts(state)));
    } catch (IOException e) {
      throw new IOException(e.getMessage() + ". Run 'remora resolve' again", e);
    }
  }

  /** A line for users about the saved state, if there is one. */
  Optional<String> savedNote() {
    if (!Files.exists(saved)) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          "saved state: "
              + saved
              + ", "
              + describe(checked(saved))
              + (Files.exists(decided) ? ", from before the last resolution" : ""));
    } catch (IOException e) {
      return Optional.of("the saved state cannot be used: " + e.getMessage());
    }
  }

  /** A line for users about the {@link #resolution}, if there is one. */
  Optional<String> resolutionNote() throws IOException {
    Optional<Resolution> pending = resolution();
    String step =
        pending.orElse(null) instanceof Resolution.Take
            ? "takes the state " + describe(StateFile.open(resolution, Kind.DIVERGED))
            : "follows the other replicas";
    return pending.map(_ -> "pending resolution: the next start " + step);
  }

  /** The checksum lets an operator see that all members have the same state. */
  private static String describe(StateFile state) {
    return "after entry "
        + state.number()
        + " (checksum "
        + HexFormat.of().toHexDigits(state.checksum())
        + ")";
  }

  /** A line for users for each copy and each earlier saved state. */
  Stream<String> keptAside() throws IOException {
    return Stream.concat(
        numbers(COPY)
            .mapToObj(n ->
                "the contents before a resolution are kept as "
                    + directory.resolve(COPY + n)
                    + ".*"),
        numbers(EARLIER)
            .mapToObj(n -> "a saved state is kept as " + directory.resolve(EARLIER + n)));
  }

  void endResolution() throws IOException {
    delete(resolution); // durably, or a later start would go back to the chosen state
    Files.deleteIfExists(lifted);
  }

  private void delete(Path file) throws IOException {
    Files.deleteIfExists(file);
    DirectorySync.force(directory);
  }

  private static Iterator<Value> parts(StateFile state) {
    try {
      return state.parts();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static StateFile checked(Path file) throws IOException {
    StateFile state = StateFile.open(file, Kind.DIVERGED);
    state.check();
    return state;
  }

  private static void replace(Path file, DurableFiles.Content content) throws IOException {
    DurableFiles.replace(file, ArchiveFiles.unfinished(file), content);
  }
}
