package org.remora.sim.explore.table;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Counts the bytes of heap that a search of the explorer (the model checker) uses, and checks them
 * against a limit. Thread-safe.
 */
public final class Budget {
  private final long max;
  private final AtomicLong taken = new AtomicLong();
  private final AtomicLong most = new AtomicLong();

  /** A budget of {@code max} bytes, none of them taken. */
  public Budget(long max) {
    this.max = max;
  }

  /** Reserves bytes. Returns false, and reserves none, if that would exceed the budget. */
  public boolean take(long bytes) {
    if (count(bytes)) {
      return true;
    }
    taken.addAndGet(-bytes);
    return false;
  }

  /**
   * Counts bytes that are already in use, or released if negative. Returns whether the total is
   * within the budget.
   */
  public boolean count(long bytes) {
    long now = taken.addAndGet(bytes);
    if (now > max) {
      return false;
    }
    most.accumulateAndGet(now, Math::max);
    return true;
  }

  /** The largest total so far that was within the budget. */
  public long most() {
    return most.get();
  }
}
