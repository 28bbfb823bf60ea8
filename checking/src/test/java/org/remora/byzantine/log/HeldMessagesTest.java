package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Tests that the replica that is not active is left alone, but only while it waits for nothing. */
class HeldMessagesTest {
  /** In delays: 1/64 of the timeout. */
  private static final int PROMPT = 100;

  /** Whether the leader sends nothing to the third replica. */
  private boolean isLeftOut;

  private final ClientScene scene =
      new ClientScene(
          ByzantineLog.of(0, 3).withClients(1).withPatienceNanos(64 * PROMPT * Clock.DELAY_NANOS),
          SimWorld.of(4, 3),
          ByzantineLogRules.KEPT,
          ClientScene.HONEST,
          process ->
              MessageInterceptor.only(
                  process, (to, kind) -> !isLeftOut || process.self() != 1 || to != 3),
          null);
  private final ByzantineClient client = scene.client(1, 1);

  HeldMessagesTest() {
    append();
    append();
    scene.pass(32 * PROMPT);
  }

  private double append() {
    return delays(() -> client.append(Value.EMPTY));
  }

  private double delays(Supplier<CompletableFuture<Value>> call) {
    double start = scene.world.delays();
    scene.await(call.get());
    return scene.world.delays() - start;
  }

  @Test
  void aCommandTakesSixMessagesFourWritesAndThreeChecksUntilItIsAnswered() {
    append();
    Costs before = scene.world.costs();
    assertThat(append()).isEqualTo(5);
    Costs after = scene.world.costs();
    // Two requests, two answers, and the proposal with the previous decision.
    assertThat(after.messages() - before.messages()).isEqualTo(6);
    assertThat(after.memoryWrites() - before.memoryWrites()).isEqualTo(4);
    assertThat(after.verifications() - before.verifications()).isEqualTo(3);
  }

  @Test
  void theThirdReplicaFollowsByItself() {
    append();
    assertThat(scene.journals.get(2).applied).hasSize(2);
    scene.pass(PROMPT + 2);
    assertThat(scene.journals.get(2).applied).hasSize(3);
  }

  @Test
  void evenIfTheLeaderLeavesItOut() {
    isLeftOut = true;
    append();
    append();
    scene.pass(80 * PROMPT);
    assertThat(scene.journals.get(2).applied).hasSize(4);
    assertThat(scene.replicas.get(2).core.votes.own()).isOne();
  }

  @Test
  void aReadThereDoesNotWaitForHeldMessages() {
    append();
    assertThat(delays(() -> scene.replicas.get(2).read(Value.EMPTY))).isLessThanOrEqualTo(6);
    assertThat(scene.journals.get(2).applied).hasSize(3);
  }

  @Test
  void norDoesACommandThere() {
    append();
    assertThat(delays(() -> scene.replicas.get(2).append(Value.EMPTY))).isEqualTo(5);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void theLossOfAMemoryDelaysOnlyTheNextCommands(int memory) {
    scene.world.crashMemory(memory);
    assertThat(append()).isLessThanOrEqualTo(PROMPT + 7);
    append();
    assertThat(append()).isEqualTo(5);
    scene.pass(3 * PROMPT);
    assertThat(append()).isEqualTo(5);
  }

  @Test
  void aClientFindsTheNextActives() {
    scene.world.crashProcess(1);
    assertThat(append()).isLessThan(66 * PROMPT);
    append();
    Costs before = scene.world.costs();
    assertThat(append()).isEqualTo(5);
    assertThat(scene.world.costs().messages() - before.messages()).isLessThanOrEqualTo(6);
  }
}
