package org.remora.group.service;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.log.Log;
import org.remora.log.Origin;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/**
 * A member's part in the agreed time. It sends the reports of its clock, holds its commands while
 * that time lags, and sets it back for the operator. Used on the event loop.
 */
final class TimeDriver {
  /** So many reports, in at least so many seconds, show that the log goes on. */
  private static final int REPORTS_IN_VAIN = 5;

  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long a reset waits for the other replicas. */
  private static final long RESET_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final ServiceCore core;
  private final Node node;
  private final Log log;
  private final Gate timely;
  private final ClockReporter clock;
  private final VoteSender reports;
  private final boolean isLearner;

  /** Whether the agreed time has been recent in this run, and since its last reset. */
  private boolean hasBeenRecent;

  /** The resets of the agreed time at the last call of {@link #hasTime}. */
  private int resets;

  /** The last time at which nothing waited for the agreed time, and the reports since then. */
  private long waitsSince;

  private int reportsWhileWaiting;

  private boolean holdsVote;

  /** The agreed time at the last check, and how often it has changed during the wait. */
  private long lastTime;

  private int stepsWhileWaiting;

  /** The seed of the last report that a learner has counted, and when it did. */
  private Value seed = Value.EMPTY;

  private long seedAt;

  /** The operator's order; null unless one is under way. */
  private @Nullable CompletableFuture<Boolean> reset;

  private long resetAt;

  /** {@code ended} gets the failure of each report, or null. */
  TimeDriver(
      ServiceCore core, Node node, Log log, Gate timely, Consumer<@Nullable Throwable> ended) {
    this.core = core;
    this.node = node;
    this.log = log;
    this.timely = timely;
    isLearner = log.origin().kind() == Origin.Kind.CLIENT;
    clock = new ClockReporter(core, log.process(), Platform.current());
    reports =
        new VoteSender(
            node,
            log,
            thrown -> {
              reportsWhileWaiting += thrown == null ? 1 : 0;
              ended.accept(thrown);
            });
  }

  /** The replica has caught up. */
  void begin() {
    waitsSince = node.clock().now();
  }

  /** Whether a migration or a command would get a time that has been recent in this run. */
  boolean hasTime() {
    // A member that learns of a reset late cannot tell how old the new time is.
    hasBeenRecent &= resets == core.frame.time.resets;
    resets = core.frame.time.resets;
    hasBeenRecent = hasBeenRecent || !needsTime() || clock.startIfFresh();
    return hasBeenRecent;
  }

  /** A learner cannot ask for reports, so it could wait for a whole period. */
  private boolean needsTime() {
    return core.program.usesTime()
        && (!isLearner || core.program.clockMillis() < ClockReporter.LAG_MILLIS_MAX);
  }

  private boolean isAwaited() {
    return !hasTime() || timely.holdsAny() || holdsVote;
  }

  /** A vote, or null while it must wait: it may start a migration, which needs a recent time. */
  @Nullable Value whenTimely(@Nullable Value vote) {
    holdsVote = vote != null && needsTime() && clock.hasStalled();
    return holdsVote ? null : vote;
  }

  /** Sends a report if one is due. */
  void report(ProcessSet members) {
    AgreedTime.Report report =
        reports.isBusy() || !core.frame.begun ? null : clock.next(members, isAwaited());
    if (report != null) {
      reports.send(report.put(Control.of(Control.CLOCK, log.process())).toValue());
    }
  }

  /** Opens or shuts the gate. */
  void check() {
    long now = node.clock().now();
    AgreedTime agreed = core.frame.time;
    if (isLearner && !agreed.seed.equals(seed) && now - seedAt >= SECOND_NANOS) {
      seed = agreed.seed;
      seedAt = now;
      reportsWhileWaiting++;
    }
    stepsWhileWaiting += agreed.now == lastTime ? 0 : 1;
    lastTime = agreed.now;
    if (!isAwaited()) {
      waitsSince = now;
      stepsWhileWaiting = 0;
      reportsWhileWaiting = 0;
    } else if (waitsInVain(now)) {
      clock.acceptLag();
      hasBeenRecent |= agreed.now > 0;
    }
    if (needsTime() && (clock.hasStalled() || (!hasTime() && agreed.now > 0))) {
      timely.shut();
    } else {
      timely.open();
    }
    if (reset != null) {
      checkReset(reset, now);
    }
  }

  /**
   * Whether the time lags although the log goes on, so that clocks are wrong. While the log stands
   * still, commands must go on waiting: they would precede the new reports, and see a time from
   * long before their call.
   */
  private boolean waitsInVain(long now) {
    boolean sendsNoReports = !isLearner && reportsWhileWaiting == 0 && !reports.isBusy();
    // A liar can keep the log going without reporting its clock, while a correct replica is cut
    // off.
    boolean lacksClocks = core.voters.keepTimeGoing() && stepsWhileWaiting < REPORTS_IN_VAIN;
    return now - waitsSince >= REPORTS_IN_VAIN * SECOND_NANOS
        && ((reportsWhileWaiting >= REPORTS_IN_VAIN && !lacksClocks) || sendsNoReports);
  }

  /** By how many milliseconds the agreed time is ahead of this machine's clock. */
  long lead() {
    return core.frame.time.now == 0 ? 0 : Math.max(0, clock.lead());
  }

  /** The cause for the member's health; empty for none. */
  String trouble() {
    long lead = lead();
    return lead <= AgreedTime.LEAD_MILLIS_MAX
        ? ""
        : "the agreed time is "
            + lead / 1000
            + " s ahead of this machine's clock. Correct the clock; if it is right, run 'remora client reset-time'";
  }

  /** As {@link org.remora.group.Member#resetTime}. */
  CompletableFuture<Boolean> reset() {
    if (reset == null && trouble().isEmpty()) {
      return CompletableFuture.completedFuture(false);
    } else if (isLearner || !core.frame.hasRules) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(
              isLearner
                  ? "a learner has no vote on the time"
                  : "the time can be reset once all replicas have run together with release 0.5 or later"));
    }
    reset = reset == null ? new CompletableFuture<>() : reset;
    resetAt = node.clock().now();
    clock.wantsReset = true;
    return reset;
  }

  private void checkReset(CompletableFuture<Boolean> order, long now) {
    boolean isDone = trouble().isEmpty();
    if (isDone || now - resetAt >= RESET_NANOS) {
      reset = null;
      clock.wantsReset = false;
      if (isDone) {
        order.complete(true);
      } else {
        order.completeExceptionally(
            new IllegalStateException(
                "the time was not reset: a majority of the replicas must get the order at the same time, and their clocks must agree within 5 s"));
      }
    }
  }
}
