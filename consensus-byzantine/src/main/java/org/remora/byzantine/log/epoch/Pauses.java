package org.remora.byzantine.log.epoch;

import java.util.Arrays;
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

  /** The latest pauses, newest first. One long pause must not excuse the leader for good. */
  private final long[] recent = new long[4];

  /** A wait that begins after this time is not shortened. */
  private long until = Long.MIN_VALUE;

  Pauses(Clock clock) {
    this.clock = clock;
  }

  /** Records whether entries wait for work on this replica's state. */
  public void set(boolean paused) {
    if (paused && !isPaused) {
      beganAt = clock.now();
    } else if (isPaused && !paused) {
      System.arraycopy(recent, 0, recent, 1, recent.length - 1);
      recent[0] = clock.now() - beganAt;
      until = Math.max(until, clock.now() + (FACTOR - 1) * recent[0]);
    }
    isPaused = paused;
  }

  boolean isPaused() {
    return isPaused;
  }

  /** The time from which a wait counts. {@link Long#MAX_VALUE} stays. */
  public long shorten(long since) {
    if (since == Long.MAX_VALUE || (!isPaused && since > until)) {
      return since;
    }
    long longest = Arrays.stream(recent).reduce(isPaused ? clock.now() - beganAt : 0, Math::max);
    return Math.min(clock.now(), since + FACTOR * longest);
  }
}
