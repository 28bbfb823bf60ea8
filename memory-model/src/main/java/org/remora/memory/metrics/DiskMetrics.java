package org.remora.memory.metrics;

import java.nio.file.Path;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/**
 * The measurements of a replica's store or a memory's journal. Only the owner of the files records
 * them. Any thread may read them, and no method waits for the disk.
 */
public final class DiskMetrics {
  private static final long IDLE = Long.MIN_VALUE;

  private final LongSupplier nanoTime;
  private final Path path;
  private final Histogram forces = new Histogram();
  private final Histogram snapshots = new Histogram();
  private volatile long forcingSince = IDLE;
  private final LongAdder compactions = new LongAdder();
  private volatile long snapshotBytes;
  private volatile long neededBytes;

  /** Empty measurements of a file or directory, timed by the given clock. */
  public DiskMetrics(Path path, LongSupplier nanoTime) {
    this.path = path;
    this.nanoTime = nanoTime;
  }

  /** The file or directory. */
  public Path path() {
    return path;
  }

  /** Records the start of a forced write. Only one may run at a time. */
  public void beforeForce() {
    forcingSince = nanoTime.getAsLong();
  }

  /** Records the end of that write, successful or not. */
  public void afterForce() {
    forces.record(forcingNanos(), 1);
    forcingSince = IDLE;
  }

  /** The durations of the forced writes of records that have ended. */
  public Histogram forces() {
    return forces;
  }

  /** The age of the running forced write, in nanoseconds; 0 if there is none. */
  public long forcingNanos() {
    long since = forcingSince;
    return since == IDLE ? 0 : nanoTime.getAsLong() - since;
  }

  /** The times that complete snapshots took to write. A journal has none. */
  public Histogram snapshots() {
    return snapshots;
  }

  /** Records that a journal has dropped its outdated records. */
  public void countCompaction() {
    compactions.increment();
  }

  /** How often a journal has dropped its outdated records, in place or by a new file. */
  public long compactions() {
    return compactions.sum();
  }

  /** The size of the newest snapshot's file; 0 if there is none. */
  public long snapshotBytes() {
    return snapshotBytes;
  }

  /** Records the size of a snapshot that was written, or found at the start. */
  public void setSnapshotBytes(long bytes) {
    snapshotBytes = bytes;
  }

  /** The free space below which a store reports a shortage; 0 for a journal. */
  public long neededBytes() {
    return neededBytes;
  }

  /** Records the free space that a store needs. */
  public void setNeededBytes(long bytes) {
    neededBytes = bytes;
  }
}
