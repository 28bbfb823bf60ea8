package org.remora.memory.remote;

import java.util.concurrent.atomic.AtomicLongArray;
import org.remora.memory.Costs;

/**
 * Counts the memory operations, messages and signatures of one process. Backends use it to report
 * the process's {@link Costs}. Only the process's event loop calls the counting methods, so they
 * need no lock. Any thread may call {@link #sum}.
 */
public final class CostCounter {
  private static final int READS = 0;
  private static final int WRITES = 1;
  private static final int SWAPS = 2;
  private static final int PERMISSIONS = 3;
  private static final int MESSAGES = 4;
  private static final int SIGNATURES = 5;
  private static final int VERIFICATIONS = 6;
  private static final int BYTES = 7;

  private final AtomicLongArray counts = new AtomicLongArray(8);

  /** A counter at zero. */
  public CostCounter() {}

  /** Counts a read. */
  public void read() {
    add(READS, 1);
  }

  /** Counts a write of {@code bytes} bytes. */
  public void write(int bytes) {
    add(WRITES, 1);
    add(BYTES, bytes);
  }

  /** Counts a compare-and-swap. */
  public void compareAndSwap() {
    add(SWAPS, 1);
  }

  /** Counts a change of permission. */
  public void permissionChange() {
    add(PERMISSIONS, 1);
  }

  /** Counts {@code count} messages of {@code bytes} bytes each. */
  public void messages(int count, int bytes) {
    add(MESSAGES, count);
    add(BYTES, (long) count * bytes);
  }

  /** Counts a signature made. */
  public void signature() {
    add(SIGNATURES, 1);
  }

  /** Counts a signature verified. */
  public void verification() {
    add(VERIFICATIONS, 1);
  }

  /** The counts so far. */
  public Costs sum() {
    return new Costs(
        counts.get(READS),
        counts.get(WRITES),
        counts.get(SWAPS),
        counts.get(PERMISSIONS),
        counts.get(MESSAGES),
        counts.get(SIGNATURES),
        counts.get(VERIFICATIONS),
        counts.get(BYTES));
  }

  /** There is one writer at a time, so a plain read and an ordered store lose no update. */
  private void add(int index, long amount) {
    counts.lazySet(index, counts.getPlain(index) + amount);
  }
}
