package org.remora.checking;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.Report;
import org.remora.checking.program.AgreementProgram;
import org.remora.crash.Consensus;
import org.remora.memory.Costs;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.sim.SimulationException;
import org.remora.testing.Input;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.run.Decisions;

/**
 * The result of one simulated run of one of Remora's algorithms. It includes the properties that
 * the run has violated.
 */
public final class Execution {
  /** The longest wait for the reports of live processes, in events. */
  private static final long TELLING_EVENTS_MAX = 20_000;

  private final Plan plan;
  private final List<Input> inputs;
  private final AgreementProgram program;
  private final NavigableMap<Integer, Report> reports = new TreeMap<>();
  private final SimWorld.End end;
  private final long events;
  private final double delays;
  private final Costs costs;
  private String failure = "";

  /** Like {@link #of(Run)}, with another limit for the wait. */
  Execution(Run run, long tellingEventsMax) {
    plan = run.plan();
    inputs = run.inputs();
    program = (AgreementProgram) run.program();
    end = run.end();
    events = run.world().events();
    delays = run.world().delays();
    costs = run.world().costs();
    Throwable thrown = run.thrown();
    if (thrown == null) {
      ask(run.world(), tellingEventsMax);
    } else {
      fail(thrown);
    }
  }

  /**
   * How to run plans.
   *
   * @param mutation a safety rule to break; null for none
   * @param enforcement whether memories enforce permissions
   * @param eventsMax the number of events after which the run is given up
   */
  public record Mode(
      @Nullable String mutation, RegionTable.Enforcement enforcement, long eventsMax) {}

  /**
   * Runs an algorithm with settings of its own, instead of those in the plan.
   *
   * @param eventsMax the number of events after which the run is given up
   */
  public static Execution of(AgreeAlgorithm algorithm, Plan plan, long eventsMax) {
    return of(
        Trial.of(() -> new AgreementProgram(any -> algorithm, null, UnaryOperator.identity()))
            .eventsMax(eventsMax)
            .run(plan));
  }

  /** The result of a run. Lets it go on until all live processes have reported. */
  static Execution of(Run run) {
    return new Execution(run, TELLING_EVENTS_MAX);
  }

  private void fail(Throwable thrown) {
    failure = "a process failed: " + thrown;
  }

  /** Collects the reports of all live processes. */
  private void ask(SimWorld world, long eventsMax) {
    int asked = 0;
    for (Map.Entry<Integer, Consensus> part : program.parts().entrySet()) {
      if (part.getValue() instanceof ByzantineConsensus told
          && !world.process(part.getKey()).crashed()) {
        asked++;
        var _ = told.report().thenAccept(report -> reports.put(part.getKey(), report));
      }
    }
    int expected = asked;
    try {
      world.run(() -> reports.size() == expected, eventsMax);
    } catch (SimulationException e) {
      fail(e.getCause() == null ? e : e.getCause());
    }
  }

  /**
   * The decisions of all processes that are not Byzantine, including those that crashed afterwards.
   * Of a process that restarted it is that of the newest run.
   */
  public Map<Integer, Value> decisions() {
    NavigableMap<Integer, Value> decisions = new TreeMap<>();
    program.decisions().forEach((process, decision) -> decisions.put(process, decision.value()));
    return decisions;
  }

  private Stream<Value> allDecisions() {
    return Stream.concat(decisions().values().stream(), program.earlierDecisions().stream());
  }

  /** The reports of the live processes, for algorithms that tolerate Byzantine faults. */
  public Map<Integer, Report> reports() {
    return Collections.unmodifiableMap(reports);
  }

  /** The number of processes that aborted without a decision, which some algorithms permit. */
  int aborts() {
    return program.aborted().size();
  }

  /** Why the run ended. */
  public SimWorld.End end() {
    return end;
  }

  /** How many events happened until the end. */
  public long events() {
    return events;
  }

  /** How many delays the run took. */
  public double delays() {
    return delays;
  }

  /** The total costs of all processes. */
  public Costs costs() {
    return costs;
  }

  /** The exception that a process threw; empty if none did. */
  String failure() {
    return failure;
  }

  /**
   * Whether all decisions are equal, on every path, including those of processes that crashed.
   * Byzantine processes do not count.
   */
  public boolean agreement() {
    Stream<Value> onAnyPath =
        reports.values().stream()
            .flatMap(report -> Stream.of(report.fastDecision(), report.backupDecision()))
            .filter(value -> !value.isBottom());
    return Decisions.agree(Stream.concat(allDecisions(), onAnyPath));
  }

  /** Whether every decision was proposed. Always true if a process is Byzantine. */
  public boolean validity() {
    List<Value> proposed = inputs.stream().map(Input::value).toList();
    return Decisions.areValid(allDecisions(), proposed, !plan.byzantine().isEmpty());
  }

  /**
   * Whether the decision is among the f + 1 proposals of highest priority. Applies only to
   * algorithms that prefer priorities, and without Byzantine processes.
   */
  boolean preference() {
    if (!(program.algorithm() instanceof AgreeAlgorithm.Byzantine byzantine)
        || !byzantine.prefersPriority()
        || !plan.byzantine().isEmpty()) {
      return true;
    }
    return decisions().values().stream()
        .allMatch(value -> {
          int priority =
              inputs.stream()
                  .filter(each -> each.value().equals(value))
                  .mapToInt(Input::priority)
                  .max()
                  .orElse(Integer.MAX_VALUE);
          return inputs.stream().filter(q -> q.priority() > priority).count()
              <= byzantine.instance().faults();
        });
  }

  /** Whether no correct process was found guilty. */
  boolean justice() {
    return reports.values().stream()
        .flatMap(report -> report.findings().stream())
        .allMatch(finding -> plan.isByzantine(finding.process()));
  }

  /** Whether every live process has decided, or aborted if the algorithm permits that. */
  public boolean termination() {
    boolean mayAbort =
        program.algorithm() instanceof AgreeAlgorithm.Byzantine byzantine
            && !byzantine.algorithm().decidesAlways();
    return end == SimWorld.End.DONE && (mayAbort || program.aborted().isEmpty());
  }

  private String earlierText() {
    return program.earlierDecisions().isEmpty()
        ? ""
        : ", before a restart " + program.earlierDecisions();
  }

  /** The safety violations of the execution; empty if there are none. */
  String unsafe() {
    List<String> violations = new ArrayList<>();
    if (!failure.isEmpty()) {
      return failure;
    }
    if (!agreement()) {
      violations.add("disagreement " + decisions() + earlierText());
    }
    if (!validity()) {
      violations.add("invalid decision " + decisions());
    }
    if (!preference()) {
      violations.add(
          "the decision is not among the f + 1 proposals of highest priority, where f is the"
              + " number of tolerated faults; the processes decided "
              + decisions());
    }
    if (!justice()) {
      violations.add("a process wrongly reported a correct process as Byzantine: " + reports);
    }
    return String.join(" ", violations);
  }

  /** The violations of the execution, including a missing decision; empty if there are none. */
  public String violation() {
    String unsafe = unsafe();
    return termination() || !failure.isEmpty()
        ? unsafe
        : (unsafe + " no termination (" + end + "), decided " + decisions()).strip();
  }
}
