package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.LogSettings.KeptBy;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Tests {@link KeptBy#MAJORITY} and its mutations. A replica's state stands in for its store. */
class KeptByMajorityTest {
  private static final long DELAY = LogWorld.DELAY;
  private static final LogSettings SETTINGS =
      LossReportTest.SETTINGS.withTransfer(0, 16).withKeptBy(KeptBy.MAJORITY);

  /** Several times the ring. */
  private static final int MANY = 60;

  private static LogWorld log(@Nullable LogMutation mutation, double takesOver, Fault... faults) {
    return new LogWorld(
        SimWorld.of(3, 3).faults(List.of(faults)),
        SETTINGS,
        LogWorld.scripted(0, takesOver, 0),
        mutation);
  }

  /** Appends one command after the other until a time, and returns how many were answered. */
  private static int appendUntil(LogWorld log, long delays) {
    for (int answered = 0; answered < MANY; answered++) {
      CompletableFuture<Value> append = log.append(1, answered + 1);
      log.run(() -> append.isDone() || log.world.now() >= delays * DELAY, 1_000_000);
      if (!append.isDone()) {
        return answered;
      }
    }
    return MANY;
  }

  /** The followers return only after the leader is lost. */
  private static int lostWithTheLeader(@Nullable LogMutation mutation) {
    LogWorld log =
        log(
            mutation,
            1,
            new Fault.ProcessCrash(2, 0),
            new Fault.ProcessCrash(3, 0),
            new Fault.ProcessCrash(1, 5_000 * DELAY),
            new Fault.ProcessRestart(2, 5_100 * DELAY, 0),
            new Fault.ProcessRestart(3, 5_100 * DELAY, 0));
    int answered = appendUntil(log, 4_000);
    assertThat(answered).isGreaterThanOrEqualTo(SETTINGS.ring());
    log.run(() -> log.world.now() >= 8_000 * DELAY, 1_000_000);
    return answered - Math.min(answered, log.machines.get(1).size());
  }

  @Test
  void noAnsweredCommandIsLostWithTheLeader() {
    assertThat(lostWithTheLeader(null)).isZero();
    assertThat(lostWithTheLeader(LogMutation.REUSE_KEPT_BY_ONE)).isEqualTo(MANY);
  }

  /** Returns the commands that replica 3 has when replica 2 is removed. Its links are slow. */
  private static int keptAtRemoval(@Nullable LogMutation mutation) {
    LogWorld log =
        log(
            mutation,
            0,
            new Fault.ProcessCrash(3, 0),
            new Fault.ProcessRestart(3, 5_000 * DELAY, 0),
            new Fault.SlowLink(1, 3, 0, Long.MAX_VALUE, 40 * DELAY),
            new Fault.SlowLink(2, 3, 0, Long.MAX_VALUE, 40 * DELAY));
    assertThat(appendUntil(log, 4_000)).isEqualTo(MANY);
    log.runTo(5_000);
    assertThat(log.await(log.replicas.get(0).change(new Change(Change.Kind.REMOVE_REPLICA, 2))))
        .isTrue();
    return log.machines.get(2).size();
  }

  @Test
  void aReplicaLeavesOnlyWhenTheOthersHaveItsEntries() {
    assertThat(keptAtRemoval(null)).isEqualTo(MANY);
    assertThat(keptAtRemoval(LogMutation.CHANGE_BEFORE_STORED)).isZero();
  }

  @Test
  void aChangeIsRefusedIfTooFewReplicasWouldRun() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(4, 3)
                .faults(List.of(new Fault.ProcessCrash(3, 0), new Fault.ProcessCrash(4, 0))),
            SETTINGS,
            LogWorld.scripted(0, 0, 0, 0),
            new Configuration(0, ProcessSet.all(3), ProcessSet.all(3)),
            null);
    log.appendNow(1, 1);
    assertThat(refusal(log, new Change(Change.Kind.REMOVE_REPLICA, 2)))
        .contains("cannot remove replica 2: the log would need 2 of the replicas [1, 3], but [3]");
    assertThat(refusal(log, new Change(Change.Kind.ADD_REPLICA, 4)))
        .contains("cannot add replica 4: the log would need 3 of the replicas [1, 2, 3, 4]");
    assertThat(log.await(log.replicas.get(0).change(new Change(Change.Kind.REMOVE_REPLICA, 3))))
        .isTrue();
  }

  @Test
  void aNewReplicaStandsInForTheLostOneOfTwo() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(3, 3).faults(List.of(new Fault.ProcessCrash(2, 0))),
            SETTINGS,
            LogWorld.scripted(0, 0, 0),
            new Configuration(0, ProcessSet.all(2), ProcessSet.all(3)),
            null);
    log.appendNow(1, MANY + 1);
    assertThat(log.await(log.replicas.get(0).change(new Change(Change.Kind.ADD_REPLICA, 3))))
        .isTrue();
    assertThat(appendUntil(log, 10_000)).isEqualTo(MANY);
  }

  private static String refusal(LogWorld log, Change change) {
    return log.await(log.replicas.get(0).change(change).handle((done, why) -> String.valueOf(why)));
  }

  @Test
  void lostReportsAreAskedForAgain() {
    Fault lossy =
        new Fault.UnreliableLinks(Fault.UnreliableLinks.Kind.LOSE, 2, 1_000, 0, 3_000 * DELAY);
    LogWorld log = log(null, 0, new Fault.ProcessCrash(3, 0), lossy);
    int answered = appendUntil(log, 2_900);
    assertThat(answered).isLessThan(MANY);
    log.runUntilAllApplied(answered + 1);
  }
}
