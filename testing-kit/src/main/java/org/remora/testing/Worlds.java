package org.remora.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * The conditions under which an algorithm is tested: the numbers of processes and memories, and how
 * many of them fail in which ways. Each combination is called a world. Immutable: each setter
 * returns a new object.
 *
 * <p>A bound on faults, such as {@link #minority}, is a function of the number of processes or
 * memories. Crashed processes and Byzantine processes have separate bounds, but the two are not
 * summed: the larger bound also limits the total number of faulty processes. For example, if at
 * most 2 processes crash and at most 1 is Byzantine, then at most 2 are faulty in all.
 */
public final class Worlds {
  /** With more processes the adversary chooses between broadcasts instead of single messages. */
  static final int PROCESSES_MAX = 64;

  /** The length of the unstable period by default. */
  static final long UNSTABLE_NANOS = 100 * Clock.DELAY_NANOS;

  /** The largest extra latency of a slow memory or link. */
  static final long SLOW_NANOS = 20 * Clock.DELAY_NANOS;

  /** More faults than a plan has. */
  private static final int COUNT_MAX = Integer.MAX_VALUE;

  int processesMin;
  int processesMax;
  int memoriesMin;
  int memoriesMax;
  IntUnaryOperator crashes = none();
  IntUnaryOperator byzantine = none();
  List<Behaviour> behaviours = List.of();
  IntUnaryOperator memoryCrashes = none();
  int adversarialMax = 200;
  boolean troubledWays;
  IntUnaryOperator restarts = none();
  boolean troubledLinks;
  boolean memoriesComeBack;
  boolean changingLeaders;
  boolean timedInputs;
  boolean tornRegisters;
  boolean rivalLeaders;
  boolean atTheBounds;
  long unstableNanos = UNSTABLE_NANOS;
  Predicate<Plan> tolerated = plan -> true;
  List<Fault> given = List.of();
  SortedMap<Integer, Behaviour> givenByzantine = new TreeMap<>();
  int clients;
  @Nullable IntUnaryOperator faulty;
  int restartsEach = 1;
  boolean lateTroubles;
  boolean emptiedWithRestarts;
  List<Outage> outages = List.of();
  List<Flights> flights = Flights.DRAWN;
  SortedMap<String, Range> settings = new TreeMap<>();

  /** The smallest and the largest value of a setting. */
  record Range(int min, int max) {}

  private Worlds() {}

  /**
   * Worlds of exactly these numbers of processes and memories, without faults. An adversary orders
   * up to 200 events.
   */
  public static Worlds of(int processes, int memories) {
    return new Worlds().processes(processes, processes).memories(memories, memories);
  }

  /**
   * The worlds of a plan's size with any number of faults: for shrinking a plan that no worlds have
   * drawn.
   *
   * @param behaviours the behaviours to choose from, the simplest first
   */
  public static Worlds around(Plan plan, List<Behaviour> behaviours) {
    Worlds worlds = new Worlds();
    IntUnaryOperator any = count -> COUNT_MAX;
    worlds.processesMin = plan.processes();
    worlds.processesMax = plan.processes();
    worlds.memoriesMin = plan.memories();
    worlds.memoriesMax = plan.memories();
    worlds.crashes = any;
    worlds.byzantine = any;
    worlds.memoryCrashes = any;
    worlds.restarts = any;
    worlds.behaviours = List.copyOf(behaviours);
    return worlds;
  }

  /** A bound of none. */
  public static IntUnaryOperator none() {
    return count -> 0;
  }

  /** A bound of fewer than half: ⌊(count − 1)/2⌋. */
  public static IntUnaryOperator minority() {
    return count -> (count - 1) / 2;
  }

  /** A bound of all but one. */
  public static IntUnaryOperator allButOne() {
    return count -> count - 1;
  }

  /** Sets the range of the number of processes; at most 64. */
  public Worlds processes(int min, int max) {
    require(
        min >= 1 && min <= max && max <= PROCESSES_MAX,
        "the range of process counts needs 1 ≤ min ≤ max ≤ 64");
    return with(
        other -> {
          other.processesMin = min;
          other.processesMax = max;
        });
  }

  /** Sets the range of the number of memories. */
  public Worlds memories(int min, int max) {
    require(min >= 0 && min <= max, "the range of memory counts needs 0 ≤ min ≤ max");
    return with(
        other -> {
          other.memoriesMin = min;
          other.memoriesMax = max;
        });
  }

  /**
   * Adds processes that never fail, such as the clients of a service. They have the highest numbers
   * in a plan. The range of {@link #processes} and the bounds on faults do not count them.
   */
  public Worlds clients(int count) {
    require(count >= 0 && count <= PROCESSES_MAX, "the number of clients must be from 0 to 64");
    return with(other -> other.clients = count);
  }

  /** Sets the latency distributions to choose from. List one twice to get it twice as often. */
  public Worlds flights(Flights... chosenFrom) {
    require(chosenFrom.length > 0, "at least one latency distribution is needed");
    return with(other -> other.flights = List.of(chosenFrom));
  }

  /**
   * Gives every plan a setting of the algorithm, with a random number from {@code min} to {@code
   * max}. The program reads it with {@link Plan#number}. Shrinking tries {@code min}.
   *
   * @throws IllegalArgumentException unless 0 ≤ min ≤ max and {@link Trial#settings} accepts the
   *     name
   */
  public Worlds setting(String name, int min, int max) {
    PlanText.checkSetting(name);
    require(min >= 0 && min <= max, "expected 0 ≤ min ≤ max for the setting " + name);
    SortedMap<String, Range> all = new TreeMap<>(settings);
    all.put(name, new Range(min, max));
    return with(other -> other.settings = all);
  }

  /**
   * Sets one bound for Byzantine, crashed and restarted processes together. The bound of each kind
   * still applies. Plans from {@linkplain #draw seeds} use this bound up: two of three have as many
   * Byzantine processes as possible, and in the others the rest crashes or restarts.
   */
  public Worlds faulty(IntUnaryOperator most) {
    return with(other -> other.faulty = most);
  }

  /** Sets how many of n processes may crash. */
  public Worlds crashes(IntUnaryOperator most) {
    return with(other -> other.crashes = most);
  }

  /**
   * Sets how many of n processes may be Byzantine. Each gets one of the given behaviours, which are
   * listed from the simplest on.
   */
  public Worlds byzantine(IntUnaryOperator most, List<Behaviour> chosenFrom) {
    require(!chosenFrom.isEmpty(), "byzantine() needs at least one Byzantine behaviour");
    return with(
        other -> {
          other.byzantine = most;
          other.behaviours = List.copyOf(chosenFrom);
        });
  }

  /** Sets how many of m memories may crash. */
  public Worlds memoryCrashes(IntUnaryOperator most) {
    return with(other -> other.memoryCrashes = most);
  }

  /**
   * Sets the largest number of events that an adversary orders before the order of time begins.
   * Some worlds have no adversary.
   */
  public Worlds adversarial(int eventsMax) {
    require(eventsMax >= 0, "the number of events passed to adversarial() must not be negative");
    return with(other -> other.adversarialMax = eventsMax);
  }

  /**
   * Adds faults of the connections to memories: in some worlds one or two memories are slow for a
   * while, or some operations end with an unknown outcome.
   */
  public Worlds troubledWays() {
    return with(other -> other.troubledWays = true);
  }

  /**
   * Sets how many of n processes may restart without their state, once each. These processes
   * neither crash nor are Byzantine. The previous run may stay active for a while after the
   * restart.
   */
  public Worlds restarts(IntUnaryOperator most) {
    return restarts(most, 1);
  }

  /**
   * As {@link #restarts(IntUnaryOperator)}, but each of these processes restarts up to {@code
   * timesMax} times. The time between two restarts is at most the length of the unstable period.
   */
  public Worlds restarts(IntUnaryOperator most, int timesMax) {
    require(timesMax >= 1, "the number of restarts of a process must be at least 1");
    return with(
        other -> {
          other.restarts = most;
          other.restartsEach = timesMax;
        });
  }

  /**
   * Adds faults of the links: in some worlds a link is slow for a while, or a partition separates
   * the processes.
   */
  public Worlds troubledLinks() {
    return with(other -> other.troubledLinks = true);
  }

  /**
   * As {@link #troubledLinks}, for services that run long. A fault begins at any time of the
   * unstable period. Its duration and the extra latency are each up to the length of that period.
   */
  public Worlds troubledLinksAtAnyTime() {
    return troubledLinks().with(other -> other.lateTroubles = true);
  }

  /**
   * Lets some of the crashed memories restart empty. For the processes that run at that time the
   * old memory is lost for good. In some worlds one process does not notice the restart.
   *
   * <p>In a world with process restarts no memory restarts: a process that starts later could not
   * tell an emptied memory from one that was never written.
   */
  public Worlds memoriesComeBack() {
    return with(other -> other.memoriesComeBack = true);
  }

  /**
   * As {@link #memoriesComeBack}, but also in worlds with process restarts. The algorithm must
   * tolerate that a restarted process uses an emptied memory.
   */
  public Worlds memoriesComeBackDespiteRestarts() {
    return memoriesComeBack().with(other -> other.emptiedWithRestarts = true);
  }

  /**
   * Adds one of these outages to every world. The bounds on faults and {@link #tolerating} do not
   * apply to it. Clients, Byzantine processes and processes that crash do not restart in it.
   */
  public Worlds outages(Outage... chosenFrom) {
    return with(other -> other.outages = List.of(chosenFrom));
  }

  /**
   * Gives each process its own random sequence of leaders, for algorithms with a leader detector
   * (Ω). After a while the first correct process leads everywhere.
   */
  public Worlds changingLeaders() {
    return with(other -> other.changingLeaders = true);
  }

  /**
   * Lets some processes propose later, or not at all. The first correct process always proposes.
   * The algorithm then has to {@linkplain Program#start(Participant) expect ⊥} as an input.
   */
  public Worlds timedInputs() {
    return with(other -> other.timedInputs = true);
  }

  /** Lets writes to registers be torn in some worlds; the memories protect against it. */
  public Worlds tornRegisters() {
    return with(other -> other.tornRegisters = true);
  }

  /**
   * Sets the length of the unstable period at the start, in nanoseconds; 100 delays by default.
   * Crashes and restarts at a time happen in it, slow memories and links recover before its end,
   * and after it the leader no longer changes. A crash after a number of submissions or effects
   * comes after at most one for each delay of the period. Algorithms that take many steps need a
   * longer one.
   */
  public Worlds unstable(long nanos) {
    require(nanos >= 6, "unstable() needs a duration of at least 6 ns");
    return with(other -> other.unstableNanos = nanos);
  }

  /**
   * Lets every process consider itself the leader, until the first correct process leads
   * everywhere. Replaces {@link #changingLeaders}.
   */
  public Worlds rivalLeaders() {
    return with(other -> other.rivalLeaders = true);
  }

  /**
   * Lets as many processes and memories fail in every world as the bounds permit, instead of up to
   * as many. Applies to plans from {@linkplain #draw seeds}.
   */
  public Worlds atTheBounds() {
    return with(other -> other.atTheBounds = true);
  }

  /**
   * Keeps only as many crashes and restarts as an algorithm tolerates, for bounds that are more
   * than a number of processes or memories. A plan without any must be tolerated.
   */
  public Worlds tolerating(Predicate<Plan> plans) {
    return with(other -> other.tolerated = plans);
  }

  /** Adds these faults and Byzantine processes to every world, without regard to the bounds. */
  public Worlds including(List<Fault> faults, SortedMap<Integer, ? extends Behaviour> byzantines) {
    return with(
        other -> {
          other.given = List.copyOf(faults);
          other.givenByzantine = new TreeMap<>(byzantines);
        });
  }

  private Worlds with(Consumer<Worlds> change) {
    Worlds other = new Worlds();
    other.processesMin = processesMin;
    other.processesMax = processesMax;
    other.memoriesMin = memoriesMin;
    other.memoriesMax = memoriesMax;
    other.crashes = crashes;
    other.byzantine = byzantine;
    other.behaviours = behaviours;
    other.memoryCrashes = memoryCrashes;
    other.adversarialMax = adversarialMax;
    other.troubledWays = troubledWays;
    other.restarts = restarts;
    other.troubledLinks = troubledLinks;
    other.memoriesComeBack = memoriesComeBack;
    other.changingLeaders = changingLeaders;
    other.timedInputs = timedInputs;
    other.tornRegisters = tornRegisters;
    other.rivalLeaders = rivalLeaders;
    other.atTheBounds = atTheBounds;
    other.unstableNanos = unstableNanos;
    other.tolerated = tolerated;
    other.given = given;
    other.givenByzantine = givenByzantine;
    other.clients = clients;
    other.faulty = faulty;
    other.restartsEach = restartsEach;
    other.lateTroubles = lateTroubles;
    other.emptiedWithRestarts = emptiedWithRestarts;
    other.outages = outages;
    other.flights = flights;
    other.settings = settings;
    change.accept(other);
    return other;
  }

  private static void require(boolean holds, String what) {
    if (!holds) {
      throw new IllegalArgumentException(what);
    }
  }

  /**
   * Generates the plan of a seed.
   *
   * <p>If Byzantine processes are allowed, three of four plans have one, unless {@link #faulty} or
   * {@link #atTheBounds} is set. Process 1 is chosen more often than the others, because it can do
   * the most harm in most algorithms.
   */
  public Plan draw(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int n = between(random, processesMin, processesMax);
    int m = between(random, memoriesMin, memoriesMax);
    Flights latencies = flights.get(random.nextInt(flights.size()));
    int events =
        adversarialMax == 0 || random.nextInt(4) == 0 ? 0 : 1 + random.nextInt(adversarialMax);
    int byzantineMax = Math.min(faultyMax(n), byzantine.applyAsInt(n));
    int crashesMax = Math.min(faultyMax(n), crashes.applyAsInt(n));
    int[] victims = shuffled(random, n);
    SortedMap<Integer, Behaviour> liars = new TreeMap<>();
    if (byzantineMax > 0 && (atTheBounds || faulty != null || random.nextInt(4) > 0)) {
      if (random.nextInt(3) == 0) {
        toFront(victims, 1);
      }
      for (int i = liarCount(random, byzantineMax); i > 0; i--) {
        liars.put(victims[i - 1], behaviours.get(random.nextInt(behaviours.size())));
      }
    }
    List<Fault> faults = new ArrayList<>();
    int crashesLeft = Math.min(crashesMax, Math.max(byzantineMax, crashesMax) - liars.size());
    int crashed = atTheBounds ? crashesLeft : random.nextInt(crashesLeft + 1);
    for (int i = crashed; i > 0; i--) {
      faults.add(processCrash(random, victims[liars.size() + i - 1]));
    }
    int[] memories = shuffled(random, m);
    int memoriesMax = Math.min(m, memoryCrashes.applyAsInt(m));
    for (int i = atTheBounds ? memoriesMax : random.nextInt(memoriesMax + 1); i > 0; i--) {
      faults.add(memoryCrash(random, memories[i - 1]));
    }
    for (int i = troubledWays && m > 0 ? random.nextInt(3) : 0; i > 0; i--) {
      faults.add(
          new Fault.SlowMemory(
              1 + random.nextInt(m),
              0,
              1 + random.nextLong(unstableNanos),
              1 + random.nextLong(SLOW_NANOS)));
    }
    if (troubledWays && random.nextInt(5) == 0) {
      faults.add(new Fault.BrokenWays(1 + random.nextInt(200)));
    }
    int spared = liars.size() + crashed;
    int restartsMax = Math.min(faultyMax(n) - spared, restarts.applyAsInt(n));
    int started =
        restartsMax == 0 || faulty != null ? restartsMax : random.nextInt(restartsMax + 1);
    for (int i = 0; i < started; i++) {
      faults.add(restart(random, victims[spared + i], 0));
    }
    if (emptiesMemories(started > 0)) {
      faults.replaceAll(
          fault ->
              fault instanceof Fault.MemoryCrash crash && random.nextBoolean()
                  ? new Fault.MemoryRebirth(
                      crash.memory(),
                      crash.nanos(),
                      random.nextBoolean()
                          ? ProcessSet.none()
                          : ProcessSet.of(1 + random.nextInt(n)))
                  : fault);
    }
    if (troubledLinks && n > 1 && random.nextInt(3) == 0) {
      faults.add(troubledLink(random, n));
    }
    Plan plan = new Plan(n, m, seed, latencies, Order.adversarial(events), faults, liars);
    return scripted(plan, random);
  }

  int faultyMax(int n) {
    return faulty == null ? n : Math.min(n, faulty.applyAsInt(n));
  }

  boolean emptiesMemories(boolean processRestarts) {
    return memoriesComeBack && (emptiedWithRestarts || !processRestarts);
  }

  private int liarCount(SplittableRandom random, int most) {
    if (atTheBounds) {
      return most;
    }
    if (faulty == null) {
      return 1 + random.nextInt(most);
    }
    return random.nextInt(3) > 0 ? most : random.nextInt(most);
  }

  private Fault.ProcessRestart restart(SplittableRandom random, int process, long earliest) {
    return new Fault.ProcessRestart(
        process,
        earliest + random.nextLong(unstableNanos),
        random.nextBoolean() ? 0 : random.nextLong(unstableNanos));
  }

  /** Adds the clients, settings, further restarts and late link faults of these worlds. */
  private Plan extended(Plan plan, SplittableRandom random) {
    List<Fault> faults = new ArrayList<>();
    for (Fault fault : plan.faults()) {
      faults.add(lateTroubles ? postponed(fault, random) : fault);
      if (restartsEach > 1 && fault instanceof Fault.ProcessRestart first) {
        Fault.ProcessRestart last = first;
        for (int more = random.nextInt(restartsEach); more > 0; more--) {
          last = restart(random, last.process(), last.nanos() + 1);
          faults.add(last);
        }
      }
    }
    return plan.with(
        parts -> {
          parts.processes += clients;
          parts.faults = faults;
          settings.forEach(
              (name, range) ->
                  parts.settings.put(
                      name, Long.toString(random.nextLong(range.min(), range.max() + 1L))));
        });
  }

  /** Moves a fault of links to a random time. Other faults stay as they are. */
  private Fault postponed(Fault fault, SplittableRandom random) {
    long since = random.nextLong(unstableNanos);
    if (fault instanceof Fault.Partition cut) {
      return new Fault.Partition(cut.side(), since, since + cut.until());
    }
    if (fault instanceof Fault.SlowLink slow) {
      return new Fault.SlowLink(
          slow.from(), slow.to(), since, since + slow.until(), 1 + random.nextLong(unstableNanos));
    }
    return fault;
  }

  /** The process of each restart. */
  private static IntStream restarted(Plan plan) {
    return plan.faults().stream()
        .filter(Fault.ProcessRestart.class::isInstance)
        .mapToInt(fault -> ((Fault.ProcessRestart) fault).process());
  }

  private boolean isTolerated(Plan plan) {
    int n = plan.processes() - clients;
    return IntStream.rangeClosed(n + 1, plan.processes()).noneMatch(plan::isFaulty)
        && (faulty == null
            || IntStream.rangeClosed(1, n).filter(plan::isFaulty).count() <= faultyMax(n))
        && tolerated.test(plan);
  }

  /** Removes crashes and restarts at random until the others are tolerated. */
  private Plan bounded(Plan plan, SplittableRandom random) {
    List<Fault> faults = new ArrayList<>(plan.faults());
    while (!isTolerated(plan.withFaults(faults))) {
      List<Fault> failures = faults.stream().filter(Worlds::isFailure).toList();
      require(
          !failures.isEmpty(),
          "the predicate passed to tolerating() must accept every fault plan that has no crashes"
              + " or restarts, but it rejected one");
      faults.remove(failures.get(random.nextInt(failures.size())));
    }
    return plan.withFaults(faults);
  }

  private static boolean isFailure(Fault fault) {
    return Plan.victim(fault) > 0 || fault instanceof Fault.ProcessRestart || isOfMemory(fault);
  }

  private static boolean isOfMemory(Fault fault) {
    return fault instanceof Fault.MemoryCrash
        || fault instanceof Fault.MemoryCrashAfter
        || fault instanceof Fault.MemoryRebirth;
  }

  /**
   * Removes faults that are not tolerated from a plan, and adds the given ones, and the outage,
   * leaders, inputs and torn registers that these worlds have.
   */
  Plan scripted(Plan drawn, SplittableRandom random) {
    Plan plan =
        bounded(extended(drawn, random), random)
            .with(
                parts -> {
                  parts.faults = Stream.concat(parts.faults.stream(), given.stream()).toList();
                  parts.byzantine.putAll(givenByzantine);
                });
    plan = withOutage(plan, random);
    int n = plan.processes();
    int awaited = plan.awaited();
    List<List<LeaderChange>> leaders = new ArrayList<>();
    List<Input> inputs = new ArrayList<>();
    for (int p = 1; p <= n; p++) {
      if (rivalLeaders) {
        leaders.add(List.of(new LeaderChange(0, p), new LeaderChange(unstableNanos, awaited)));
      } else if (changingLeaders) {
        leaders.add(leaders(random, p, n - clients, awaited));
      }
      if (timedInputs) {
        int when = random.nextInt(4);
        inputs.add(
            when == 0 && p != awaited
                ? Input.NONE
                : new Input(
                    Value.of("v" + p),
                    when == 1
                        ? random.nextLong(unstableNanos)
                        : random.nextInt(5) * Clock.DELAY_NANOS,
                    0));
      }
    }
    boolean torn = tornRegisters && random.nextInt(4) == 0;
    return plan.withLeaders(leaders)
        .withInputs(inputs)
        .withTearing(torn ? SimWorld.Tearing.FRAMED : SimWorld.Tearing.NONE);
  }

  private Plan withOutage(Plan plan, SplittableRandom random) {
    if (outages.isEmpty()) {
      return plan;
    }
    Outage outage = outages.get(random.nextInt(outages.size()));
    List<Fault> faults = new ArrayList<>(plan.faults());
    for (Fault fault : outage.draw(plan.processes() - clients, plan.memories(), random)) {
      if (!(fault instanceof Fault.ProcessRestart restart) || plan.isCorrect(restart.process())) {
        faults.add(fault);
      }
    }
    return plan.withFaults(faults);
  }

  /** Up to six changes at one process, often to itself, and the last one to a correct process. */
  private List<LeaderChange> leaders(SplittableRandom random, int self, int n, int last) {
    List<LeaderChange> changes = new ArrayList<>();
    int count = random.nextInt(7);
    random
        .longs(count, 0, random.nextBoolean() ? unstableNanos : unstableNanos / 6)
        .sorted()
        .forEach(
            nanos ->
                changes.add(
                    new LeaderChange(nanos, random.nextBoolean() ? self : random.nextInt(n + 1))));
    changes.add(new LeaderChange(unstableNanos, last));
    return changes;
  }

  private Fault troubledLink(SplittableRandom random, int n) {
    int one = 1 + random.nextInt(n);
    long until = 1 + random.nextLong(unstableNanos);
    return random.nextBoolean()
        ? new Fault.Partition(ProcessSet.of(one), 0, until)
        : new Fault.SlowLink(one, 1 + random.nextInt(n), 0, until, 1 + random.nextLong(SLOW_NANOS));
  }

  private static int between(SplittableRandom random, int min, int max) {
    return min + random.nextInt(max - min + 1);
  }

  private static int[] shuffled(SplittableRandom random, int count) {
    int[] numbers = new int[count];
    for (int i = 0; i < count; i++) {
      int j = random.nextInt(i + 1);
      numbers[i] = numbers[j];
      numbers[j] = i + 1;
    }
    return numbers;
  }

  private static void toFront(int[] numbers, int number) {
    for (int i = 0; i < numbers.length; i++) {
      if (numbers[i] == number) {
        numbers[i] = numbers[0];
        numbers[0] = number;
      }
    }
  }

  /**
   * The largest count for a crash after so many submissions or effects: one for each delay of the
   * unstable period.
   */
  static int countedMax(long unstableNanos) {
    return (int) Math.min(Integer.MAX_VALUE, Math.max(1, unstableNanos / Clock.DELAY_NANOS));
  }

  /**
   * A number of submissions or effects before a crash. Half of the numbers are in the first quarter
   * of the range, since algorithms decide after few steps.
   */
  private long counted(SplittableRandom random) {
    double share = random.nextDouble();
    return (long) (share * share * countedMax(unstableNanos));
  }

  private Fault processCrash(SplittableRandom random, int process) {
    return random.nextBoolean()
        ? new Fault.ProcessCrash(process, random.nextLong(unstableNanos))
        : new Fault.ProcessCrashAfter(process, counted(random));
  }

  private Fault memoryCrash(SplittableRandom random, int memory) {
    return random.nextBoolean()
        ? new Fault.MemoryCrash(memory, random.nextLong(unstableNanos))
        : new Fault.MemoryCrashAfter(memory, counted(random));
  }

  /** Whether a plan respects the numbers and bounds of these worlds. */
  public boolean contains(Plan whole) {
    int n = whole.processes() - clients;
    Plan plan =
        whole.with(
            parts -> {
              parts.faults = parts.faults.stream().filter(f -> isBounded(f, n)).toList();
              parts.byzantine.keySet().removeAll(givenByzantine.keySet());
            });
    int m = plan.memories();
    long crashed = plan.faults().stream().mapToInt(Plan::victim).filter(p -> p > 0).count();
    long memoriesCrashed = plan.faults().stream().filter(Worlds::isOfMemory).count();
    int liars = plan.byzantine().size();
    int byzantineMax = byzantine.applyAsInt(n);
    int crashesMax = crashes.applyAsInt(n);
    return n >= processesMin
        && n <= processesMax
        && m >= memoriesMin
        && m <= memoriesMax
        && liars <= byzantineMax
        && crashed <= crashesMax
        && liars + crashed <= Math.max(byzantineMax, crashesMax)
        && memoriesCrashed <= memoryCrashes.applyAsInt(m)
        && restarted(plan).distinct().count() <= restarts.applyAsInt(n)
        && restarted(plan).count() <= (long) restartsEach * restarts.applyAsInt(n)
        && isTolerated(plan);
  }

  /** Whether a fault counts towards the bounds. No outage excuses the restart of a client. */
  private boolean isBounded(Fault fault, int n) {
    boolean ofClient = fault instanceof Fault.ProcessRestart restart && restart.process() > n;
    return !given.contains(fault)
        && (ofClient || outages.stream().noneMatch(outage -> outage.exempts(fault)));
  }
}
