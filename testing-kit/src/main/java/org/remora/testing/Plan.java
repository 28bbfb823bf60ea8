package org.remora.testing;

import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.remora.memory.ProcessSet;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Describes one simulated run: its processes, memories, order of events and faults. A plan and a
 * program determine a run completely. A plan can be written completely as one line of text, for
 * example {@code n=3 m=1 seed=17 flights=one-delay order=p1~m1,p2~m1 faults=m1@4000,p3#7
 * byzantine=p1:two-faced}. {@link Trial#parse} reads that text.
 *
 * <p>The fields of the example mean:
 *
 * <ul>
 *   <li>{@code n=3 m=1}: there are three processes and one memory.
 *   <li>{@code seed=17}: all random choices derive from the seed 17.
 *   <li>{@code flights=one-delay}: every latency is the same fixed delay.
 *   <li>{@code order=p1~m1,p2~m1}: the simulator first delivers a request or answer between process
 *       1 and memory 1, and then one between process 2 and memory 1.
 *   <li>{@code faults=m1@4000,p3#7}: memory 1 crashes at 4,000 ns, and process 3 crashes after it
 *       has sent 7 operations and messages.
 *   <li>{@code byzantine=p1:two-faced}: process 1 is Byzantine, with the behaviour {@code
 *       two-faced}.
 * </ul>
 *
 * <p>The text may have these optional fields:
 *
 * <ul>
 *   <li>{@code torn=framed}: writes to registers can be torn, so that a reader may see them half
 *       done. Each value is framed with its length and a checksum, so the reader can detect this.
 *   <li>{@code lead=2:1500>2,60000>1}: process 2 sees itself as the leader from 1,500 ns on, and
 *       sees process 1 as the leader from 60,000 ns on. Before its first change, process 1 leads.
 *   <li>{@code propose=2:v2@5000!9}: process 2 proposes v2 at 5,000 ns with priority 9. Some
 *       algorithms prefer proposals of higher priority. If the text has a {@code propose} field,
 *       only the processes named in such fields propose.
 *   <li>{@code splits=hold:2000:1.2/1.3}: a {@link Split} of the network into two sides.
 *   <li>{@code edits=4711}: editing liars make only the edit with this number.
 *   <li>{@code ring=4} and the like: the {@linkplain Trial#settings settings of the algorithm}.
 * </ul>
 *
 * @param processes n, the number of processes
 * @param memories m, the number of memories
 * @param seed the seed of all random choices
 * @param flights the distribution of latencies
 * @param order the order in which events happen
 * @param faults the faults; {@link Fault} documents their text form
 * @param byzantine the Byzantine processes and their behaviours
 * @param tearing whether writes to registers can be torn
 * @param leaders the leader changes that processes 1, 2, … see; empty if process 1 leads throughout
 * @param inputs the inputs of processes 1, 2, …; empty if the trial sets them
 * @param settings the settings of the algorithm in this run, by name
 * @param splits the partitions that follow each other from the start of the run
 * @param edits the numbers of the only edits that {@link Behaviours#EDITS} and {@link
 *     Behaviours#ENDLESS} make; empty for all. Shrinking finds them
 */
public record Plan(
    int processes,
    int memories,
    long seed,
    Flights flights,
    Order order,
    List<Fault> faults,
    SortedMap<Integer, Behaviour> byzantine,
    SimWorld.Tearing tearing,
    List<List<LeaderChange>> leaders,
    List<Input> inputs,
    SortedMap<String, String> settings,
    List<Split> splits,
    List<Integer> edits) {
  /**
   * A period in which the network is divided into sides. Two processes communicate if they share a
   * side. A colluding liar such as {@link Behaviours#TWINS} runs one copy of the algorithm for each
   * side; that copy hears and reaches only the processes on its side, and only while the liar is on
   * it too.
   *
   * <p>A split ends after its duration, or earlier when the algorithm begins a new round: when a
   * process sends something after three delays without any traffic, as it does after a timeout.
   * After the last split the correct processes are connected, and the liars keep its sides.
   *
   * <p>The text {@code hold:2000:1.2.m1/1.3.m2} has the kind, the duration, and the sides with
   * their processes and memories. A memory on no side is reachable from everywhere.
   *
   * @param kind what happens to the traffic between the sides
   * @param nanos the longest duration, in nanoseconds of virtual time
   * @param sides one to three sides
   * @param deaf the correct processes that hear nothing, although they are heard: the messages to
   *     them and their operations wait like traffic between the sides. In the text they follow a
   *     third colon
   * @param rounds if positive, the traffic that a late split holds back departs when so many
   *     further rounds have begun. The text then ends with {@code +2}, for example
   */
  public record Split(Kind kind, long nanos, List<Side> sides, ProcessSet deaf, int rounds) {
    /** The largest number of sides: {@value}. */
    public static final int SIDES_MAX = 3;

    /** What happens to the traffic between the sides; the simplest first. */
    public enum Kind {
      /** Correct processes stay connected. Only liars tell the sides apart. */
      OPEN,
      /** Messages and operations wait until a later split connects their two ends. */
      HOLD,
      /** They wait until all splits are over. Those from and to liars are lost. */
      LATE
    }

    /**
     * One side of a split. Sides may overlap.
     *
     * @param processes the numbers of its processes
     * @param memories the numbers of its memories
     */
    public record Side(ProcessSet processes, ProcessSet memories) {}

    /**
     * Copies the list.
     *
     * @throws IllegalArgumentException unless the duration is positive and there are 1 to 3 sides
     */
    public Split {
      Objects.requireNonNull(kind);
      sides = List.copyOf(sides);
      if (nanos < 1 || sides.isEmpty() || sides.size() > SIDES_MAX) {
        throw new IllegalArgumentException("a split needs a positive duration and 1 to 3 sides");
      }
      if (kind == Kind.OPEN && !deaf.isEmpty()) {
        throw new IllegalArgumentException("an open split cannot have deaf processes");
      }
      if (rounds < 0 || (rounds > 0 && kind != Kind.LATE)) {
        throw new IllegalArgumentException(
            "only a late split can have a number of rounds, which must be positive");
      }
    }

    /** A split without deaf processes. */
    public Split(Kind kind, long nanos, List<Side> sides) {
      this(kind, nanos, sides, ProcessSet.none(), 0);
    }

    Split with(List<Side> otherSides, ProcessSet otherDeaf) {
      return new Split(kind, nanos, otherSides, otherDeaf, rounds);
    }

    @Override
    public String toString() {
      return PlanText.write(this);
    }
  }

  /**
   * Copies the collections and checks the numbers.
   *
   * @throws IllegalArgumentException if n or m is out of range, a Byzantine process or leader does
   *     not exist, leaders change out of order, or there are leaders or inputs for some processes
   *     only
   */
  public Plan {
    Objects.requireNonNull(flights);
    Objects.requireNonNull(order);
    faults = List.copyOf(faults);
    byzantine = Collections.unmodifiableSortedMap(new TreeMap<>(byzantine));
    int n = processes;
    if (n < 1 || memories < 0 || !byzantine.keySet().stream().allMatch(p -> p >= 1 && p <= n)) {
      throw new IllegalArgumentException(
          "a plan needs n ≥ 1 processes, m ≥ 0 memories, and Byzantine process ids from 1 to n,"
              + " but it has "
              + n
              + " processes and "
              + memories
              + " memories, and its Byzantine processes are "
              + byzantine);
    }
    Objects.requireNonNull(tearing);
    leaders =
        leaders.stream().allMatch(List::isEmpty)
            ? List.of()
            : leaders.stream().map(List::copyOf).toList();
    inputs = List.copyOf(inputs);
    settings = Collections.unmodifiableSortedMap(new TreeMap<>(settings));
    if (!(leaders.isEmpty() || leaders.size() == n) || !(inputs.isEmpty() || inputs.size() == n)) {
      throw new IllegalArgumentException(
          "a plan's lists 'inputs' and 'leaders' must be empty or have one entry for each of the "
              + n
              + " processes");
    }
    splits = List.copyOf(splits);
    edits = List.copyOf(edits);
    for (Split split : splits) {
      for (Split.Side side : split.sides()) {
        if (side.processes().union(split.deaf()).stream().anyMatch(p -> p > n)
            || side.memories().stream().anyMatch(memory -> memory > memories)) {
          throw new IllegalArgumentException(
              "a split names a process or memory that does not exist: " + split);
        }
      }
    }
    for (List<LeaderChange> changes : leaders) {
      long last = 0;
      for (LeaderChange change : changes) {
        if (change.leader() > n || change.nanos() < last) {
          throw new IllegalArgumentException(
              "invalid list of leader changes: "
                  + changes
                  + "; the changes must be in chronological order, and each leader's process"
                  + " number must be at most "
                  + n);
        }
        last = change.nanos();
      }
    }
  }

  /**
   * A plan with atomic registers, in which process 1 leads and the trial sets the inputs.
   *
   * @throws IllegalArgumentException if n or m is out of range, or a Byzantine process does not
   *     exist
   */
  public Plan(
      int processes,
      int memories,
      long seed,
      Flights flights,
      Order order,
      List<Fault> faults,
      SortedMap<Integer, Behaviour> byzantine) {
    this(
        processes,
        memories,
        seed,
        flights,
        order,
        faults,
        byzantine,
        SimWorld.Tearing.NONE,
        List.of(),
        List.of(),
        new TreeMap<>(),
        List.of(),
        List.of());
  }

  /** A plan without faults. */
  public static Plan of(int processes, int memories, long seed) {
    return new Plan(
        processes,
        memories,
        seed,
        Flights.ONE_DELAY,
        new Order.InTime(),
        List.of(),
        new TreeMap<>());
  }

  /** Whether a process is Byzantine. */
  public boolean isByzantine(int process) {
    return byzantine.containsKey(process);
  }

  /** Whether a process is not Byzantine and never crashes. */
  public boolean isCorrect(int process) {
    return !isByzantine(process)
        && faults.stream().noneMatch(fault -> Plan.victim(fault) == process);
  }

  /** Whether a process is Byzantine, crashes or restarts. */
  public boolean isFaulty(int process) {
    return !isCorrect(process)
        || faults.stream()
            .anyMatch(f -> f instanceof Fault.ProcessRestart r && r.process() == process);
  }

  /**
   * The value of a numeric {@linkplain Worlds#setting setting}.
   *
   * @throws IllegalArgumentException if the plan lacks the setting, or its value is not a number
   */
  public int number(String setting) {
    try {
      return Integer.parseInt(settings.getOrDefault(setting, ""));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("the plan needs " + setting + "=NUMBER: " + this, e);
    }
  }

  /** The processes that are not Byzantine and never crash. */
  public List<Integer> correct() {
    IntPredicate correct = this::isCorrect;
    return IntStream.rangeClosed(1, processes).filter(correct).boxed().toList();
  }

  /**
   * The process on which the others may wait: the first that is correct and never restarts, or else
   * the first correct one; 0 if there is none.
   */
  int awaited() {
    List<Integer> correct = correct();
    return correct.stream()
        .filter(p -> !isFaulty(p))
        .findFirst()
        .orElse(correct.isEmpty() ? 0 : correct.get(0));
  }

  List<LeaderChange> leadersOf(int process) {
    return leaders.isEmpty() ? List.of() : leaders.get(process - 1);
  }

  /** The parts of a plan, to change some of them. */
  static final class Parts {
    int processes;
    int memories;
    long seed;
    Flights flights;
    Order order;
    List<Fault> faults;
    SortedMap<Integer, Behaviour> byzantine;
    SimWorld.Tearing tearing;
    List<List<LeaderChange>> leaders;
    List<Input> inputs;
    SortedMap<String, String> settings;
    List<Split> splits;
    List<Integer> edits;

    private Parts(Plan plan) {
      processes = plan.processes;
      memories = plan.memories;
      seed = plan.seed;
      flights = plan.flights;
      order = plan.order;
      faults = plan.faults;
      byzantine = new TreeMap<>(plan.byzantine);
      tearing = plan.tearing;
      leaders = plan.leaders;
      inputs = plan.inputs;
      settings = new TreeMap<>(plan.settings);
      splits = plan.splits;
      edits = plan.edits;
    }
  }

  /** This plan with other parts. */
  Plan with(Consumer<Parts> change) {
    Parts parts = new Parts(this);
    change.accept(parts);
    return new Plan(
        parts.processes,
        parts.memories,
        parts.seed,
        parts.flights,
        parts.order,
        parts.faults,
        parts.byzantine,
        parts.tearing,
        parts.leaders,
        parts.inputs,
        parts.settings,
        parts.splits,
        parts.edits);
  }

  /** This plan with another seed. */
  public Plan withSeed(long other) {
    return with(parts -> parts.seed = other);
  }

  /** This plan with other flights. */
  public Plan withFlights(Flights other) {
    return with(parts -> parts.flights = other);
  }

  /** This plan with another order. */
  public Plan withOrder(Order other) {
    return with(parts -> parts.order = other);
  }

  /** This plan with other faults. */
  public Plan withFaults(List<Fault> others) {
    return with(parts -> parts.faults = others);
  }

  /** This plan with other splits. */
  public Plan withSplits(List<Split> others) {
    return with(parts -> parts.splits = others);
  }

  /** This plan with only these edits, or with all if the list is empty. */
  Plan withEdits(List<Integer> others) {
    return with(parts -> parts.edits = others);
  }

  /** This plan with a process that has the given behaviour. */
  public Plan withByzantine(int process, Behaviour behaviour) {
    return with(parts -> parts.byzantine.put(process, behaviour));
  }

  /** This plan with one Byzantine process less. */
  Plan withoutByzantine(int process) {
    return with(parts -> parts.byzantine.remove(process));
  }

  /** This plan with registers that can be torn, or not. */
  public Plan withTearing(SimWorld.Tearing other) {
    return with(parts -> parts.tearing = other);
  }

  /** This plan with other leader changes, for each process. */
  public Plan withLeaders(List<List<LeaderChange>> others) {
    return with(parts -> parts.leaders = others);
  }

  /** This plan with other inputs, for each process. */
  public Plan withInputs(List<Input> others) {
    return with(parts -> parts.inputs = others);
  }

  /** This plan with a setting of the algorithm; see {@link Trial#settings}. */
  public Plan withSetting(String name, String value) {
    return with(parts -> parts.settings.put(name, value));
  }

  /** This plan without a setting, so that the algorithm uses its default. */
  public Plan withoutSetting(String name) {
    return with(parts -> parts.settings.remove(name));
  }

  /** The Byzantine processes. */
  public ProcessSet liars() {
    return ProcessSet.of(byzantine.keySet().stream().mapToInt(Integer::intValue).toArray());
  }

  /** The simulator settings of this plan. Its splits take effect only in {@link Trial#run}. */
  public SimWorld.Settings world() {
    SimWorld.Settings settings =
        SimWorld.of(processes, memories)
            .seed(seed)
            .latency(flights.latency())
            .faults(faults)
            .tearing(tearing)
            .crashOnThrow(liars());
    if (order instanceof Order.Adversarial adversarial) {
      settings.adversarial(adversarial.events());
    } else if (order instanceof Order.Chosen chosen) {
      settings.choices(chosen.choices());
    }
    return settings;
  }

  /** The process that a fault crashes; 0 if it crashes none. */
  static int victim(Fault fault) {
    return fault instanceof Fault.ProcessCrash crash
        ? crash.process()
        : fault instanceof Fault.ProcessCrashAfter crashAfter ? crashAfter.process() : 0;
  }

  @Override
  public String toString() {
    return PlanText.write(this);
  }
}
