package org.remora.log.internal;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;

/**
 * Delays a batch until the clients that were just answered have sent their next commands. Only
 * speed depends on this class. Used on the event loop.
 *
 * <p>Without the delay, busy clients form groups that wait for each other's batch. A single client
 * never waits. After each wait in vain, twice as many waits are skipped as before.
 */
public final class BatchWait {
  private static final int SKIPS_MAX = 64;

  private final Clock clock;
  private final Runnable retry;

  /** Until {@link #waitsUntil}, a batch waits while it has fewer commands than this. */
  private int expected;

  private long waitsUntil;
  private Clock.@Nullable Timer timer;
  private int skips;
  private int skipsNext = 1;

  /** {@code retry} runs when a wait ends in vain. */
  public BatchWait(Clock clock, Runnable retry) {
    this.clock = clock;
    this.retry = retry;
  }

  /** Lets the next batch wait for this many commands, until the clock shows {@code deadline}. */
  public void expect(int commands, long deadline) {
    expected = skips > 0 ? 0 : commands;
    skips = Math.max(0, skips - 1);
    waitsUntil = deadline;
  }

  /** Lets no batch wait until the next call of {@link #expect}. */
  public void expectNone() {
    expected = 0;
  }

  /** Whether a batch with this many commands should wait for more. */
  public boolean holds(int commands) {
    if (commands >= expected) {
      return false;
    }
    if (timer == null) {
      long left = waitsUntil - clock.now();
      if (left <= 0) {
        return false;
      }
      timer = clock.after(left, this::expired);
    }
    return true;
  }

  /** A batch goes out. If it was waiting, that wait counts as a success. */
  public void sent() {
    if (timer != null) {
      timer.cancel();
      timer = null;
      skipsNext = 1;
    }
  }

  private void expired() {
    timer = null;
    expected = 0;
    skips = skipsNext;
    skipsNext = Math.min(2 * skipsNext, SKIPS_MAX);
    retry.run();
  }
}
