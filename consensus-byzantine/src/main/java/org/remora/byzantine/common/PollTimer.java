package org.remora.byzantine.common;

import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineInstance;
import org.remora.memory.Clock;

/**
 * Chooses how long a process of the Byzantine algorithms waits before it polls registers again. The
 * wait is shortest after a poll has found something new. It then doubles every few polls, up to a
 * maximum.
 */
public final class PollTimer {
  private static final int LOOKS_PER_WAIT = 8;

  private final Clock clock;
  private final ByzantineInstance.Timing timing;
  private final Runnable look;
  private long waitNanos;
  private int looks;
  private boolean stopped;
  private Clock.@Nullable Timer timer;

  /** A timer that runs {@code look} for each poll. */
  public PollTimer(Clock clock, ByzantineInstance.Timing timing, Runnable look) {
    this.clock = clock;
    this.timing = timing;
    this.look = look;
    waitNanos = timing.lookNanos();
  }

  /** Something new was found: go back to the shortest interval. */
  public void quicken() {
    waitNanos = timing.lookNanos();
    looks = 0;
    Clock.Timer pending = timer;
    if (pending != null && !stopped) {
      pending.cancel();
      arm();
    }
  }

  /** Polls now, and then repeatedly. */
  public void start() {
    tick();
  }

  /** Stops polling, for good. */
  public void stop() {
    stopped = true;
    if (timer != null) {
      timer.cancel();
    }
  }

  private void tick() {
    timer = null;
    if (!stopped) {
      if (waitNanos < timing.lookNanosMax() && ++looks > LOOKS_PER_WAIT) {
        looks = 0;
        waitNanos = Math.min(2 * waitNanos, timing.lookNanosMax());
      }
      arm();
      look.run();
    }
  }

  private void arm() {
    timer = clock.after(waitNanos, this::tick);
  }
}
