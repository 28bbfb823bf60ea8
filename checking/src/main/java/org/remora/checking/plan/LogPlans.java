package org.remora.checking.plan;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.remora.checking.Given;
import org.remora.checking.plan.LogPlan.Setting;
import org.remora.crash.log.Configuration.Change;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.DiskLie;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Flights;
import org.remora.testing.Input;
import org.remora.testing.LeaderChange;
import org.remora.testing.Order;
import org.remora.testing.Outage;
import org.remora.testing.Plan;
import org.remora.testing.Worlds;

/**
 * Generates random plans for simulated runs of the replicated log. In these plans the log's ring
 * buffer is tiny, so that it wraps around every few entries. Leaders change often, and several
 * replicas may consider themselves the leader at once.
 */
public final class LogPlans {
  private static final long DELAY = Clock.DELAY_NANOS;

  /** One plan in so many is of the kind {@link Kind#DEPOSED}. */
  public static final int DEPOSED_ONE_IN = 8;

  /** The kinds of plans. Each reaches situations that the others hardly ever reach. */
  public enum Kind {
    /** Any faults: all processes but one may crash, and a minority of the memories. */
    FAULTS,
    /** Memories join and leave, and sometimes a replica joins. */
    MEMBERS,
    /** Short and dense: rival leaders, and events in any order. */
    RIVALS,
    /** Memories restart empty, but never all of them. Some replicas join late. */
    REBORN,
    /**
     * One memory lacks the newest entries when another loses its contents and a new leader takes
     * over, which reaches the third memory last.
     */
    TAKEOVER,
    /** A majority of the memories loses its contents. Only the replicas still have the log. */
    LOST,
    /** All replicas restart, at once or in turn, each with what its disk has of its state. */
    RESTARTED,
    /** The log gets other settings again and again, and so moves to other regions. */
    RESIZED,
    /** The last process becomes a replica of a log that has no place for it. */
    GROWN,
    /** Two memories are added that only process 1 has in its settings. */
    LISTED_ONCE,
    /**
     * The same. Then process 2 leads while memory 1 is slow, and process 1 while memories 2 and 3
     * are. Each finds a majority of its own if process 2 does not count the new memories.
     */
    LISTED_APART,
    /** State machines refuse commands, each the same ones. */
    REFUSING,
    /** The same, and one of them fails alone. */
    SICK,
    /**
     * The leader loses its term while the write of an entry is late at most memories, or at all.
     * The next term decides another entry at that index. Then the leader may change again, to a
     * process that has not learned that entry.
     */
    DEPOSED,
    /**
     * Like {@link #RIVALS}, but more commands wait at a leader than the ring holds. The leader
     * hardly waits for replicas that lag, so only the window keeps it from overwriting entries.
     */
    CROWDED,

    /**
     * A memory restarts from an older copy while another one lacks the newest entries. Later a
     * replica without state leads, and reaches the third memory last.
     */
    RESTORED,

    /** A plan of another kind, in which the disks of replicas and memories lie in any way. */
    DISKS,

    /** A memory crashes, and then replicas and memories are added and removed. */
    SHRINKING
  }

  /** The plan of a seed. */
  public Plan random(long seed, Given given) {
    SplittableRandom random = new SplittableRandom(seed);
    Kind[] kinds = Kind.values();
    // The last five kinds have shares of their own. The others share the rest equally.
    Kind kind = kinds[random.nextInt(kinds.length - 5)];
    if (random.nextInt(DEPOSED_ONE_IN) == 0) {
      kind = Kind.DEPOSED;
    } else if ((kind == Kind.REFUSING || kind == Kind.SICK) && random.nextBoolean()) {
      // These two kinds are nearly the same, so one share is enough for both.
      kind = Kind.CROWDED;
    } else if (random.nextInt(5) == 0) {
      kind = List.of(Kind.RESTORED, Kind.DISKS, Kind.DISKS, Kind.SHRINKING).get(random.nextInt(4));
    }
    return random(AgreementPlans.leavesFaults(given) ? kind : Kind.FAULTS, seed, given);
  }

  /** The plan of a seed, of one kind. Where the given size does not permit that, of another. */
  public Plan random(Kind kind, long seed, Given given) {
    SplittableRandom random = new SplittableRandom(seed ^ 0x5DEECE66DL);
    int processes = random.nextInt(8) == 0 ? 1 + random.nextInt(4) : 2 + random.nextInt(2);
    int memories =
        kind == Kind.MEMBERS || kind == Kind.SHRINKING
            ? 4
            : kind == Kind.LISTED_ONCE || kind == Kind.LISTED_APART
                ? 5
                : kind == Kind.FAULTS && random.nextInt(5) == 0 ? 1 + random.nextInt(5) : 3;
    if (kind == Kind.TAKEOVER
        || kind == Kind.RESTORED
        || kind == Kind.GROWN
        || kind == Kind.LISTED_APART
        || kind == Kind.DEPOSED) {
      processes = 2 + random.nextInt(2);
    }
    Size size =
        new Size(
            given.processes() == null ? processes : given.processes(),
            given.memories() == null ? memories : given.memories());
    Plan plan =
        !AgreementPlans.leavesFaults(given)
            ? given(size, random, given)
            : size.permits(kind) ? of(kind, size, random) : of(Kind.FAULTS, size, random);
    return AgreementPlans.fixed(plan.withSeed(seed), given);
  }

  private record Size(int processes, int memories) {
    List<Fault> draw(Outage outage, SplittableRandom random) {
      return outage.draw(processes, memories, random);
    }

    boolean permits(Kind kind) {
      return switch (kind) {
        case MEMBERS -> memories >= 2;
        case SHRINKING -> memories == 4;
        case TAKEOVER, RESTORED -> memories == 3 && processes >= 2;
        case GROWN, SICK, DEPOSED -> processes >= 2;
        case LISTED_ONCE -> memories >= 3;
        case LISTED_APART -> memories == 5 && processes >= 2;
        default -> true;
      };
    }
  }

  private Plan of(Kind kind, Size size, SplittableRandom random) {
    return switch (kind) {
      case FAULTS -> faults(size, random);
      case MEMBERS -> members(size, random);
      case RIVALS -> rivals(size, random);
      case REBORN -> reborn(size, random);
      case TAKEOVER -> takeover(size, random);
      case LOST -> lost(size, random);
      case RESTARTED -> restarted(size, random);
      case RESIZED -> resized(size, random);
      case GROWN -> grown(size, random);
      case LISTED_ONCE -> listedOnce(size, random);
      case LISTED_APART -> listedApart(size, random);
      case REFUSING -> faults(size, random).withSetting(LogPlan.REFUSING, "yes");
      case SICK -> sick(size, random);
      case DEPOSED -> deposed(size, random);
      case CROWDED -> crowded(size, random);
      case RESTORED -> restored(size, random);
      case DISKS -> disks(size, random);
      case SHRINKING -> shrinking(size, random);
    };
  }

  private static Plan faults(Size size, SplittableRandom random) {
    return settings(
        anyFaults(size, random).memoryCrashes(Worlds.minority()).draw(random.nextLong()), random);
  }

  /** A plan with the given crashes, or with as many as are given. */
  private static Plan given(Size size, SplittableRandom random, Given given) {
    int processes = given.faultyProcesses() == null ? 0 : given.faultyProcesses();
    int memories = given.faultyMemories() == null ? 0 : given.faultyMemories();
    Worlds worlds =
        anyFaults(size, random)
            .crashes(n -> processes)
            .memoryCrashes(m -> memories)
            .atTheBounds()
            .including(
                AgreementPlans.crashes(given.processCrashes(), given.memoryCrashes()),
                given.byzantine());
    return settings(worlds.draw(random.nextLong()), random);
  }

  private static Worlds anyFaults(Size size, SplittableRandom random) {
    return Worlds.of(size.processes, size.memories)
        .crashes(random.nextBoolean() ? Worlds.none() : Worlds.allButOne())
        .troubledWays()
        .troubledLinks()
        .changingLeaders()
        .timedInputs()
        .tornRegisters()
        .adversarial(2_600)
        .unstable((20 + random.nextInt(400)) * DELAY);
  }

  private static Plan settings(Plan plan, SplittableRandom random) {
    int ring = random.nextInt(3) == 0 ? 2 + random.nextInt(7) : 4;
    int window = 1 + random.nextInt(Math.min(ring, 3));
    // Few partial entries make for large ones, many for empty indices.
    int partial = random.nextBoolean() ? window : 1 + random.nextInt(2);
    Plan set = ring(plan, ring, window, partial);
    set = Setting.ENTRY.set(set, random.nextBoolean() ? 64 : 256);
    set = Setting.SESSIONS.set(set, random.nextInt(4) == 0 ? 2 : 64);
    set = Setting.TAIL.set(set, random.nextInt(3) == 0 ? 100_000 : random.nextInt(1_500));
    set = Setting.HOLD.set(set, (random.nextBoolean() ? 5 : 300) * DELAY);
    return load(set, 1 + random.nextInt(3), 2 + random.nextInt(25));
  }

  private static Plan ring(Plan plan, int ring, int window, int partial) {
    return Setting.PARTIAL.set(Setting.WINDOW.set(Setting.RING.set(plan, ring), window), partial);
  }

  private static Plan load(Plan plan, int clients, int requests) {
    return Setting.REQUESTS.set(Setting.CLIENTS.set(plan, clients), requests);
  }

  private static Plan members(Size size, SplittableRandom random) {
    Plan plan = settings(anyFaults(size, random).draw(random.nextLong()), random);
    int leader = plan.correct().get(0); // it leads in the end, and is a member from the beginning
    long unstable = unstable(plan);
    List<LogPlan.Change> changes = new ArrayList<>();
    if (size.processes > leader && random.nextBoolean()) {
      plan = plan.withSetting(LogPlan.REPLICAS, text(ProcessSet.all(size.processes - 1)));
      changes.add(
          change(leader, random.nextLong(unstable), Change.Kind.ADD_REPLICA, size.processes));
    }
    for (int i = 1 + random.nextInt(5); i > 0; i--) {
      changes.add(
          change(
              1 + random.nextInt(size.processes),
              random.nextLong(unstable),
              random.nextBoolean() ? Change.Kind.ADD_MEMORY : Change.Kind.REMOVE_MEMORY,
              1 + random.nextInt(size.memories)));
    }
    ProcessSet absent = ProcessSet.of(1 + random.nextInt(size.memories));
    return LogPlan.withChanges(
        plan.withSetting(LogPlan.MEMBERS, text(ProcessSet.all(size.memories).without(absent))),
        changes);
  }

  private static LogPlan.Change change(int process, long nanos, Change.Kind kind, int number) {
    return new LogPlan.Change(process, nanos, List.of(new Change(kind, number)));
  }

  private static String text(ProcessSet set) {
    return set.stream().mapToObj(Integer::toString).collect(Collectors.joining("."));
  }

  /** When the last change of a leader is. */
  private static long unstable(Plan plan) {
    return plan.leaders().stream()
        .map(changes -> changes.get(changes.size() - 1))
        .mapToLong(LeaderChange::nanos)
        .max()
        .orElse(100 * DELAY);
  }

  private static Plan rivals(Size size, SplittableRandom random) {
    int window = 1 + random.nextInt(2);
    Plan plan =
        Worlds.of(size.processes, size.memories)
            .changingLeaders()
            .adversarial(700)
            .unstable(150 * DELAY)
            .draw(random.nextLong())
            .withInputs(inputs(size, p -> 0L))
            .withFlights(Flights.ONE_DELAY)
            .withTearing(random.nextBoolean() ? SimWorld.Tearing.FRAMED : SimWorld.Tearing.NONE);
    return load(
        ring(plan, 2 + random.nextInt(3), window, window),
        1 + random.nextInt(3),
        2 + random.nextInt(3));
  }

  private static Plan crowded(Size size, SplittableRandom random) {
    // Each command fills an entry, and the leader does not wait for more commands.
    Plan plan = ring(rivals(size, random), 2, 1 + random.nextInt(2), 64);
    plan = Setting.HOLD.set(Setting.ENTRY.set(plan, 64), DELAY);
    return inTime(Setting.CLIENTS.set(plan, 8), 3);
  }

  /** The inputs of processes that join at these times. */
  private static List<Input> inputs(Size size, Function<Integer, Long> joins) {
    return IntStream.rangeClosed(1, size.processes)
        .mapToObj(p -> new Input(Value.of("v" + p), joins.apply(p), 0))
        .toList();
  }

  private static Plan reborn(Size size, SplittableRandom random) {
    Plan base =
        switch (random.nextInt(4)) {
          case 0 -> size.permits(Kind.MEMBERS) ? members(size, random) : faults(size, random);
          case 1 -> faults(size, random);
          default -> rivals(size, random);
        };
    List<Fault> faults = new ArrayList<>(base.faults());
    faults.addAll(size.draw(Outage.someMemoriesEmptied(300 * DELAY), random));
    if (base.settings().containsKey(LogPlan.MEMBERS)) {
      // The memory that keeps its contents may be a spare. Only a group with an id asks its spares.
      base = base.withSetting(LogPlan.IDENTIFIED, "yes");
    }
    List<Input> inputs =
        inputs(size, p -> p > 1 && random.nextInt(3) == 0 ? random.nextLong(400 * DELAY) : 0L);
    return Setting.ENTRY.set(base.withFaults(faults).withInputs(inputs), 256);
  }

  private static Plan takeover(Size size, SplittableRandom random) {
    List<Fault> faults =
        size.draw(Outage.memoryEmptiedWhileOthersLag(20 * DELAY, 60 * DELAY), random);
    Fault.SlowMemory lagging = (Fault.SlowMemory) faults.get(0);
    long at = lagging.until();
    // If the memory lacks all entries, so do the other replicas.
    boolean early = lagging.since() < 12 * DELAY;
    Plan plan = rivals(size, random);
    return Setting.REQUESTS
        .set(plan, 20)
        .withOrder(new Order.InTime())
        .withFaults(faults)
        .withLeaders(
            IntStream.rangeClosed(1, size.processes)
                .mapToObj(p -> List.of(new LeaderChange(at + random.nextInt(5) * DELAY, 2)))
                .toList())
        .withInputs(inputs(size, p -> early && p > 1 ? at : 0L));
  }

  private static Plan deposed(Size size, SplittableRandom random) {
    List<Fault> faults = size.draw(Outage.writesOvertaken(60 * DELAY, 100 * DELAY), random);
    long at = ((Fault.SlowMemory) faults.get(0)).since();
    // If no memory is spared, process 1 leads again at once, with its own writes in flight.
    boolean spared =
        faults.stream().anyMatch(f -> f instanceof Fault.SlowMemory slow && slow.since() > at);
    int second = spared ? 2 + random.nextInt(size.processes - 1) : 1;
    int third = 1 + random.nextInt(size.processes);
    long thirdAt = at + (30 + random.nextInt(70)) * DELAY;
    List<LeaderChange> leaders =
        List.of(
            new LeaderChange(at + DELAY + random.nextLong(DELAY), 0),
            new LeaderChange(at + 4 * DELAY, second),
            new LeaderChange(thirdAt, third));
    // Every process has a session before the outage, and appends during and after it.
    List<LogPlan.Call> calls = new ArrayList<>();
    for (int p = 1; p <= size.processes; p++) {
      calls.add(new LogPlan.Call(p, 0, false));
      calls.add(new LogPlan.Call(p, at + (p == 1 ? 0 : 4 * DELAY), false));
      for (int more = random.nextInt(3); more > 0; more--) {
        calls.add(
            new LogPlan.Call(
                p, at + random.nextInt(random.nextBoolean() ? 4 : 120) * DELAY, false));
      }
    }
    // Sometimes the second leader wraps the ring, without waiting for replicas that lag.
    boolean wraps = random.nextInt(4) == 0;
    for (long nanos = at + 4 * DELAY; wraps && nanos < thirdAt; nanos += 3 * DELAY) {
      calls.add(new LogPlan.Call(second, nanos, false));
    }
    int window = 1 + random.nextInt(2);
    Plan plan =
        Plan.of(size.processes, size.memories, 0)
            .withFaults(faults)
            .withLeaders(Collections.nCopies(size.processes, leaders));
    plan = ring(plan, 2 + random.nextInt(3), window, window);
    plan = Setting.HOLD.set(plan, (wraps ? 5 : 300) * DELAY);
    return LogPlan.withCalls(Setting.CLIENTS.set(plan, 0), calls);
  }

  private static Plan restored(Size size, SplittableRandom random) {
    int back = 1 + random.nextInt(3);
    int lacks = 1 + (back + random.nextInt(2)) % 3;
    int keeps = 6 - back - lacks;
    long copy = (20 + random.nextInt(40)) * DELAY;
    long at = copy + (1 + random.nextInt(40)) * DELAY;
    // Sometimes the leader changes before the first one can notice anything.
    long second =
        at + (random.nextInt(4) == 0 ? random.nextInt(30) : 110 + random.nextInt(60)) * DELAY;
    List<LogPlan.Call> calls = new ArrayList<>(List.of(new LogPlan.Call(1, 0, false)));
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      calls.add(new LogPlan.Call(1, copy + random.nextLong(at - copy + 5 * DELAY), false));
    }
    for (int p = 2; p <= size.processes; p++) {
      calls.add(new LogPlan.Call(p, random.nextLong(20 * DELAY), random.nextInt(4) == 0));
    }
    Plan plan =
        Plan.of(size.processes, size.memories, 0)
            .withFlights(random.nextBoolean() ? Flights.ONE_DELAY : Flights.UNIFORM)
            .withFaults(
                List.of(
                    new Fault.SlowMemory(
                        lacks, copy - random.nextLong(5 * DELAY), second, 600 * DELAY),
                    new Fault.MemoryRollback(back, at, copy),
                    new Fault.Partition(ProcessSet.of(1), 0, second + 60 * DELAY),
                    new Fault.SlowMemory(keeps, second, second + 60 * DELAY, 300 * DELAY)))
            // The times of a process count from its start.
            .withLeaders(
                IntStream.rangeClosed(1, size.processes)
                    .mapToObj(p -> List.of(new LeaderChange(p == 1 ? second : 0, 2)))
                    .toList())
            .withInputs(inputs(size, p -> p > 1 ? second : 0L));
    if (random.nextInt(5) == 0) {
      // The first leader restarts with the memory, so no process knows what that had.
      List<Fault> faults = new ArrayList<>(plan.faults());
      faults.add(new Fault.ProcessRestart(1, at, 0));
      plan = plan.withFaults(faults);
    }
    plan = ring(plan, 2 + random.nextInt(7), 1 + random.nextInt(2), 2);
    return LogPlan.withCalls(Setting.CLIENTS.set(plan, 0), calls);
  }

  private Plan disks(Size size, SplittableRandom random) {
    Kind[] others = {
      Kind.RESTARTED, Kind.RESTARTED, Kind.RIVALS, Kind.FAULTS, Kind.REBORN, Kind.RESIZED, Kind.LOST
    };
    Plan base = other(others, size, random);
    List<Fault> faults = new ArrayList<>(base.faults());
    for (int lies = 1 + random.nextInt(3); lies > 0; lies--) {
      long at = random.nextLong(400 * DELAY);
      int process = 1 + random.nextInt(size.processes);
      int memory = 1 + random.nextInt(size.memories);
      switch (random.nextInt(8)) {
        case 0 -> faults.add(new Fault.MemoryRollback(memory, at, random.nextLong(at + 1)));
        case 1 -> // lost or torn writes
            faults.add(
                new Fault.MemoryRollback(memory, at + 3 * DELAY, at + random.nextLong(3 * DELAY)));
        case 2 -> faults.add(new Fault.MemoryRollback(memory, at, at));
        case 3 -> faults.add(new Fault.ForeignMemory(memory, at));
        default -> {
          DiskLie[] all = DiskLie.values();
          faults.add(new Fault.LyingDisk(process, all[random.nextInt(all.length)]));
          if (base.isCorrect(process)) {
            faults.add(new Fault.ProcessRestart(process, at, 0));
          }
        }
      }
    }
    Plan plan = Setting.ENTRY.set(base.withFaults(faults), 256);
    return plan.withSetting(LogPlan.IDENTIFIED, "yes");
  }

  private static Plan shrinking(Size size, SplittableRandom random) {
    int dead = 1 + random.nextInt(size.memories);
    List<LogPlan.Change> changes = new ArrayList<>();
    Plan plan = inTime(rivals(size, random), 30);
    // One process makes all changes: those of two replicas are not checked together.
    int operator = 1 + random.nextInt(size.processes);
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      Change.Kind kind = random.nextBoolean() ? Change.Kind.ADD_MEMORY : Change.Kind.REMOVE_MEMORY;
      long at = (100 + random.nextInt(200)) * DELAY;
      changes.add(change(operator, at, kind, 1 + random.nextInt(size.memories)));
    }
    int leaves = 1 + random.nextInt(size.processes);
    if (leaves != last(plan)) {
      changes.add(
          change(operator, random.nextLong(300 * DELAY), Change.Kind.REMOVE_REPLICA, leaves));
    }
    ProcessSet members =
        ProcessSet.all(size.memories).without(ProcessSet.of(1 + random.nextInt(4)));
    return LogPlan.withChanges(
        plan.withFaults(List.of(new Fault.MemoryCrash(dead, random.nextLong(100 * DELAY))))
            .withSetting(LogPlan.MEMBERS, text(members)),
        changes);
  }

  private static Plan lost(Size size, SplittableRandom random) {
    Plan base = rivals(size, random);
    List<Fault> faults = size.draw(Outage.mostMemoriesEmptied(40 * DELAY, 190 * DELAY), random);
    return inTime(base.withFaults(faults), 80);
  }

  private static Plan restarted(Size size, SplittableRandom random) {
    Plan base = rivals(size, random);
    List<Fault> faults = size.draw(Outage.allProcessesRestart(60 * DELAY, 560 * DELAY), random);
    return inTime(base.withFaults(faults), 60);
  }

  private static Plan inTime(Plan plan, int requests) {
    return Setting.REQUESTS.set(
        plan.withOrder(new Order.InTime()).withFlights(Flights.UNEVEN), requests);
  }

  private Plan resized(Size size, SplittableRandom random) {
    Kind[] others = {
      Kind.MEMBERS, Kind.FAULTS, Kind.REBORN, Kind.TAKEOVER, Kind.RESTARTED, Kind.RIVALS
    };
    Plan base = other(others, size, random);
    List<LogPlan.Change> changes = new ArrayList<>(LogPlan.of(base).changes());
    for (int i = 1 + random.nextInt(4); i > 0; i--) {
      changes.add(
          new LogPlan.Change(
              1 + random.nextInt(size.processes), random.nextLong(200 * DELAY), List.of()));
    }
    return LogPlan.withChanges(base, changes);
  }

  private Plan other(Kind[] kinds, Size size, SplittableRandom random) {
    Kind kind = kinds[random.nextInt(kinds.length)];
    return of(size.permits(kind) ? kind : Kind.FAULTS, size, random);
  }

  private Plan grown(Size size, SplittableRandom random) {
    Kind[] others = {Kind.MEMBERS, Kind.FAULTS, Kind.REBORN, Kind.RIVALS};
    Plan base;
    int leader;
    do {
      base = other(others, size, random);
      leader = last(base);
    } while (leader == size.processes);
    List<LogPlan.Change> changes = new ArrayList<>(LogPlan.of(base).changes());
    changes.add(
        change(leader, random.nextLong(200 * DELAY), Change.Kind.ADD_REPLICA, size.processes));
    return LogPlan.withChanges(
        Setting.PLACES.set(base.withoutSetting(LogPlan.REPLICAS), size.processes - 1), changes);
  }

  /** The process that leads in the end. */
  private static int last(Plan plan) {
    List<LeaderChange> changes = plan.leaders().get(0);
    return changes.get(changes.size() - 1).leader();
  }

  private static Plan listedOnce(Size size, SplittableRandom random) {
    List<LogPlan.Change> changes = new ArrayList<>();
    for (int m = size.memories - 1; m <= size.memories; m++) {
      changes.add(change(1, random.nextLong(100 * DELAY), Change.Kind.ADD_MEMORY, m));
    }
    Plan plan = Setting.REQUESTS.set(rivals(size, random), 10);
    return LogPlan.withChanges(Setting.LISTED.set(plan, size.memories - 2), changes);
  }

  private static Plan listedApart(Size size, SplittableRandom random) {
    long second = (110 + random.nextInt(60)) * DELAY;
    long third = second + (40 + random.nextInt(40)) * DELAY;
    long end = third + 100 * DELAY;
    List<LeaderChange> leaders = List.of(new LeaderChange(second, 2), new LeaderChange(third, 1));
    return Setting.REQUESTS
        .set(listedOnce(size, random), 80)
        .withOrder(new Order.InTime())
        .withFaults(
            List.of(
                new Fault.SlowMemory(1, second, third, 300 * DELAY),
                new Fault.SlowMemory(2, third, end, 300 * DELAY),
                new Fault.SlowMemory(3, third, end, 300 * DELAY)))
        .withLeaders(Collections.nCopies(size.processes, leaders));
  }

  private static Plan sick(Size size, SplittableRandom random) {
    Plan plan = faults(size, random).withSetting(LogPlan.REFUSING, "yes");
    int sick = last(plan) == 1 ? size.processes : 1;
    return plan.withSetting(LogPlan.SICK_ONE, "p" + sick + "#" + random.nextInt(8));
  }
}
