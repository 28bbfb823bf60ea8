package org.remora.memory.platform;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A worker with a thread of its own. It outlasts a refused start, and a step that throws. */
final class ThreadWorker implements Worker {
  /** The pause after a failed step. It doubles while steps fail, so that the log stays short. */
  private static final long PAUSE_NANOS_MIN = 10_000_000;

  private static final long PAUSE_NANOS_MAX = 30_000_000_000L;

  private volatile @Nullable Thread thread;
  private volatile boolean hasStarted;

  /** The permit of the thread is not enough, because a step that blocks may use it up. */
  private volatile boolean woken;

  ThreadWorker(String name, boolean isDaemon, Steps steps, ThreadFactory threads) {
    Threads.start(
        name,
        () -> {
          Thread made = Threads.make(threads, name, isDaemon, () -> run(steps));
          thread = made;
          made.start();
          hasStarted = true;
        });
  }

  private void run(Steps steps) {
    long pause = PAUSE_NANOS_MIN;
    while (true) {
      try {
        long nanos = steps.step();
        if (nanos == END) {
          return;
        }
        pause = PAUSE_NANOS_MIN;
        if (!woken) {
          LockSupport.parkNanos(this, nanos);
        }
      } catch (RuntimeException | Error e) {
        report(e);
        LockSupport.parkNanos(this, pause);
        pause = Math.min(2 * pause, PAUSE_NANOS_MAX);
      }
      woken = false;
      Thread.interrupted(); // Left set, the flag would close the next file that a step uses.
    }
  }

  private static void report(Throwable failure) {
    Thread self = Thread.currentThread();
    try {
      self.getUncaughtExceptionHandler().uncaughtException(self, failure);
    } catch (OutOfMemoryError noRoomForTheReport) {
      // The next step matters more. If it fails too, that is reported.
    }
  }

  @Override
  public void wake() {
    woken = true;
    LockSupport.unpark(thread);
  }

  @Override
  public boolean awaitEnd(long nanosMax) {
    long start = System.nanoTime();
    Thread started = Platform.SYSTEM.await(() -> hasStarted, nanosMax) ? thread : null;
    return started != null && Threads.awaitEnd(started, nanosMax - (System.nanoTime() - start));
  }
}
