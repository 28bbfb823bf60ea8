package org.remora.verbs.access;

/**
 * Decides how long an event loop spins before it sleeps. On a small machine, a spinning loop often
 * occupies the processor that the awaited thread needs. There the loop stops spinning while fewer
 * than a third of its spins find work, and only tries again now and then. Not thread-safe.
 */
public final class SpinBudget {
  /** Whether this machine has too few processors for all busy threads of a member. */
  public static final boolean FEW_PROCESSORS = Runtime.getRuntime().availableProcessors() <= 4;

  private static final int MISSES_MAX = 4;

  /** Sleeps between two trials. A prime, so that trials meet every step of a periodic load. */
  private static final int TRIAL_SLEEPS = 31;

  private final long nanos;
  private final boolean adapts;
  private boolean spinning;

  /** Rises by one for a spin without work, and falls by two for a spin that finds work. */
  private int misses;

  private int sleepsToTrial;

  /** A budget of so many nanoseconds, which is fixed unless it {@code adapts}. */
  public SpinBudget(long nanos, boolean adapts) {
    this.nanos = nanos;
    this.adapts = adapts;
  }

  /** The time for the next spin. */
  public long nanos() {
    return sleepsToTrial > 0 ? 0 : nanos;
  }

  /** Called when the loop has found no work, and polls again. */
  public void spins() {
    spinning = adapts;
  }

  /** Called when the loop has work. */
  public void works() {
    if (spinning) {
      spinning = false;
      misses = Math.max(0, misses - 2);
    }
  }

  /** Called before the loop sleeps. */
  public void sleeps() {
    if (spinning) {
      spinning = false;
      misses = Math.min(MISSES_MAX, misses + 1);
      sleepsToTrial = misses == MISSES_MAX ? TRIAL_SLEEPS - 1 : 0;
    } else if (sleepsToTrial > 0) {
      sleepsToTrial--;
    }
  }
}
