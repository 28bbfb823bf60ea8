package org.remora.memory.platform;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Starts threads although the system refuses some, and waits for them in {@code close}. */
public final class Threads {
  private static final long RETRY_MILLIS = 500;

  /** Runs its tasks on the JDK's timer thread, which never ends. */
  private static final Executor TIMER =
      CompletableFuture.delayedExecutor(RETRY_MILLIS, TimeUnit.MILLISECONDS, Runnable::run);

  private static volatile boolean hasTimer;

  private Threads() {}

  /**
   * A pool of daemon threads, as many as there are tasks. A task waits while the system has no
   * thread for it, and is dropped if the pool is shut down meanwhile.
   */
  public static ExecutorService pool(String name) {
    return pool(name, Thread::new);
  }

  static ExecutorService pool(String name, ThreadFactory threads) {
    ThreadFactory named = task -> make(threads, name, true, task);
    return new ThreadPoolExecutor(
        0, Integer.MAX_VALUE, 1, TimeUnit.MINUTES, new SynchronousQueue<>(), named) {
      @Override
      public void execute(Runnable task) {
        start(name, () -> super.execute(task));
      }
    };
  }

  static Thread make(ThreadFactory threads, String name, boolean isDaemon, Runnable task) {
    Thread thread = threads.newThread(task);
    thread.setName(name);
    thread.setDaemon(isDaemon);
    return thread;
  }

  /**
   * Makes an attempt to start a thread, and repeats it in the background while it fails. The system
   * refuses threads at a limit of processes, which other programs may reach for a moment. The
   * caller has usually noted the work as begun, and would wait for it for ever.
   */
  static void start(String name, Runnable attempt) {
    if (!hasTimer) {
      TIMER.execute(() -> {}); // Its thread must exist before it is needed.
      hasTimer = true;
    }
    try {
      attempt.run();
    } catch (OutOfMemoryError refused) {
      TIMER.execute(() -> retry(attempt));
      System.getLogger(Threads.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "the thread " + name + " cannot start, and is tried again: " + refused.getMessage());
    }
  }

  private static void retry(Runnable attempt) {
    try {
      attempt.run();
    } catch (OutOfMemoryError stillRefused) {
      TIMER.execute(() -> retry(attempt));
    }
  }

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
