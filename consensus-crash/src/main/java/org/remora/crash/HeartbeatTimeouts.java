package org.remora.crash;

import java.util.Arrays;

/**
 * The timeout that a {@link HeartbeatOmega} gives each process. That class states the rules by
 * which it adapts. All times are numbers of periods.
 */
final class HeartbeatTimeouts {
  /** The longest timeout before the second false suspicion, as a multiple of the shortest. */
  static final int PATIENCE_MAX = 16;

  /** The calm time doubles at most this many times. */
  static final int MISTAKES_MAX = 5;

  /** The shortest timeout, and the only one if the detector does not adapt. */
  private final int least;

  private final boolean adapts;
  private final long calmPeriods;

  /** By process: its longest silence while alive, in periods, since {@link #given} was set. */
  private int[] longest = {};

  /** By process: its timeout, in periods without a heartbeat. */
  private int[] given = {};

  /** By process: the period in which its timeout halves. */
  private long[] easesAt = {};

  /** By process: the number of false suspicions, up to {@link #MISTAKES_MAX}. */
  private int[] mistakes = {};

  /** The longest silence behind a false suspicion in this minute, in periods. */
  private int longestMistake;

  private long periods;

  HeartbeatTimeouts(int processes, int least, boolean adapts, long calmPeriods) {
    this.least = least;
    this.adapts = adapts;
    this.calmPeriods = calmPeriods;
    grow(processes + 1);
  }

  void grow(int size) {
    int known = Math.max(1, given.length); // There is no process 0.
    longest = Arrays.copyOf(longest, size);
    given = Arrays.copyOf(given, size);
    easesAt = Arrays.copyOf(easesAt, size);
    mistakes = Arrays.copyOf(mistakes, size);
    for (int p = known; p < size; p++) {
      restarted(p);
    }
  }

  int of(int process) {
    return given[process];
  }

  void advance(long elapsedPeriods) {
    periods += elapsedPeriods;
  }

  /** A process has started: it gets the longest timeout. */
  void restarted(int other) {
    mistakes[other] = 0;
    give(other, PATIENCE_MAX * least);
  }

  /** The longest silence behind a false suspicion since the last call. */
  int takeLongestMistake() {
    int silence = longestMistake;
    longestMistake = 0;
    return silence;
  }

  /** Sets the timeout of a process, within its bounds, and starts a new calm time. */
  private void give(int other, int periodsStill) {
    // Heartbeats wait behind entries. With a fixed limit, a thin link would depose each leader.
    int most = (PATIENCE_MAX * least) << Math.max(0, mistakes[other] - 1);
    given[other] = adapts ? Math.max(least, Math.min(most, periodsStill)) : least;
    longest[other] = 0;
    easesAt[other] = periods + (calmPeriods << mistakes[other]);
  }

  /** A live process was silent for some periods: raises its timeout if that was too close. */
  void fit(int other, int silence) {
    longest[other] = Math.max(longest[other], silence);
    if (silence > given[other] / 2) {
      give(other, 2 * Math.min(silence, given[other]));
    }
  }

  /**
   * This process has paused for {@code late} periods: fits the timeouts of all others. Returns how
   * many of these periods count as their silence.
   */
  int fitOwnPause(int self, int late) {
    // A memory in this JVM has paused too, and lacks the heartbeats of that time. A part of the
    // pause counts as silence all the same, so that a process that is always late notices a crash.
    int counted = late;
    for (int p = 1; p < given.length; p++) {
      if (p != self) {
        fit(p, late);
        int quarter = given[p] / 4;
        counted = Math.min(counted, Math.max(quarter + 1, 3 * quarter - least));
      }
    }
    return counted;
  }

  /** The counter of a process has moved after {@code silence} still periods. */
  void livedThrough(int other, int silence) {
    if (silence >= given[other]) {
      mistakes[other] = Math.min(MISTAKES_MAX, mistakes[other] + 1);
      // A silence beyond the longest timeout is not due to a busy machine: the process was stopped.
      longestMistake = Math.max(longestMistake, Math.min(silence, PATIENCE_MAX * least));
    }
    fit(other, silence);
  }

  /**
   * Halves the timeout of a process after its calm time, but not below twice its longest recent
   * silence.
   */
  void easeIfDue(int other) {
    if (adapts && periods >= easesAt[other]) {
      give(other, Math.max(given[other] / 2, 2 * longest[other]));
    }
  }
}
