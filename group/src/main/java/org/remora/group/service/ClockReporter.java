package org.remora.group.service;

import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/** Decides when a replica reports its clock. Times are milliseconds. Used on the event loop. */
final class ClockReporter {
  /** The period while commands read the time. */
  static final long BUSY_MILLIS = 100;

  /**
   * If no majority of a crash log answers its reports for so long, one clock sets the first time.
   */
  private static final long ALONE_MILLIS = 30_000;

  private final ServiceMachine machine;
  private final Platform platform;
  private final Random random;

  /** The highest agreed time minus the monotonic time at which this replica saw it. */
  private long offset = Long.MIN_VALUE / 2;

  private long reportedAt = Long.MIN_VALUE / 2;
  private long reported;
  private long firstReportAt = Long.MAX_VALUE;

  /** The seed at the last call. Each report changes it. */
  private Value seed = Value.EMPTY;

  ClockReporter(ServiceMachine machine, Platform platform) {
    this.machine = machine;
    this.platform = platform;
    random = platform.random();
  }

  /** Whether the agreed time is about that of this machine. */
  boolean isFresh() {
    return platform.currentTimeMillis() + ahead() - machine.frame.time.now
        < 2 * machine.program.clockPeriod().toMillis() + 1000;
  }

  /** The report to send now; null if none is due. */
  AgreedTime.@Nullable Report next(ProcessSet members) {
    AgreedTime agreed = machine.frame.time;
    long clock = platform.currentTimeMillis() + ahead();
    long elapsed = TimeUnit.NANOSECONDS.toMillis(platform.nanoTime()) + ahead();
    // One millisecond less, or rounding could push the time ahead at each report.
    offset = agreed.now > 0 ? Math.max(offset, agreed.now - elapsed - 1) : offset;
    // A program without a context reports for members that have been upgraded to one.
    boolean isWanted = machine.program.usesTime() || !agreed.seed.equals(seed);
    seed = agreed.seed;
    long period =
        Math.min(
            machine.program.clockPeriod().toMillis(),
            machine.hasReadTime ? BUSY_MILLIS : agreed.now == 0 ? 1000 : Long.MAX_VALUE);
    long due = machine.mayFire() ? machine.frame.timers.firstDue() : Long.MAX_VALUE;
    if (machine.watcher != null && machine.watcher.test.wanted > agreed.now) {
      due = Math.min(due, machine.watcher.test.wanted);
    }
    boolean fires =
        due <= agreed.now || (due <= clock && (reported < due || elapsed - reportedAt >= 1000));
    if (!fires && !(isWanted && clock - agreed.now >= period && elapsed - reportedAt >= period)) {
      return null;
    }
    reported = clock;
    firstReportAt = Math.min(firstReportAt, elapsed);
    reportedAt = elapsed;
    machine.hasReadTime = false;
    return new AgreedTime.Report(
        clock,
        agreed.now == 0 && elapsed - firstReportAt >= ALONE_MILLIS
            ? clock
            : Math.min(clock, offset + elapsed),
        random.nextLong(),
        members);
  }

  private long ahead() {
    return machine.watcher == null ? 0 : machine.watcher.test.ahead;
  }
}
