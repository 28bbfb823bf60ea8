package org.remora.checking;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.checking.byzantine.Mutation;
import org.remora.checking.plan.AgreementPlans;
import org.remora.checking.program.AgreementProgram;
import org.remora.memory.ProcessContext;
import org.remora.memory.RegionTable;
import org.remora.memory.internal.Names;
import org.remora.sim.TraceEvent;
import org.remora.testing.Behaviour;
import org.remora.testing.Behaviours;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Requirement;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * A random search for an execution in which a consensus algorithm violates one of its properties,
 * such as agreement. It runs one random execution per seed. The caller may fix some settings of the
 * executions, such as the number of processes. The rest are chosen at random.
 *
 * @param algorithm the name of the algorithm
 * @param given the fixed settings
 * @param mode the options for all executions: a safety rule to break on purpose, whether memories
 *     enforce permissions, and the limit on events
 */
public record Hunt(String algorithm, Given given, Execution.Mode mode) implements RandomRuns {
  private static final long EVENTS_MAX = 200_000;
  private static final long EVENTS_MAX_OF_MUTANTS = 3_000;
  private static final long HYBRID_EVENTS_MAX = 100_000_000;
  private static final long BYZANTINE_EVENTS_MAX = 3_000_000;
  private static final long BYZANTINE_EVENTS_MAX_OF_MUTANTS = 40_000;

  private static final int SHRINK_RUNS_MAX = 4_000;

  /** They take a few seconds. */
  private static final long SHRINK_EVENTS_MAX = 20_000_000;

  private static final Requirement SAFETY =
      Requirement.of(
          "safety",
          run -> {
            String unsafe = Execution.of(run).unsafe();
            return unsafe.isEmpty() ? null : unsafe;
          });

  private static final Requirement TERMINATION =
      Requirement.of(
          "termination",
          run -> {
            Execution execution = Execution.of(run);
            return execution.termination() ? null : execution.violation();
          });

  /** Smallest and largest batch of seeds between two checks for a failure. */
  static final int CHUNK_MIN = 4;

  static final int CHUNK_MAX = 256;

  /**
   * A seed that fails.
   *
   * @param seed the seed
   * @param property a description of the violation
   */
  public record Failure(long seed, String property) {}

  /**
   * The results of consecutive seeds.
   *
   * @param runs the number of runs
   * @param decided the number of runs with a decision at every process that had to decide
   * @param aborted the number of runs in which a process aborted without a decision, as some
   *     algorithms permit
   * @param eventsMax the largest number of events in a run that did not fail
   * @param failure the first failure
   * @param excuses the excused runs of the crash log; {@link Excuses#NONE} for other algorithms
   */
  public record Sample(
      long runs,
      long decided,
      long aborted,
      long eventsMax,
      Optional<Failure> failure,
      Excuses excuses) {
    static final Sample NONE = new Sample(0, 0, 0, 0, Optional.empty());

    /** Results without excused runs. */
    public Sample(
        long runs, long decided, long aborted, long eventsMax, Optional<Failure> failure) {
      this(runs, decided, aborted, eventsMax, failure, Excuses.NONE);
    }

    /** Adds the results of later seeds. */
    public Sample plus(Sample later) {
      return new Sample(
          runs + later.runs,
          decided + later.decided,
          aborted + later.aborted,
          Math.max(eventsMax, later.eventsMax),
          failure.isPresent() ? failure : later.failure,
          excuses.plus(later.excuses));
    }
  }

  /** The number of events after which a run is given up, since a mutant may never decide. */
  public static long eventsMax(String algorithm, boolean mutant) {
    if (algorithm.equals(AgreeAlgorithm.Hybrid.NAME)) {
      return mutant ? EVENTS_MAX_OF_MUTANTS : HYBRID_EVENTS_MAX;
    }
    boolean byzantine = AgreeAlgorithm.isByzantine(algorithm);
    return mutant
        ? byzantine ? BYZANTINE_EVENTS_MAX_OF_MUTANTS : EVENTS_MAX_OF_MUTANTS
        : byzantine ? BYZANTINE_EVENTS_MAX : EVENTS_MAX;
  }

  /** Random executions of an algorithm, with nothing given. */
  public static Hunt of(String algorithm) {
    return new Hunt(
        algorithm,
        Given.nothing(),
        new Execution.Mode(null, RegionTable.Enforcement.ENFORCED, eventsMax(algorithm, false)));
  }

  /** This hunt with other fixed settings. */
  public Hunt with(Given other) {
    return new Hunt(algorithm, other, mode);
  }

  /** This hunt with a broken safety rule. */
  public Hunt breaking(Enum<?> mutation) {
    return broken(Names.of(mutation), mode.enforcement());
  }

  /** This hunt over memories that ignore permissions. */
  public Hunt ignoringPermissions() {
    return broken(mode.mutation(), RegionTable.Enforcement.IGNORED);
  }

  /** This hunt with the low limit on events for broken algorithms, which may never decide. */
  public Hunt givingUpEarly() {
    return broken(mode.mutation(), mode.enforcement());
  }

  private Hunt broken(@Nullable String mutation, RegionTable.Enforcement enforcement) {
    return new Hunt(
        algorithm, given, new Execution.Mode(mutation, enforcement, eventsMax(algorithm, true)));
  }

  @Override
  public @Nullable String mutation() {
    return mode.mutation();
  }

  @Override
  public Plan parse(String line) {
    return PlanLine.parse(this, line);
  }

  @Override
  public String violation(Plan plan) {
    return violation(run(plan));
  }

  @Override
  public void trace(Plan plan, Consumer<TraceEvent> events) {
    var _ = run(plan, events);
  }

  @Override
  public Plan plan(long seed) {
    return AgreementPlans.plan(algorithm, seed, given);
  }

  /**
   * The algorithm as a trial of the testing kit, in this hunt's mode. Its worlds have the size of
   * {@code plan}, with any faults, so that it can shrink this plan.
   */
  public Trial trial(Plan plan) {
    List<Behaviour> behaviours = new ArrayList<>(AgreeAlgorithm.smallest(algorithm).behaviours());
    if (plan.byzantine().values().stream().anyMatch(Behaviours.colluding()::contains)) {
      behaviours.addAll(Behaviours.colluding());
    }
    return running(UnaryOperator.identity())
        .worlds(Worlds.around(plan, behaviours))
        .settings(AgreeAlgorithm.settings(algorithm));
  }

  /** The settings that running a plan needs. Parsing and shrinking need more. */
  private Trial running(UnaryOperator<ProcessContext> deception) {
    Trial trial =
        Trial.of(() ->
                new AgreementProgram(
                    plan -> AgreeAlgorithm.of(algorithm, plan), mode.mutation(), deception))
            .enforcement(mode.enforcement())
            .eventsMax(mode.eventsMax());
    return judgesTermination() ? trial.require(SAFETY, TERMINATION) : trial.require(SAFETY);
  }

  /** Runs a plan in this hunt's mode. */
  public Execution run(Plan plan) {
    return Execution.of(running(UnaryOperator.identity()).run(plan));
  }

  /** Runs a plan in this hunt's mode, and reports its events. */
  public Execution run(Plan plan, Consumer<TraceEvent> trace) {
    return Execution.of(running(UnaryOperator.identity()).run(plan, trace));
  }

  /** Runs a plan in which {@code deception} changes how processes see the machine. */
  public Execution deceive(Plan plan, UnaryOperator<ProcessContext> deception) {
    return Execution.of(running(deception).run(plan));
  }

  @Override
  public Plan shrink(Plan failing) {
    return counterexample(failing).map(found -> found.shrunk().plan()).orElse(failing);
  }

  /** The violation of a plan; empty if there is none. */
  Optional<Counterexample> counterexample(Plan plan) {
    return trial(plan)
        .shrinkRunsMax(SHRINK_RUNS_MAX)
        .shrinkEventsMax(SHRINK_EVENTS_MAX)
        .counterexample(plan);
  }

  /**
   * The violations of an execution; empty if there are none. If a rule is broken on purpose, only
   * safety violations count, unless the rule is one for termination.
   */
  public String violation(Execution execution) {
    return judgesTermination() ? execution.violation() : execution.unsafe();
  }

  private boolean judgesTermination() {
    boolean kept =
        mode.mutation() == null && mode.enforcement() == RegionTable.Enforcement.ENFORCED;
    return kept || isOfTermination(mode.mutation());
  }

  /** Whether breaking a rule makes processes wait for ever rather than disagree. */
  public static boolean isOfTermination(@Nullable String mutation) {
    return Names.of(Mutation.STOP_SERVING).equals(mutation);
  }

  /** Runs {@code count} seeds from {@code first} on, on all cores, or until one fails. */
  public Sample sample(long first, long count) {
    return sample(first, count, seed -> {});
  }

  @Override
  public Trial.Result collude(long seed, long runs, LongConsumer progress) {
    if (!AgreeAlgorithm.isByzantine(algorithm)) {
      return RandomRuns.super.collude(seed, runs, progress);
    }
    return running(UnaryOperator.identity())
        .attack(seed, runs, each -> AgreementPlans.colluding(algorithm, each, given), progress);
  }

  @Override
  public Sample one(long seed) {
    return one(seed, seen -> {});
  }

  @Override
  public Sample one(long seed, Consumer<Trial.Seen> seen) {
    Run run = running(UnaryOperator.identity()).run(plan(seed));
    Execution execution = Execution.of(run);
    seen.accept(run.seen());
    String violation = violation(execution);
    boolean holds = violation.isEmpty();
    boolean decided = holds && execution.termination() && execution.aborts() == 0;
    return new Sample(
        1,
        decided ? 1 : 0,
        holds && execution.aborts() > 0 ? 1 : 0,
        holds ? execution.events() : 0,
        holds ? Optional.empty() : Optional.of(new Failure(seed, violation.strip())));
  }
}
