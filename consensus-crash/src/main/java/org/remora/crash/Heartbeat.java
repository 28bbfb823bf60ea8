package org.remora.crash;

/**
 * The word that a process writes in each period.
 *
 * <pre>
 * | idle 1 | yields 1 | 1 | unreachable 16 | claim 17 | count 28 |
 * </pre>
 *
 * <p>A count that wraps looks like a restart, which only lengthens the timeout.
 */
final class Heartbeat {
  /** The flag of a process that asks not to be the leader. */
  static final long YIELDS = 1L << 62;

  /** The flag of a process that may rest before its next heartbeat ({@link HeartbeatPace}). */
  static final long IDLE = 1L << 63;

  static final int CLAIM_MAX = (1 << 17) - 1;

  /** Set in each heartbeat, so that none is 0. */
  private static final long PRESENT = 1L << 61;

  private static final int CLAIM_SHIFT = 28;
  private static final long COUNT_MASK = (1L << CLAIM_SHIFT) - 1;
  private static final int UNREACHABLE_SHIFT = 45;
  private static final int UNREACHABLE_BITS = 16;

  private Heartbeat() {}

  static long of(long count, int claim) {
    return PRESENT | ((long) claim << CLAIM_SHIFT) | (count & COUNT_MASK);
  }

  /**
   * The flag of a writer that cannot connect to this process. Numbers that differ by 16 share one.
   */
  static long unreachable(int process) {
    return 1L << (UNREACHABLE_SHIFT + process % UNREACHABLE_BITS);
  }

  static boolean isIdle(long word) {
    return (word & IDLE) != 0;
  }

  static long count(long word) {
    return word & COUNT_MASK;
  }

  /** The number with which the writer has taken the lead; 0 if it does not lead. */
  static int claim(long word) {
    return (int) (word >>> CLAIM_SHIFT) & CLAIM_MAX;
  }
}
