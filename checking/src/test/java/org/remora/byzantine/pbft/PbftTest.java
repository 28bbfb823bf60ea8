package org.remora.byzantine.pbft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.Contender;
import org.remora.byzantine.contenders.Group;
import org.remora.byzantine.log.ByzantineClient;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** PBFT without Byzantine replicas: its costs, crashes, restarts and checkpoints. */
class PbftTest {
  private static final Contender PBFT = pbft(4, 8);

  private static Contender pbft(int every, int most) {
    Pbft defaults = Pbft.of(0, 4, 2);
    return new PbftContender(
        defaults
            .log()
            .withPatienceNanos(100 * Clock.DELAY_NANOS)
            .withCheckpoints(every, most)
            .withChunkBytes(16));
  }

  @Test
  void aClientHasItsAnswerAfterFiveDelaysAndOneSignature() {
    Group group = new Group(pbft(1_000, 2_000), SimWorld.of(6, 0));
    ByzantineClient client = group.client(1);
    assertThat(group.await(client.append(Value.of("a")))).isEqualTo(1);
    group.pass(20);
    double start = group.world.delays();
    Costs before = group.world.costs();
    assertThat(group.await(client.append(Value.of("b")))).isEqualTo(2);
    assertThat(group.world.delays() - start).isEqualTo(5);
    group.pass(20);
    Costs after = group.world.costs();
    assertThat(after.signatures() - before.signatures()).isEqualTo(1);
    // The request to 4, PRE_PREPARE to 3, PREPARE of 3 and COMMIT of 4 to 3 each, 4 answers.
    assertThat(after.messages() - before.messages()).isEqualTo(4 + 3 + 9 + 12 + 4);
  }

  @Test
  void aReadIsOrdered() {
    Group group = new Group(PBFT, SimWorld.of(6, 0));
    ByzantineClient client = group.client(1);
    assertThat(group.await(client.append(Value.of("a")))).isEqualTo(1);
    assertThat(group.await(client.read(Value.EMPTY))).isEqualTo(1);
    assertThat(group.journals.get(0).applied).containsExactly("a");
  }

  @Test
  void theNextLeaderGoesOnWhereTheCrashedOneStopped() {
    SimWorld.Settings settings =
        SimWorld.of(6, 0).faults(List.of(new Fault.ProcessCrash(1, 40 * Clock.DELAY_NANOS + 500)));
    Group group = new Group(PBFT, settings);
    ByzantineClient client = group.client(1);
    List<String> commands = new ArrayList<>();
    for (int i = 1; i <= 30; i++) {
      commands.add("c" + i);
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(100);
    assertThat(group.protocol(2).view()).isEqualTo(1);
    for (int p = 1; p < 4; p++) {
      assertThat(group.journals.get(p).applied).isEqualTo(commands);
    }
  }

  /**
   * Replica 2 has prepared the batch with the help of replica 4, which crashes. So the next leader
   * needs to hear from replica 1 that the batch exists. Its own proposal takes long to reach it.
   */
  @Test
  void aLeaderAcceptsItsProposalBeforeItArrives() {
    long delay = Clock.DELAY_NANOS;
    SimWorld.Settings settings =
        SimWorld.of(6, 0)
            .faults(
                List.of(
                    new Fault.SlowLink(1, 1, 0, 2 * delay, 1_000 * delay),
                    new Fault.SlowLink(1, 3, 0, 2 * delay, 1_000 * delay),
                    new Fault.ProcessCrash(4, 2 * delay + delay / 2)));
    Group group = new Group(PBFT, settings);
    assertThat(group.await(group.client(1).append(Value.of("a")))).isEqualTo(1);
    assertThat(group.world.delays()).isLessThan(1_000);
    assertThat(group.protocol(2).view()).isPositive();
  }

  /** Replica 1 crashes later, so the others need the vote of the restarted one. */
  @Test
  void aRestartedReplicaFetchesASnapshotAndTakesPartAgain() {
    long restart = 2_000;
    SimWorld.Settings settings =
        SimWorld.of(6, 0)
            .faults(
                List.of(
                    new Fault.ProcessRestart(3, restart * Clock.DELAY_NANOS, 0),
                    new Fault.ProcessCrash(1, 2 * restart * Clock.DELAY_NANOS)));
    Group group = new Group(PBFT, settings);
    ByzantineClient client = group.client(1);
    for (int i = 1; i <= 30; i++) {
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    assertThat(group.world.delays()).isLessThan((double) restart);
    group.pass(2 * restart);
    assertThat(group.journals.get(2).restored).isPositive();
    for (int i = 31; i <= 50; i++) {
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(1_000);
    assertThat(group.journals.get(2).applied).hasSize(50).isEqualTo(group.journals.get(1).applied);
  }

  /** All 64 requests arrive together. The leader orders 8 batches at a time. */
  @Test
  void waitingRequestsShareABatch() {
    Group group = new Group(pbft(1_000, 2_000), SimWorld.of(6, 0));
    ByzantineClient client = group.client(1);
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 0; i < ByzantineClient.REQUESTS_MAX; i++) {
      // In turns of their own, or the client would join them in one request.
      Value command = Value.of("c" + i);
      group.world.process(5).clock().after(1 + i, () -> answers.add(client.append(command)));
    }
    group.pass(1);
    answers.forEach(answer -> assertThat(group.await(answer)).isPositive());
    group.pass(20);
    assertThat(group.protocol(1).applied()).isBetween(9L, 20L);
    assertThat(group.journals.get(3).applied).hasSize(ByzantineClient.REQUESTS_MAX);
  }

  /** The last of these requests wait for twice the timeout, while the leader orders the others. */
  @Test
  void aLeaderUnderLoadKeepsItsView() {
    Contender slow = new PbftContender(pbft(1_000, 2_000).log().withRing(2).withEntryBytes(256));
    Group group = new Group(slow, SimWorld.of(6, 0));
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int number = 1; number <= 2; number++) {
      ByzantineClient client = group.client(number);
      for (int i = 0; i < ByzantineClient.REQUESTS_MAX; i++) {
        answers.add(client.append(Value.of("x".repeat(slow.log().clientBytes()))));
      }
    }
    answers.forEach(answer -> assertThat(group.await(answer)).isPositive());
    assertThat(group.world.delays()).isGreaterThan(150);
    assertThat(group.protocol(1).view()).isZero();
    assertThat(group.protocol(4).view()).isZero();
  }

  @Test
  void theMessagesOfOldBatchesAreForgotten() {
    Group group = new Group(PBFT, SimWorld.of(6, 0));
    ByzantineClient client = group.client(1);
    for (int i = 1; i <= 100; i++) {
      assertThat(group.await(client.append(Value.of("c" + i)))).isEqualTo(i);
    }
    group.pass(20);
    for (int replica = 1; replica <= 4; replica++) {
      assertThat(((PbftAgreement) group.protocol(replica)).slots()).isLessThanOrEqualTo(8);
    }
  }

  @Test
  void threeReplicasDoNotTolerateALiar() {
    assertThatThrownBy(() -> new Pbft(ByzantineLog.of(0, 3)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("needs at least 4 processes (3f + 1), but there are only 3");
  }

  @Test
  void settingsThatNeedLongerMessagesThanLinksCarryAreRefused() {
    ByzantineLog log = Pbft.of(0, ByzantineLog.PROCESSES_MAX, 1).log();
    assertThatThrownBy(() -> new Pbft(log.withCheckpoints(2_048, 8_192)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Reduce entriesMax");
  }
}
