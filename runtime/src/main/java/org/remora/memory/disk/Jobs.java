package org.remora.memory.disk;

import java.util.ArrayDeque;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;

/** Runs the background jobs of an archive in their order. Thread-safe. */
final class Jobs {
  private final Platform platform = Platform.current();
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private @Nullable Worker worker;
  private boolean closed;

  /** Adds a job; also after {@link #close}, because a replica that stops may still have some. */
  synchronized void add(Runnable job) {
    waiting.add(job);
    if (worker == null) {
      worker = platform.start("remora-archive-jobs", this::step);
    }
    worker.wake();
  }

  private long step() {
    Runnable job;
    synchronized (this) {
      job = waiting.poll();
      if (job == null) {
        worker = closed ? null : worker;
        return closed ? Worker.END : Worker.IDLE;
      }
    }
    try {
      job.run();
    } catch (RuntimeException | Error e) { // The later jobs must still run.
      Thread.currentThread()
          .getUncaughtExceptionHandler()
          .uncaughtException(Thread.currentThread(), e);
    }
    return 0;
  }

  /** Waits for all jobs so far. An interrupt does not end the wait. */
  void close() {
    Worker last;
    synchronized (this) {
      closed = true;
      last = worker;
    }
    if (last != null) {
      last.wake();
      last.awaitEnd(Long.MAX_VALUE);
    }
  }
}
