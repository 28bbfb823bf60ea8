package org.remora.testing.run;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.sim.SimWorld;
import org.remora.testing.Plan;
import org.remora.testing.Run;

/**
 * The durations by which faults are placed in a run.
 *
 * @param unstableNanos the length of the period with faults
 * @param countedMax the largest number of submissions or effects before a crash
 * @param splitNanos the longest duration of a split
 */
public record TimeScale(long unstableNanos, int countedMax, long splitNanos) {
  /** The scale of algorithms that take few delays. */
  public static final TimeScale SHORT = of(100 * Clock.DELAY_NANOS);

  private static final int SPLITS_OF_A_PLAN = 16;
  private static final long NANOS_MAX = Duration.ofDays(1).toNanos();

  /** The scale of a given unstable period, with one submission or effect for each delay. */
  public static TimeScale of(long unstableNanos) {
    long delays = Math.max(1, unstableNanos / Clock.DELAY_NANOS);
    return new TimeScale(unstableNanos, (int) Math.min(Integer.MAX_VALUE, delays), unstableNanos);
  }

  /** The scale of a run without faults, in a trial with these limits; at least {@link #SHORT}. */
  public static TimeScale of(Run run, long eventsMax, long nanosMax) {
    SimWorld world = run.world();
    long took = Math.min(NANOS_MAX, world.now());
    // A run that waits for decisions lasts longer with faults. Any other may end at a fixed time.
    long unstable = run.isSettled() ? 2 * took : took / 3;
    // Faults may last twice this period, and the algorithm needs events and time to recover.
    unstable =
        Math.min(unstable, (long) ((double) took * eventsMax / 8 / Math.max(1, world.events())));
    unstable = Math.min(unstable, nanosMax / 4);
    TimeScale scale = SHORT;
    if (Math.min(took, unstable) > SHORT.unstableNanos && run.thrown() == null) {
      long steps = Math.min(Integer.MAX_VALUE, world.events() / world.processes());
      scale = new TimeScale(unstable, (int) Math.max(SHORT.countedMax, steps), unstable);
    }
    // A split must outlast a timeout that this run did not reach. Limits of the trial end splits.
    long timeout =
        IntStream.rangeClosed(1, world.processes())
            .mapToLong(p -> world.process(p).longestTimer())
            .max()
            .orElse(0);
    long split = Math.min(nanosMax / 8, 2 * Math.min(NANOS_MAX, timeout));
    return new TimeScale(scale.unstableNanos, scale.countedMax, Math.max(scale.splitNanos, split));
  }

  /** Shortens long splits if the program gives up when nobody hears anything for so long. */
  public TimeScale withinDeadline(Function<List<Plan.Split>, Run> runner, int processes) {
    if (splitNanos == unstableNanos) {
      return this;
    }
    ProcessSet all = ProcessSet.all(processes);
    Plan.Split silence =
        new Plan.Split(
            Plan.Split.Kind.LATE,
            splitNanos,
            List.of(new Plan.Split.Side(all, ProcessSet.none())),
            all,
            0);
    Run run = runner.apply(Collections.nCopies(SPLITS_OF_A_PLAN, silence));
    boolean gaveUp =
        run.end() == SimWorld.End.DONE
            && run.commits().isEmpty()
            && !all.stream().allMatch(run::hasDecided);
    long fitting = Math.min(splitNanos, run.world().now() / (2 * SPLITS_OF_A_PLAN));
    return gaveUp
        ? new TimeScale(unstableNanos, countedMax, Math.max(unstableNanos, fitting))
        : this;
  }
}
