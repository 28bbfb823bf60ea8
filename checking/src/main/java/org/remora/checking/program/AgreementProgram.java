package org.remora.checking.program;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.RestartedException;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.AgreeReport;
import org.remora.crash.Consensus;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Machine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.testing.Input;
import org.remora.testing.LeaderChange;
import org.remora.testing.Participant;
import org.remora.testing.Plan;
import org.remora.testing.Program;

/**
 * Runs one of Remora's single-decree consensus algorithms as a {@link Program} of the testing kit.
 */
public final class AgreementProgram implements Program {
  private final Function<Plan, AgreeAlgorithm> configured;
  private final @Nullable String mutation;
  private final UnaryOperator<ProcessContext> deception;
  private @Nullable Plan plan;
  private @Nullable AgreeAlgorithm algorithm;

  /** The newest run of each process. */
  private final Map<Integer, ProcessContext> newest = new HashMap<>();

  private final NavigableMap<Integer, Consensus> parts = new TreeMap<>();
  private final NavigableMap<Integer, AgreeReport.Decision> decisions = new TreeMap<>();
  private final List<Value> earlierDecisions = new ArrayList<>();
  private final NavigableSet<Integer> aborted = new TreeSet<>();

  /** The proposals that wait until all processes have joined; null if none has to wait. */
  private @Nullable List<Runnable> waiting;

  /**
   * The program of one run.
   *
   * @param configured the algorithm for a plan, with its settings
   * @param mutation a safety rule to break; null for none
   * @param deception changes how correct processes see the machine
   */
  public AgreementProgram(
      Function<Plan, AgreeAlgorithm> configured,
      @Nullable String mutation,
      UnaryOperator<ProcessContext> deception) {
    this.configured = configured;
    this.mutation = mutation;
    this.deception = deception;
  }

  /** Lets processes propose only once all that can have joined, which is the common case. */
  public AgreementProgram together() {
    waiting = new ArrayList<>();
    return this;
  }

  @Override
  public void define(Plan newPlan, Machine machine) {
    plan = newPlan;
    algorithm = configured.apply(newPlan);
    algorithm.define(machine);
  }

  @Override
  public List<Region> regions(int processes, int memories) {
    return algorithm().regions(processes);
  }

  @Override
  public void start(Participant participant) {
    ProcessContext process = participant.process();
    int self = process.self();
    newest.put(self, process);
    AgreeReport.Decision before = decisions.remove(self);
    if (before != null) {
      earlierDecisions.add(before.value());
    }
    Consensus part =
        algorithm().join(deception.apply(process), omega(process, participant.leaders()), mutation);
    parts.put(self, part);
    Input input = participant.input();
    List<Runnable> proposals = waiting;
    if (proposals != null) {
      proposals.add(() -> propose(part, input));
      if (parts.size() >= joining()) {
        waiting = null;
        proposals.forEach(Runnable::run);
      }
    } else if (input.nanos() == 0) {
      propose(part, input);
    } else {
      // An event of its own: the printed orders of events count it.
      process.execute(() -> process.clock().after(input.nanos(), () -> propose(part, input)));
    }
    var _ =
        part.decision()
            .whenComplete((value, abort) -> {
              if (value == null) {
                // A restarted process owes no decision where it cannot take part.
                if (!(process.earlierRuns() == EarlierRuns.SOME
                    && abort.getCause() instanceof RestartedException)) {
                  aborted.add(self);
                }
                participant.abort().run();
              } else {
                if (process.equals(newest.get(self))) {
                  decisions.put(self, new AgreeReport.Decision(value, process.clock().now()));
                } else {
                  earlierDecisions.add(value);
                }
                participant.decide().accept(value);
              }
            });
  }

  /** How many processes join at the beginning. */
  private long joining() {
    Plan known = Objects.requireNonNull(plan);
    return IntStream.rangeClosed(1, known.processes())
        .filter(
            p -> !known.isByzantine(p) && !known.faults().contains(new Fault.ProcessCrash(p, 0)))
        .count();
  }

  /** For Byzantine processes that run the algorithm and lie. */
  @Override
  public void start(ProcessContext process, Value input, Consumer<Value> decide) {
    Consensus part = algorithm().join(process, omega(process), mutation);
    propose(part, Input.of(input));
    var _ = part.decision().thenAccept(decide);
  }

  private static void propose(Consensus part, Input input) {
    if (!input.value().isBottom()) {
      var _ =
          part instanceof ByzantineConsensus byzantinePart
              ? byzantinePart.propose(input.value(), input.priority())
              : part.propose(input.value());
    }
  }

  /** The Ω of a process, as the plan scripts it. */
  public Omega omega(ProcessContext process) {
    List<List<LeaderChange>> leaders = Objects.requireNonNull(plan).leaders();
    return omega(process, leaders.isEmpty() ? List.of() : leaders.get(process.self() - 1));
  }

  /** An Ω that names process 1 at first, and then follows the changes of a plan. */
  public static Omega omega(ProcessContext process, List<LeaderChange> changes) {
    return ScriptedOmega.start(
        process,
        1,
        changes.stream()
            .map(change -> new ScriptedOmega.Change(change.nanos(), change.leader()))
            .toList());
  }

  /** The algorithm of this run. */
  public AgreeAlgorithm algorithm() {
    return Objects.requireNonNull(algorithm);
  }

  /** The newest part of each process that is not Byzantine. */
  public NavigableMap<Integer, Consensus> parts() {
    return Collections.unmodifiableNavigableMap(parts);
  }

  /** The decision of each process in its newest run. */
  public NavigableMap<Integer, AgreeReport.Decision> decisions() {
    return Collections.unmodifiableNavigableMap(decisions);
  }

  /** The decisions of earlier runs of processes that have restarted. */
  public List<Value> earlierDecisions() {
    return Collections.unmodifiableList(earlierDecisions);
  }

  /** The processes that gave up without a decision, which some algorithms permit. */
  public NavigableSet<Integer> aborted() {
    return Collections.unmodifiableNavigableSet(aborted);
  }
}
