package org.remora.checking;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.checking.plan.AgreementPlans;
import org.remora.checking.program.AgreementProgram;
import org.remora.memory.Clock;
import org.remora.sim.SimWorld;
import org.remora.sim.TraceEvent;
import org.remora.testing.Flights;
import org.remora.testing.Input;
import org.remora.testing.LeaderChange;
import org.remora.testing.Order;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;

/** Runs one instance of consensus in the simulator, and reports its result. */
public final class SimAgreement {
  /** The delays from the crash of a leader until Ω names the next one. */
  static final int DETECTION_DELAYS = 10;

  /** The delays from the last crash until a run gives up. */
  static final int PATIENCE_DELAYS = 100_000;

  /** A limit on the work. Runs of {@link #PATIENCE_DELAYS} stay far below it. */
  private static final long EVENTS_MAX = 100_000_000;

  private SimAgreement() {}

  /**
   * Runs until every live process has decided, or no further decision is expected.
   *
   * @param trace receives the events; null for none
   * @throws IllegalStateException if the algorithm throws
   */
  public static AgreeReport run(
      AgreePlan agree, Flights flights, @Nullable Consumer<TraceEvent> trace) {
    long lastCrash =
        Stream.of(agree.processCrashes(), agree.memoryCrashes())
            .flatMap(crashes -> crashes.values().stream())
            .mapToLong(AgreementPlans::nanos)
            .max()
            .orElse(0);
    Trial trial =
        Trial.of(() ->
                new AgreementProgram(plan -> agree.algorithm(), null, UnaryOperator.identity())
                    .together())
            .nanosMax(lastCrash + PATIENCE_DELAYS * Clock.DELAY_NANOS)
            .eventsMax(EVENTS_MAX);
    Plan plan = plan(agree, flights);
    Run run = trace == null ? trial.run(plan) : trial.run(plan, trace);
    Execution execution = new Execution(run, EVENTS_MAX);
    if (!execution.failure().isEmpty()) {
      throw new IllegalStateException(execution.failure(), run.thrown());
    }
    SimWorld world = run.world();
    return new AgreeReport(
        agree,
        ((AgreementProgram) run.program()).decisions(),
        new TreeMap<>(execution.reports()),
        those(agree.processes(), p -> world.process(p).crashed()),
        those(agree.memories(), world::memoryCrashed),
        execution.costs(),
        String.format("%,d delays", PATIENCE_DELAYS));
  }

  private static Plan plan(AgreePlan agree, Flights flights) {
    int n = agree.processes();
    return new Plan(
        n,
        agree.memories(),
        agree.seed(),
        flights,
        new Order.InTime(),
        AgreementPlans.crashes(agree.processCrashes(), agree.memoryCrashes()),
        new TreeMap<>(agree.byzantine()),
        SimWorld.Tearing.NONE,
        Collections.nCopies(n, leaders(agree)),
        IntStream.rangeClosed(1, n)
            .mapToObj(p -> new Input(agree.proposal(p), 0, agree.priority(p)))
            .toList(),
        new TreeMap<>(),
        List.of(),
        List.of());
  }

  /** Ω names the lowest process that is not known to have crashed. */
  private static List<LeaderChange> leaders(AgreePlan agree) {
    List<LeaderChange> changes = new ArrayList<>();
    int leader = 1;
    long known = 0;
    while (agree.processCrashes().containsKey(leader) || agree.byzantine().containsKey(leader)) {
      // If a leader has crashed before the crash of its predecessor is known, it is skipped at
      // once. Ω knows from the start which processes are Byzantine.
      known =
          Math.max(known, AgreementPlans.nanos(agree.processCrashes().getOrDefault(leader, 0L)));
      leader++;
      long changed = known + DETECTION_DELAYS * Clock.DELAY_NANOS;
      changes.removeIf(earlier -> earlier.nanos() == changed);
      changes.add(new LeaderChange(changed, leader));
    }
    return changes;
  }

  private static NavigableSet<Integer> those(int last, IntPredicate included) {
    NavigableSet<Integer> numbers = new TreeSet<>();
    IntStream.rangeClosed(1, last).filter(included).forEach(numbers::add);
    return numbers;
  }
}
