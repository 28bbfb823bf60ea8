package org.remora.checking;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.sim.explore.Report;

/**
 * The measured fault tolerance and costs of one consensus algorithm. Fault tolerance is measured by
 * simulating runs with more and more faults, until a run violates safety or does not terminate.
 *
 * <p>The runs have 2 to 5 processes, and 1 to 5 memories (Byzantine: 1 to 4). A bound is the
 * formula s ≥ k·f + 1 that gives exactly the survived number at every size; if there is none, the
 * numbers are listed. Both bounds are then tested together, with 5 processes. A run is stuck if it
 * has no decision after ten times the events of the longest run with fewer faults.
 *
 * <p>Delays are measured with 1, 3 and 5 memories. For Hybrid Ben-Or all processes then propose the
 * same value, and its bounds are those of a complete graph.
 *
 * @param claim the claimed values that the measured values are compared with
 * @param processes how many of n processes may fail. The failures are Byzantine if the claim is
 *     about Byzantine faults, and crashes otherwise
 * @param memories how many of m memories may crash; null if the algorithm uses none
 * @param agents how many processes and memories may crash in total, in any combination; null unless
 *     the algorithm has one common bound for processes and memories
 * @param byzantine the result of testing a crash-only algorithm beyond its claim: whether it
 *     survives one Byzantine process that lies about the decision. Null for a Byzantine algorithm,
 *     whose limit is in {@link #processes()}
 * @param both a summary of runs in which processes and memories fail together, each in the largest
 *     number that was measured above. The summary has the command that repeats the runs. Null if
 *     one of these runs violated safety or did not terminate, or if the algorithm has no separate
 *     bounds for processes and memories
 * @param forced the result of weakening the algorithm so that its quorums are exactly half: a run
 *     in which processes then disagree. This run shows that the algorithm needs a majority. Null if
 *     the algorithm has no such variant, or if no such run was found
 * @param common the reports of runs without faults, with their costs, for systems of several sizes
 * @param explored the result of trying all executions with two processes and at most one memory;
 *     null if that is not done for this algorithm
 */
public record Measurement(
    Claim claim,
    Bound processes,
    @Nullable Bound memories,
    @Nullable Bound agents,
    @Nullable Bound byzantine,
    @Nullable Evidence both,
    @Nullable Evidence forced,
    List<Laboratory.Agreed> common,
    @Nullable Report explored) {
  /** The number of processes that the fields of a row are about. */
  public static final int PROCESSES = 3;

  /** The number of memories that the fields of a row are about. */
  public static final int MEMORIES = 3;

  private static final int[] PROCESS_COUNTS = {2, 3, 4, 5};
  private static final int[] MEMORY_COUNTS = {1, 2, 3, 4, 5};
  private static final int[] MEMORY_COUNTS_OF_BYZANTINE = {1, 2, 3, 4};
  private static final int[][] AGENT_COUNTS = {{1, 2}, {2, 1}, {2, 2}, {3, 2}, {3, 3}, {4, 3}};

  /** Copies the collections. */
  public Measurement {
    common = List.copyOf(common);
  }

  /** Measures one algorithm. */
  public static Measurement of(Claim claim, Laboratory lab) {
    Measuring measuring = new Measuring(claim, lab);
    Bound processes = measuring.processes();
    Bound memories = claim.usesMemories() ? measuring.memories() : null;
    return new Measurement(
        claim,
        processes,
        memories,
        claim.mixesAgents() ? measuring.agents() : null,
        claim.byzantine() ? null : measuring.liars(),
        measuring.both(processes, memories),
        measuring.forced(),
        measuring.common(),
        measuring.explored());
  }

  /** The fewest delays until a decision in the common case, over all sizes. */
  public double delaysMin() {
    return common.stream().mapToDouble(Laboratory.Agreed::delays).min().orElse(Double.NaN);
  }

  /** The most delays until a decision in the common case, over all sizes. */
  public double delaysMax() {
    return common.stream().mapToDouble(Laboratory.Agreed::delays).max().orElse(Double.NaN);
  }

  /** Whether the measurements match the claim. */
  public boolean holds() {
    boolean bothAtOnce = memories == null || claim.mixesAgents() || claim.isOverGraph();
    return (claim.mixesAgents() || processes.keeps(claim.processFactor()))
        && (memories == null || claim.mixesAgents() || memories.keeps(claim.memoryFactor()))
        && (agents == null || agents.keeps(claim.processFactor()))
        && (bothAtOnce || both != null)
        && common.stream().allMatch(agreed -> agreed.report().holds())
        && delaysMin() == claim.delays()
        && (explored == null || (explored.exhausted() && explored.violation().isEmpty()));
  }

  /** The evidence for all cells. */
  public List<Evidence> evidence() {
    List<Evidence> all = new ArrayList<>();
    common.forEach(agreed -> all.add(agreed.evidence()));
    Stream.of(processes, memories, agents, byzantine)
        .filter(Objects::nonNull)
        .flatMap(bound -> bound.points().stream())
        .forEach(point -> all.addAll(point.evidence()));
    Stream.of(both, forced).filter(Objects::nonNull).forEach(all::add);
    if (explored != null) {
      all.add(
          new Evidence(
              String.format("every execution, %,d states", explored.states()),
              Evidence.words("check --algorithm " + claim.algorithm() + " --exhaustive"),
              true));
    }
    return all;
  }

  /** The measurement of one algorithm. */
  private record Measuring(Claim claim, Laboratory lab) {
    private String check() {
      return "check --algorithm " + claim.algorithm();
    }

    private String check(int processes, int memories) {
      return check() + world(processes, memories);
    }

    private int runs() {
      return lab.runs(claim.byzantine());
    }

    /**
     * The options for this number of processes and memories. Over a graph, all processes share
     * memory with each other.
     */
    private String world(int processes, int memories) {
      return claim.isOverGraph()
          ? " --processes " + processes + " --degree " + (processes - 1)
          : " --processes " + processes + " --memories " + memories;
    }

    private int memoriesOf(int processes) {
      return !claim.usesMemories() ? 0 : claim.isOverGraph() ? processes : MEMORIES;
    }

    Bound processes() {
      return new Bound(
          "n",
          "f",
          counts(PROCESS_COUNTS)
              .map(n -> lab.raise("n = " + n, n, n - 1, runs(), f -> faulty(n, f)))
              .toList());
    }

    /** Against PBFT also the two attacks that set its bound, which a few random runs may miss. */
    private List<String> faulty(int n, int f) {
      String world = check(n, memoriesOf(n));
      List<String> lines = new ArrayList<>(List.of(world + " --faulty-processes " + f));
      if (claim.byzantine() && !claim.usesMemories() && f > 0) {
        for (String liar : List.of("equivocate", "silent")) {
          lines.add(
              world
                  + " --adversarial 0 --latency constant"
                  + IntStream.rangeClosed(1, f)
                      .mapToObj(p -> " --byzantine " + p + ":" + liar)
                      .collect(Collectors.joining()));
        }
      }
      return lines;
    }

    Bound memories() {
      int[] counts =
          claim.isOverGraph()
              ? PROCESS_COUNTS
              : claim.byzantine() ? MEMORY_COUNTS_OF_BYZANTINE : MEMORY_COUNTS;
      return new Bound("m", "f", counts(counts).map(this::memories).toList());
    }

    private Bound.Point memories(int m) {
      String world = check(claim.isOverGraph() ? m : PROCESSES, m);
      return lab.raise("m = " + m, m, m, runs(), f -> List.of(world + " --faulty-memories " + f));
    }

    /** Tries every combination of crashes that leaves a process. */
    Bound agents() {
      List<Bound.Point> points = new ArrayList<>();
      for (int[] counts : AGENT_COUNTS) {
        int n = counts[0];
        int m = counts[1];
        String world = check(n, m);
        Laboratory.Lines mixtures =
            f ->
                IntStream.rangeClosed(Math.max(0, f - m), Math.min(f, n - 1))
                    .mapToObj(
                        p -> world + " --faulty-processes " + p + " --faulty-memories " + (f - p))
                    .toList();
        points.add(
            lab.raise(String.format("n = %d, m = %d", n, m), n + m, n - 1 + m, runs(), mixtures));
      }
      return new Bound("n+m", "f", points);
    }

    /** Measures whether the algorithm survives one process that lies about the decision. */
    Bound liars() {
      return new Bound(
          "n", "f", counts(PROCESS_COUNTS).filter(n -> n > 2).map(this::liars).toList());
    }

    private Bound.Point liars(int n) {
      String world = check(n, memoriesOf(n));
      Laboratory.Lines lines =
          f -> List.of(world + (f == 0 ? " --faulty-processes 0" : " --byzantine " + n + ":liar"));
      return lab.raise("n = " + n + ", Byzantine", n, 1, runs(), lines);
    }

    /** Lets as many processes and memories fail at once as each bound permits. */
    @Nullable Evidence both(Bound processes, @Nullable Bound memories) {
      if (memories == null || claim.mixesAgents() || claim.isOverGraph()) {
        return null;
      }
      int n = PROCESS_COUNTS[PROCESS_COUNTS.length - 1];
      Bound.Point ofProcesses = processes.at(n);
      Bound.Point ofMemories = memories.at(MEMORIES);
      int f = ofProcesses == null ? 0 : Math.max(0, ofProcesses.survived());
      int g = ofMemories == null ? 0 : Math.max(0, ofMemories.survived());
      return lab.survives(
          check(n, MEMORIES) + String.format(" --faulty-processes %d --faulty-memories %d", f, g),
          runs(),
          String.format("%d of %d processes and %d of %d memories fail", f, n, g, MEMORIES));
    }

    @Nullable Evidence forced() {
      if (claim.isOverGraph()) {
        return forced(" --processes 4", "decide-on-half", "|N[S]| = n/2");
      } else if (claim.byzantine()) {
        // There is no such bound if one correct process is enough, or a third may lie.
        return claim.processFactor() != 2
            ? null
            : forced(" --processes 2 --memories 1", "too-few-processes", "n = 2f");
      } else if (!claim.usesMemories()) {
        return forced(" --processes 2 --memories 0", "decide-on-minority", "n = 2f");
      }
      return forced(
          " --processes 2 --memories 2",
          "decide-on-minority",
          claim.mixesAgents() ? "n+m = 2f" : "m = 2f");
    }

    private @Nullable Evidence forced(String size, String mutation, String beyond) {
      return lab.breaks(
          check() + size + " --mutation " + mutation,
          beyond + " and with quorums deliberately reduced from a majority to exactly half");
    }

    List<Laboratory.Agreed> common() {
      List<Laboratory.Agreed> all = new ArrayList<>();
      String agree = "agree --algorithm " + claim.algorithm();
      if (claim.isOverGraph()) {
        for (int n : PROCESS_COUNTS) {
          all.add(lab.agree(agree + " --processes " + n + " --propose " + Laboratory.unanimous(n)));
        }
        return all;
      }
      for (int n : claim.processFactor() > 2 ? new int[] {4, 5, 6, 7} : PROCESS_COUNTS) {
        int[] memories = claim.usesMemories() ? new int[] {1, MEMORIES, 5} : new int[] {0};
        for (int m : memories) {
          all.add(lab.agree(agree + world(n, m)));
        }
      }
      return all;
    }

    @Nullable Report explored() {
      return !claim.isOverGraph()
              && AgreeAlgorithm.led(claim.algorithm(), 2) instanceof AgreeAlgorithm.Crash crash
          ? Rivals.explorer(crash.algorithm(), 2, crash.usesMemories() ? 1 : 0, null).run()
          : null;
    }

    private Stream<Integer> counts(int[] all) {
      return IntStream.of(all).boxed().toList().parallelStream();
    }
  }
}
