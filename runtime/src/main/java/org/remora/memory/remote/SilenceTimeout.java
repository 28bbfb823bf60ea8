package org.remora.memory.remote;

/**
 * The time for which a peer may be silent before its connection is closed. It grows to twice the
 * longest silence, so it doubles after each expiry, up to {@value #GROWTH_MAX} times its first
 * value. It halves after each minute without growth. All times are nanoseconds. Not thread-safe.
 */
public final class SilenceTimeout {
  private static final int GROWTH_MAX = 8;
  private static final long CALM_NANOS = 60_000_000_000L;

  private final long least;
  private long nanos;
  private long grownAt;

  /** Creates a timeout with its first and shortest value. */
  public SilenceTimeout(long least) {
    this.least = least;
  }

  /** The timeout at that time. */
  public long nanos(long now) {
    return nanos == 0
        ? least
        : Math.max(least, nanos >> Math.min(GROWTH_MAX, (now - grownAt) / CALM_NANOS));
  }

  /** Records a silence that has ended now, with an answer or with the expiry. */
  public void fit(long silence, long now) {
    if (2 * silence > nanos(now)) {
      nanos = Math.min(GROWTH_MAX * least, 2 * silence);
      grownAt = now;
    }
  }

  /** Returns to the shortest value. */
  public void reset() {
    nanos = 0;
  }
}
