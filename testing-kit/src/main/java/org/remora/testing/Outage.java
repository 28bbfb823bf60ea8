package org.remora.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.sim.Fault;

/**
 * A pattern of related faults in a simulated run, such as the restart of all processes. Faults that
 * are chosen independently hardly ever form such a pattern. {@link Worlds#outages} adds outages to
 * randomly generated test scenarios ({@link Plan}). All times are in nanoseconds of virtual time.
 */
public final class Outage {
  private static final long DELAY = Clock.DELAY_NANOS;

  /** An extra latency that is longer than the usual time-outs. */
  private static final long STALL = 300 * DELAY;

  private interface Generator {
    List<Fault> faults(int processes, int memories, SplittableRandom random);
  }

  private final Class<? extends Fault> failure;
  private final Generator generator;

  private Outage(Class<? extends Fault> failure, Generator generator) {
    this.failure = failure;
    this.generator = generator;
  }

  /**
   * Up to three times before {@code until}, a memory restarts empty. One memory always keeps its
   * contents. Up to two processes do not notice a restart.
   *
   * @throws IllegalArgumentException if {@code until} is less than one delay
   */
  public static Outage someMemoriesEmptied(long until) {
    checkPeriod(0, until);
    return new Outage(Fault.MemoryRebirth.class, (n, m, random) -> some(n, m, random, until));
  }

  /**
   * All memories, or all but one, restart empty within 30 delays of each other. The outage begins
   * between {@code since} and {@code until}. Some memories are slow before and after it.
   *
   * @throws IllegalArgumentException unless 0 ≤ since, and the period is at least one delay long
   */
  public static Outage mostMemoriesEmptied(long since, long until) {
    checkPeriod(since, until);
    return new Outage(
        Fault.MemoryRebirth.class, (n, m, random) -> most(m, random, moment(random, since, until)));
  }

  /**
   * One memory restarts empty between {@code since} and {@code until}. A second memory was stalled
   * until then, so it lacks the newest writes, or nearly all. A third memory has them, but is
   * stalled for the next 40 delays. The faults are in this order: the first stall, the restart, the
   * second stall. Nothing happens in a world with fewer than three memories.
   *
   * @throws IllegalArgumentException unless {@code since} is at least 12 delays, and the period is
   *     at least one delay long
   */
  public static Outage memoryEmptiedWhileOthersLag(long since, long until) {
    checkPeriod(since, until);
    if (since < 12 * DELAY) {
      throw new IllegalArgumentException(
          "the start time of memoryEmptiedWhileOthersLag() must be at least 12000 ns, not "
              + since
              + " ns: before one memory is emptied, another needs time to fall behind");
    }
    return new Outage(
        Fault.MemoryRebirth.class,
        (n, m, random) -> m < 3 ? List.of() : lagging(m, random, since, until));
  }

  /**
   * Once or twice, all processes restart without their state: at the same moment, or within 80
   * delays of each other. Each round begins between {@code since} and {@code until}. Some previous
   * runs stay active for a while.
   *
   * @throws IllegalArgumentException unless 0 ≤ since, and the period is at least one delay long
   */
  public static Outage allProcessesRestart(long since, long until) {
    checkPeriod(since, until);
    return new Outage(
        Fault.ProcessRestart.class, (n, m, random) -> restarts(n, random, since, until));
  }

  /**
   * Writes reach at most one memory in time, as when a leader is cut off in the middle of a round.
   * For 4 delays between {@code since} and {@code until}, requests to all memories but one, or to
   * all, take 15 to 40 delays longer. Later requests overtake them. Then the spared memory, most
   * often memory 1, stalls the requests of one delay, or of up to 60. In four of five outages a
   * process is also partitioned from the others. The first fault begins when the outage does.
   *
   * @throws IllegalArgumentException unless 0 ≤ since, and the period is at least one delay long
   */
  public static Outage writesOvertaken(long since, long until) {
    checkPeriod(since, until);
    return new Outage(
        Fault.SlowMemory.class,
        (n, m, random) -> overtaken(n, m, random, moment(random, since, until)));
  }

  /**
   * One memory and one link are so slow that answers may come after a time-out. From a random time
   * on, requests to the memory and its answers take 50 to 100 delays longer. Messages on the link
   * are late from the start, by less than that. Both recover at {@code until}. Nothing happens in a
   * world without memories.
   *
   * @throws IllegalArgumentException if {@code until} is less than one delay
   */
  public static Outage memoryAndLinkTooSlow(long until) {
    checkPeriod(0, until);
    return new Outage(
        Fault.SlowMemory.class,
        (n, m, random) -> m == 0 ? List.of() : tooSlow(n, m, random, until));
  }

  /** Generates the faults of one outage, for plans that are put together without {@link Worlds}. */
  public List<Fault> draw(int processes, int memories, SplittableRandom random) {
    return List.copyOf(generator.faults(processes, memories, random));
  }

  /** Whether a fault is of the kind of which this outage may have more than the bounds permit. */
  boolean exempts(Fault fault) {
    return failure.isInstance(fault);
  }

  private static void checkPeriod(long since, long until) {
    if (since < 0 || until < since || until - since < DELAY) {
      throw new IllegalArgumentException(
          "the time window of an outage must begin at 0 or later and last at least 1000 ns,"
              + " but it is from "
              + since
              + " to "
              + until
              + " ns");
    }
  }

  /** A time that is a whole number of delays after {@code since}. */
  private static long moment(SplittableRandom random, long since, long until) {
    int delays = (int) Math.min(Integer.MAX_VALUE, (until - since) / DELAY);
    return since + random.nextInt(delays) * DELAY;
  }

  private static List<Fault> some(int n, int m, SplittableRandom random, long until) {
    List<Fault> faults = new ArrayList<>();
    if (m == 0) {
      return faults;
    }
    int kept = 1 + random.nextInt(m);
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      int memory = 1 + random.nextInt(m);
      if (memory != kept) {
        ProcessSet unaware =
            ProcessSet.of(random.ints(random.nextInt(3), 1, n + 1).distinct().toArray());
        faults.add(new Fault.MemoryRebirth(memory, random.nextLong(until), unaware));
      }
    }
    return faults;
  }

  private static List<Fault> most(int memories, SplittableRandom random, long at) {
    int kept = random.nextInt(memories + 1);
    List<Fault> faults = new ArrayList<>();
    for (int m = 1; m <= memories; m++) {
      if (m != kept) {
        long later = random.nextBoolean() ? 0 : random.nextLong(30 * DELAY);
        faults.add(new Fault.MemoryRebirth(m, at + later, ProcessSet.none()));
      }
      if (random.nextInt(3) == 0) {
        faults.add(new Fault.SlowMemory(m, 0, at + 100 * DELAY, random.nextLong(60 * DELAY)));
      }
    }
    return faults;
  }

  private static List<Fault> lagging(int m, SplittableRandom random, long since, long until) {
    int kept = 1 + random.nextInt(m);
    int lacks = 1 + (kept + random.nextInt(m - 1)) % m;
    int emptied = 1;
    while (emptied == kept || emptied == lacks) {
      emptied++;
    }
    long at = moment(random, since, until);
    long lags = random.nextBoolean() ? moment(random, 6 * DELAY, 12 * DELAY) : at - 10 * DELAY;
    ProcessSet unaware = random.nextInt(3) == 0 ? ProcessSet.of(1) : ProcessSet.none();
    return List.of(
        new Fault.SlowMemory(lacks, lags, at, STALL),
        new Fault.MemoryRebirth(emptied, at, unaware),
        new Fault.SlowMemory(kept, at, at + 40 * DELAY, STALL));
  }

  private static List<Fault> overtaken(int n, int memories, SplittableRandom random, long at) {
    int spared = 0;
    if (memories > 1 && random.nextInt(6) > 0) {
      // Memory 1 is the one that most algorithms ask first.
      spared = random.nextInt(3) > 0 ? 1 : 1 + random.nextInt(memories);
    }
    long end = at + 4 * DELAY;
    long late = moment(random, 15 * DELAY, 40 * DELAY);
    List<Fault> faults = new ArrayList<>();
    for (int m = 1; m <= memories; m++) {
      if (m != spared) {
        faults.add(new Fault.SlowMemory(m, at, end, late));
      }
    }
    if (spared > 0) {
      long lasts = random.nextInt(4) > 0 ? DELAY : moment(random, 10 * DELAY, 60 * DELAY);
      faults.add(new Fault.SlowMemory(spared, end, end + lasts, STALL));
    }
    if (n > 1 && random.nextInt(5) > 0) {
      faults.add(new Fault.Partition(ProcessSet.of(1 + random.nextInt(n)), at, at + STALL));
    }
    return faults;
  }

  private static List<Fault> tooSlow(int n, int m, SplittableRandom random, long until) {
    int memory = 1 + random.nextInt(m);
    int from = 1 + random.nextInt(n);
    int to = 1 + random.nextInt(n);
    long late = moment(random, 50 * DELAY, 100 * DELAY);
    return List.of(
        new Fault.SlowMemory(memory, random.nextLong(until), until, late),
        new Fault.SlowLink(from, to, 0, until, random.nextLong(late)));
  }

  private static List<Fault> restarts(int n, SplittableRandom random, long since, long until) {
    List<Fault> faults = new ArrayList<>();
    for (int round = 1 + random.nextInt(2); round > 0; round--) {
      long at = moment(random, since, until);
      boolean atOnce = random.nextBoolean();
      for (int p = 1; p <= n; p++) {
        long awake = random.nextInt(4) == 0 ? random.nextLong(60 * DELAY) : 0;
        long later = atOnce ? 0 : random.nextLong(80 * DELAY);
        faults.add(new Fault.ProcessRestart(p, at + later, awake));
      }
    }
    return faults;
  }
}
