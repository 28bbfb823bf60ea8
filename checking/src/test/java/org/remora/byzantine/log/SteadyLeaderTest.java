package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.byzantine.log.DiskScene.D;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.log.LogStatus.Health;
import org.remora.memory.Value;

/**
 * Tests that restarts and busy machines cost no vote. A vote counts for the rest of its epoch, so
 * two of them replace a correct leader, however far apart they are.
 */
class SteadyLeaderTest {
  /** In delays. */
  private static final int TIMEOUT = 100;

  private Scene scene;
  private boolean stalls;
  private DiskScene.Loss loss = (from, to, message) -> false;

  /** The delays by which requests reach replica 1 late. */
  private int late;

  private void start() {
    start(Scene.LOG);
  }

  private void start(ByzantineLog log) {
    Delays.Script memories =
        new Delays.Script() {
          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            return stalls;
          }

          @Override
          public boolean delaysWish(int memory, long epoch) {
            return stalls;
          }
        };
    scene =
        new Scene(
            log,
            memories,
            (from, to, message, send) -> {
              if (message.kind() == Kind.REQUEST && to == 1 && late > 0) {
                scene.world.process(1).clock().after(late * D, send);
                return null;
              }
              return loss.loses(from, to, message) ? null : message;
            },
            ByzantineLogRules.KEPT);
    scene.pass(TIMEOUT);
  }

  private void load(int replica) {
    var _ = scene.append(replica, "").thenRun(() -> load(replica));
  }

  private void stallMemories(int delays) {
    stalls = true;
    scene.pass(delays);
    stalls = false;
    scene.processes.forEach(process -> process.releaseWrites(0));
  }

  private List<Long> wishes() {
    return scene.replicas.stream().map(replica -> replica.core.votes.own()).toList();
  }

  @Test
  void aPassiveReplicaRestartsAndCatchesUpWithoutAVote() {
    DiskScene disks = new DiskScene(DiskScene.LOG, ByzantineLogRules.KEPT, DiskScene.kill(500, 3));
    disks.loss = (from, to, message) -> to == 3;
    for (int i = 0; i < 20; i++) {
      assertThat(disks.completes(2, "missed " + i)).isTrue();
    }
    disks.passUntil(501);
    disks.loss = (from, to, message) -> message.kind() == Kind.CHUNK;
    var waiting = disks.append(3, "during the transfer");
    disks.pass(10 * TIMEOUT);
    assertThat(waiting).isNotDone();

    disks.loss = (from, to, message) -> false;
    assertThat(disks.hasLostNothing()).isTrue();
    disks.runUntil(disks.replicas.get(3)::hasRejoined);
    assertThat(disks.replicas.values())
        .allMatch(ByzantineReplica::hasRejoined)
        .allMatch(replica -> replica.core.votes.own() == 1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void aStallOfTheMemoriesCostsNoVote(int sender) {
    start();
    load(sender);
    stallMemories(5 * TIMEOUT);
    scene.pass(2 * TIMEOUT);
    assertThat(wishes()).containsOnly(1L);
  }

  @Test
  void slowRoundTripsAmongFastOnesExplainLateRequests() {
    start();
    late = 40;
    load(2);
    for (int i = 0; i < 100; i++) {
      stallMemories(9);
      scene.pass(20);
    }
    assertThat(wishes()).containsOnly(1L);
  }

  @Test
  void aSlowLeaderGetsTheGrownTimeoutButNoMore() {
    start();
    load(2);
    for (int i = 0; i < 3; i++) {
      stallMemories(5 * TIMEOUT);
      scene.pass(2 * TIMEOUT);
    }
    assertThat(scene.replica(2).core.timeoutNanos()).isEqualTo(8 * TIMEOUT * D);
    var status = scene.replica(2).asLog().summary();
    scene.run(status::isDone, 10 * TIMEOUT);
    assertThat(status.join().detail()).contains("the timeout has grown");
    late = 6 * TIMEOUT;
    scene.pass(6 * TIMEOUT);
    assertThat(wishes()).containsOnly(1L);
    scene.pass(6 * TIMEOUT);
    assertThat(wishes()).containsOnly(2L);
  }

  @Test
  void aLeaderIsUpAlthoughItsTimeoutHasOutgrownAHealthCheck() {
    int timeout = 200_000; // as in a group of init
    start(Scene.LOG.withRing(64).withPatienceNanos(timeout * D));
    for (int i = 0; i < 5; i++) {
      var _ = scene.append(1, "");
      stallMemories(40 * timeout);
      scene.pass(timeout);
    }
    scene.pass(32 * timeout);
    ByzantineReplica leader =
        scene.replicas.stream()
            .filter(each -> each.core.epoch().isLeading())
            .findAny()
            .orElseThrow();
    assertThat(leader.core.timeoutNanos()).isEqualTo(32L * timeout * D);

    var answer = leader.append(Value.EMPTY);
    scene.run(answer::isDone, 10 * TIMEOUT);
    var status = leader.asLog().summary();
    scene.run(status::isDone, 10 * TIMEOUT);
    assertThat(status.join().health()).isEqualTo(Health.UP);
  }

  @Test
  void aLostVoteDoesNotSaveASlowLeader() {
    start();
    late = 3 * TIMEOUT / 4;
    // Without LATE the leader does not vote against its own epoch.
    loss = (from, to, message) -> message.kind() == Kind.LATE || message.kind() == Kind.WISH;
    load(2);
    load(3);
    scene.pass(20 * TIMEOUT);
    loss = (from, to, message) -> message.kind() == Kind.LATE;
    scene.pass(3 * TIMEOUT);
    assertThat(wishes()).containsOnly(2L);
  }
}
