package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Tests that no future stays pending when a replica closes, or when a resize of the log has to wait
 * for its new region.
 */
class LogClosingTest {
  private static final long DELAY = LogWorld.DELAY;

  /** Two of three memories crash, so that nothing more is decided. */
  private static LogWorld halted() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3)
                .faults(
                    List.of(
                        new Fault.MemoryCrash(1, 50 * DELAY),
                        new Fault.MemoryCrash(2, 50 * DELAY))),
            LogWorld.quiet(8, 2),
            LogWorld.scripted(0, 0),
            null);
    log.appendNow(1, 1);
    log.runTo(60);
    return log;
  }

  @Test
  void theSecondCallMayWaitForLessThanTheFirst() {
    LogWorld log = halted();
    CompletableFuture<Value> pending = log.append(1, 2);
    Replica replica = log.replicas.get(0);
    CompletableFuture<Void> patient = replica.close(10_000 * DELAY);
    CompletableFuture<Void> hasty = replica.close(10 * DELAY);
    log.runTo(20_000);
    assertThat(hasty).isCompleted();
    assertThat(patient).isCompleted();
    assertThat(pending).isCompletedExceptionally();
  }

  @Test
  void theLongestWaitIsNotTheShortest() {
    LogWorld log =
        new LogWorld(SimWorld.of(2, 3), LogWorld.quiet(8, 2), LogWorld.scripted(0, 0), null);
    log.appendNow(1, 1);
    CompletableFuture<Value> pending = log.append(1, 2);
    log.await(log.replicas.get(0).close(Long.MAX_VALUE));
    assertThat(pending).isCompletedWithValue(Value.ofWord(1));
  }

  /** A memory crashes that had the region, and another one gets it later. */
  @Test
  void aRegionIsFoundAsSoonAsAMajorityHasIt() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3).faults(List.of(new Fault.MemoryCrash(2, 50 * DELAY))),
            LogWorld.quiet(8, 2),
            LogWorld.scripted(0, 0),
            null);
    log.appendNow(1, 1);
    log.runTo(60);
    Region next = ReplicatedLog.regionAfter(LogWorld.quiet(16, 4), 2, 1);
    log.world.define(1, next);
    CompletableFuture<Boolean> resized = log.replicas.get(0).resize(s -> s.withRing(16, 4));
    log.runTo(100);
    log.world.define(3, next);
    assertThat(log.await(resized)).isTrue();
    log.appendNow(2, 2);
    assertThat(log.journal.violations()).isEmpty();
  }

  @Test
  void aMemoryThatGetsTheRegionLateIsUsed() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3).faults(List.of(new Fault.MemoryCrash(2, 300 * DELAY))),
            LogWorld.quiet(8, 2),
            LogWorld.scripted(0, 0),
            null);
    log.appendNow(1, 1);
    Region next = ReplicatedLog.regionAfter(LogWorld.quiet(16, 4), 2, 1);
    log.world.define(1, next);
    log.world.define(2, next);
    log.await(log.replicas.get(0).resize(s -> s.withRing(16, 4)));
    log.appendNow(1, 2);
    log.runTo(200);
    log.world.define(3, next);
    log.runTo(310);
    assertThat(log.await(log.append(1, 3))).isEqualTo(Value.ofWord(2));
    assertThat(log.journal.violations()).isEmpty();
  }

  /** The replica closes while it checks whether the memories have the region. */
  @Test
  void aChangeThatWasNotAppendedFails() {
    LogWorld log = halted();
    CompletableFuture<Boolean> resized = log.replicas.get(0).resize(s -> s.withRing(16, 4));
    log.runTo(100);
    assertThat(resized).isNotDone();
    log.await(log.replicas.get(0).close(10 * DELAY));
    log.runTo(200);
    assertThat(resized).isCompletedExceptionally();
    assertThatThrownBy(resized::join).hasCauseInstanceOf(ClosedReplicaException.class);
  }
}
