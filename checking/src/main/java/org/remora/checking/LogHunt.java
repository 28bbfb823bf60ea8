package org.remora.checking;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.remora.checking.crash.LogMutation;
import org.remora.checking.plan.LogPlan;
import org.remora.checking.plan.LogPlans;
import org.remora.checking.program.LogEvents;
import org.remora.memory.RegionTable;
import org.remora.memory.internal.Names;
import org.remora.sim.TraceEvent;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Worlds;

/**
 * Tests the safety and progress of the replicated log in random simulated executions, one per seed.
 * The caller may fix some settings of the executions, such as the number of processes. The rest are
 * chosen at random.
 *
 * @param given the fixed settings
 * @param rule the safety rule that the log breaks on purpose, to test that the checks notice; null
 *     for none
 * @param enforcement whether memories enforce permissions
 * @param eventsMax the number of events after which a run is abandoned; 0 for the default
 */
public record LogHunt(
    Given given, @Nullable LogMutation rule, RegionTable.Enforcement enforcement, long eventsMax)
    implements RandomRuns {
  /** The name of the log on the command line. */
  public static final String NAME = "log";

  private static final int SHRINK_RUNS_MAX = 4_000;

  /** They take about ten seconds. */
  private static final long SHRINK_EVENTS_MAX = 20_000_000;

  /** Random executions with nothing given. */
  public static LogHunt of() {
    return new LogHunt(Given.nothing(), null, RegionTable.Enforcement.ENFORCED, 0);
  }

  /** This hunt with a broken safety rule. */
  public LogHunt breaking(LogMutation mutation) {
    return new LogHunt(given, mutation, enforcement, eventsMax);
  }

  /** The names of the safety rules that can be broken. */
  public static List<String> mutations() {
    return Names.all(LogMutation.class);
  }

  @Override
  public String algorithm() {
    return NAME;
  }

  @Override
  public @Nullable String mutation() {
    return rule == null ? null : Names.of(rule);
  }

  @Override
  public Plan plan(long seed) {
    return new LogPlans().random(seed, given);
  }

  @Override
  public Plan parse(String line) {
    return PlanLine.parse(trial(), line, LogPlan::of);
  }

  /**
   * The log as a trial of the testing kit, in this hunt's mode. It {@linkplain Trial#parse parses}
   * the plans that this hunt generates. Its own worlds have any faults that the log tolerates.
   */
  public Trial trial() {
    Trial trial =
        Trial.of(() -> new LogProgram(rule, eventsMax))
            .worlds(
                Worlds.of(3, 3)
                    .processes(2, 3)
                    .memories(1, 3)
                    .crashes(Worlds.allButOne())
                    .memoryCrashes(Worlds.minority())
                    .troubledWays()
                    .troubledLinks()
                    .changingLeaders()
                    .timedInputs()
                    .tornRegisters()
                    .adversarial(1_000))
            .settings(LogProgram.settings())
            .simplerSettings(LogPlan::simpler)
            .enforcement(enforcement)
            .eventsMax(
                eventsMax > 0
                    ? eventsMax
                    : isBroken() ? LogProgram.EVENTS_MAX_OF_MUTANTS : LogProgram.EVENTS_MAX);
    return isBroken()
        ? trial.require(LogProgram.safety())
        : trial.require(LogProgram.safety(), LogProgram.progress());
  }

  /** Whether the log may never answer, because of a broken rule. */
  private boolean isBroken() {
    return !LogProgram.mustAnswer(rule) || enforcement == RegionTable.Enforcement.IGNORED;
  }

  /** The trial for one plan. If the log may stop in it, that shall not take long. */
  Trial trial(Plan plan) {
    boolean mayStop = LogPlan.of(plan).mayStop(plan, true);
    return mayStop && eventsMax == 0 && !isBroken()
        ? trial().eventsMax(LogProgram.EVENTS_MAX_IF_STOPPED)
        : trial();
  }

  @Override
  public String violation(Plan plan) {
    return trial(plan).counterexample(plan).map(Counterexample::wrong).orElse("");
  }

  @Override
  public void trace(Plan plan, Consumer<TraceEvent> events) {
    Run run = trial(plan).run(plan, events);
    if (run.thrown() == null) {
      var _ = LogProgram.judged(run);
    }
  }

  @Override
  public Plan shrink(Plan failing) {
    return counterexample(failing).map(found -> found.shrunk().plan()).orElse(failing);
  }

  /** The violation of a plan, in worlds in which it can shrink; empty if there is none. */
  Optional<Counterexample> counterexample(Plan plan) {
    Worlds any =
        Worlds.around(plan, List.of()).processes(1, plan.processes()).memories(1, plan.memories());
    // Without a majority of its memories every log stops, whatever failed before.
    Worlds tolerated = any.memoryCrashes(Worlds.minority());
    return trial(plan)
        .worlds(tolerated.contains(plan) ? tolerated : any)
        .shrinkRunsMax(SHRINK_RUNS_MAX)
        .shrinkEventsMax(SHRINK_EVENTS_MAX)
        .counterexample(plan);
  }

  @Override
  public Hunt.Sample one(long seed) {
    return one(seed, seen -> {});
  }

  @Override
  public Hunt.Sample one(long seed, Consumer<Trial.Seen> seen) {
    Plan plan = plan(seed);
    Trial trial = trial(plan);
    Run run = trial.run(plan);
    Optional<Counterexample> wrong = trial.counterexample(run);
    seen.accept(run.seen());
    if (wrong.isPresent()) {
      return new Hunt.Sample(1, 0, 0, 0, Optional.of(new Hunt.Failure(seed, wrong.get().wrong())));
    }
    LogEvents events = LogProgram.judged(run).events();
    Excuses.Kind kind =
        isBroken() && events.excuse == null && !events.finished
            ? Excuses.Kind.STALL_RULE_BROKEN
            : events.excuse;
    Excuses excuses = Excuses.of(kind, LogPlan.of(plan).hasDisks(plan), events.wentBack > 0);
    return new Hunt.Sample(
        1, events.finished ? 1 : 0, 0, run.world().events(), Optional.empty(), excuses);
  }
}
