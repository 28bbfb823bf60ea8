package org.remora.socket.local;

import java.util.concurrent.locks.LockSupport;
import org.remora.memory.remote.Timers;
import org.remora.memory.remote.Waiter;

/**
 * Lets an event loop wait for work when all memories are in this JVM. There are no sockets to poll,
 * so it waits only for a task from another thread or for the next timer.
 */
record LocalWaiter(Completions completions) implements Waiter {
  /** About 10 to 20 µs: enough for another thread that is about to answer. */
  private static final int SPINS = 400;

  @Override
  public int looks() {
    return SPINS;
  }

  @Override
  public boolean look() {
    return false;
  }

  @Override
  public boolean poll() {
    return false;
  }

  @Override
  public void flush() {}

  @Override
  public void await(long nanosMax) {
    if (nanosMax == Timers.NEVER) {
      LockSupport.park(this);
    } else {
      LockSupport.parkNanos(this, nanosMax);
    }
  }

  @Override
  public void wake(Thread watcher) {
    LockSupport.unpark(watcher);
  }

  @Override
  public boolean runCompletions() {
    return completions.runAll();
  }

  @Override
  public boolean hasCompletions() {
    return !completions.isEmpty();
  }

  @Override
  public void dropCompletions() {
    completions.clear();
  }
}
