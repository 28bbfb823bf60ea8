package org.remora.checking;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineInstance;
import org.remora.checking.crash.Liar;
import org.remora.checking.crash.Mutation;
import org.remora.checking.plan.AgreementSettings;
import org.remora.checking.plan.Edges;
import org.remora.crash.Consensus;
import org.remora.crash.ConsensusObjects;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.HybridCoin;
import org.remora.crash.HybridInstance;
import org.remora.crash.Instance;
import org.remora.crash.Neighbourhoods;
import org.remora.crash.Omega;
import org.remora.crash.internal.Bounds;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.testing.Input;
import org.remora.testing.Plan;

/**
 * A consensus algorithm that {@code remora agree} and {@code remora check} can run, for crash
 * faults or for Byzantine faults.
 */
public sealed interface AgreeAlgorithm
    permits AgreeAlgorithm.Crash, AgreeAlgorithm.Hybrid, AgreeAlgorithm.Byzantine, PbftAlgorithm {
  /** The name on the command line. */
  String commandName();

  /** Whether it needs memories, or can use them. */
  default boolean usesMemories() {
    return bounds().memoryFactor() > 0;
  }

  /**
   * Whether processes count towards the majority that decides. They do not over a graph, where one
   * live process may vote on behalf of a majority.
   */
  default boolean countsProcesses() {
    return bounds().processFactor() > 1;
  }

  /** The faults that it tolerates, and the delays until it decides. */
  Bounds bounds();

  /** Whether one majority is counted over processes and memories together. */
  default boolean mixesAgents() {
    return bounds().mixed();
  }

  /** Whether the decision is one of the f + 1 proposals of highest priority. */
  default boolean prefersPriority() {
    return false;
  }

  /** The kinds of leader detector (Ω) outside the simulator. */
  enum Detector {
    /** The algorithm has no leader. */
    NONE,
    /** Heartbeats in the memories. They suffice for crash faults. */
    HEARTBEATS,
    /** The processes lead in turn, because a Byzantine process could keep its heartbeats going. */
    ROTATING
  }

  /** The leader detector that it needs outside the simulator. */
  Detector detector();

  /** The graph whose neighbours share memory; null if all processes share all memories. */
  default @Nullable Neighbourhoods graph() {
    return null;
  }

  /** Whether it runs over a {@link #graph}, with one memory per process. */
  default boolean needsGraph() {
    return graph() != null;
  }

  /** The variant that runs, as names and values of command-line options; empty if it has none. */
  default Map<String, String> variant() {
    return new TreeMap<>();
  }

  /**
   * Explains which bound on memories or on the graph these crashes exceed; empty if they exceed
   * none. A decision is still possible, since the crashes may come after it.
   */
  default String brokenBound(
      int processes,
      int memories,
      NavigableSet<Integer> processesCrashed,
      NavigableSet<Integer> memoriesCrashed) {
    int crashedProcesses = processesCrashed.size();
    int crashedMemories = memoriesCrashed.size();
    int crashes = crashedProcesses + crashedMemories;
    if (!usesMemories()) {
      return "";
    }
    if (mixesAgents()) {
      return processes + memories >= 2 * crashes + 1
          ? ""
          : String.format(
              "%s needs a live majority of all processes and memories together, but %d of %d"
                  + " processes and %d of %d memories crashed",
              commandName(), crashedProcesses, processes, crashedMemories, memories);
    }
    return memories >= 2 * crashedMemories + 1
        ? ""
        : String.format(
            "%s needs a live majority of the memories, but %d of %d crashed",
            commandName(), crashedMemories, memories);
  }

  /** The size limit of a proposal, in bytes. */
  int valueBytes();

  /** The regions of an instance that every memory has. */
  List<Region> regions(int processes);

  /** Defines the regions of an instance at the memories. */
  default void define(Machine machine) {
    regions(machine.processes()).forEach(machine::defineEverywhere);
  }

  /** Makes a process join the instance. */
  default Consensus join(ProcessContext process, Omega omega) {
    return join(process, omega, null);
  }

  /**
   * Makes a process join the instance, with one of the {@link #mutations} applied; null for none.
   */
  Consensus join(ProcessContext process, Omega omega, @Nullable String mutation);

  /** The safety rules of this algorithm that can be broken on purpose, to test the checkers. */
  List<String> mutations();

  /** The behaviours that a Byzantine process can have against this algorithm. */
  List<AgreeBehaviour> behaviours();

  /** The names of all algorithms, those for crash faults first. */
  static List<String> names() {
    List<String> names = new ArrayList<>();
    Stream.of(CrashAlgorithm.values()).map(CrashAlgorithm::commandName).forEach(names::add);
    names.add(Hybrid.NAME);
    Stream.of(ByzantineAlgorithm.values()).map(ByzantineAlgorithm::commandName).forEach(names::add);
    names.add(PbftAlgorithm.NAME);
    return names;
  }

  /**
   * The algorithm with this name, for {@code processes} processes. Hybrid Ben-Or is not available
   * here, because it needs a graph instead of a leader.
   */
  static AgreeAlgorithm led(String name, int processes) {
    if (name.equals(PbftAlgorithm.NAME)) {
      return PbftAlgorithm.SIMULATED;
    }
    return Stream.<AgreeAlgorithm>concat(
            Stream.of(CrashAlgorithm.values()).map(Crash::new),
            Stream.of(ByzantineAlgorithm.values())
                .map(each -> new Byzantine(each, ByzantineInstance.of(1, processes))))
        .filter(each -> each.commandName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  /** The names of the settings in plans for the algorithm with this name. */
  static String[] settings(String name) {
    return name.equals(Hybrid.NAME)
        ? new String[] {
          AgreementSettings.GRAPH,
          AgreementSettings.OBJECTS,
          AgreementSettings.COIN,
          AgreementSettings.PATIENCE
        }
        : smallest(name) instanceof Byzantine
            ? new String[] {AgreementSettings.TOLERATED, AgreementSettings.PATIENCE}
            : new String[0];
  }

  /** The algorithm with this name for a single process, or for a graph with a single node. */
  static AgreeAlgorithm smallest(String name) {
    return name.equals(Hybrid.NAME)
        ? Hybrid.over(Neighbourhoods.complete(1), ConsensusObjects.COMPARE_AND_SWAP, true, 0)
        : led(name, 1);
  }

  /** Whether the algorithm with this name tolerates Byzantine faults. */
  static boolean isByzantine(String name) {
    return name.equals(PbftAlgorithm.NAME)
        || Stream.of(ByzantineAlgorithm.values()).anyMatch(a -> a.commandName().equals(name));
  }

  /**
   * The algorithm with this name, with its settings from a plan.
   *
   * @throws BadScenarioException if a setting is invalid, or there are too few memories
   */
  static AgreeAlgorithm of(String name, Plan plan) {
    if (name.equals(Hybrid.NAME)) {
      return Hybrid.of(plan);
    }
    AgreeAlgorithm algorithm = smallest(name);
    boolean needsMemory =
        algorithm instanceof Byzantine
            || (algorithm.usesMemories() && !algorithm.countsProcesses());
    if (needsMemory && plan.memories() == 0) {
      throw new BadScenarioException(
          "this algorithm needs at least one memory, but the number of memories is 0 (m=0)");
    }
    return algorithm instanceof Byzantine ? Byzantine.of(name, plan) : algorithm;
  }

  private static void check(boolean holds, String word) {
    if (!holds) {
      throw PlanLine.bad(word);
    }
  }

  /** An algorithm for crash faults. */
  record Crash(CrashAlgorithm algorithm) implements AgreeAlgorithm {
    private static final Instance INSTANCE = Instance.of(1);

    @Override
    public String commandName() {
      return algorithm.commandName();
    }

    @Override
    public Bounds bounds() {
      return algorithm.bounds();
    }

    @Override
    public int valueBytes() {
      return INSTANCE.valueBytes();
    }

    @Override
    public Detector detector() {
      return Detector.HEARTBEATS;
    }

    @Override
    public List<Region> regions(int processes) {
      return algorithm.region(INSTANCE, processes).stream().toList();
    }

    @Override
    public Consensus join(ProcessContext process, Omega omega, @Nullable String mutation) {
      return mutation == null
          ? algorithm.join(process, omega, INSTANCE)
          : Names.constant(Mutation.class, mutation).join(algorithm, process, omega, INSTANCE);
    }

    @Override
    public List<String> mutations() {
      return Mutation.of(algorithm).stream().map(Names::of).toList();
    }

    @Override
    public List<AgreeBehaviour> behaviours() {
      return List.of(new AgreeBehaviour.Lying(Liar.TO_THE_LED));
    }
  }

  /**
   * Hybrid Ben-Or, for crash faults, over a graph.
   *
   * @param graph the graph
   * @param instance the instance over it
   * @param objects how its consensus objects are implemented
   * @param sharedCoin whether its coin is shared; if not, every process has its own
   */
  record Hybrid(
      Neighbourhoods graph, HybridInstance instance, ConsensusObjects objects, boolean sharedCoin)
      implements AgreeAlgorithm {
    /** The name on the command line. */
    public static final String NAME = "hybrid-ben-or";

    private static final int VALUE_BYTES_ON_CARD = 1_024;
    private static final int ROUNDS_OF_REGISTERS_ON_CARD = 64;

    /** Hybrid Ben-Or over a graph. The seed is that of the shared coin. */
    public static Hybrid over(
        Neighbourhoods graph, ConsensusObjects objects, boolean sharedCoin, long seed) {
      return over(HybridInstance.of(Instance.of(1), graph), graph, objects, sharedCoin, seed);
    }

    private static Hybrid over(
        HybridInstance sized,
        Neighbourhoods graph,
        ConsensusObjects objects,
        boolean sharedCoin,
        long seed) {
      return new Hybrid(
          graph,
          sized.with(objects).with(sharedCoin ? HybridCoin.shared(seed) : HybridCoin.LOCAL),
          objects,
          sharedCoin);
    }

    /** The same algorithm with smaller regions, since an RDMA card locks them in RAM. */
    public Hybrid onCard(long seed) {
      HybridInstance sized =
          HybridInstance.of(new Instance(1, VALUE_BYTES_ON_CARD, Instance.Timing.DEFAULT), graph);
      if (objects == ConsensusObjects.REGISTERS) {
        sized = sized.withRounds(ROUNDS_OF_REGISTERS_ON_CARD);
      }
      return over(sized, graph, objects, sharedCoin, seed);
    }

    /** The algorithm with the settings of a plan. */
    static Hybrid of(Plan plan) {
      String edges = plan.settings().getOrDefault(AgreementSettings.GRAPH, "");
      String objects = plan.settings().getOrDefault(AgreementSettings.OBJECTS, "cas");
      String coin = plan.settings().getOrDefault(AgreementSettings.COIN, "shared");
      Neighbourhoods graph = Edges.parse(plan.processes(), edges);
      check(plan.memories() == plan.processes(), "m=" + plan.memories());
      check(
          objects.equals("cas") || objects.equals("registers"),
          AgreementSettings.OBJECTS + "=" + objects);
      check(coin.equals("shared") || coin.equals("local"), AgreementSettings.COIN + "=" + coin);
      if (graph == null) {
        throw PlanLine.bad(AgreementSettings.GRAPH + "=" + edges);
      }
      Instance instance = Instance.of(1);
      String patience = plan.settings().get(AgreementSettings.PATIENCE);
      if (patience != null) {
        check(patience.matches("[1-9]\\d{0,8}"), AgreementSettings.PATIENCE + "=" + patience);
        long nanos = Long.parseLong(patience);
        instance = new Instance(1, instance.valueBytes(), new Instance.Timing(1, 1, nanos, nanos));
      }
      return over(
          HybridInstance.of(instance, graph),
          graph,
          objects.equals("cas") ? ConsensusObjects.COMPARE_AND_SWAP : ConsensusObjects.REGISTERS,
          coin.equals("shared"),
          plan.seed());
    }

    @Override
    public String commandName() {
      return NAME;
    }

    @Override
    public Bounds bounds() {
      return HybridInstance.bounds();
    }

    @Override
    public int valueBytes() {
      return instance.instance().valueBytes();
    }

    @Override
    public Detector detector() {
      return Detector.NONE;
    }

    /** None: every memory has regions of its own. */
    @Override
    public List<Region> regions(int processes) {
      return List.of();
    }

    @Override
    public void define(Machine machine) {
      instance.define(machine);
    }

    /** Ignores {@code omega}, since the algorithm has no leader. */
    @Override
    public Consensus join(ProcessContext process, Omega omega, @Nullable String mutation) {
      return mutation == null
          ? instance.join(process)
          : Names.constant(Mutation.class, mutation).join(instance, process);
    }

    @Override
    public List<String> mutations() {
      return Mutation.ofHybridBenOr().stream().map(Names::of).toList();
    }

    @Override
    public List<AgreeBehaviour> behaviours() {
      return List.of(new AgreeBehaviour.Lying(Liar.TO_HYBRID_BEN_OR));
    }

    @Override
    public Map<String, String> variant() {
      Map<String, String> options = new LinkedHashMap<>();
      options.put(
          AgreementSettings.OBJECTS,
          objects == ConsensusObjects.COMPARE_AND_SWAP ? "cas" : "registers");
      options.put(AgreementSettings.COIN, sharedCoin ? "shared" : "local");
      return options;
    }

    @Override
    public String brokenBound(
        int processes,
        int memories,
        NavigableSet<Integer> crashedProcesses,
        NavigableSet<Integer> crashedMemories) {
      int[] speakers =
          IntStream.rangeClosed(1, processes).filter(p -> !crashedProcesses.contains(p)).toArray();
      int[] lost = crashedMemories.stream().mapToInt(Integer::intValue).toArray();
      int spokenFor = graph.spokenFor(ProcessSet.of(speakers), ProcessSet.of(lost));
      return 2 * spokenFor > processes
          ? ""
          : String.format(
              "%s needs the votes of a majority of the nodes, but only %d of %d can vote. A node"
                  + " can vote if its memory is alive, and its process or that of a neighbour",
              NAME, spokenFor, processes);
    }
  }

  /**
   * An algorithm for Byzantine faults.
   *
   * @param algorithm the algorithm
   * @param instance the instance
   */
  record Byzantine(ByzantineAlgorithm algorithm, ByzantineInstance instance)
      implements AgreeAlgorithm {
    private static final int VALUE_BYTES_MIN = 64;
    private static final int BROADCASTS_MAX = 512;

    /** Time-outs that are long enough for an emulated RDMA card. */
    private static final ByzantineInstance.Timing CARD =
        new ByzantineInstance.Timing(
            1_000_000,
            200_000_000,
            3_000_000_000L,
            new Instance.Timing(200_000_000, 5_000_000_000L, 500_000_000, 5_000_000_000L));

    /** The algorithm with the settings of a plan. */
    static Byzantine of(String name, Plan plan) {
      int n = plan.processes();
      int valueBytes = VALUE_BYTES_MIN;
      for (Input input : plan.inputs()) {
        valueBytes = Math.max(valueBytes, input.value().length());
      }
      int tolerated = number(plan, AgreementSettings.TOLERATED, (n - 1) / 2);
      int patience = number(plan, AgreementSettings.PATIENCE, 1_000_000);
      if (tolerated > n || patience == 0) {
        throw new BadScenarioException(
            "invalid settings for this run: "
                + plan.settings()
                + "; 'tolerated' (the number of Byzantine processes to tolerate) must not exceed"
                + " the number of processes, and 'patience' (a timeout) must be positive");
      }
      return new Byzantine(
          Names.constant(ByzantineAlgorithm.class, name),
          new ByzantineInstance(
              1,
              n,
              tolerated,
              valueBytes,
              BROADCASTS_MAX,
              new ByzantineInstance.Timing(
                  2_000,
                  64_000,
                  patience,
                  new Instance.Timing(60_000, 10_000_000, 300_000, 100_000_000)),
              Value.EMPTY));
    }

    private static int number(Plan plan, String setting, int otherwise) {
      String text = plan.settings().getOrDefault(setting, Integer.toString(otherwise));
      check(text.matches("\\d{1,9}"), setting + "=" + text);
      return Integer.parseInt(text);
    }

    /**
     * The same algorithm with smaller regions, since an RDMA card locks the regions that it
     * registers in RAM. With the bounds of {@link ByzantineInstance#of} they take 1.3 GB per
     * process and memory.
     */
    public Byzantine onCard() {
      return new Byzantine(
          algorithm,
          new ByzantineInstance(
              instance.number(),
              instance.processes(),
              instance.faults(),
              64,
              128,
              CARD,
              Value.EMPTY));
    }

    @Override
    public String commandName() {
      return algorithm.commandName();
    }

    @Override
    public boolean countsProcesses() {
      return true;
    }

    @Override
    public Bounds bounds() {
      return algorithm.bounds();
    }

    @Override
    public boolean prefersPriority() {
      return algorithm.prefersPriority();
    }

    @Override
    public int valueBytes() {
      return instance.valueBytes();
    }

    @Override
    public Detector detector() {
      return Detector.ROTATING;
    }

    @Override
    public List<Region> regions(int processes) {
      return algorithm.regions(instance);
    }

    @Override
    public Consensus join(ProcessContext process, Omega omega, @Nullable String mutation) {
      return mutation == null
          ? algorithm.join(process, omega, instance)
          : Names.constant(org.remora.checking.byzantine.Mutation.class, mutation)
              .join(algorithm, process, omega, instance);
    }

    @Override
    public List<String> mutations() {
      return org.remora.checking.byzantine.Mutation.of(algorithm).stream().map(Names::of).toList();
    }

    @Override
    public List<AgreeBehaviour> behaviours() {
      return AgreeBehaviour.all();
    }
  }
}
