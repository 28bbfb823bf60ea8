package org.remora.apps.agreement;

import static org.remora.apps.agreement.WorldOptions.check;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.OptionParser;
import org.remora.apps.common.RangeConverter;
import org.remora.checking.AgreeBehaviour;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.checking.LogHunt;
import org.remora.checking.byzantine.Mutation;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.RegionTable;
import org.remora.memory.internal.Names;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * The options of {@code remora check} that constrain its random executions: the algorithm, the
 * numbers of processes and memories, and the faults.
 */
final class HuntOptions {

  private static final int ADVERSARIAL_MAX = 1_000_000;

  @Spec private CommandSpec spec;

  @Mixin private WorldOptions world;

  @Option(
      names = "--faulty-processes",
      paramLabel = "F",
      description =
          "Exactly F processes fail; the seed determines which and how. They crash, or are"
              + " Byzantine if the algorithm tolerates that. By default F is random, up to the"
              + " most that the algorithm tolerates. If you give another fault option, such as"
              + " --faulty-memories, the default is 0.")
  private @Nullable Integer faultyProcesses;

  @Option(
      names = "--faulty-memories",
      paramLabel = "F",
      description =
          "Exactly F memories crash; the seed determines which and when. By default F is random,"
              + " up to the most that the algorithm tolerates. If you give another fault option,"
              + " such as --faulty-processes, the default is 0.")
  private @Nullable Integer faultyMemories;

  @Option(
      names = "--adversarial",
      paramLabel = "E",
      description =
          "An adversary chooses the order of the first E events. Later events happen in order of"
              + " simulated time. By default E is random, and depends on the seed.",
      converter = AdversarialConverter.class)
  private @Nullable Integer adversarial;

  @Option(
      names = "--events",
      paramLabel = "N",
      description =
          "Stops an execution after N events and counts it as undecided. The default is far more"
              + " events than any decision needs.",
      converter = RangeConverter.Positive.class)
  private @Nullable Integer events;

  @Option(
      names = "--mutation",
      paramLabel = "NAME",
      description =
          "Breaks a safety rule of the algorithm, to test that 'remora check' finds a violation."
              + " Examples: skip-phase-1 for crash faults, panic-without-revoking for Byzantine"
              + " faults. An unknown name prints the valid ones.")
  private @Nullable String mutation;

  @Option(
      names = "--ignore-permissions",
      description =
          "Turns off the permission checks of the memories, to show that the algorithms need"
              + " them. With shared registers but no permissions, no algorithm can decide safely"
              + " in one round trip.")
  private boolean ignorePermissions;

  /** Parses options such as {@code --algorithm paxos --faulty-processes 1}. */
  static HuntOptions parse(List<String> words) {
    return OptionParser.parse(new HuntOptions(), words);
  }

  WorldOptions world() {
    return world;
  }

  boolean ignoresPermissions() {
    return ignorePermissions;
  }

  /** The rule to break; null for none. */
  @Nullable String mutation() {
    if (mutation == null) {
      return null;
    }
    List<String> known = world.isLog() ? LogHunt.mutations() : world.smallest().mutations();
    check(
        known.contains(mutation),
        "unknown mutation " + mutation + "; known: " + String.join(", ", known));
    check(!ignorePermissions, "--ignore-permissions cannot be combined with --mutation");
    return mutation;
  }

  /** The same as a constant of the algorithm's mutations. */
  <E extends Enum<E>> @Nullable E mutation(Class<E> type) {
    String name = mutation();
    return name == null ? null : Names.constant(type, name);
  }

  /** The number of faulty processes, if it is given. */
  @Nullable Integer faultyProcesses(int most) {
    return count("--faulty-processes", faultyProcesses, most);
  }

  /** The given options that do not apply to {@code --exhaustive}. */
  List<String> beyondExploration() {
    List<String> given = new ArrayList<>(world.beyondSize());
    given.addAll(OptionParser.given(spec, "--faulty-memories", "--adversarial", "--events"));
    return given;
  }

  /** The random executions that the options describe. */
  Hunt hunt() {
    String algorithm = world.algorithm();
    @Nullable String broken = mutation();
    @Nullable Neighbourhoods graph = world.graph(true);
    @Nullable Integer processes =
        graph == null ? world.processes(true) : Integer.valueOf(graph.processes());
    int processCount = processes == null ? 0 : processes;
    @Nullable Integer memories =
        world.isHybrid() && processes == null ? null : world.memories(processCount);
    int memoryCount = memories == null ? 0 : memories;
    NavigableMap<Integer, AgreeBehaviour> byzantine =
        processes == null ? new TreeMap<>() : world.byzantine(processCount);
    NavigableMap<Integer, Long> processCrashes =
        processes == null ? new TreeMap<>() : world.processCrashes(processCount);
    NavigableMap<Integer, Long> memoryCrashes =
        memories == null ? new TreeMap<>() : world.memoryCrashes(memoryCount);
    checkFaults(
        processes,
        memories,
        !byzantine.isEmpty() || !processCrashes.isEmpty() || !memoryCrashes.isEmpty());
    check(
        processes == null || byzantine.size() + processCrashes.size() < processCount,
        "at least one process must be correct, but these options make all of them faulty");
    boolean kept = (broken == null && !ignorePermissions) || Hunt.isOfTermination(broken);
    return new Hunt(
        algorithm,
        new Given(
            processes,
            memories,
            faultyProcesses(processCount - 1),
            count("--faulty-memories", faultyMemories, memoryCount),
            adversarial,
            world.latency(),
            world.proposals(processCount, world.smallest().valueBytes()),
            world.priorities(processCount),
            byzantine,
            processCrashes,
            memoryCrashes,
            graph,
            world.objects(),
            world.sharedCoin(),
            Names.of(Mutation.TOO_FEW_PROCESSES).equals(broken)),
        new Execution.Mode(
            broken,
            ignorePermissions ? RegionTable.Enforcement.IGNORED : RegionTable.Enforcement.ENFORCED,
            events == null ? Hunt.eventsMax(algorithm, !kept) : events));
  }

  /** Checks that the options about faults fit together; {@code fixed}: single faults are given. */
  private void checkFaults(@Nullable Integer processes, @Nullable Integer memories, boolean fixed) {
    need(
        "--processes",
        processes,
        "--byzantine",
        "--crash-process",
        "--propose",
        "--priorities",
        "--faulty-processes");
    need("--memories", memories, "--crash-memory", "--faulty-memories");
    check(
        !fixed || (faultyProcesses == null && faultyMemories == null),
        "--faulty-processes and --faulty-memories choose the faults at random,"
            + " so these options cannot be combined with"
            + " --byzantine, --crash-process or --crash-memory");
  }

  /** Checks that a size is given if the options that refer to it are. */
  private void need(String size, @Nullable Integer count, String... options) {
    List<String> given = OptionParser.given(spec, options);
    check(
        count != null || given.isEmpty(),
        String.join(", ", given) + (given.size() == 1 ? " needs " : " need ") + size);
  }

  /** The random executions of the replicated log that the options describe. */
  LogHunt log() {
    @Nullable LogMutation broken = mutation(LogMutation.class);
    world.checkForLog();
    @Nullable Integer processes = world.processes(true);
    @Nullable Integer memories = world.memories(0);
    int processCount = processes == null ? 0 : processes;
    int memoryCount = memories == null ? 0 : memories;
    NavigableMap<Integer, Long> processCrashes =
        processes == null ? new TreeMap<>() : world.processCrashes(processCount);
    NavigableMap<Integer, Long> memoryCrashes =
        memories == null ? new TreeMap<>() : world.memoryCrashes(memoryCount);
    checkFaults(processes, memories, !processCrashes.isEmpty() || !memoryCrashes.isEmpty());
    check(
        processes == null || processCrashes.size() < processCount,
        "--crash-process crashes every replica; leave at least one running");
    return new LogHunt(
        Given.ofLog(
            processes,
            memories,
            faultyProcesses(processCount - 1),
            count("--faulty-memories", faultyMemories, memoryCount),
            adversarial,
            world.latency(),
            processCrashes,
            memoryCrashes),
        broken,
        ignorePermissions ? RegionTable.Enforcement.IGNORED : RegionTable.Enforcement.ENFORCED,
        events == null ? 0 : events);
  }

  private static @Nullable Integer count(String option, @Nullable Integer given, int max) {
    return given == null ? null : Integer.valueOf(RangeConverter.within(option, given, 0, max));
  }

  static final class AdversarialConverter extends RangeConverter {
    AdversarialConverter() {
      super(0, ADVERSARIAL_MAX);
    }
  }
}
