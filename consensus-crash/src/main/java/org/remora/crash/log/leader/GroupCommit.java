package org.remora.crash.log.leader;

import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;

/**
 * Holds commands back so that many share one forced write. Only speed depends on this class.
 *
 * <p>A forced write takes about as long for one command as for a hundred, and a memory forces one
 * after another. So while entries take long, at most one partly filled entry is in flight. After a
 * decision the leader also waits briefly for the clients that it has just answered. Otherwise the
 * first of them would get an entry alone, and all others would wait for two forced writes. A single
 * client never waits. If the clients do not come back in time, the leader waits ever more rarely.
 */
final class GroupCommit {
  /** A faster entry was not forced to a disk, or to one that is as fast as the network. */
  private static final long SLOW_NANOS = 100_000;

  /** After waits in vain, so many decisions at most pass without a wait. */
  private static final int SKIPS_MAX = 64;

  private final Clock clock;
  private final Runnable fill;

  /** The entry whose time is being measured, 0 for none, and when it was proposed. */
  private long timed;

  private long timedAt;

  /** How long an entry usually takes. */
  private long entryNanos;

  /** Until {@link #waitsUntil}, commands wait while there are fewer than this. */
  private int expected;

  private long waitsUntil;
  private Clock.@Nullable Timer timer;
  private int skips;
  private int skipsNext = 1;

  /** {@code fill} is called when a wait ends without a new command. */
  GroupCommit(Clock clock, Runnable fill) {
    this.clock = clock;
    this.fill = fill;
  }

  /** Whether commands that do not fill an entry should wait for more. */
  boolean holds(long undecided, int queued) {
    if (entryNanos < SLOW_NANOS) {
      return false;
    } else if (undecided > 0) {
      return true;
    } else if (queued >= expected) {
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

  private void expired() {
    timer = null;
    expected = 0;
    skips = skipsNext;
    skipsNext = Math.min(2 * skipsNext, SKIPS_MAX);
    fill.run();
  }

  /** An entry was proposed. */
  void proposed(long index) {
    Clock.Timer waited = timer;
    if (waited != null) {
      waited.cancel();
      timer = null;
      skipsNext = 1;
    }
    expected = 0;
    if (timed == 0) {
      timed = index;
      timedAt = clock.now();
    }
  }

  /**
   * The entries up to {@code index} are decided.
   *
   * @param clients how many commands they held, plus those that were queued before the decision
   */
  void decided(long index, int clients) {
    long now = clock.now();
    if (timed != 0 && timed <= index) {
      timed = 0;
      // One pause of a disk must not lengthen the next waits much.
      entryNanos += (Math.min(now - timedAt, 2 * entryNanos + SLOW_NANOS) - entryNanos) / 4;
    }
    expected = skips > 0 ? 0 : clients;
    skips = Math.max(0, skips - 1);
    waitsUntil = now + entryNanos / 2;
  }
}
