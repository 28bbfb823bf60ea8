package org.remora.memory.files;

import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the work in this JVM that saves data during an orderly stop. Its duration grows with the
 * data, so a time limit for the stop must not run meanwhile. Thread-safe.
 */
public final class FinalWrites {
  private static final AtomicInteger RUNNING = new AtomicInteger();

  private FinalWrites() {}

  /** Runs such work on the calling thread. */
  public static void run(Runnable work) {
    RUNNING.incrementAndGet();
    try {
      work.run();
    } finally {
      RUNNING.decrementAndGet();
    }
  }

  /** Whether such work is running. */
  public static boolean areRunning() {
    return RUNNING.get() > 0;
  }
}
