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
  /**
   * For so long the log of a restarted replica goes on without the time, until its clock counts.
   */
  private static final long ALONE_MILLIS = 10_000;

  /** The same for the first time of a group, whose other replicas may still be starting. */
  private static final long ALONE_AT_FIRST_MILLIS = 30_000;

  private static final long SECOND_MILLIS = 1000;

  /** How long a reset waits for the other replicas. */
  private static final long RESET_MILLIS = 10_000;

  private final ServiceCore core;
  private final Node node;
  private final Log log;
  private final Gate timely;
  private final ClockReporter clock;
  private final VoteSender reports;
  private final boolean isLearner;

  /** Whether the agreed time has been recent in this run, and since its last reset. */
  private boolean hasBeenRecent;

  /** Whether it has at least reached a time at which this member waited for it. */
  private boolean hasPassedAny;

  /** The resets of the agreed time at the last call of {@link #isRecent}. */
  private int resets;

  private TimeWait wait = new TimeWait(0);

  /** The commands that the gate held at some time; null while it is open. */
  private @Nullable Batch oldest;

  private boolean holdsVote;

  /** Whether the last check has let a batch pass. A vote may follow it. */
  private boolean hasJustPassed;

  /** The agreed time at the last check. */
  private long lastTime;

  /** For how long the log has applied this replica's reports since that time last advanced. */
  private long aloneMillis;

  /** When the last report was sent. */
  private long sentAt;

  /** When the last report was counted, and at a learner its seed. */
  private long countedAt;

  private Value seed = Value.EMPTY;

  /** The operator's order; null unless one is under way. */
  private @Nullable CompletableFuture<Boolean> reset;

  private long resetAt;

  /** So many commands were called before the time {@code expected}. */
  private record Batch(int commands, long expected) {}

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
              if (thrown == null) {
                countReport(millis() - sentAt);
              }
              ended.accept(thrown);
            });
  }

  private long millis() {
    return TimeUnit.NANOSECONDS.toMillis(node.clock().now());
  }

  /** The replica has caught up. */
  void begin() {
    wait = new TimeWait(millis());
  }

  /** Whether a migration or a command would get a time of this run. */
  boolean hasTime() {
    return isRecent() || hasPassedAny;
  }

  private boolean isRecent() {
    // A member that learns of a reset late cannot tell how old the new time is.
    if (resets != core.frame.time.resets) {
      resets = core.frame.time.resets;
      hasBeenRecent = false;
      hasPassedAny = false;
      oldest = null;
    }
    hasBeenRecent = hasBeenRecent || !needsTime() || clock.startIfFresh();
    return hasBeenRecent;
  }

  /** A learner cannot ask for reports, so it could wait for a whole period. */
  private boolean needsTime() {
    return core.program.usesTime()
        && (!isLearner || core.program.clockMillis() < ClockReporter.LAG_MILLIS_MAX);
  }

  private boolean isAwaited() {
    return !isRecent() || timely.holdsAny() || holdsVote;
  }

  /** A vote, or null while it must wait: it may start a migration, which needs a recent time. */
  @Nullable Value whenTimely(@Nullable Value vote) {
    holdsVote = vote != null && needsTime() && clock.hasStalled() && !hasJustPassed;
    return holdsVote ? null : vote;
  }

  /** Sends a report if one is due. */
  void report(ProcessSet members) {
    if (reports.isBusy() || !core.frame.begun) {
      return;
    }
    AgreedTime.Report report = clock.next(members, isAwaited(), needsTime() && isRecent());
    if (report != null) {
      sentAt = millis();
      reports.send(report.put(Control.of(Control.CLOCK, log.process())).toValue());
    }
  }

  private void countReport(long millis) {
    wait.reported(millis);
    // An outage does not count, because nobody could answer in it.
    aloneMillis += Math.min(millis() - countedAt, SECOND_MILLIS);
    countedAt = millis();
  }

  /** Opens or shuts the gate. */
  void check() {
    long now = millis();
    AgreedTime agreed = core.frame.time;
    if (isLearner && !agreed.seed.equals(seed) && now - countedAt >= SECOND_MILLIS) {
      seed = agreed.seed;
      countReport(0);
    }
    if (agreed.now != lastTime) {
      lastTime = agreed.now;
      aloneMillis = 0;
      wait.stepped();
    }
    if (isAwaited()) {
      weighWait(now);
    } else {
      wait = new TimeWait(now);
    }
    hasJustPassed = false;
    if (needsTime() && (clock.hasStalled() || (!isRecent() && agreed.now > 0))) {
      timely.shut();
      passOldest();
    } else {
      oldest = null;
      timely.open();
    }
    if (reset != null) {
      checkReset(reset, now);
    }
  }

  /** On a slow log the time always lags, so each command waits only for the time of its call. */
  private void passOldest() {
    if (oldest != null && oldest.expected - core.frame.time.now < ClockReporter.LAG_MILLIS_MAX) {
      int commands = oldest.commands;
      oldest = null;
      hasPassedAny = true;
      hasJustPassed = true;
      wait.passed();
      timely.sendOldest(commands);
    }
    if (oldest == null) {
      oldest = new Batch(timely.held(), clock.expected(isRecent()));
    }
  }

  /** Ends a wait that would last for ever, because clocks are wrong or replicas are absent. */
  private void weighWait(long now) {
    long agreed = core.frame.time.now;
    boolean needsMajority = core.voters.keepTimeGoing();
    if (!isRecent()
        && !needsMajority
        && aloneMillis >= (agreed > 0 ? ALONE_MILLIS : ALONE_AT_FIRST_MILLIS)) {
      // The crash log serves with one replica, and only its clock knows how long that was down.
      clock.trustClock();
      hasBeenRecent = true;
      wait = new TimeWait(now);
    }
    wait.lagged(clock.expected(isRecent()) - agreed);
    boolean sendsNoReports = !isLearner && !wait.hasReports() && !reports.isBusy();
    // A liar can keep the log going without reporting its clock, while a correct replica is cut
    // off. After a start, only the clocks of others can show that this one is wrong.
    if (wait.hasLasted(now)
        && (sendsNoReports || wait.hasSeenProgress(needsMajority || !isRecent()))) {
      if (!wait.mayBeLatency(!isLearner)) {
        clock.acceptLag();
        hasBeenRecent |= agreed > 0;
      }
      wait = new TimeWait(now);
    }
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
    } else if (isLearner) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("a learner has no vote on the time"));
    }
    reset = reset == null ? new CompletableFuture<>() : reset;
    resetAt = millis();
    clock.wantsReset = true;
    return reset;
  }

  private void checkReset(CompletableFuture<Boolean> order, long now) {
    boolean isDone = trouble().isEmpty();
    if (isDone || now - resetAt >= RESET_MILLIS) {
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
