package org.remora.checking;

import java.util.Collections;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.remora.byzantine.Report;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.memory.internal.Names;
import org.remora.testing.run.Decisions;

/**
 * The result of one run of consensus.
 *
 * @param plan the configuration of the run
 * @param decisions the decision of each process, including processes that crashed afterwards
 * @param paths for each process, a report on how it decided (on the fast path or with the backup
 *     algorithm), if the algorithm provides such reports
 * @param crashedProcesses the processes that crashed before the run ended
 * @param crashedMemories the memories that crashed before the run ended
 * @param costs the total costs of all processes
 * @param patience the time-out for a decision, as text, for example {@code 10 s}
 */
public record AgreeReport(
    AgreePlan plan,
    NavigableMap<Integer, Decision> decisions,
    NavigableMap<Integer, Report> paths,
    NavigableSet<Integer> crashedProcesses,
    NavigableSet<Integer> crashedMemories,
    Costs costs,
    String patience) {
  /** Copies the collections. */
  public AgreeReport {
    decisions = Collections.unmodifiableNavigableMap(new TreeMap<>(decisions));
    paths = Collections.unmodifiableNavigableMap(new TreeMap<>(paths));
    crashedProcesses = Collections.unmodifiableNavigableSet(new TreeSet<>(crashedProcesses));
    crashedMemories = Collections.unmodifiableNavigableSet(new TreeSet<>(crashedMemories));
  }

  /**
   * A process's decision.
   *
   * @param value the value
   * @param nanos when the process knew it, in nanoseconds after the start
   */
  public record Decision(Value value, long nanos) {}

  /** Whether no two processes decided differently, the crashed ones included. */
  public boolean agreement() {
    return Decisions.agree(decided());
  }

  /** Whether every decided value was proposed. Always true if a process is Byzantine. */
  public boolean validity() {
    return Decisions.areValid(decided(), plan.proposals(), !plan.byzantine().isEmpty());
  }

  private Stream<Value> decided() {
    return decisions.values().stream().map(Decision::value);
  }

  /** Whether all processes have decided, except crashed and Byzantine ones. */
  public boolean termination() {
    return live().allMatch(decisions::containsKey);
  }

  /** Whether agreement, validity and termination hold. */
  public boolean holds() {
    return agreement() && validity() && termination();
  }

  /** The reason why a live process has not decided; empty if all have. */
  public String reason() {
    if (termination()) {
      return "";
    }
    if (paths.values().stream().anyMatch(p -> p.abort() != null || p.panic() != null)
        && paths.values().stream().allMatch(p -> p.backupDecision().isBottom())) {
      return plan.algorithm().commandName() + " aborted: " + panics();
    }
    String broken =
        plan.algorithm()
            .brokenBound(plan.processes(), plan.memories(), crashedProcesses, crashedMemories);
    if (!broken.isEmpty()) {
      return broken;
    }
    if (live().allMatch(p -> plan.proposal(p).isBottom())) {
      return "every proposer failed before its value reached another process";
    }
    return "no decision within " + patience;
  }

  /** Why processes left the fast path, each reason once. */
  private String panics() {
    return paths.values().stream()
        .map(Report::panic)
        .filter(Objects::nonNull)
        .map(Names::of)
        .distinct()
        .collect(Collectors.joining(", "));
  }

  /** The nanoseconds from the start to the first decision; there must be one. */
  public long firstNanos() {
    return decisions.values().stream().mapToLong(Decision::nanos).min().orElseThrow();
  }

  /** The nanoseconds from the start to the last decision; there must be one. */
  public long lastNanos() {
    return decisions.values().stream().mapToLong(Decision::nanos).max().orElseThrow();
  }

  /** The processes that are neither crashed nor Byzantine. */
  IntStream live() {
    return IntStream.rangeClosed(1, plan.processes())
        .filter(p -> !crashedProcesses.contains(p) && !plan.byzantine().containsKey(p));
  }
}
