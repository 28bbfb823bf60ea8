package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.Report;
import org.remora.byzantine.RestartedException;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.ProcessContext;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Plan;
import org.remora.tests.support.Search;

/**
 * Tests single-decision Byzantine consensus when a participant restarts, is closed, or its process
 * ends.
 */
class RestartTest {
  private static final Value RED = Value.of("red");
  private static final Value BLUE = Value.of("blue");

  private final SimWorld world = SimWorld.of(3, 3).build();
  private final List<Consumer<Throwable>> endListeners = new ArrayList<>();

  /** Joins on a backend that does not know of earlier runs. */
  private ByzantineConsensus join(ByzantineAlgorithm algorithm, int number) {
    ProcessContext process =
        new ForwardingProcess(world.process(number)) {
          @Override
          public EarlierRuns earlierRuns() {
            return EarlierRuns.UNKNOWN;
          }

          @Override
          public void onEnd(Consumer<Throwable> listener) {
            endListeners.add(listener);
          }
        };
    ByzantineInstance instance = ByzantineInstance.of(1, 3);
    if (endListeners.isEmpty()) {
      algorithm.regions(instance).forEach(world::defineEverywhere);
    }
    return algorithm.join(process, ScriptedOmega.start(process, 1, List.of()), instance);
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 1_000_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  @ParameterizedTest
  @EnumSource
  void aRestartThatNobodyReportsIsFoundInTheRegisters(ByzantineAlgorithm algorithm) {
    List<ByzantineConsensus> parts =
        List.of(join(algorithm, 1), join(algorithm, 2), join(algorithm, 3));
    for (CompletableFuture<Value> decision :
        parts.stream().map(part -> part.propose(RED)).toList()) {
      assertThat(await(decision)).isEqualTo(RED);
    }
    parts.forEach(ByzantineConsensus::close);
    for (int p = 1; p <= 3; p++) {
      CompletableFuture<Value> again = join(algorithm, p).propose(BLUE);
      assertThatThrownBy(() -> await(again)).hasCauseInstanceOf(RestartedException.class);
    }
  }

  @Search
  @ParameterizedTest
  @EnumSource
  void randomRunsFindAProcessThatJoinsAgain(ByzantineAlgorithm algorithm) {
    String name = algorithm.commandName();
    Hunt broken =
        new Hunt(
            name,
            Given.nothing(),
            new Execution.Mode("join-again", RegionTable.Enforcement.ENFORCED, 30_000));
    for (long seed = 1; seed <= 5_000; seed++) {
      Plan plan = broken.plan(seed);
      if (plan.faults().stream().anyMatch(Fault.ProcessRestart.class::isInstance)
          && broken.run(plan).violation().matches("(?s).*(disagreement|wrongly reported).*")) {
        assertThat(Hunt.of(name).run(plan).violation()).isEmpty();
        return;
      }
    }
    throw new AssertionError("no violation");
  }

  @ParameterizedTest
  @EnumSource
  void aDecisionFailsWhenItsParticipantIsClosed(ByzantineAlgorithm algorithm) {
    ByzantineConsensus part = join(algorithm, 2);
    CompletableFuture<Value> decision = part.propose(RED);
    part.close();
    assertThatThrownBy(() -> await(decision)).hasMessageContaining("was closed");
  }

  /** Memories 2 and 3 lack the regions, so they refuse every operation. */
  @ParameterizedTest
  @EnumSource
  void aClosedParticipantLeavesNothingRunningAndCannotJoinAgain(ByzantineAlgorithm algorithm) {
    ByzantineInstance instance = ByzantineInstance.of(1, 3);
    algorithm.regions(instance).forEach(region -> world.define(1, region));
    List<Runnable> listeners = new ArrayList<>();
    Omega omega =
        new Omega() {
          @Override
          public int leader() {
            return 1;
          }

          @Override
          public void onChange(Runnable listener) {
            listeners.add(listener);
          }

          @Override
          public void removeListener(Runnable listener) {
            listeners.remove(listener);
          }
        };
    ByzantineConsensus part = algorithm.join(world.process(2), omega, instance);
    CompletableFuture<Value> decision = part.propose(RED);
    assertThat(world.run(decision::isDone, 2_000)).isEqualTo(SimWorld.End.LIMIT);
    part.close();
    assertThat(world.run(() -> false, 100_000)).isEqualTo(SimWorld.End.QUIESCENT);
    assertThat(listeners).isEmpty();
    assertThatThrownBy(() -> algorithm.join(world.process(2), omega, instance))
        .hasMessageContaining("has joined instance 1 before");
  }

  @ParameterizedTest
  @EnumSource
  void futuresFailWhenTheProcessEnds(ByzantineAlgorithm algorithm) {
    ByzantineConsensus part = join(algorithm, 2);
    CompletableFuture<Value> decision = part.propose(RED);
    CompletableFuture<Report> report = part.report();
    RuntimeException why = new IllegalStateException("ended");
    endListeners.forEach(listener -> listener.accept(why));
    for (CompletableFuture<?> future : List.of(decision, report, part.decision(), part.report())) {
      assertThat(future).isDone();
      assertThatThrownBy(future::join).rootCause().isSameAs(why);
    }
  }
}
