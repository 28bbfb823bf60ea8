package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.catchup.AnswerLimits;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Fault;

/** Catching up after lost messages and restarts, and what it may cost. No replica has a disk. */
class CatchUpTest {
  private static final long D = Clock.DELAY_NANOS;

  @Test
  void lostCheckpointSignaturesAreSentAgain() {
    boolean[] cut = {true};
    Scene scene =
        new Scene(
            Scene.LOG.withCheckpoints(2, 4),
            (from, to, message, send) -> {
              boolean about = message.kind() == Kind.CHECKPOINT || message.kind() == Kind.STABLE;
              return about && (from == 2 || cut[0]) ? null : message;
            });
    for (int i = 0; i < 4; i++) {
      scene.append(1, "c" + i);
      scene.pass(30);
    }
    cut[0] = false;
    CompletableFuture<Value> later = scene.append(1, "later");
    scene.run(later::isDone, 20_000);
    assertThat(later).isCompleted();
  }

  @ParameterizedTest(name = "{0} commands")
  @ValueSource(ints = {1, 15})
  void thePassiveReplicaSuppliesWhatBothActivesHaveLost(int commands) {
    Scene scene =
        new Scene(
            Scene.LOG.withCheckpoints(2, 4),
            (from, to, message, send) -> message,
            new Fault.ProcessRestart(1, 600 * D, 0),
            new Fault.ProcessRestart(2, 600 * D, 0));
    for (int i = 0; i < commands; i++) {
      scene.pass(30);
      scene.append(2, "c" + i);
    }
    scene.run(() -> scene.world.delays() > 600, 100_000);
    CompletableFuture<Value> later = scene.append(3, "later");
    scene.run(later::isDone, 20_000);
    assertThat(later).isCompletedWithValue(Value.ofWord(commands + 1));
  }

  @Test
  void aRestartUnderLoadFetchesEachEntryOnce() {
    ByzantineLog log =
        Scene.LOG.withRing(16).withEntryBytes(1280).withChunkBytes(32).withCheckpointBytes(4096);
    Scene scene =
        new Scene(
            log, (from, to, message, send) -> message, new Fault.ProcessRestart(3, 1_000 * D, 0));
    scene.pass(30);
    scene.append(1, "a".repeat(1000));
    for (int i = 0; i < 6; i++) {
      scene.append(1, String.valueOf(i).repeat(1000));
    }
    long most = 0;
    while (scene.world.delays() < 2_500) {
      scene.append(1, "c" + " ".repeat(1000));
      scene.pass(50);
      most = Math.max(most, scene.replica(3).core.fetcher.waitingBytes());
    }
    Core restarted = scene.replica(3).core;
    assertThat(most).isBetween(1L, 4 * restarted.checkpoints.newest().bytes());
    assertThat(restarted.history.decided().index)
        .isGreaterThanOrEqualTo(scene.replica(1).core.history.decided().index - 3);
  }

  @ParameterizedTest
  @EnumSource(names = {"WANT", "FETCH"})
  void aFloodOfRequestsGetsFewAnswersAndDelaysNobodyElse(Kind kind) {
    int[] answers = new int[4];
    Scene scene =
        new Scene(
            Scene.LOG.withCheckpoints(2, 4),
            (from, to, message, send) -> {
              answers[to] += message.kind() == Kind.HISTORY || message.kind() == Kind.CHUNK ? 1 : 0;
              return message;
            });
    for (int i = 0; i < 3; i++) {
      scene.pass(30);
      scene.append(1, "c" + i);
    }
    scene.pass(30);
    Checkpoint stable = scene.replica(1).core.checkpoints.stable();
    Message request =
        kind == Kind.WANT
            ? new Message(kind, 0, 0, stable.history(), Value.EMPTY, Value.EMPTY)
            : new Message(kind, 0, stable.index(), stable.root(), Value.EMPTY, Value.EMPTY);
    for (int i = 0; i < 2_000; i++) {
      scene.replica(3).core.peers.send(1, request);
    }
    scene.replica(2).core.peers.send(1, request);
    scene.pass(2);
    assertThat(answers[2]).isEqualTo(1);
    scene.pass(100);
    // The answers of one period, and the 2n + 2 requests that may wait.
    assertThat(answers[3]).isEqualTo(AnswerLimits.BYTES / AnswerLimits.ANSWER_BYTES_MIN + 8);
  }
}
