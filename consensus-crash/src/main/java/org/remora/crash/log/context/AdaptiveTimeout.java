package org.remora.crash.log.context;

import org.remora.memory.Clock;

/**
 * A timeout that follows the measured waits. It grows to twice a wait that has ended well, but at
 * most doubles each time, so one outage changes it little. It halves when no wait has come near it
 * for a while. Used on the event loop.
 */
public final class AdaptiveTimeout {
  /** The timeout halves after this many times its length. */
  private static final int CALM = 32;

  private final Clock clock;
  private final long least;
  private final long most;
  private long nanos;
  private long setAt;

  /** A timeout between two multiples of the log's {@code silenceNanos}. It begins at the lower. */
  public AdaptiveTimeout(LogContext core, int silencesMin, int silencesMax) {
    clock = core.process().clock();
    long silence =
        Math.min(core.settings().timing().silenceNanos(), Long.MAX_VALUE / 2 / silencesMax);
    least = silencesMin * silence;
    most = silencesMax * silence;
    nanos = least;
  }

  /** The present timeout in nanoseconds. */
  public long nanos() {
    while (nanos > least && (clock.now() - setAt) / CALM >= nanos) {
      setAt += CALM * nanos;
      nanos = Math.max(least, nanos / 2);
    }
    return nanos;
  }

  /** An answer has come after so many nanoseconds. */
  public void measured(long waited) {
    if (waited > least / 2 && waited > nanos() / 4) {
      nanos = Math.max(nanos, Math.min(most, 2 * Math.min(nanos, waited)));
      setAt = clock.now();
    }
  }
}
