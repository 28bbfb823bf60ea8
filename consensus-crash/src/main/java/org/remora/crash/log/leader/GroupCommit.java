package org.remora.crash.log.leader;

import org.remora.log.internal.BatchWait;
import org.remora.memory.Clock;

/**
 * Holds commands back so that many share one forced write. Only speed depends on this class.
 *
 * <p>A forced write takes about as long for one command as for a hundred, and a memory forces one
 * after another. So while entries take long, at most one partly filled entry is in flight. After a
 * decision the leader also waits briefly for the clients that it has just answered. Otherwise the
 * first of them would get an entry alone, and all others would wait for two forced writes.
 */
final class GroupCommit {
  /** A faster entry was not forced to a disk, or to one that is as fast as the network. */
  private static final long SLOW_NANOS = 100_000;

  private final Clock clock;
  private final BatchWait wait;

  /** The entry whose time is being measured, 0 for none, and when it was proposed. */
  private long timed;

  private long timedAt;

  /** How long an entry usually takes. */
  private long entryNanos;

  /** {@code fill} is called when a wait ends without a new command. */
  GroupCommit(Clock clock, Runnable fill) {
    this.clock = clock;
    wait = new BatchWait(clock, fill);
  }

  /** Whether commands that do not fill an entry should wait for more. */
  boolean holds(long undecided, int queued) {
    return entryNanos >= SLOW_NANOS && (undecided > 0 || wait.holds(queued));
  }

  /** An entry was proposed. */
  void proposed(long index) {
    wait.sent();
    wait.expectNone();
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
    wait.expect(clients, now + entryNanos / 2);
  }
}
