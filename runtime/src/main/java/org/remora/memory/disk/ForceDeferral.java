package org.remora.memory.disk;

import static java.util.concurrent.TimeUnit.SECONDS;

/**
 * Decides when records stay unforced, because a snapshot will replace them and is much smaller.
 * Such records never reach the disk, so a command is written once: into the memory's journal.
 *
 * <p>Only speed depends on this class. Unforced records do not count as {@link FileArchive#kept
 * kept}, so the log keeps them in the memories. Guarded by the lock of the {@link RecordWriter}.
 */
final class ForceDeferral {
  /** A snapshot must replace so many times its own size. */
  private static final int GAIN = 4;

  /** Records must arrive so fast that this many batches are worth a snapshot. */
  private static final int BATCHES = 8;

  /** A snapshot is due after this time, and a force after three times as long. */
  private static final long SNAPSHOT_NANOS = SECONDS.toNanos(1);

  /** The fewest bytes that are worth a snapshot; 0 if nothing is deferred. */
  long bytesMin;

  /** The size of the last snapshot; 0 if there is none. */
  long snapshotBytes;

  /** See {@link FileArchive#allowDeferral}. */
  boolean isAllowed;

  private boolean isActive;
  private boolean isBusy;

  /** The records since the last force, or since the last snapshot began. */
  private long bytes;

  private long records;

  /** When the oldest unforced record was deferred, or the last snapshot began. */
  private long since;

  private boolean awaitsSnapshot;

  /** Whether the last batch was left unforced. */
  boolean isActive() {
    return isActive;
  }

  void added(long recordBytes) {
    bytes += recordBytes;
    records++;
  }

  void snapshotBegins(long now) {
    bytes = 0;
    records = 0;
    since = now;
    awaitsSnapshot = true;
  }

  void snapshotEnded() {
    awaitsSnapshot = false;
  }

  /**
   * Whether the next batch may stay unforced.
   *
   * @param unkept how many records are not kept, with those of the batch
   * @param quarter a quarter of the log's ring. The leader hurries its store at about four
   */
  boolean defers(long batchBytes, int batchRecords, long unkept, long quarter, long now) {
    isBusy =
        bytesMin > 0
            && snapshotBytes > 0
            && batchBytes >= worth() / BATCHES
            && batchBytes / Math.max(1, batchRecords) * 2 * quarter >= worth();
    since = isActive ? since : now;
    // After a burst a snapshot still costs less. Forcing its records would hold up the memories.
    isActive =
        isAllowed
            && (isBusy || (isActive && (bytes >= worth() || awaitsSnapshot)))
            && unkept < 3 * quarter
            && now - since < 3 * SNAPSHOT_NANOS;
    if (!isActive) {
      end();
    }
    return isActive;
  }

  /** All records so far are forced now. */
  void end() {
    isActive = false;
    bytes = 0;
    records = 0;
  }

  boolean isSnapshotDue(long quarter, long now) {
    return isActive
        && bytes >= worth()
        && (records >= 2 * quarter || !isBusy || now - since >= SNAPSHOT_NANOS);
  }

  private long worth() {
    return Math.max(bytesMin, GAIN * snapshotBytes);
  }
}
