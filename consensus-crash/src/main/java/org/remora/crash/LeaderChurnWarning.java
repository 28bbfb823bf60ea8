package org.remora.crash;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports that a {@link HeartbeatOmega} often replaces live leaders, and recommends a period. */
final class LeaderChurnWarning {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatOmega.class);

  /** Leader changes are counted per minute. */
  private static final long MINUTE_NANOS = 60_000_000_000L;

  /** The fewest leader changes in a minute that are reported. */
  private static final int MANY_CHANGES = 6;

  private final int self;
  private final long periodNanos;
  private final int fall;
  private final HeartbeatTimeouts timeouts;
  HeartbeatOmega.UnrestListener listener = this::warn;
  long minuteFrom;

  /** How often a live leader was replaced in this minute. */
  int changes;

  /** The longest heartbeat period that was recommended so far. */
  private long advisedNanos;

  LeaderChurnWarning(int self, long periodNanos, int fall, HeartbeatTimeouts timeouts) {
    this.self = self;
    this.periodNanos = periodNanos;
    this.fall = fall;
    this.timeouts = timeouts;
  }

  /** Reports the past minute, if one has ended. */
  void tell(long now) {
    if (now - minuteFrom < MINUTE_NANOS) {
      return;
    }
    long calmer = timeouts.takeLongestMistake() * periodNanos / fall;
    if (changes >= MANY_CHANGES && calmer > Math.max(periodNanos, advisedNanos)) {
      advisedNanos = calmer;
      listener.restless(changes, calmer);
    }
    minuteFrom = now;
    changes = 0;
  }

  private void warn(int often, long calmerPeriodNanos) {
    long millis = (calmerPeriodNanos + 999_999) / 1_000_000;
    LOG.warn(
        "process {}: the leader changed {} times in a minute because a live one was suspected:"
            + " set heartbeat-micros to at least {} on this machine",
        self,
        often,
        1_000 * millis);
  }
}
