package org.remora.admin.signed;

import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.remora.memory.Clock;

/** A daemon thread, and a clock whose timers run on it. Thread-safe. */
public final class ThreadClock implements Clock, Executor, AutoCloseable {
  private final ScheduledThreadPoolExecutor thread;

  /** Its thread gets this name, and starts with the first task. */
  public ThreadClock(String name) {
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
