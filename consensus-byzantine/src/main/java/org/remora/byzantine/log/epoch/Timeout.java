package org.remora.byzantine.log.epoch;

import org.remora.byzantine.log.context.Context;
import org.remora.memory.Clock;

/**
 * The timeout of a replica: the configured one, doubled while the machines are too busy for it.
 * Three observations double it. A late decision is none of them, because a Byzantine leader could
 * then lengthen its own timeout step by step.
 *
 * <ul>
 *   <li>A timer of this process ran more than a quarter of the timeout late.
 *   <li>A round trip to a quorum of the memories took more than an eighth of the timeout.
 *   <li>A whole round of short epochs has ended, and in each this process waited for half of the
 *       timeout. One of these epochs had only correct actives, so they too were too slow.
 * </ul>
 *
 * <p>A Byzantine process may keep the others busy. So the timeout doubles at most {@value
 * #DOUBLINGS_MAX} times, and is halved after every {@value #CALM} configured timeouts without such
 * an observation.
 *
 * <p>After a late timer the process also waits once more before it votes.
 */
public final class Timeout {
  /** The most doublings. */
  public static final int DOUBLINGS_MAX = 5;

  /** The number of configured timeouts after which one doubling is undone. */
  public static final int CALM = 256;

  /** The waits that do not count. */
  public final Pauses pauses;

  final RoundTrips trips;

  /** Apart from the others, so that a read does not change how leaders and signers are judged. */
  private final RoundTrips tripsOfReads;

  private final long configured;
  private final Clock clock;
  private final long round;

  /** The number of doublings after the last observation, and its time. */
  private int doublings;

  private long raised;

  /** Whether this process has waited long in the current epoch, and when it last did. */
  private boolean late;

  private long lateAt;
  private long enteredAt;

  /** How many short epochs in a row have ended after this process had waited long. */
  private long inARow;

  /** Starts with the configured timeout. */
  public Timeout(Context context) {
    configured = context.config().patienceNanos();
    clock = context.clock();
    pauses = new Pauses(clock);
    round = context.sets().round();
    trips = new RoundTrips(context, this::answered);
    tripsOfReads = new RoundTrips(context, nanos -> {});
  }

  /** The timeout, in nanoseconds. */
  public long nanos() {
    return configured << doublings();
  }

  /** The wait that slow memories explain. Another leader would need the same memories. */
  long explainedNanos() {
    return Math.min(trips.explainedNanos(), configured << DOUBLINGS_MAX);
  }

  private int doublings() {
    return doublings == 0 ? 0 : (int) Math.max(0, doublings - calmSince(raised));
  }

  private long calmSince(long time) {
    return (clock.now() - time) / configured / CALM;
  }

  /** A timer has run so many nanoseconds late. Returns whether that shows a busy machine. */
  boolean ranLate(long nanos) {
    boolean busy = nanos > nanos() / 4;
    if (busy) {
      raise();
    }
    return busy;
  }

  /** A quorum of the memories has answered after so many nanoseconds. */
  void answered(long nanos) {
    if (nanos > nanos() / 8) {
      raise();
    }
  }

  /** This process has waited for half of the timeout. */
  void late() {
    late = true;
    lateAt = clock.now();
  }

  /** The wait in this epoch does not count. */
  void excuseEpoch() {
    late = false;
  }

  /** This process leaves an epoch that it has not just skipped. */
  void left() {
    if (!late || calmSince(lateAt) > 0) {
      inARow = 0;
    } else {
      inARow = calmSince(enteredAt) == 0 ? inARow + 1 : 1;
    }
    late = false;
    enteredAt = clock.now();
    if (inARow >= round) {
      inARow = 0;
      raise();
    }
  }

  /** Doubles at most once within a timeout, because several timers notice the same pause. */
  private void raise() {
    int now = doublings();
    if (now == 0 || clock.now() - raised >= nanos()) {
      doublings = Math.min(now + 1, DOUBLINGS_MAX);
      raised = clock.now();
    }
  }

  /**
   * Whether round trips explain the delay of a read. If not, they are measured anew: an idle log
   * has no recent ones.
   */
  public boolean explains(long delayNanos) {
    boolean isExplained = delayNanos <= tripsOfReads.explainedNanos();
    if (!isExplained) {
      tripsOfReads.measure();
    }
    return isExplained;
  }
}
