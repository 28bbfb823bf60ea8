package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.crash.log.Backups;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.log.FaultStatus;
import org.remora.log.LeadershipListener;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.log.Origin;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Health, leadership and origins behind {@link ByzantineReplica#asLog}, in the simulator. */
class AsLogTest {
  private static final long DELAY = Clock.DELAY_NANOS;

  /** The timeout is 100 delays. */
  private static final ByzantineLog LOG = Scene.LOG.withClients(2).withAdministrator(1);

  private final List<String> events = new ArrayList<>();
  private ClientScene scene = scene(LOG);

  private static ClientScene scene(ByzantineLog log, Fault... faults) {
    return new ClientScene(
        log, SimWorld.of(5, 3).faults(List.of(faults)), ByzantineLogRules.KEPT, ClientScene.HONEST);
  }

  private Log log(int replica) {
    return scene.replicas.get(replica - 1).asLog();
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(scene.run(future::isDone, 200_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private LogStatus summary(int replica) {
    return await(log(replica).summary());
  }

  private void watch(int... replicas) {
    for (int replica : replicas) {
      log(replica)
          .watchLeadership(
              new LeadershipListener() {
                @Override
                public void began(long term) {
                  events.add(replica + " began " + term);
                }

                @Override
                public void ended(long term, Reason why) {
                  events.add(replica + " " + why + " " + term);
                }
              });
    }
  }

  @Test
  void theChecksOfAHealthyLogAppendNothing() {
    scene.pass(50);
    watch(1, 2, 3);
    scene.pass(1_000);
    assertThat(summary(1)).isEqualTo(new LogStatus(1, true, 1, 1, 0, Health.UP, ""));
    assertThat(summary(3)).isEqualTo(new LogStatus(3, false, 1, 1, 0, Health.UP, ""));
    assertThat(events).containsExactly("1 began 1");
  }

  @Test
  void silentReplicasShowAlthoughNothingIsAppended() {
    scene.pass(50);
    scene.world.crashProcess(3);
    assertThat(summary(1).health()).isEqualTo(Health.DEGRADED);
    long before = scene.world.now();
    assertThat(summary(1).detail()).isEqualTo("replicas [3] do not answer");
    assertThat(scene.world.now() - before).as("no second wait for it").isLessThan(10 * DELAY);
    scene.world.crashProcess(2);
    LogStatus alone = summary(1);
    assertThat(alone.health()).isEqualTo(Health.CUT_OFF);
    assertThat(alone.leads()).isFalse();
  }

  @Test
  void aLeaderWithoutAMajorityOfTheMemoriesIsCutOff() {
    watch(1);
    scene.pass(50);
    scene.world.crashMemory(1);
    scene.world.crashMemory(2);
    scene.pass(500);
    assertThat(summary(1).health()).isEqualTo(Health.CUT_OFF);
    assertThat(events).hasSize(2).startsWith("1 began 1");
  }

  private FaultStatus.Report report(int replica) {
    return await(log(replica).feature(FaultStatus.class).orElseThrow().report());
  }

  @Test
  void aSilentMemoryShows() {
    scene.pass(50);
    scene.world.crashMemory(2);
    assertThat(report(3).silentMemories()).containsExactly(2);
    assertThat(summary(3).health()).isEqualTo(Health.DEGRADED);
    assertThat(summary(3).detail()).isEqualTo("memories [2] do not answer");
  }

  @Test
  void answersToPingsAloneDoNotKeepALeaderHealthy() {
    boolean[] onlyPings = {false};
    scene =
        new ClientScene(
            LOG,
            SimWorld.of(5, 3),
            ByzantineLogRules.KEPT,
            ClientScene.HONEST,
            process ->
                MessageInterceptor.only(
                    process, (to, kind) -> !onlyPings[0] || to == 1 || kind == Message.Kind.WANT),
            null);
    scene.pass(50);
    onlyPings[0] = true;
    scene.world.crashProcess(3);
    summary(1);
    scene.pass(10);
    assertThat(summary(1).health()).isEqualTo(Health.NO_LEADER);
  }

  @Test
  void aReplicaThatTheLeaderIgnoresServesThroughTheOthers() {
    scene =
        new ClientScene(
            LOG,
            SimWorld.of(5, 3),
            ByzantineLogRules.KEPT,
            ClientScene.HONEST,
            process ->
                MessageInterceptor.only(process, (to, kind) -> process.self() != 1 || to != 3),
            null);
    scene.pass(50);
    assertThat(summary(3).health()).isEqualTo(Health.NO_LEADER);
    for (int pause : new int[] {0, 100, 5_000}) {
      scene.pass(pause);
      LogStatus status = summary(3);
      assertThat(status.health()).isEqualTo(Health.DEGRADED);
      assertThat(status.detail()).isEqualTo("replicas [1] do not answer");
      assertThat(status.leader()).isEqualTo(1);
    }
    scene.world.crashProcess(1);
    assertThat(summary(3).health()).isEqualTo(Health.NO_LEADER);
  }

  @Test
  void aReplicaWithoutItsStateIsUpOnlyOnceItHasRejoined() {
    scene = scene(LOG, new Fault.ProcessRestart(2, 100 * DELAY, 0));
    await(log(1).append(Value.of("a")));
    scene.pass(101 - (int) scene.world.delays());
    assertThat(scene.replicas.get(1).countsAsFaulty()).isTrue();
    for (int checks = 0; summary(2).health() != Health.UP; checks++) {
      assertThat(checks).isLessThan(20);
      scene.pass(20);
    }
    assertThat(scene.replicas.get(1).hasRejoined()).isTrue();
    assertThat(report(2).countsAsFaulty()).isFalse();
  }

  @Test
  void aReplicaWhoseDiskFailsDoesNotServe() {
    DiskScene disks = new DiskScene(DiskScene.LOG, ByzantineLogRules.KEPT, List.of());
    disks.pass(50);
    disks.disks.get(2).trouble = "no space left";
    disks.append(1, "one");
    disks.pass(20);
    CompletableFuture<LogStatus> status = disks.replicas.get(2).asLog().summary();
    disks.runUntil(status::isDone);
    assertThat(status.join().health()).isEqualTo(Health.DISK_FAILS);
    assertThat(status.join().detail()).isEqualTo("no space left");
  }

  @Test
  void aProvenLiarShows() {
    scene.pass(50);
    ProcessContext liar = scene.replicas.get(2).core.context.process();
    liar.execute(() -> liar.links(Message.CHANNEL, Message::notation).send(1, Value.of("noise")));
    scene.pass(5);
    assertThat(report(1).liars()).containsExactly(3);
    assertThat(summary(1).health()).isEqualTo(Health.DEGRADED);
    assertThat(summary(1).detail())
        .isEqualTo("replica 3 is proven Byzantine (malformed-message in epoch 1)");
    assertThat(report(2).liars()).isEmpty();
  }

  private CompletableFuture<Optional<String>> copy(int replica, long entry) {
    return log(replica)
        .feature(Backups.class)
        .orElseThrow()
        .captureAt(entry)
        .thenApply(state -> state.map(s -> s.index() + ":" + s.parts().next().asText()));
  }

  @Test
  void allReplicasCopyTheStateAfterTheSameEntry() {
    await(log(1).append(Value.of("a")));
    var copies = List.of(copy(1, 3), copy(2, 3), copy(3, 3));
    scene.pass(10);
    for (String command : List.of("b", "c", "d")) {
      await(log(1).append(Value.of(command)));
    }
    copies.forEach(each -> assertThat(await(each)).contains("3:a,b,c"));
    assertThat(await(copy(2, 9))).as("of an idle log").contains("9:a,b,c,d");
    assertThat(await(copy(2, 10 + Captures.AHEAD_MAX))).isEmpty();
  }

  @Test
  void aCopyNeverLacksAnAnsweredCommand() {
    await(log(1).append(Value.of("a")));
    scene.pass(200);
    await(log(1).append(Value.of("b")));
    assertThat(scene.journals.get(2).applied).as("the replica lags").containsExactly("a");
    assertThat(await(copy(3, 1))).isEmpty();
  }

  @Test
  void aCopyThatWaitsFailsWhenTheReplicaCloses() {
    scene.pass(50);
    CompletableFuture<Optional<String>> copy = copy(2, 60_000);
    scene.pass(10);
    scene.world.process(2).execute(() -> scene.replicas.get(1).core.status.stop(new Error("end")));
    assertThatThrownBy(() -> await(copy)).hasCauseInstanceOf(ClosedReplicaException.class);
  }

  @Test
  void anIdleLeaderThatHasCrashedGetsASuccessor() {
    watch(2, 3);
    scene.pass(50);
    scene.world.crashProcess(1);
    scene.pass(1_500);
    assertThat(events).isNotEmpty().last().asString().contains("began");
    assertThat(summary(2).health()).isEqualTo(Health.DEGRADED);
    assertThat(summary(2).term()).isGreaterThan(1);
  }

  @Test
  void anIsolatedLeaderNoticesIt() {
    scene = scene(LOG, new Fault.Partition(ProcessSet.of(1), 100 * DELAY, 100_000 * DELAY));
    watch(1);
    scene.pass(600);
    assertThat(events).containsExactly("1 began 1", "1 CUT_OFF 1");
  }

  @Test
  void aNewEpochDeposesTheLeader() {
    watch(1, 2, 3);
    scene.pass(50);
    scene.replicas.subList(1, 3).forEach(replica -> replica.core.votes.leave());
    scene.pass(100);
    assertThat(events).containsExactly("1 began 1", "1 DEPOSED 1", "2 began 2");
  }

  @Test
  void aRestartedLeaderIsReplaced() {
    scene = scene(LOG, new Fault.ProcessRestart(1, 100 * DELAY, 0));
    await(log(1).append(Value.of("a")));
    scene.pass(101 - (int) scene.world.delays());
    assertThat(summary(1)).matches(first -> first.health() != Health.UP || first.term() > 1);
    scene.pass(100);
    assertThat(summary(1).health()).isEqualTo(Health.UP);
    assertThat(summary(1).term()).isGreaterThan(1);
  }

  @Test
  void aGroupThatHasLostItsStateNeverLooksHealthy() {
    Fault[] restarts = new Fault[3];
    for (int p = 1; p <= 3; p++) {
      restarts[p - 1] = new Fault.ProcessRestart(p, 100 * DELAY, 0);
    }
    scene = scene(LOG, restarts);
    await(log(1).append(Value.of("a")));
    scene.pass(100);
    for (int round = 0; round < 12; round++) {
      LogStatus status = summary(1 + round % 3);
      assertThat(status.health()).isEqualTo(Health.BEHIND);
      assertThat(status.leads()).isFalse();
      assertThat(status.detail()).contains("If all replicas were restarted");
    }
  }

  @Test
  void aLogThatHasEndedIsClosed() {
    watch(1);
    Value group = scene.world.process(1).signer().group();
    await(scene.client(1, 1).end(LOG.withPredecessor(LOG, group), group, Value.of("moved")));
    assertThat(summary(1).health()).isEqualTo(Health.ENDED);
    assertThat(summary(1).detail()).contains("successor");
    assertThat(events).containsExactly("1 began 1", "1 CLOSED 1");
    assertThatThrownBy(() -> await(log(1).append(Value.of("late"))))
        .hasCauseInstanceOf(ClosedReplicaException.class)
        .hasRootCauseInstanceOf(LogEndedException.class);
  }

  @Test
  void theOldMethodsKeepTheirExceptions() {
    assertThatThrownBy(() -> await(scene.replicas.get(0).append(Journal.UNAPPLICABLE)))
        .hasCauseInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> await(log(1).append(Journal.UNAPPLICABLE)))
        .hasCauseInstanceOf(CommandFailedException.class);
    await(log(1).close());
    assertThat(scene.replicas.get(0).failure()).isEmpty();
    assertThatThrownBy(() -> await(scene.replicas.get(0).append(Value.of("late"))))
        .hasCauseInstanceOf(IllegalStateException.class);
  }

  @Test
  void aClientCannotStopTheLogWithAnError() {
    ByzantineClient client = scene.client(2, 1);
    assertThatThrownBy(() -> await(client.append(Journal.ASSERTS)))
        .hasCauseInstanceOf(FailedCommandException.class)
        .hasMessageContaining("AssertionError");
    assertThat(await(client.append(Value.of("a")))).isEqualTo(Value.ofWord(1));
  }

  @Test
  void everyReplicaGetsTheSameOriginsAlsoWhenItCatchesUp() {
    scene = scene(LOG, new Fault.ProcessRestart(3, 200 * DELAY, 0));
    await(log(1).append(Value.of("of the leader, unsigned")));
    await(log(3).append(Value.of("of a follower")));
    await(scene.client(2, 1).append(Value.of("of a client")));
    assertThat(scene.world.now()).isLessThan(200 * DELAY);
    scene.pass(400);
    for (Journal journal : scene.journals) {
      assertThat(journal.origins)
          .containsExactly(Origin.replica(1), Origin.replica(3), Origin.client(2));
    }
  }
}
