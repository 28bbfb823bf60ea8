package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.sim.DiskLie;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Seeds;

/** Replicas with disks, in the simulator. {@link DiskRulesTest} has the safety rules. */
class DisksTest {
  /** The first byte of a record with the proof of a stable checkpoint. */
  private static final byte STABLE = 4;

  private static DiskScene scene(List<Fault> faults) {
    return new DiskScene(DiskScene.LOG, ByzantineLogRules.KEPT, faults);
  }

  private static void fill(DiskScene scene, int replica, int commands) {
    for (int i = 0; i < commands; i++) {
      assertThat(scene.completes(replica, "c" + scene.answered.size())).isTrue();
    }
  }

  @ParameterizedTest(name = "snapshots: {0}")
  @ValueSource(booleans = {false, true})
  void allAreKilledAndOneNeverReturns(boolean snapshots) {
    for (int liar = 1; liar <= 3; liar++) {
      DiskScene scene = scene(DiskScene.kill(300, 1, 2, 3));
      scene.disks.values().forEach(disk -> disk.wantsSnapshot = () -> snapshots);
      fill(scene, 2, 11);
      scene.awaitKill(300, liar);
      assertThat(scene.replicas.values()).noneMatch(ByzantineReplica::countsAsFaulty);
      assertThat(scene.hasLostNothing()).isTrue();
    }
  }

  @Test
  void aReplayCapturesNoStateBeforeItsLastStableCheckpoint() {
    DiskScene scene = scene(DiskScene.kill(1_000, 1, 2, 3));
    fill(scene, 2, 60);
    scene.awaitKill(1_000, 3);
    assertThat(scene.journals.get(2).origins).as("replayed commands").hasSizeGreaterThan(55);
    // The stable state, and at most two that the log's limit allows after it.
    assertThat(scene.journals.get(2).snapshots).isBetween(1, 3);
    assertThat(scene.hasLostNothing()).isTrue();
  }

  @Test
  void aReplaySkipsNoStateForAProofWithAFalseSignature() {
    DiskScene scene = scene(DiskScene.kill(1_000, 2));
    fill(scene, 2, 60);
    // Only the first reading of each proof is changed, in the last byte of its last signature.
    Set<Value> read = new HashSet<>();
    scene.opened =
        disk ->
            disk.corrupts =
                record -> {
                  byte[] bytes = record.toBytes();
                  bytes[bytes.length - 1] ^= 1;
                  return bytes[0] == STABLE && read.add(record) ? Value.of(bytes) : record;
                };
    scene.passUntil(1_001);
    assertThat(scene.journals.get(2).snapshots).isGreaterThan(20);
    assertThat(scene.hasLostNothing()).isTrue();
  }

  @Test
  void aRestartBesideALiarThatOmitsMessagesStopsNothing() {
    DiskScene scene = scene(DiskScene.kill(70, 2));
    scene.loss =
        (from, to, message) ->
            from == 1
                && (message.kind() == Kind.HISTORY || (message.kind() == Kind.PROPOSE && to == 3));
    fill(scene, 2, 1);
    scene.passUntil(75);
    assertThat(scene.completes(3, "later")).isTrue();
    assertThat(scene.journals.get(3).applied).containsExactly("c0", "later");
  }

  @Test
  void theLeaderAndTheActiveForceAtTheSameTime() {
    DiskScene scene = new DiskScene(Scene.LOG.withRing(16), ByzantineLogRules.KEPT, List.of());
    scene.forceDelays = 20;
    long before = scene.world.now();
    fill(scene, 2, 1);
    // To the leader 1, the proposal 1, the force 20, the marks 2.
    assertThat(scene.world.now() - before).isEqualTo(24 * DiskScene.D);
    assertThat(scene.disks.get(3).forces).as("nothing waits for the passive replica").isZero();
  }

  @Test
  void sendersThatBeginApartComeToShareTheirForces() {
    DiskScene scene = new DiskScene(Scene.LOG.withRing(16), ByzantineLogRules.KEPT, List.of());
    scene.forceDelays = 8;
    int forces = scene.disks.get(1).forces;
    for (int sender = 0; sender < 4; sender++) {
      appendInTurn(scene, "sender " + sender, 10);
      scene.pass(3);
    }
    scene.runUntil(() -> scene.answered.size() == 40);
    assertThat(scene.answered).hasSize(40);
    assertThat(scene.disks.get(1).forces - forces).isLessThanOrEqualTo(11);
  }

  private static void appendInTurn(DiskScene scene, String sender, int left) {
    if (left > 0) {
      scene.append(2, sender + "." + left).thenRun(() -> appendInTurn(scene, sender, left - 1));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void aReplicaWithoutItsDiskIsFaultyUntilALaterCertificateEvenOverRestarts(int replica) {
    List<Fault> faults = new ArrayList<>(DiskScene.kill(200, replica));
    faults.addAll(DiskScene.kill(260, replica));
    DiskScene scene = scene(faults);
    fill(scene, 1, 5);
    scene.passUntil(199);
    scene.world.disks().open(scene.world.process(replica)).forget();
    scene.loss = (from, to, message) -> to == replica;
    scene.passUntil(259);
    assertThat(scene.replicas.get(replica).countsAsFaulty()).isTrue();
    scene.passUntil(300);
    ByzantineReplica again = scene.replicas.get(replica);
    assertThat(again.countsAsFaulty()).isTrue();
    assertThat(again.hasRejoined()).isFalse();

    scene.loss = (from, to, message) -> false;
    scene.runUntil(again::hasRejoined); // No application asks for anything.
    assertThat(again.countsAsFaulty()).isFalse();
    assertThat(scene.journals.get(replica).applied).hasSize(5);
  }

  @Test
  void aFullDiskStopsSigningAndHoldsLittleUntilThereIsRoom() {
    ByzantineLog log = DiskScene.LOG.withEntryBytes(256).withCheckpointBytes(1_000);
    DiskScene scene = new DiskScene(log, ByzantineLogRules.KEPT, DiskScene.kill(4_000, 1, 2, 3));
    fill(scene, 1, 3);
    scene.pass(20);
    scene.disks.get(2).trouble = "No space left on device";
    List<Kind> sent = new ArrayList<>();
    scene.loss = (from, to, message) -> from == 2 && !sent.add(message.kind());
    fill(scene, 1, 120);
    assertThat(sent).doesNotContain(Kind.SIGNED, Kind.CHECKPOINT);
    assertThat(scene.replicas.get(2).diskTrouble()).isEqualTo("No space left on device");
    assertThat(scene.disks.get(2).waiting()).isLessThan(120);

    scene.disks.get(2).trouble = "";
    fill(scene, 2, 4);
    assertThat(scene.replicas.get(2).diskTrouble()).isEmpty();
    scene.awaitKill(4_000, 1);
    assertThat(scene.journals.get(2).applied).hasSizeGreaterThan(120);
    assertThat(scene.hasLostNothing()).isTrue();
    assertThat(scene.replicas.values()).allMatch(replica -> replica.failure().isEmpty());
  }

  @Test
  void aStoppedReplicaLetsItsDiskCompleteAFetchedState() {
    DiskScene scene = new DiskScene(DiskScene.LOG, ByzantineLogRules.KEPT, List.of());
    LateDisk disk = scene.disks.get(3);
    scene.loss = (from, to, message) -> to == 3;
    fill(scene, 1, 30);
    disk.trouble = "too slow";
    scene.loss = (from, to, message) -> false;
    fill(scene, 1, 2);
    scene.runUntil(() -> scene.journals.get(3).applied.size() >= 30);
    scene.runUntil(scene.replicas.get(3).asLog().close()::isDone);
    scene.pass(20);
    long before = disk.kept();

    disk.trouble = "";
    scene.pass(20);
    assertThat(disk.kept()).isGreaterThan(before);
    assertThat(disk.staged).as("the states that the archive frees itself").isOne();
  }

  @Test
  void aReplicaThatHashesSlowlyMakesTheSameCheckpointsAndFreesOldStates() {
    ByzantineLog log = DiskScene.LOG.withCheckpoints(8, 16).withCheckpointBytes(300);
    DiskScene scene = new DiskScene(log, ByzantineLogRules.KEPT, List.of());
    scene.loss = (from, to, message) -> from == 3 && message.kind() == Kind.CHECKPOINT;
    scene.disks.get(2).runsJobs = false;
    List<CompletableFuture<Void>> answers = new ArrayList<>();
    for (int i = 0; i < 30; i++) {
      answers.add(scene.append(1, ("c" + i).repeat(20) + " ".repeat(100)));
      scene.pass(2);
      scene.disks.get(2).runsJobs = i % 10 == 9;
    }
    scene.runUntil(() -> answers.stream().allMatch(CompletableFuture::isDone));
    assertThat(scene.hasLostNothing()).isTrue();
    scene.pass(200);
    assertThat(scene.replicas.get(2).core.checkpoints.index()).isPositive();
    assertThat(scene.disks.values()).allMatch(disk -> disk.staged == 1);
  }

  @Test
  void noChangedBitOnADiskReachesTheStateMachine() {
    Random random = new Random(Seeds.SEED);
    int refused = 0;
    for (int changed = 0; changed < 16; changed++) {
      DiskScene scene = scene(DiskScene.kill(200, 2));
      scene.disks.get(2).wantsSnapshot = () -> scene.answered.size() < 4;
      fill(scene, 2, 6);
      int[] left = {changed};
      scene.opened = disk -> disk.corrupts = value -> left[0]-- == 0 ? flip(value, random) : value;
      scene.passUntil(201);
      List<String> applied = scene.journals.get(2).applied;
      assertThat(applied).isEqualTo(scene.answered.subList(0, applied.size()));
      Optional<Throwable> failure = scene.replicas.get(2).failure();
      if (failure.isPresent()) {
        refused++;
        assertThat(failure.get()).hasMessageContaining("the store of replica 2 cannot be used");
      } else {
        assertThat(scene.hasLostNothing()).isTrue();
      }
    }
    assertThat(refused).isPositive();
  }

  private static Value flip(Value value, Random random) {
    byte[] bytes = value.toBytes();
    bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
    return Value.of(bytes);
  }

  @Test
  void aStoreThatReportsDamageMakesItsReplicaFaultyUntilItHasRejoined() {
    DiskScene scene = scene(DiskScene.kill(100, 2));
    fill(scene, 2, 3);
    scene.opened = disk -> disk.damage = List.of("records-1 is damaged");
    scene.passUntil(101);
    assertThat(scene.replicas.get(2).countsAsFaulty()).isTrue();
    scene.runUntil(scene.replicas.get(2)::hasRejoined);
    assertThat(scene.replicas.get(2).countsAsFaulty()).isFalse();
  }

  @Test
  void aStoreWithEntriesDoesNotBeginAgainOnOtherMemories() {
    DiskScene old = scene(List.of());
    fill(old, 1, 3);
    SimWorld world = SimWorld.of(3, 3).build();
    world.defineEverywhere(old.log.region());
    Archive store =
        new LateDisk(old.world.disks().open(world.process(1)), world.process(1).clock(), () -> 1);
    ByzantineReplica replica =
        old.log.replica(world.process(1), new Journal()).archive(store).start();
    world.run(() -> replica.failure().isPresent(), 1_000);
    assertThat(replica.failure().orElseThrow()).hasMessageContaining("the memories know nothing");
  }

  @Test
  void theStoreOfAnotherLogIsRefused() {
    DiskScene scene = scene(DiskScene.kill(100, 2));
    fill(scene, 1, 3);
    scene.log = scene.log.withRun(Value.of("another"));
    scene.passUntil(101);
    assertThat(scene.replicas.get(2).failure().orElseThrow())
        .hasMessageContainingAll("the store of replica 2", "belongs to another log");
    assertThat(scene.journals.get(2).applied).isEmpty();
    assertThat(scene.disks.get(2).waiting()).isZero();
  }

  @Test
  void theStoreOfAnotherReplicaIsRefused() {
    List<Fault> faults = new ArrayList<>(DiskScene.kill(100, 1));
    faults.add(new Fault.LyingDisk(1, DiskLie.OTHER_MEMBER));
    DiskScene scene = scene(faults);
    fill(scene, 1, 3);
    scene.passUntil(101);
    assertThat(scene.replicas.get(1).failure().orElseThrow())
        .hasMessageContaining("it belongs to replica 2");
  }
}
