package org.remora.byzantine.log.context;

import org.remora.memory.Clock;

/**
 * Limits the epochs that a replica spends on one memory's seat in the roster. A lying memory can
 * name new incarnations without end, and another one to each replica. Safety does not depend on
 * this class.
 *
 * <p>After three rounds of epochs the replica pauses its efforts for {@value #PAUSE_MIN} timeouts.
 * Each further pause is twice as long, up to {@value #PAUSE_MAX}. A correct memory is taken up
 * within these, or after a pause.
 */
final class SeatBudget {
  private static final int PAUSE_MIN = 64;
  private static final int PAUSE_MAX = 4096;

  /** A correct memory needs two epochs, unless another fault comes between. */
  private static final int USUAL_EPOCHS = 6;

  private final Clock clock;
  private final long timeoutNanos;
  private final long epochsMax;

  private long epochs;
  private long spentAt;

  /** The length of the last pause, in timeouts. */
  private long pause;

  SeatBudget(Clock clock, long timeoutNanos, long round) {
    this.clock = clock;
    this.timeoutNanos = timeoutNanos;
    epochsMax = 3 * round;
  }

  /** Whether the replica asks for no change of the seat now. */
  boolean isPaused() {
    return epochs == epochsMax && !hasPassed(pause);
  }

  /** The epochs since the last pause. */
  long spent() {
    return epochs % epochsMax;
  }

  /** Whether the seat has lately taken more epochs than that of a correct memory does. */
  boolean isDisputed() {
    return spent() >= USUAL_EPOCHS && !hasPassed(PAUSE_MIN);
  }

  /** An epoch has ended while the replica asked for a change of the seat. */
  void spend() {
    if (epochs == epochsMax || hasPassed(PAUSE_MAX)) {
      epochs = 0;
    }
    spentAt = clock.now();
    if (++epochs == epochsMax) {
      pause = Math.max(PAUSE_MIN, Math.min(2 * pause, PAUSE_MAX));
    }
  }

  private boolean hasPassed(long timeouts) {
    return (clock.now() - spentAt) / timeoutNanos >= timeouts;
  }
}
