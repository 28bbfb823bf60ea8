package org.remora.byzantine.log.epoch;

import org.remora.memory.Clock;

/**
 * Keeps the pauses of the state machine from counting against the leader. All replicas pause at the
 * same checkpoints, and the others may need longer than this one.
 *
 * <p>A wait is shortened once, by a multiple of the longest recent pause. If every pause shortened
 * it, a leader could ignore a request for good: it only had to cause one checkpoint after another.
 */
public final class Pauses {
  /** Another replica may pause so many times as long as this one. */
  private static final int FACTOR = 3;

  private final Clock clock;
  private boolean isPaused;
  private long beganAt;

  /** The longest of the recent pauses, and the time until which a new wait is shortened. */
  private long longest;

  private long until = Long.MIN_VALUE;

  Pauses(Clock clock) {
    this.clock = clock;
  }

  /** Records whether entries wait for work on this replica's state. */
  public void set(boolean paused) {
    if (paused && !isPaused) {
      beganAt = clock.now();
      longest = beganAt <= until ? longest : 0;
    } else if (isPaused && !paused) {
      longest = nanos();
      until = clock.now() + (FACTOR - 1) * longest;
    }
    isPaused = paused;
  }

  private long nanos() {
    return isPaused ? Math.max(longest, clock.now() - beganAt) : longest;
  }

  /** Whether a pause here or at another replica may have prolonged a wait since this time. */
  public boolean explain(long since) {
    return since < Long.MAX_VALUE && (isPaused || since <= until);
  }

  /** The time from which a wait counts. {@link Long#MAX_VALUE} stays. */
  long shorten(long since) {
    return explain(since) ? Math.min(clock.now(), since + FACTOR * nanos()) : since;
  }
}
