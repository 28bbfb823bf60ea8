package org.remora.socket;

import java.util.function.LongSupplier;

/**
 * Decides how long an idle event loop spins, polling its sockets, before it blocks. Spinning saves
 * a wake-up if work arrives soon, and takes processor time from other threads if not. A memory's
 * answer usually arrives soon, so the loop spins while one is outstanding, unless it waits for a
 * disk. Otherwise the loop spins only if that has recently paid off. After a spin that finds no
 * work, the loop skips spinning the next few times that it is idle, and then tries again.
 *
 * <p>Between two polls the loop yields its processor. On a busy machine, another program may then
 * keep the processor for milliseconds, whereas a blocked thread would run soon after its wake-up.
 * So after a long yield the loop does not poll for a while.
 *
 * <p>The threads that run the loop use this class without a lock. A race only changes how long one
 * of them polls.
 */
final class Spinning {
  /** The most waits without polling between two attempts. */
  static final int SKIPS_MAX = 15;

  /** The loop checks its sockets up to this often between two turns even if it does not poll. */
  private static final int CHECKS = 2;

  /** A yield that takes longer than this shows that the machine is busy. */
  private static final long LONG_YIELD_NANOS = 1_000_000;

  /** After a long yield, the loop does not poll for this multiple of the yield's duration. */
  private static final int REST_FACTOR = 20;

  /** The longest time without polling after a long yield. */
  private static final long REST_NANOS_MAX = 200_000_000;

  private final int looksMax;
  private final LongSupplier clock;
  private int looks;

  /** Whether the loop polls now although it waits for no answer. */
  private boolean attempts;

  /** How often the sockets were checked since the last turn. */
  private int looked;

  /** How many waits skip polling after the last failed attempt, and how many of them are left. */
  private int skips;

  private int skipsLeft;

  /** Whether polling is suspended because of a long yield, and until when. */
  private boolean rests;

  private long restsUntil;

  Spinning(int looksMax, LongSupplier clock) {
    this.looksMax = looksMax;
    this.clock = clock;
    looks = looksMax;
  }

  /** How often to poll before the next wait. */
  int looks() {
    return looks;
  }

  /** The loop has checked its sockets. */
  void looked() {
    looked++;
  }

  /** The loop has yielded its processor, and got it back after {@code nanos} nanoseconds. */
  void yielded(long nanos) {
    if (nanos > LONG_YIELD_NANOS) {
      rests = true;
      restsUntil = clock.getAsLong() + Math.min(REST_FACTOR * nanos, REST_NANOS_MAX);
      looks = 0;
    }
  }

  /** The loop has run its work. */
  void turnEnded(boolean awaitsAnswer) {
    if (attempts && looked > CHECKS) {
      skips = 0; // this work arrived while the loop polled
    }
    looked = 0;
    rests = rests && clock.getAsLong() - restsUntil < 0;
    attempts = !rests && !awaitsAnswer && skipsLeft == 0;
    looks = attempts || (awaitsAnswer && !rests) ? looksMax : 0;
  }

  /** The loop blocks, because it has found no work. */
  void blocks() {
    if (attempts) {
      attempts = false;
      skips = Math.min(2 * skips + 1, SKIPS_MAX);
      skipsLeft = skips;
    } else if (looks == 0 && skipsLeft > 0) {
      skipsLeft--;
    }
  }
}
