package org.remora.memory.remote;

/**
 * Measures the time in which this process was running. A paused process reads nothing, so its pause
 * must not count as the silence of a peer or a disk. Thread-safe.
 */
public final class AwakeClock {
  /** The default for the longest step, in nanoseconds. */
  public static final long STEP_NANOS_MAX = 750_000_000;

  private final long stepNanosMax;
  private long last;
  private volatile long awake;

  /** Creates a clock that shows 0 at this time of the real clock. */
  public AwakeClock(long realNanos) {
    this(realNanos, STEP_NANOS_MAX);
  }

  /** As above. A longer time between two calls of {@link #advance} counts as the longest step. */
  public AwakeClock(long realNanos, long stepNanosMax) {
    last = realNanos;
    this.stepNanosMax = stepNanosMax;
  }

  /** Takes the time of the real clock, and returns {@link #now}. Call it regularly. */
  public synchronized long advance(long realNanos) {
    long step = Math.max(0, realNanos - last); // Another thread may have brought a later time.
    last += step;
    awake += Math.min(stepNanosMax, step);
    return awake;
  }

  /** The nanoseconds up to the last call of {@link #advance}, without pauses. */
  public long now() {
    return awake;
  }
}
