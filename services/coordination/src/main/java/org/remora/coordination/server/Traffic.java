package org.remora.coordination.server;

import org.jspecify.annotations.Nullable;

/**
 * Counts the frames that a coordination server exchanges with one client, or with all clients, and
 * measures how long requests take. Used on the event loop only.
 */
final class Traffic {
  private static final double NANOS_PER_MILLI = 1e6;

  /** Counts the traffic of all clients together; null if this object does so. */
  private final @Nullable Traffic total;

  private long received;
  private long sent;
  private long answers;
  private long nanosMin;
  private long nanosMax;
  private double nanosSum;

  Traffic(@Nullable Traffic total) {
    this.total = total;
  }

  void received() {
    received++;
    if (total != null) {
      total.received();
    }
  }

  void sent() {
    sent++;
    if (total != null) {
      total.sent();
    }
  }

  /**
   * Records the latency of an answered request. {@code since} is the {@link System#nanoTime} at
   * which its processing began.
   */
  void answered(long since) {
    measured(System.nanoTime() - since);
  }

  private void measured(long nanos) {
    nanosMin = answers == 0 ? nanos : Math.min(nanosMin, nanos);
    nanosMax = Math.max(nanosMax, nanos);
    nanosSum += nanos;
    answers++;
    if (total != null) {
      total.measured(nanos);
    }
  }

  /** Resets the counters, but not those of the total. */
  void reset() {
    received = 0;
    sent = 0;
    answers = 0;
    nanosMin = 0;
    nanosMax = 0;
    nanosSum = 0;
  }

  long framesReceived() {
    return received;
  }

  long framesSent() {
    return sent;
  }

  /** The shortest time of an answer, in whole milliseconds. */
  long millisMin() {
    return (long) (nanosMin / NANOS_PER_MILLI);
  }

  /** The mean time of an answer, in milliseconds. */
  double millisMean() {
    return answers == 0 ? 0 : nanosSum / answers / NANOS_PER_MILLI;
  }

  /** The longest time of an answer, in whole milliseconds. */
  long millisMax() {
    return (long) (nanosMax / NANOS_PER_MILLI);
  }
}
