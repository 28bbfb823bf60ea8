package org.remora.memory.remote;

import java.util.function.LongUnaryOperator;

/**
 * The waits between attempts to connect: exponential backoff with jitter. Each wait is a random
 * time between b/2 and b. The bound b doubles after each attempt, up to a maximum. Not thread-safe.
 */
public final class Backoff {
  private final long nanosMin;
  private final long nanosMax;
  private final LongUnaryOperator jitter;
  private long nanos;

  /**
   * Creates a backoff whose bound grows from {@code nanosMin} to {@code nanosMax}.
   *
   * @param jitter returns a random number below its argument
   */
  public Backoff(long nanosMin, long nanosMax, LongUnaryOperator jitter) {
    this.nanosMin = nanosMin;
    this.nanosMax = nanosMax;
    this.jitter = jitter;
    nanos = nanosMin;
  }

  /** The wait before the next attempt, in nanoseconds. */
  public long next() {
    long wait = nanos / 2 + jitter.applyAsLong(nanos / 2 + 1);
    nanos = Math.min(2 * nanos, nanosMax);
    return wait;
  }

  /** Starts again with the shortest wait. */
  public void reset() {
    nanos = nanosMin;
  }
}
