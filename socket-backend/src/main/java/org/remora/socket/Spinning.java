package org.remora.socket;

/**
 * Decides how often an event loop polls its sockets before it blocks. Polling saves a wake-up if
 * work arrives soon, and takes processor time from other threads if not. So the loop always polls
 * while it waits for a memory's answer. When no answer is due, the loop stops polling once polling
 * finds no work, and tries polling again from time to time.
 *
 * <p>The threads that run the loop use this class without a lock. A race only changes how long one
 * of them polls.
 */
final class Spinning {
  /** The most waits without polling between two attempts. */
  static final int SKIPS_MAX = 15;

  /** The loop checks its sockets up to this often between two turns even if it does not poll. */
  private static final int CHECKS = 2;

  private final int looksMax;
  private int looks;

  /** Whether the loop polls now although it waits for no answer. */
  private boolean attempts;

  /** How often the sockets were checked since the last turn. */
  private int looked;

  /** How many waits skip polling after the last failed attempt, and how many of them are left. */
  private int skips;

  private int skipsLeft;

  Spinning(int looksMax) {
    this.looksMax = looksMax;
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

  /** The loop has run its work. */
  void turnEnded(boolean awaitsAnswer) {
    if (attempts && looked > CHECKS) {
      skips = 0; // this work arrived while the loop polled
    }
    looked = 0;
    attempts = !awaitsAnswer && skipsLeft == 0;
    looks = awaitsAnswer || attempts ? looksMax : 0;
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
