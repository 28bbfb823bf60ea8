package org.remora.memory.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.remora.memory.Archive;
import org.remora.memory.Host;
import org.remora.memory.Value;
import org.remora.memory.files.DirectorySync;
import org.remora.memory.files.DiskWatch;
import org.remora.memory.files.DurableFiles;
import org.remora.memory.files.FinalWrites;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.LockFile;
import org.remora.memory.files.OperatingSystem;
import org.remora.memory.files.Volume;
import org.remora.memory.metrics.DiskMetrics;

/**
 * An {@link Archive} that keeps a replica's log records and snapshots in a directory of its own. No
 * other process may use the directory while the archive is open.
 *
 * <p>Records are written by one thread, snapshots by another, so that a large snapshot does not
 * delay records. If the disk is full or gone, writing is retried until it succeeds; {@link
 * #trouble} names the cause. If too many records wait to be written, they are dropped, and the
 * archive asks for a snapshot instead.
 *
 * <p>Each snapshot begins a new file of records. When the snapshot is complete, all older files are
 * deleted or reused for later records. Recovery reads the newest complete snapshot and the records
 * after it, up to the first gap.
 *
 * <p>Opening verifies all files ({@link StoreCheck}). Damaged files, and those that the damage
 * makes unusable, are kept under other names, and {@link #damage} reports them. The archive then
 * has only the contents before the damage.
 *
 * <p>While it is open, the archive checks every second that its files are still there ({@link
 * StoreGuard}). A lost file is {@link #trouble} until it is written again, or a snapshot has
 * replaced it. Snapshots also come earlier if the disk is short of room ({@link DiskBudget}).
 */
public final class FileArchive implements Archive {
  /** A snapshot is made once the records take this much, and more than twice the last snapshot. */
  static final long RECORD_BYTES_MIN = 64L << 20;

  /** The wait after a failed snapshot before the next one. */
  private static final long RETRY_NANOS = 5_000_000_000L;

  private final Path directory;
  private final LockFile lock;
  private final RecordWriter records;
  private final SnapshotWriter snapshots;
  private final SpareFiles spares = new SpareFiles();
  private final DiskBudget budget;
  private final StoreGuard guard;
  private final boolean whole;
  private final List<String> damage;

  private final Jobs jobs = new Jobs();
  private final DiskWatch watch;
  private final DiskWatch.Lane identifying;
  private final DiskWatch.Lane staging;
  private volatile Supplier<String> otherHang = () -> "";

  /** The staged files that may be open. Its lock also guards changes of {@link #closed}. */
  private final List<StagedQueue> staged = new ArrayList<>();

  /** Gets the last room of the announced snapshot. Used on the event loop. */
  private AtomicReference<StagedQueue> announced = new AtomicReference<>();

  /** The number of rooms for snapshots so far. Each has a name of its own. */
  private final AtomicLong drafts = new AtomicLong();

  private volatile boolean closed;

  private final DivergedFiles diverged;
  private final boolean isOnlyCopy;
  private volatile Optional<Resolution> resolution;
  private volatile boolean hasDiverged;
  private volatile String divergedTrouble = "";

  /** The reason for which this run has barred the store; empty if it has not. */
  private volatile String barredFor = "";

  /** The contents at the start. */
  private final StoreCheck check;

  // Used on the event loop only.
  private long last;
  private long recordBytesMin = RECORD_BYTES_MIN;

  /**
   * Whether the recovered data must be written again. After the system has failed to force a page
   * to the disk, it still serves the page from its cache, as if the disk had it.
   */
  private boolean distrustsDisk;

  private boolean isSnapshotRequested;
  private boolean storesEachCheckpoint;

  private FileArchive(Path directory, boolean forces, boolean isOnlyCopy, LockFile lock)
      throws IOException {
    this.directory = directory;
    this.lock = lock;
    this.isOnlyCopy = isOnlyCopy;
    diverged = new DivergedFiles(directory);
    resolution = diverged.resolution();
    if (isOnlyCopy && resolution.orElse(null) instanceof Resolution.Follow) {
      throw new IOException(
          "the replica of "
              + directory
              + " is to follow the others, but there are none. Run 'remora resolve' with --take or"
              + " --cancel");
    }
    LocalDigits.replace(directory);
    check = new StoreCheck(directory);
    if (isOnlyCopy && check.lostSnapshot() != null) {
      throw new IOException(
          check.lostSnapshot()
              + " is damaged, and no other replica has the state. Nothing was changed. Put back an"
              + " intact copy of that file, or restore a backup into a new group");
    }
    if (!check.isWhole()) {
      // A killed process leaves records and names that only the system's cache holds. This run
      // counts them as kept, and deletes the files that they replace.
      if (forces) {
        ArchiveFiles.rewriteAfter(directory, check.forced.number());
      }
      ArchiveFiles.forceRecords(directory);
    }
    DamagedFiles.keep(directory, check);
    damage = DamagedFiles.notes(directory);
    ArchiveFiles.clearForgotten(directory);
    last = check.last();
    whole = check.isWhole();
    distrustsDisk = forces && !whole && last > 0;
    new UncomparedFiles(directory).complete(check.snapshot());
    deleteUseless(isOnlyCopy);
    // The note does not hold for this run, which may crash before it has written all its records.
    Files.deleteIfExists(directory.resolve(ArchiveFiles.CLOSED));
    DirectorySync.force(directory);
    Path snapshot = ArchiveFiles.file(directory, ArchiveFiles.Kind.SNAPSHOT, check.snapshot());
    long snapshotBytes = check.snapshot() > 0 ? Files.size(snapshot) : 0;
    watch = new DiskWatch(directory);
    identifying = watch.lane();
    staging = watch.lane();
    Volume volume = Volume.around(directory.resolve(ArchiveFiles.LOCK));
    NeededFiles needed = NeededFiles.of(directory, check);
    records = new RecordWriter(directory, forces, last, needed, spares, watch.lane());
    records.setSnapshotBytes(snapshotBytes);
    ReserveFile reserve = new ReserveFile(directory);
    budget = new DiskBudget(directory, records.metrics, spares, reserve, check.recordBytes);
    snapshots = new SnapshotWriter(directory, records, spares, reserve, budget, watch.lane());
    guard = new StoreGuard(directory, volume, lock, records, snapshots, budget, watch);
    watch.start();
    // A run that ends before it has recovered cannot have fetched what is missing.
    records.markIncomplete(!whole);
  }

  /**
   * Opens the archive in a directory, which is made if there is none.
   *
   * @param forces whether {@link #kept} counts only data that was forced to the disk, and so
   *     survives a crash of the machine. Otherwise the data survives only a crash of the process
   * @throws IOException if the directory is in use, holds other files, was written in another
   *     format, or cannot be read or written. Nothing in it is changed then
   */
  public static FileArchive open(Path directory, boolean forces) throws IOException {
    return open(directory, forces, false);
  }

  /**
   * As {@link #open}, for a process that cannot fetch its state from another one.
   *
   * @throws IOException also if a snapshot that is needed is damaged. Nothing is changed then
   */
  public static FileArchive openOnlyCopy(Path directory, boolean forces) throws IOException {
    return open(directory, forces, true);
  }

  private static FileArchive open(Path directory, boolean forces, boolean isOnlyCopy)
      throws IOException {
    try {
      DurableFiles.createPrivateDirectories(directory);
    } catch (FileAlreadyExistsException file) {
      throw new IOException(
          file.getFile() + " is a file, but a replica's store must be a directory", file);
    } catch (IOException e) {
      throw new IOException(
          "cannot make the directory " + directory + ": " + IoErrors.reason(e), e);
    }
    try {
      ArchiveFiles.checkOurs(directory);
      Optional<String> barred = ArchiveFiles.barred(directory);
      if (barred.isPresent()) {
        throw new IOException(barred.get());
      }
      LockFile lock = lock(directory);
      try {
        return new FileArchive(directory, forces, isOnlyCopy, lock);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (java.nio.file.FileSystemException e) {
      throw new IOException("cannot use the directory " + directory + ": " + IoErrors.reason(e), e);
    }
  }

  /**
   * Takes the lock of an existing directory.
   *
   * @throws IOException if the lock is taken, or the directory cannot be written
   */
  static LockFile lock(Path directory) throws IOException {
    LockFile lock = LockFile.claim(directory.toRealPath().resolve(ArchiveFiles.LOCK));
    try {
      if (lock == null || !lock.tryLock()) {
        throw new IOException(directory + " is in use by another process");
      }
      return lock;
    } catch (IOException | RuntimeException e) {
      if (lock != null) {
        lock.close();
      }
      throw e;
    }
  }

  /**
   * Deletes the files of records after a skip, and the snapshots before the recovered one. A lost
   * file can look like a skip, so the only copy of such records is kept under another name.
   */
  private void deleteUseless(boolean isOnlyCopy) throws IOException {
    ArchiveFiles.deleteUnfinished(directory);
    // The file for the next record stays, because it shows that a torn tail before it is old.
    // The last file first: after a crash, the others must still look like a skip.
    for (Map.Entry<Long, Path> file :
        ArchiveFiles.files(directory, ArchiveFiles.Kind.RECORDS)
            .tailMap(last + 1, false)
            .descendingMap()
            .entrySet()) {
      if (isOnlyCopy) {
        ArchiveFiles.setAside(file.getValue(), "skipped");
      } else {
        Files.delete(file.getValue());
      }
    }
    for (long number : ArchiveFiles.numbers(directory, ArchiveFiles.Kind.SNAPSHOT)) {
      if (number != check.snapshot()) {
        Files.delete(ArchiveFiles.file(directory, ArchiveFiles.Kind.SNAPSHOT, number));
      }
    }
  }

  @Override
  public long recover(Recovery recovery) {
    records.markIncomplete(false);
    try {
      check.read(recovery);
    } catch (IOException e) {
      throw new UncheckedIOException("reading " + directory + " failed", e);
    }
    return last;
  }

  @Override
  public void preview(Consumer<Value> taker) {
    try {
      check.readRecords((number, record) -> taker.accept(record));
    } catch (IOException e) {
      throw new UncheckedIOException("reading " + directory + " failed", e);
    }
  }

  /** The directory. Names that begin with a dot are free for other files. */
  public Path directory() {
    return directory;
  }

  /** The measurements of this archive. */
  @SuppressWarnings("exports") // only the admin port reads them
  public DiskMetrics metrics() {
    return records.metrics;
  }

  /** Whether the archive holds nothing. Call it before the archive is in use. */
  public boolean isEmpty() {
    return last == 0;
  }

  @Override
  public boolean isWhole() {
    return whole;
  }

  @Override
  public List<String> damage() {
    return damage;
  }

  @Override
  public void markIncomplete(boolean incomplete) {
    records.markIncomplete(incomplete);
  }

  @Override
  public void append(long number, Value record) {
    if (number != last + 1) {
      throw new IllegalArgumentException(
          "cannot append record "
              + number
              + ": it does not follow the last stored record, "
              + last);
    }
    last = number;
    budget.setRecordBytes(
        budget.recordBytes() + ArchiveFiles.RECORD_HEADER_BYTES + record.length());
    records.add(number, record);
  }

  @Override
  public long kept() {
    return records.kept();
  }

  @Override
  public void onKept(Runnable listener) {
    records.onKept(listener);
  }

  @Override
  public void offload(Runnable job) {
    jobs.add(job);
  }

  /**
   * Asks for a snapshot once the records take more than so many bytes, and more than twice the last
   * snapshot; 64 MiB by default. Call it before a replica gets this archive.
   */
  public void snapshotAfter(long bytes) {
    recordBytesMin = bytes;
  }

  /**
   * Sets the heap that this archive's process may use, in bytes; by default that of the JVM.
   * Records that wait for the disk are dropped once they take an eighth of it, within 16 to 256
   * MiB. A snapshot then replaces them. For any thread.
   */
  public void heapBytes(long bytes) {
    records.setHeapBytes(bytes);
  }

  /**
   * Lets records stay unforced for a few seconds while they arrive fast and the state is small. The
   * archive then asks for a snapshot in their place, so they never reach the disk. {@link #kept}
   * still counts only what is on the disk. A replica {@linkplain #allowDeferral allows} this while
   * all memories force each write, because they then have the later records. Call it before a
   * replica gets this archive.
   *
   * @param bytesMin the fewest bytes of records that such a snapshot replaces
   */
  public void preferSnapshots(long bytesMin) {
    records.deferForces(bytesMin);
  }

  @Override
  public void allowDeferral(boolean allowed) {
    records.allowDeferral(allowed);
  }

  /** Asks for one snapshot, whatever the size of the records. Call it on the event loop. */
  public void requestSnapshot() {
    isSnapshotRequested = true;
  }

  /** Asks for each stable checkpoint. Call it before a replica gets this archive. */
  public void storeEachCheckpoint() {
    storesEachCheckpoint = true;
  }

  @Override
  public boolean wantsCheckpoint() {
    return storesEachCheckpoint && snapshots.isReady(RETRY_NANOS);
  }

  @Override
  public boolean wantsSnapshot() {
    return (distrustsDisk
            || isSnapshotRequested
            || records.hasGap()
            || records.wantsSnapshot()
            // Only a success ends the trouble, and an idle log would bring no other attempt.
            || (!snapshots.trouble().isEmpty() && snapshots.isReady(6 * RETRY_NANOS))
            || budget.wantsSnapshot()
            || budget.recordBytes() > Math.max(recordBytesMin, 2 * snapshots.lastBytes()))
        && snapshots.isReady(RETRY_NANOS);
  }

  @Override
  public void snapshot(long number, Iterator<Value> parts) {
    if (number < last) {
      throw new IllegalArgumentException(
          "a snapshot must cover the last record, " + last + ", but ends at record " + number);
    }
    // Records that were dropped, or never given, leave a gap that only the snapshot closes.
    records.roll(number + 1, number > last);
    last = number;
    budget.setRecordBytes(0);
    distrustsDisk = false;
    isSnapshotRequested = false;
    snapshots.write(number, Objects.requireNonNull(parts), announced);
    announced = new AtomicReference<>();
  }

  @Override
  public void finishSnapshot() {
    snapshots.finish();
  }

  /** Keeps at most two copies: the newest, and the first of this run or else the one before. */
  @Override
  public String keepReplaced() {
    if (last == 0) {
      return "";
    }
    snapshots.keepUpTo(last);
    return UncomparedFiles.names(directory);
  }

  /** Keeps the parts in a temporary file, so that they take no memory. */
  @Override
  public Staging stage() {
    return stage(() -> new StagedFile(directory));
  }

  private Staging stage(Supplier<StagedFile> creator) {
    synchronized (staged) {
      if (closed) {
        return Staging.inMemory(); // The directory may belong to the next run by now.
      }
      staged.removeIf(StagedQueue::isFreed);
      StagedQueue file = new StagedQueue(creator, jobs, staging);
      staged.add(file);
      return file;
    }
  }

  @Override
  public Supplier<Staging> stageSnapshot(long number, Value first) {
    if (OperatingSystem.isWindows()) {
      return this::stage;
    }
    AtomicReference<StagedQueue> newest = new AtomicReference<>();
    announced = newest;
    return () -> {
      Staging room =
          stage(() -> new StagedFile(directory, drafts.incrementAndGet(), number, first));
      if (room instanceof StagedQueue queue) {
        newest.set(queue);
      }
      return room;
    };
  }

  @Override
  public boolean isBacklogged() {
    return records.isBacklogged() && trouble().isEmpty() && hang().isEmpty();
  }

  @Override
  public void hurry() {
    records.hurry();
  }

  @Override
  public void gatherAtMost(int count) {
    records.gatherAtMost(count);
  }

  @Override
  public String identify(String log) {
    identifying.begin();
    try {
      IdentityFile.claim(directory, log);
      guard.identified();
      return "";
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    } finally {
      identifying.end();
    }
  }

  @Override
  public synchronized String bar(String why) {
    barredFor = why;
    try {
      if (hasDiverged) {
        diverged.bar(why);
      } else {
        DurableFiles.force(Files.writeString(directory.resolve(ArchiveFiles.BARRED), why));
      }
      return "";
    } catch (IOException e) {
      return "cannot write to " + directory + ": " + IoErrors.reason(e);
    }
  }

  @Override
  public String noteTie(String note) {
    return guard.replicaNotes.write(NoteFile.TIE, note);
  }

  @Override
  public String tie() {
    return guard.replicaNotes.read(NoteFile.TIE);
  }

  @Override
  public String noteSource(String note) {
    return guard.replicaNotes.write(NoteFile.SOURCE, note);
  }

  @Override
  public String source() {
    return guard.replicaNotes.read(NoteFile.SOURCE);
  }

  @Override
  public synchronized String liftBar() {
    if (closed || !hasDiverged) {
      return "";
    }
    hasDiverged = false;
    barredFor = "";
    jobs.add(() -> changeSaved(diverged::setAside));
    try {
      diverged.liftBar();
      return "";
    } catch (IOException e) {
      return "cannot write to " + directory + ": " + IoErrors.reason(e);
    }
  }

  @Override
  public String keepReplayed(long index, Iterator<Value> parts) {
    return keep(index, parts, true);
  }

  @Override
  public String keepDiverged(long index, Iterator<Value> parts) {
    return keep(index, parts, false);
  }

  private String keep(long index, Iterator<Value> parts, boolean replayed) {
    if (closed) {
      return ""; // The directory may belong to the next run by now.
    }
    hasDiverged = true;
    changeSaved(diverged::setAsideIfOutdated);
    // An earlier bar becomes one that a resolution lifts.
    divergedTrouble = barredFor.isEmpty() ? "" : bar(barredFor);
    jobs.add(() -> FinalWrites.run(() -> changeSaved(() -> diverged.save(index, parts, replayed))));
    return diverged.nextSteps(isOnlyCopy);
  }

  private interface Change {
    void run() throws IOException;
  }

  private void changeSaved(Change change) {
    try {
      change.run();
      return;
    } catch (IOException e) {
      divergedTrouble = "saving the state in " + directory + " failed: " + IoErrors.reason(e);
    } catch (RuntimeException e) { // The parts come from the application.
      divergedTrouble = "the state for " + directory + " could not be captured: " + e;
    }
    System.getLogger(FileArchive.class.getName()).log(System.Logger.Level.WARNING, divergedTrouble);
  }

  @Override
  public Optional<Resolution> resolution() {
    return resolution;
  }

  @Override
  public void resolved() {
    if (resolution.isPresent()) {
      resolution = Optional.empty();
      snapshots.resolve();
    }
  }

  @Override
  public String trouble() {
    // A replica that goes on does not need the saved state.
    if (!divergedTrouble.isEmpty() && (closed || !barredFor.isEmpty())) {
      return divergedTrouble;
    }
    String trouble = records.trouble();
    trouble = trouble.isEmpty() ? snapshots.trouble() : trouble;
    trouble = trouble.isEmpty() ? guard.trouble() : trouble;
    if (!records.loss().isEmpty()) {
      trouble = records.loss() + (trouble.isEmpty() ? "" : "; " + trouble);
    }
    return trouble.isEmpty() && closed && records.hasGap()
        ? directory + " was closed without the records after " + kept()
        : trouble;
  }

  @Override
  public boolean findsLoss() {
    if (watch.hang().isEmpty()) {
      guard.check();
    }
    return !records.loss().isEmpty();
  }

  @Override
  public String shortage() {
    return budget.shortage();
  }

  @Override
  public String hang() {
    String own = watch.hang();
    return own.isEmpty() ? otherHang.get() : own;
  }

  /** Makes {@link #hang} also name the disk of a memory in this process. */
  public void alsoWatch(Host memory) {
    otherHang = memory::hang;
  }

  @Override
  public void onSlow(Consumer<String> listener) {
    watch.onSlow(listener);
  }

  @Override
  public void close() {
    guard.close();
    FinalWrites.run(snapshots::close);
    records.close();
    jobs.close();
    synchronized (staged) {
      closed = true;
      staged.forEach(StagedQueue::free);
      staged.clear();
    }
    spares.refuse();
    watch.close();
    try {
      lock.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
