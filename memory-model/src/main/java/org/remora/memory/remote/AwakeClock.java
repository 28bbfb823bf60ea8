package org.remora.memory.remote;

/**
 * Measures the time in which this process was running. A paused process reads nothing, so its pause
 * must not count as the silence of a peer. Not thread-safe.
 */
public final class AwakeClock {
  /** A longer time between two calls of {@link #advance} counts as this many nanoseconds. */
  public static final long STEP_NANOS_MAX = 750_000_000;

  private long last;
  private long awake;

  /** Creates a clock that shows 0 at this time of the real clock. */
  public AwakeClock(long realNanos) {
    last = realNanos;
  }

  /** Takes the time of the real clock, and returns {@link #now}. Call it regularly. */
  public long advance(long realNanos) {
    awake += Math.min(STEP_NANOS_MAX, realNanos - last);
    last = realNanos;
    return awake;
  }

  /** The nanoseconds up to the last call of {@link #advance}, without pauses. */
  public long now() {
    return awake;
  }
}
