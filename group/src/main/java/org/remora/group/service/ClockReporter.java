package org.remora.group.service;

import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/**
 * Decides when a replica reports its clock. Times are milliseconds. Used on the event loop.
 *
 * <p>By default a replica of the crash log is <em>quiet</em> after a time without commands. It then
 * reports only for a timer, a waiting command or another replica. On the Byzantine log the reports
 * go on, because its learners cannot ask for them.
 *
 * <p>If the agreed time is far ahead of its clock, a replica reports that time plus what has
 * elapsed since. So the timers go on after the clocks were set back.
 */
final class ClockReporter {
  /** The period while commands read the time. */
  static final long BUSY_MILLIS = 100;

  /** The period while a timer or another replica waits for the time. */
  private static final long WANTED_MILLIS = 1000;

  /** A command would set its timers too early by the lag, so it waits if that is longer. */
  static final long LAG_MILLIS_MAX = 2000;

  private static final long QUIET_MILLIS = 2000;

  /** A time that is ahead loses one millisecond in so many, so the clocks catch up with it. */
  private static final long SLOWDOWN = 100;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private final ServiceCore core;
  private final int self;
  private final Platform platform;
  private final Random random;

  /** The highest agreed time minus the monotonic time at which this replica saw it. */
  private long offset = NEVER;

  /** The same for the slowed time, while the agreed one is ahead of the clock. */
  private long slowOffset = NEVER;

  /**
   * This machine's time minus the monotonic time, when the agreed time was first recent. That time
   * was up to 2 s old already, so {@link #offset} alone would allow twice the lag. It is in no
   * report, because this clock may be wrong.
   */
  private long startOffset = NEVER;

  /** The resets of the agreed time that the offsets belong to. */
  private int resets;

  /** Whether the reports ask to set the agreed time back. */
  boolean wantsReset;

  private long reportedAt = NEVER;
  private long reported;

  /** The seed at the last call. Each report changes it. */
  private Value seed = Value.EMPTY;

  private final boolean mayBeQuiet;
  private boolean isQuiet;

  /** The position at the last call, and when it last changed. */
  private long position = -1;

  private long activeAt;

  /** The last call at which no command waited for the time. */
  private long unawaitedAt;

  ClockReporter(ServiceCore core, int self, Platform platform) {
    this.self = self;
    mayBeQuiet = core.voters.mayBeQuiet(core.program);
    this.core = core;
    this.platform = platform;
    random = platform.random();
  }

  /**
   * Whether the agreed time is about that of this machine, or later. If so, its lag counts for
   * {@link #hasStalled}.
   */
  boolean startIfFresh() {
    long time = time();
    boolean isFresh = time - core.frame.time.now < LAG_MILLIS_MAX;
    if (isFresh) {
      startOffset = time - elapsed();
    }
    return isFresh;
  }

  /** By how much the agreed time is ahead of this machine's clock; negative if it lags. */
  long lead() {
    long time = time();
    return (slowOffset == NEVER ? core.frame.time.now : time) - clock();
  }

  /** The clock, or the agreed time as it runs on. */
  private long time() {
    AgreedTime agreed = core.frame.time;
    if (agreed.resets != resets) {
      resets = agreed.resets;
      acceptLag();
    }
    long clock = clock();
    long elapsed = elapsed();
    long slow = elapsed - elapsed / SLOWDOWN;
    if (slowOffset != NEVER || agreed.now - clock > AgreedTime.LEAD_MILLIS_MAX) {
      slowOffset = Math.max(slowOffset, agreed.now - slow - 1);
      offset = slowOffset + slow - elapsed;
    }
    // For the last seconds the time stands still, until the clock has reached it.
    if (slowOffset != NEVER && slowOffset + slow - clock < AgreedTime.LEAD_MILLIS_MAX) {
      slowOffset = NEVER;
      offset = Math.min(offset, clock - elapsed);
    }
    return slowOffset == NEVER ? clock : slowOffset + slow;
  }

  /** Whether the agreed time has stood still for too long. */
  boolean hasStalled() {
    return expected(true) - core.frame.time.now >= LAG_MILLIS_MAX;
  }

  /**
   * What the agreed time would be without any lag.
   *
   * @param hasBeenRecent if so, a wrong clock here adds at most the error that {@link
   *     #startIfFresh} has accepted. Otherwise only that clock can tell
   */
  long expected(boolean hasBeenRecent) {
    long estimate = estimate();
    // In a quiet group no other replica keeps the time recent, so a slow clock must not hide a lag.
    long seen = isQuiet ? offset + elapsed() : estimate;
    return Math.max(seen, hasBeenRecent ? Math.min(time(), startOffset + elapsed()) : time());
  }

  /** Lets the agreed time run on from this machine's clock. */
  void trustClock() {
    offset = time() - elapsed();
  }

  /** Measures {@link #hasStalled} from now on. */
  void acceptLag() {
    startOffset = NEVER;
    offset = NEVER;
    slowOffset = NEVER;
  }

  private long estimate() {
    long time = time();
    long now = core.frame.time.now;
    long elapsed = elapsed();
    // One millisecond less, or rounding could push the time ahead at each report.
    offset = now > 0 ? Math.max(offset, now - elapsed - 1) : offset;
    return Math.min(time, offset + elapsed);
  }

  /**
   * The report to send now; null if none is due.
   *
   * @param isAwaited whether commands wait for a recent time
   * @param hasBeenRecent if not, the report has no estimate, which would continue an old time
   */
  AgreedTime.@Nullable Report next(ProcessSet members, boolean isAwaited, boolean hasBeenRecent) {
    AgreedTime agreed = core.frame.time;
    long clock = time();
    long elapsed = elapsed();
    unawaitedAt = isAwaited ? unawaitedAt : elapsed;
    // The wait has an end, because the time cannot advance after most clocks were set back.
    if (position != core.frame.position || elapsed - unawaitedAt >= WANTED_MILLIS) {
      position = core.frame.position;
      activeAt = elapsed;
    }
    isQuiet = mayBeQuiet && elapsed - activeAt >= QUIET_MILLIS;
    long period = core.program.usesTime() && !isQuiet ? core.program.clockMillis() : Long.MAX_VALUE;
    // A program without a context answers reports too, because upgraded members need a majority.
    if (core.hasReadTime || isAwaited || !agreed.seed.equals(seed)) {
      period = Math.min(period, core.hasReadTime ? BUSY_MILLIS : WANTED_MILLIS);
    }
    seed = agreed.seed;
    long due = core.commands.mayFire() ? core.frame.timers.firstDue() : Long.MAX_VALUE;
    if (core.watcher != null && core.watcher.test.wanted > agreed.now) {
      due = Math.min(due, core.watcher.test.wanted);
    }
    boolean fires =
        due <= agreed.now
            || (due <= clock && (reported < due || elapsed - reportedAt >= WANTED_MILLIS));
    // The other replicas answer this report, even if the clock here is too slow to help.
    boolean asks = isQuiet && isAwaited && elapsed - reportedAt >= WANTED_MILLIS;
    boolean changesWish =
        wantsReset ? elapsed - reportedAt >= BUSY_MILLIS : agreed.resetting.containsKey(self);
    if (!fires
        && !asks
        && !changesWish
        && Math.min(clock - agreed.now, elapsed - reportedAt) < period) {
      return null;
    }
    reported = clock;
    reportedAt = elapsed;
    core.hasReadTime = false;
    // The estimate of one replica counts alone, so it must never pass that replica's clock.
    long estimate = hasBeenRecent ? Math.min(clock(), estimate()) : 0;
    return new AgreedTime.Report(
        clock, estimate, random.nextLong(), members, resets, wantsReset ? clock() : 0);
  }

  private long clock() {
    return platform.currentTimeMillis() + ahead();
  }

  private long elapsed() {
    return TimeUnit.NANOSECONDS.toMillis(platform.nanoTime()) + ahead();
  }

  private long ahead() {
    return core.watcher == null ? 0 : core.watcher.test.ahead;
  }
}
