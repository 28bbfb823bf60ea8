package org.remora.tests.support;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Waits for a condition that other threads or processes bring about.
 *
 * <pre>{@code
 * await("the snapshot").until(() -> Files.exists(file));
 * Status status = await("a leader").ignoring(IOException.class).until(this::status, Status::leads);
 * }</pre>
 *
 * <p>The condition runs on the caller's thread. A timeout is an {@link AssertionError} that names
 * the condition and the last state seen. The default limit is generous: it ends a test that hangs,
 * and does not measure speed.
 */
public final class Await {
  private static final long FIRST_PAUSE = TimeUnit.MICROSECONDS.toNanos(1);
  private static final long LONGEST_PAUSE = TimeUnit.MILLISECONDS.toNanos(100);

  private final String what;
  private Duration limit = Duration.ofMinutes(2);
  private Predicate<Exception> ignored = e -> false;
  private Callable<?> context = () -> "";

  private Await(String what) {
    this.what = what;
  }

  /** Begins a wait. {@code what} completes the sentence "waited for ...". */
  public static Await await(String what) {
    return new Await(what);
  }

  /** Replaces the limit of two minutes. */
  public Await within(Duration limit) {
    this.limit = limit;
    return this;
  }

  /** Treats exceptions of this type as "not yet". Any other exception fails the wait at once. */
  public Await ignoring(Class<? extends Exception> type) {
    ignored = ignored.or(type::isInstance);
    return this;
  }

  /** Adds the result of {@code context}, such as a log, to the message of a failure. */
  public Await showing(Callable<?> context) {
    this.context = context;
    return this;
  }

  /** Waits until the condition holds. */
  public void until(Callable<Boolean> condition) {
    until(condition, holds -> holds);
  }

  /** Repeats an attempt until it throws no {@linkplain #ignoring ignored} exception. */
  public <T> T untilReturns(Callable<T> attempt) {
    return until(attempt, result -> true);
  }

  /** Reads a state until it is as expected, and returns that state. */
  public <T> T until(Callable<T> state, Predicate<? super T> expected) {
    long start = System.nanoTime();
    while (true) {
      // The clock is read first, so that a thread that was stalled gets one more attempt.
      long waited = System.nanoTime() - start;
      boolean last = waited >= limit.toNanos();
      try {
        T seen = state.call();
        if (expected.test(seen)) {
          return seen;
        }
        if (last) {
          throw new AssertionError(timeout(seen));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (Exception e) {
        if (!ignored.test(e)) {
          throw new AssertionError(withContext("failed while waiting for " + what + ": " + e), e);
        }
        if (last) {
          throw new AssertionError(timeout(e), e);
        }
      }
      if (Thread.currentThread().isInterrupted()) {
        throw new AssertionError(withContext("interrupted while waiting for " + what));
      }
      // Short waits end promptly, and long ones leave the cores to the work that is awaited.
      LockSupport.parkNanos(Math.min(LONGEST_PAUSE, FIRST_PAUSE + waited / 8));
    }
  }

  private String timeout(Object seen) {
    return withContext("waited " + limit.toMillis() + " ms for " + what + "; last seen: " + seen);
  }

  private String withContext(String message) {
    // An interrupt, as from a test's timeout, would prevent the reading of logs.
    boolean interrupted = Thread.interrupted();
    try {
      return (message + "\n" + context.call()).strip();
    } catch (Exception e) {
      return message + "\nno details: " + e;
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
