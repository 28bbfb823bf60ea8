package org.remora.store.byzantine;

import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.remora.memory.Clock;

/** A daemon thread, and a clock whose timers run on it. Thread-safe. */
final class ThreadClock implements Clock, Executor, AutoCloseable {
  private final ScheduledThreadPoolExecutor thread;

  ThreadClock(String name) {
    thread =
        new ScheduledThreadPoolExecutor(
            1,
            task -> {
              Thread made = new Thread(task, name);
              made.setDaemon(true);
              return made;
            });
    thread.setRemoveOnCancelPolicy(true);
  }

  @Override
  public long now() {
    return System.nanoTime();
  }

  @Override
  public Timer after(long delayNanos, Runnable expiry) {
    ScheduledFuture<?> timer = thread.schedule(expiry, delayNanos, TimeUnit.NANOSECONDS);
    return () -> timer.cancel(false);
  }

  @Override
  public void execute(Runnable task) {
    thread.execute(task);
  }

  /** Ends the thread, and drops its timers. */
  @Override
  public void close() {
    thread.shutdownNow();
  }
}
