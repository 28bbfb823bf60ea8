package org.remora.memory.platform;

import java.util.concurrent.TimeUnit;

/** Waits for threads on behalf of {@code close} methods. */
public final class Threads {
  private Threads() {}

  /**
   * Waits until a thread has ended; false if it still runs after {@code nanosMax} nanoseconds. An
   * interrupt does not end the wait, because the caller goes on to release what the thread uses.
   * The caller's interrupt flag stays set.
   */
  public static boolean awaitEnd(Thread thread, long nanosMax) {
    long start = System.nanoTime();
    boolean interrupted = false;
    for (long left = Math.max(1, nanosMax);
        left > 0 && thread.isAlive();
        left = nanosMax - (System.nanoTime() - start)) {
      try {
        TimeUnit.NANOSECONDS.timedJoin(thread, left);
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }
}
