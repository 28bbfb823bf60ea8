package org.remora.memory.disk;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.remora.memory.files.IoErrors;
import org.remora.memory.files.KeptNotes;
import org.remora.memory.metrics.DiskMetrics;

/**
 * Fits the records of a {@link FileArchive} to the free space of its disk. Only a snapshot frees
 * records, and that needs room itself. So it must come before the disk is full.
 *
 * <p>The {@link StoreGuard} measures the disk. Any thread may ask for the results.
 */
final class DiskBudget {
  /**
   * Records may take this fraction of the room beside the next snapshot. The rest is for the growth
   * of the state, for the journal, and for other members on the same volume.
   */
  private static final int SHARE = 8;

  /** Fewer records are not worth a snapshot. Neither is less than a quarter of the last one. */
  private static final long RECORD_BYTES_MIN = 256 << 10;

  /** A store needs this much free space, and twice its last snapshot. */
  private static final long FREE_BYTES_MIN = 8 << 20;

  /** Fewer records get no reserve, so most short-lived stores never write one. */
  private static final long RESERVE_FROM_BYTES = 4 << 20;

  private static final long RESERVE_BYTES_MIN = 1 << 20;
  private static final long RESERVE_BYTES_MAX = 64 << 20;

  /** Leaves the disk to the log between two pieces of the reserve. */
  private static final long PAUSE_NANOS = 20_000_000;

  private final Path directory;
  private final DiskMetrics metrics;
  private final SpareFiles spares;
  private final ReserveFile reserve;

  /** The size of the records since the last snapshot began. Only the event loop changes it. */
  private final AtomicLong recordBytes;

  private volatile long recordBytesMax = Long.MAX_VALUE;
  private volatile String shortage = "";

  /** Whether the free space is below the need. Used by the guard only. */
  private boolean isShort;

  DiskBudget(
      Path directory, DiskMetrics metrics, SpareFiles spares, ReserveFile reserve, long recovered) {
    this.directory = directory;
    this.metrics = metrics;
    this.spares = spares;
    this.reserve = reserve;
    recordBytes = new AtomicLong(recovered);
  }

  long recordBytes() {
    return recordBytes.get();
  }

  void setRecordBytes(long bytes) {
    recordBytes.lazySet(bytes); // once for each record, so without a fence
  }

  /** Whether the records take more than the disk can afford. */
  boolean wantsSnapshot() {
    return recordBytes() > recordBytesMax;
  }

  /** Why the disk may soon be too full, as text for users; otherwise empty. */
  String shortage() {
    return shortage;
  }

  /** Measures the disk, and adds to the reserve. Returns the time until the next call. */
  long step() {
    String found = "";
    long nanos = KeptNotes.PERIOD_NANOS;
    try {
      long free = freeBytes();
      limitRecords(free);
      found = judge(free);
      long snapshot = metrics.snapshotBytes();
      long wanted = Math.min(RESERVE_BYTES_MAX, RESERVE_BYTES_MIN + snapshot + snapshot / 4);
      if (recordBytes() > Math.max(RESERVE_FROM_BYTES, wanted / 2)
          && !isShort
          && reserve.growTowards(wanted)) {
        nanos = PAUSE_NANOS;
      }
    } catch (IOException e) {
      found = "cannot reserve room in " + directory + ": " + IoErrors.reason(e);
    }
    if (shortage.isEmpty() && !found.isEmpty()) {
      System.getLogger(FileArchive.class.getName()).log(System.Logger.Level.WARNING, found);
    }
    shortage = found;
    return nanos;
  }

  private void limitRecords(long free) throws IOException {
    long snapshot = metrics.snapshotBytes();
    long afforded = (free - snapshot) / SHARE + recordBytes() / SHARE;
    spares.setShortOfRoom(afforded < FileArchive.RECORD_BYTES_MIN);
    boolean fits = free >= snapshot - reserve.bytes();
    // A snapshot that does not fit would only fill the disk sooner. On a full disk nothing is left
    // to lose, and the state may have shrunk.
    recordBytesMax =
        fits || free < RECORD_BYTES_MIN
            ? Math.max(afforded, Math.max(RECORD_BYTES_MIN, snapshot / 4))
            : Long.MAX_VALUE;
  }

  /** Whether the next snapshot may lack room. It waits for the disk. */
  boolean isShortNow() throws IOException {
    return freeBytes() < neededBytes();
  }

  private long neededBytes() {
    return FREE_BYTES_MIN + 2 * metrics.snapshotBytes();
  }

  private String judge(long free) {
    long needed = neededBytes();
    metrics.setNeededBytes(needed);
    // Each snapshot frees some room. That alone must not end the warning.
    long enough = needed + needed / 4;
    isShort = free < (isShort ? enough : needed);
    return isShort
        ? "the disk of %s is nearly full: %s MiB are free. Make at least %s MiB free"
            .formatted(directory, free >> 20, (enough >> 20) + 1)
        : "";
  }

  private long freeBytes() throws IOException {
    long free = 0;
    if (directory.getFileSystem().equals(FileSystems.getDefault())) {
      free = directory.toFile().getUsableSpace(); // A FileStore needs the table of mounts.
    }
    if (free > 0) {
      return free;
    }
    var store = Files.getFileStore(directory);
    // Some file systems report no size at all.
    return store.getTotalSpace() == 0 ? Long.MAX_VALUE : store.getUsableSpace();
  }
}
