package org.remora.apps.agreement;

import static org.remora.apps.agreement.WorldOptions.check;

import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.HybridWorld;
import org.remora.checking.LogHunt;
import org.remora.checking.LogRivals;
import org.remora.checking.Rivals;
import org.remora.checking.crash.LogMutation;
import org.remora.checking.crash.Mutation;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.internal.Names;
import org.remora.sim.explore.Explorer;

/**
 * Sets up an algorithm with a few processes and memories, so that {@code check --exhaustive} can
 * explore all its executions.
 *
 * @param name the name of the algorithm, or of the part of it that is explored
 * @param processes the number of processes
 * @param memories the number of memories
 * @param liars the number of Byzantine processes; they come first
 * @param boundsRetries whether the explorer limits how often timers expire
 * @param explorer creates the explorer
 */
record ExploredWorld(
    String name,
    int processes,
    int memories,
    int liars,
    boolean boundsRetries,
    Supplier<Explorer> explorer) {
  static final int PROCESSES_MAX = 4;
  private static final int MEMORIES_MAX = 5;

  /**
   * Rules that matter only after a restart. If one is broken, a process may restart at any time.
   */
  private static final Set<Mutation> RULES_OF_RESTARTS =
      Set.of(
          Mutation.SKIP_PHASE_1_AGAIN,
          Mutation.FORGET_EARLIER_RUNS,
          Mutation.PROMISE_ALONE,
          Mutation.REUSE_PROPOSALS,
          Mutation.VOTE_AGAIN);

  /** A world whose timers may expire any number of times. */
  ExploredWorld(String name, int processes, int memories, int liars, Supplier<Explorer> explorer) {
    this(name, processes, memories, liars, false, explorer);
  }

  /** The world that the options describe. */
  static ExploredWorld of(HuntOptions options) {
    WorldOptions world = options.world();
    if (world.isLog()) {
      return log(options);
    }
    AgreeAlgorithm runs = world.smallest();
    @Nullable Neighbourhoods graph = world.graph(true);
    if (runs.needsGraph()) {
      return hybridBenOr(options, graph, options.mutation(Mutation.class));
    } else if (runs instanceof AgreeAlgorithm.Crash) {
      return rivals(options, options.mutation(Mutation.class));
    }
    return ByzantineWorlds.of(options, runs, options.mutation());
  }

  /** Two replicas of the log that both lead. */
  private static ExploredWorld log(HuntOptions options) {
    WorldOptions world = options.world();
    world.checkForLog();
    check(processes(world, 2) == 2, "--algorithm log with --exhaustive needs --processes 2");
    check(
        world.processCrashes(2).isEmpty() && options.faultyProcesses(1) == null,
        "omit --crash-process and --faulty-processes: for --algorithm log, --exhaustive already"
            + " explores every crash");
    @Nullable LogMutation mutation = options.mutation(LogMutation.class);
    check(
        mutation == null || LogRivals.RULES.contains(mutation),
        String.format(
            "with --algorithm log, --exhaustive supports only these values of --mutation: %s. Use"
                + " --runs for other mutations",
            LogRivals.RULES.stream().map(Names::of).collect(Collectors.joining(", "))));
    @Nullable Integer memories =
        world.memories(2) == null ? null : Integer.valueOf(memories(world, 2, 1));
    LogRivals log = LogRivals.smallest(memories, mutation);
    return new ExploredWorld(LogHunt.NAME, 2, log.memories(), 0, true, log::explorer);
  }

  private static ExploredWorld rivals(HuntOptions options, @Nullable Mutation mutation) {
    CrashAlgorithm algorithm = Names.constant(CrashAlgorithm.class, options.world().algorithm());
    int processes = processes(options.world(), 2);
    Set<Integer> crashed = crashed(options, processes);
    int memories = memories(options.world(), processes, algorithm.usesMemories() ? 1 : 0);
    int firstLive =
        IntStream.rangeClosed(1, processes).filter(p -> !crashed.contains(p)).min().orElseThrow();
    Supplier<Explorer> rivals =
        () -> {
          Explorer explorer = Rivals.explorer(algorithm, processes, memories, crashed, mutation);
          return mutation != null && RULES_OF_RESTARTS.contains(mutation)
              ? explorer.restarts(firstLive)
              : explorer;
        };
    return new ExploredWorld(algorithm.commandName(), processes, memories, 0, true, rivals);
  }

  /**
   * The live processes propose {@code a} and {@code b} in turns. With more than two of them, a
   * second round has too many states.
   */
  private static ExploredWorld hybridBenOr(
      HuntOptions options, @Nullable Neighbourhoods given, @Nullable Mutation mutation) {
    int processes = processes(options.world(), given == null ? 2 : given.processes());
    Neighbourhoods graph = given == null ? Neighbourhoods.complete(processes) : given;
    Set<Integer> crashed = crashed(options, processes);
    StringBuilder inputs = new StringBuilder();
    int live = 0;
    for (int p = 1; p <= processes; p++) {
      inputs.append(crashed.contains(p) ? '-' : live++ % 2 == 0 ? 'a' : 'b');
    }
    int rounds = live > 2 ? 1 : 2;
    // In a single round the coin makes no difference.
    String coins = (rounds == 1 ? "=" : "?").repeat(processes);
    // Only this mutation asks for the successor of a memory.
    String troubles =
        inputs.toString().replaceAll(mutation == Mutation.USE_EMPTIED_MEMORIES ? "[^b]" : ".", ".");
    return new ExploredWorld(
        AgreeAlgorithm.Hybrid.NAME + (rounds == 1 ? " (one round)" : " (two rounds)"),
        processes,
        memories(options.world(), processes, processes),
        0,
        () ->
            HybridWorld.explorer(
                graph, inputs.toString(), coins, troubles.replace('b', 'e'), rounds, mutation));
  }

  /** The processes that have crashed before the start. */
  private static Set<Integer> crashed(HuntOptions options, int processes) {
    check(
        options.faultyProcesses(processes - 1) == null,
        "omit --faulty-processes: --exhaustive already explores every crash; to crash process P"
            + " before it starts, use --crash-process P@0");
    Set<Integer> crashed = options.world().processCrashes(processes).keySet();
    check(
        crashed.size() < processes,
        "at least one process must be correct, but these options make all of them faulty");
    return crashed;
  }

  static int processes(WorldOptions world, int otherwise) {
    return atMost(PROCESSES_MAX, world.processes(true), otherwise);
  }

  static int memories(WorldOptions world, int processes, int otherwise) {
    return atMost(MEMORIES_MAX, world.memories(processes), otherwise);
  }

  private static int atMost(int most, @Nullable Integer given, int otherwise) {
    int count = given == null ? otherwise : given;
    check(
        count <= most,
        String.format(
            "--exhaustive supports at most %d processes and %d memories",
            PROCESSES_MAX, MEMORIES_MAX));
    return count;
  }
}
