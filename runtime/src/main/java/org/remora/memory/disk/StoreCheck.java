package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.ArchiveFiles.Kind;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LockFile;

/**
 * The result of reading every file of a {@link FileArchive}: how far its contents reach, and what
 * is damaged. Immutable.
 *
 * <p>The contents are the newest intact snapshot and the records after it, up to the first one that
 * cannot be read. A crash can leave a <em>torn tail</em> there: bytes of a write that never ended.
 * That is no damage. The end counts as damage if something shows that later records were written:
 *
 * <ul>
 *   <li>the note of a clean shutdown, or the {@link ForcedNote}, names a later record;
 *   <li>an intact record follows in the same file;
 *   <li>a later file of records exists, unless the contents end exactly where their file ends. In
 *       that case the process has skipped records, and crashed before it had stored their snapshot.
 * </ul>
 *
 * <p>After a power failure the last two signs count only for a record that the {@link ForcedNote}
 * covers.
 *
 * <p>A snapshot gets its name only after it was forced to the disk, so any fault in it is damage.
 */
public final class StoreCheck {
  private final Path directory;
  private final List<String> damage = new ArrayList<>();
  private final List<String> keptAside = new ArrayList<>();
  private final List<String> divergence = new ArrayList<>();
  private final @Nullable String barred;

  /** The damaged snapshots, by their numbers. */
  private final NavigableMap<Long, Path> badSnapshots = new TreeMap<>();

  /** The files that are damaged, or cannot be used because of damage. */
  final List<Path> unusable = new ArrayList<>();

  /** The damaged file that also has the last usable records; null if there is none. */
  @Nullable Path partlyUsable;

  /** Where the usable records end in that file. */
  long usableBytes;

  /** The size of the usable records. */
  long recordBytes;

  final ForcedNote forced;

  private String log = "";
  private long snapshot = -1;
  private long last;
  private long tornBytes;
  private final long closedAfter;

  /** Reads a store whose lock the caller holds. */
  StoreCheck(Path directory) throws IOException {
    this.directory = directory;
    forced = ForcedNote.read(directory);
    barred = ArchiveFiles.barred(directory).orElse(null);
    keptAside.addAll(DamagedFiles.notes(directory));
    keptAside.addAll(new UncomparedFiles(directory).notes());
    if (ArchiveFiles.isForgotten(directory)) {
      closedAfter = -1;
      return;
    }
    checkSnapshots();
    last = Math.max(0, snapshot);
    closedAfter = ArchiveFiles.closedAfter(directory);
    checkRecords();
    checkNote();
    checkForced();
  }

  /**
   * Reads and verifies a store that is not open. Changes nothing, and needs no permission to write.
   *
   * @throws IOException if the directory is in use, is no store, has a format of a later release or
   *     cannot be read; the message is meant for users
   */
  public static StoreCheck of(Path directory) throws IOException {
    try {
      ArchiveFiles.checkOurs(directory);
      if (LockFile.isHeld(directory.toRealPath().resolve(ArchiveFiles.LOCK))) {
        throw new IOException(directory + " is in use: stop its replica first");
      }
      StoreCheck check = new StoreCheck(directory);
      try {
        check.log = IdentityFile.read(directory).orElse("");
      } catch (IdentityFile.DamagedException e) {
        check.damage.add(String.valueOf(e.getMessage()));
      }
      check.checkDivergence();
      return check;
    } catch (FileSystemException e) {
      throw new IOException("cannot read " + directory + ": " + IoErrors.reason(e), e);
    }
  }

  /** Whether a directory has a file with a name that only stores use. */
  public static boolean isStore(Path directory) throws IOException {
    return ArchiveFiles.hasOurs(directory);
  }

  private void checkDivergence() throws IOException {
    DivergedFiles files = new DivergedFiles(directory);
    files.keptAside().forEach(keptAside::add);
    files.savedNote().ifPresent(divergence::add);
    try {
      files.resolutionNote().ifPresent(divergence::add);
    } catch (IOException e) {
      damage.add(String.valueOf(e.getMessage()));
    }
  }

  private void checkSnapshots() throws IOException {
    for (Map.Entry<Long, Path> file : ArchiveFiles.files(directory, Kind.SNAPSHOT).entrySet()) {
      if (ArchiveFiles.isWhole(file.getValue(), file.getKey())) {
        snapshot = file.getKey();
      } else {
        badSnapshots.put(file.getKey(), file.getValue());
        unusable.add(file.getValue());
        damage.add(file.getValue() + " is damaged: it is cut off, or fails its checksum");
      }
    }
  }

  private void checkRecords() throws IOException {
    NavigableMap<Long, Path> files = ArchiveFiles.files(directory, Kind.RECORDS);
    // The file that has the next record, if any has. Earlier files may end in old torn tails.
    ArchiveFiles.End end = null;
    for (Map.Entry<Long, Path> file : files.tailMap(snapshot, false).entrySet()) {
      if (file.getKey() <= last + 1) {
        end = ArchiveFiles.readRecords(file.getValue(), file.getKey(), (number, record) -> true);
        last = Math.max(last, end.next() - 1);
        recordBytes += Math.max(0, end.offset() - ArchiveFiles.RECORDS_HEADER_BYTES);
      }
    }
    NavigableMap<Long, Path> later = files.tailMap(last + 1, false);
    long rest = end == null ? 0 : Files.size(end.file()) - end.offset();
    if (forced.excuses(last + 1) && closedAfter < 0 && badSnapshots.isEmpty()) {
      tornBytes = rest;
      return;
    }
    if (end != null && rest > 0) {
      if (Math.max(closedAfter, forced.number()) > last
          || !later.isEmpty()
          || RecordSearch.findsAfter(end)) {
        partlyUsable = end.file();
        usableBytes = end.offset();
        damage.add(
            end.file() + " is damaged at byte " + end.offset() + ", in record " + end.next());
      } else {
        tornBytes = rest;
      }
    }
    boolean isSkip = end != null && rest == 0 && closedAfter <= last && badSnapshots.isEmpty();
    if (!later.isEmpty() && !isSkip) {
      // First, because a crash must not leave them without the sign that they follow damage.
      unusable.addAll(0, later.descendingMap().values());
      damage.add(
          "%s lacks the records %s to %s, so the later ones in %s cannot be used"
              .formatted(
                  directory,
                  last + 1,
                  later.firstKey() - 1,
                  later.firstEntry().getValue().getFileName()));
    }
  }

  private void checkNote() throws IOException {
    Path note = directory.resolve(ArchiveFiles.CLOSED);
    if (closedAfter == last || !Files.exists(note) || ArchiveFiles.isUnwritten(note)) {
      return;
    }
    if (closedAfter >= 0 && closedAfter < last && last == snapshot) {
      return; // A store of an earlier release may name its last record, not a later snapshot.
    }
    unusable.add(note);
    if (closedAfter < last) {
      damage.add(note + " is damaged: it does not name the last record, " + last);
    } else if (damage.isEmpty()) {
      damage.add(
          directory
              + " is damaged: it was closed after record "
              + closedAfter
              + ", but its records end at "
              + last);
    }
  }

  /** Without this check, a file that was cut, zeroed or deleted would pass as a torn tail. */
  private void checkForced() {
    if (forced.number() <= last) {
      return;
    }
    unusable.add(ForcedNote.file(directory)); // It does not hold for the remaining records.
    if (damage.isEmpty()) {
      damage.add(
          directory
              + " is damaged: it had stored record "
              + forced.number()
              + ", but its records end at "
              + last);
    }
  }

  /** A damaged snapshot that has more than the other files; null if there is none. */
  @Nullable Path lostSnapshot() {
    Map.Entry<Long, Path> lost = badSnapshots.higherEntry(last);
    return lost == null ? null : lost.getValue();
  }

  /** The identity of the store's log; empty if it names none, or if that file is damaged. */
  public String log() {
    return log;
  }

  /** Reads the files again, and hands over the contents up to any damage. */
  public void read(Archive.Recovery recovery) throws IOException {
    if (snapshot >= 0) {
      Path file =
          Objects.requireNonNull(ArchiveFiles.files(directory, Kind.SNAPSHOT).get(snapshot));
      try (ArchiveFiles.Parts parts = new ArchiveFiles.Parts(file)) {
        recovery.snapshot(snapshot, parts);
      }
    }
    readRecords(recovery::record);
  }

  /** As {@link #read}, without the snapshot. */
  void readRecords(BiConsumer<Long, Value> reader) throws IOException {
    long next = Math.max(0, snapshot) + 1;
    for (Map.Entry<Long, Path> file : ArchiveFiles.files(directory, Kind.RECORDS).entrySet()) {
      long from = next;
      if (file.getKey() > snapshot && file.getKey() <= from && from <= last) {
        ArchiveFiles.RecordTaker taker =
            (number, record) -> {
              if (number >= from) {
                reader.accept(number, record);
              }
              return true;
            };
        next =
            Math.max(from, ArchiveFiles.readRecords(file.getValue(), file.getKey(), taker).next());
      }
    }
    if (next <= last) {
      throw new IOException(directory + " has changed since it was checked");
    }
  }

  /** The last record that the newest intact snapshot covers; −1 if there is no such snapshot. */
  public long snapshot() {
    return snapshot;
  }

  /** The last record that a start would recover; 0 for none. */
  public long last() {
    return last;
  }

  /** Whether the store was closed properly, and still has every record that it had then. */
  public boolean isWhole() {
    return closedAfter == last;
  }

  /**
   * The length of the torn tail, in bytes; 0 for none. It includes the old contents of a file that
   * was being overwritten.
   */
  public long tornBytes() {
    return tornBytes;
  }

  /** Each damage as a line for users, which names the file; empty if the store is intact. */
  public List<String> damage() {
    return List.copyOf(damage);
  }

  /**
   * The reason why the store was {@linkplain Archive#bar barred}, for users; empty if it was not.
   */
  public Optional<String> barred() {
    return Optional.ofNullable(barred);
  }

  /**
   * A line for each set of damaged or {@linkplain Archive#keepReplaced replaced} files that is
   * kept.
   */
  public List<String> keptAside() {
    return List.copyOf(keptAside);
  }

  /**
   * Lines for users about a {@linkplain Archive#keepDiverged saved state} and a pending {@linkplain
   * Archive#resolution resolution}.
   */
  public List<String> divergence() {
    return List.copyOf(divergence);
  }
}
