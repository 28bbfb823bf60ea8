package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Seeds;

/** Processes that close their parts, before and after the decision. */
class CloseTest {
  private static final Value RED = Value.of("red");
  private static final Value BLUE = Value.of("blue");
  private static final Instance INSTANCE = Instance.of(1);

  private final SimWorld world = SimWorld.of(3, 3).build();

  /** Always names the same process. */
  private record Fixed(int leader, List<Runnable> listeners) implements Omega {
    Fixed(int leader) {
      this(leader, new ArrayList<>());
    }

    @Override
    public void onChange(Runnable listener) {
      listeners.add(listener);
    }

    @Override
    public void removeListener(Runnable listener) {
      listeners.remove(listener);
    }
  }

  private Value await(CompletableFuture<Value> future) {
    assertThat(world.run(future::isDone, 100_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private void assertQuiet() {
    assertThat(world.run(() -> false, 100_000)).isEqualTo(SimWorld.End.QUIESCENT);
  }

  @ParameterizedTest
  @EnumSource
  void endsTimersListenersAndFutures(CrashAlgorithm algorithm) {
    Fixed omega = new Fixed(1);
    Consensus part =
        algorithm.install(world, List.of(new Fixed(1), omega, new Fixed(1)), INSTANCE).get(1);
    world.crashProcess(1);
    CompletableFuture<Value> pending = part.propose(RED);
    assertThat(world.run(pending::isDone, 200)).isEqualTo(SimWorld.End.LIMIT);
    assertThat(omega.listeners).hasSize(1);

    part.close();
    part.close();
    CompletableFuture<Value> later = part.propose(BLUE);
    assertQuiet();
    assertThat(omega.listeners).isEmpty();
    assertThatThrownBy(() -> pending.getNow(RED)).hasMessageContaining("closed before it decided");
    assertThat(later).isCompletedExceptionally();
    assertThatThrownBy(() -> algorithm.join(world.process(2), omega, INSTANCE))
        .hasMessageContaining("process 2 has joined instance 1 before");
  }

  @ParameterizedTest
  @EnumSource
  void theOthersDecideAlthoughOmegaNamesAClosedProcess(CrashAlgorithm algorithm) {
    List<Consensus> parts =
        algorithm.install(world, List.of(new Fixed(1), new Fixed(1), new Fixed(1)), INSTANCE);
    parts.get(0).close();
    CompletableFuture<Value> two = parts.get(1).propose(RED);
    assertThat(await(parts.get(2).propose(BLUE))).isEqualTo(await(two));
    assertQuiet();
  }

  /** The broadcast of the decision goes to the earlier run of process 3. */
  @ParameterizedTest
  @EnumSource
  void aLateProcessGetsTheDecisionFromAClosedOne(CrashAlgorithm algorithm) {
    List<Consensus> parts =
        algorithm.install(world, List.of(new Fixed(1), new Fixed(1), new Fixed(1)), INSTANCE);
    await(parts.get(0).propose(RED));
    parts.forEach(Consensus::close);
    assertQuiet();
    assertThat(parts.get(0).decision()).isCompletedWithValue(RED);

    world.crashProcess(2);
    List.of(1, 2, 3).forEach(world::crashMemory);
    assertThat(await(algorithm.join(unaware(3), new Fixed(1), INSTANCE).propose(BLUE)))
        .isEqualTo(RED);
  }

  /** Only the closed process 2 knows that process 1 has voted. */
  @Test
  void aClosedProcessStillRevealsTheRestartOfAnother() {
    Consensus two = CrashAlgorithm.PAXOS.join(unaware(2), new Fixed(1), INSTANCE);
    Consensus one = CrashAlgorithm.PAXOS.join(unaware(1), new Fixed(1), INSTANCE);
    assertThat(await(one.propose(RED))).isEqualTo(RED);
    one.close();
    two.close();
    world.process(3).execute(() -> dropEarlyMessages(world.process(3)));
    assertQuiet();

    var _ = CrashAlgorithm.PAXOS.join(unaware(3), new Fixed(1), INSTANCE);
    Consensus again = CrashAlgorithm.PAXOS.join(unaware(1), new Fixed(1), INSTANCE);
    assertThat(await(again.propose(BLUE))).isEqualTo(RED);
  }

  private static void dropEarlyMessages(ProcessContext process) {
    List.of(2, 3).forEach(id -> process.links(id, Value::toString).onReceive((from, any) -> {}));
  }

  /** A run of a process on a backend that does not report restarts. */
  private ProcessContext unaware(int number) {
    return new ForwardingProcess(world.process(number)) {
      @Override
      public EarlierRuns earlierRuns() {
        return EarlierRuns.UNKNOWN;
      }
    };
  }

  @ParameterizedTest
  @EnumSource
  void rivalsThatCloseAtAnyMomentLeaveOneDecision(CrashAlgorithm algorithm) {
    SplittableRandom random = new SplittableRandom(Seeds.SEED);
    for (int run = 0; run < Integer.getInteger("remora.test.runs", 100); run++) {
      SimWorld rivals = SimWorld.of(3, 3).seed(random.nextLong()).adversarial(300).build();
      List<Consensus> parts =
          algorithm.install(rivals, List.of(new Fixed(1), new Fixed(2), new Fixed(1)), INSTANCE);
      List<CompletableFuture<Value>> all = new ArrayList<>();
      for (Consensus part : parts.subList(0, 2)) {
        all.add(part.propose(Value.ofWord(all.size())));
      }
      for (Consensus part : parts.subList(0, 2)) {
        rivals.run(() -> false, 1 + random.nextInt(40));
        part.close();
      }
      CompletableFuture<Value> late = parts.get(2).propose(BLUE);
      assertThat(rivals.run(() -> false, 100_000)).isEqualTo(SimWorld.End.QUIESCENT);
      assertThat(late).as("run %d", run).isCompleted();
      assertThat(all)
          .as("run %d", run)
          .allMatch(each -> each.isCompletedExceptionally() || each.join().equals(late.join()));
    }
  }

  @Test
  void hybridBenOrCanBeClosedToo() {
    HybridInstance instance = HybridInstance.of(INSTANCE, Neighbourhoods.complete(3));
    Consensus part = instance.install(world).get(0);
    world.crashMemory(2);
    world.crashMemory(3);
    CompletableFuture<Value> pending = part.propose(RED);
    part.close();
    assertQuiet();
    assertThatThrownBy(() -> pending.getNow(RED)).hasMessageContaining("closed before it decided");
    assertThatThrownBy(() -> instance.join(world.process(1))).hasMessageContaining("has joined");
  }

  @Test
  void aChangeOfTheLeaderMayCloseARefusedPart() {
    ProcessContext full =
        new ForwardingProcess(world.process(2)) {
          @Override
          public Memory memory(int number) {
            return new ForwardingMemory(super.memory(number)) {
              @Override
              public String refusal(Region region) {
                return "it is full";
              }
            };
          }
        };
    Omega omega = ScriptedOmega.start(full, 1, List.of(new ScriptedOmega.Change(1_000_000, 2)));
    List<CompletableFuture<Value>> all = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      all.add(CrashAlgorithm.DISK_PAXOS.join(full, omega, Instance.of(number)).propose(RED));
    }
    assertQuiet();
    for (CompletableFuture<Value> each : all) {
      assertThatThrownBy(() -> each.getNow(RED)).hasMessageContaining("cannot decide: it is full");
    }
  }

  @Test
  void diskPaxosCountsNoRefusedWrite() {
    ProcessContext refused =
        new ForwardingProcess(world.process(2)) {
          @Override
          public Memory memory(int number) {
            return new ForwardingMemory(super.memory(number)) {
              @Override
              public void write(Region region, int register, Value value, Completion completion) {
                execute(() -> completion.completed(Outcome.NAK));
              }
            };
          }
        };
    CrashAlgorithm.DISK_PAXOS.region(INSTANCE, 3).ifPresent(world::defineEverywhere);
    var red = CrashAlgorithm.DISK_PAXOS.join(refused, new Fixed(2), INSTANCE).propose(RED);
    var _ = world.run(red::isDone, 10_000);
    assertThat(red).isNotDone();
  }

  @ParameterizedTest
  @EnumSource
  void aFailedJoinLeavesItsNumberUnused(CrashAlgorithm algorithm) {
    ProcessContext failsOnce =
        new ForwardingProcess(world.process(1)) {
          private boolean hasFailed;

          @Override
          public Memory memory(int number) {
            if (!hasFailed) {
              hasFailed = true;
              throw new IllegalStateException("not yet");
            }
            return super.memory(number);
          }
        };
    assertThatThrownBy(() -> algorithm.join(failsOnce, new Fixed(1), INSTANCE))
        .hasMessage("not yet");
    assertThat(algorithm.join(failsOnce, new Fixed(1), INSTANCE)).isNotNull();
  }
}
