package org.remora.checking;

import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.checking.program.ByzantineLogProgram;
import org.remora.memory.internal.Names;
import org.remora.sim.TraceEvent;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;

/**
 * Random executions of a log for Byzantine faults, against the colluding liars of the testing kit.
 * The seed determines the number of replicas and all faults. Immutable.
 */
public final class ByzantineLogHunt implements RandomRuns {
  private final ByzantineLogProgram.Protocol protocol;
  private final Trial trial;

  private ByzantineLogHunt(ByzantineLogProgram.Protocol protocol) {
    this.protocol = protocol;
    trial = ByzantineLogProgram.trial(protocol);
  }

  /** The names of the logs: Remora's own, PBFT and Hybster. */
  public static List<String> names() {
    return Names.all(ByzantineLogProgram.Protocol.class);
  }

  /**
   * The executions of a log.
   *
   * @throws IllegalArgumentException unless {@link #names} has the name
   */
  public static ByzantineLogHunt of(String name) {
    return new ByzantineLogHunt(Names.constant(ByzantineLogProgram.Protocol.class, name));
  }

  @Override
  public String algorithm() {
    return Names.of(protocol);
  }

  @Override
  public @Nullable String mutation() {
    return null;
  }

  @Override
  public Plan plan(long seed) {
    return trial.worlds().draw(seed);
  }

  @Override
  public Plan parse(String line) {
    return PlanLine.parse(trial, line, plan -> ByzantineLogProgram.configured(protocol, plan));
  }

  @Override
  public String violation(Plan plan) {
    return trial.counterexample(plan).map(Counterexample::wrong).orElse("");
  }

  @Override
  public void trace(Plan plan, Consumer<TraceEvent> events) {
    var _ = trial.run(plan, events);
  }

  @Override
  public Plan shrink(Plan failing) {
    return trial.counterexample(failing).map(found -> found.shrunk().plan()).orElse(failing);
  }

  @Override
  public Hunt.Sample one(long seed) {
    Run run = trial.run(plan(seed));
    Optional<Hunt.Failure> failure =
        trial.counterexample(run).map(found -> new Hunt.Failure(seed, found.wrong()));
    long holds = failure.isEmpty() ? 1 : 0;
    return new Hunt.Sample(1, holds, 0, holds * run.world().events(), failure);
  }

  @Override
  public Trial.Result collude(long seed, long runs, LongConsumer progress) {
    return trial.attack(seed, runs, trial.worlds()::drawAttack, progress);
  }
}
