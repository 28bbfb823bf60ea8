package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Tests the limits on the bytes that a replica keeps, with commands of the largest size. */
class LargeCommandsTest {
  private static final int ENTRY = 1024;
  private static final int INTERVAL = 16 * ENTRY;
  private static final ByzantineLog LOG =
      Scene.LOG
          .withEntryBytes(ENTRY)
          .withCheckpointBytes(INTERVAL)
          .withPatienceNanos(2_000 * Clock.DELAY_NANOS);
  private static final String COMMAND = "x" + " ".repeat(LOG.commandBytes() - 1);
  private static final MessageInterceptor.Script HONEST = (from, to, message, send) -> message;

  private static List<CompletableFuture<Value>> append(Scene scene, int replica, int count) {
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      answers.add(scene.append(replica, COMMAND));
    }
    return answers;
  }

  /** Runs until a condition holds, and checks the bytes of decided entries after every event. */
  private static void run(Scene scene, BooleanSupplier done) {
    long[] most = {0};
    scene.run(
        () -> {
          for (ByzantineReplica replica : scene.replicas) {
            Core core = replica.core;
            most[0] = Math.max(most[0], core.history.decided().bytes - core.history.root().bytes);
          }
          return done.getAsBoolean();
        },
        200_000);
    assertThat(done.getAsBoolean()).isTrue();
    assertThat(most[0]).isLessThanOrEqualTo(4L * INTERVAL + (long) LOG.ring() * ENTRY);
  }

  @Test
  void aBurstOfAFollowerNeedsNoTimeoutAndLittleMemory() {
    Scene scene = new Scene(LOG, HONEST);
    CompletableFuture<Value> last = append(scene, 3, 300).get(299);
    long[] waiting = {0};
    run(
        scene,
        () -> {
          waiting[0] = Math.max(waiting[0], scene.replica(1).core.requests.bytes());
          return last.isDone();
        });
    assertThat(waiting[0]).isLessThanOrEqualTo(LOG.config().waitingBytes());
    assertThat(scene.world.now()).isLessThan(LOG.patienceNanos() / 2);
  }

  @Test
  void theLeaderWaitsForAStableCheckpoint() {
    List<Runnable> held = new ArrayList<>();
    boolean[] holds = {true};
    Scene scene =
        new Scene(
            LOG,
            (from, to, message, send) -> {
              if (holds[0] && message.kind() == Kind.CHECKPOINT) {
                held.add(send);
                return null;
              }
              return message;
            });
    CompletableFuture<Value> last = append(scene, 1, 100).get(99);
    scene.pass(500);
    assertThat(scene.replica(1).core.history.decided().bytes)
        .isBetween(2L * INTERVAL, 2L * INTERVAL + ENTRY);

    holds[0] = false;
    held.forEach(Runnable::run);
    run(scene, last::isDone);
  }

  @Test
  void anActiveSignsLittleMoreForALeaderWithoutTheLimit() {
    Scene scene =
        new Scene(
            LOG, (from, to, message, send) -> message.kind() == Kind.CHECKPOINT ? null : message);
    scene.pass(30);
    Core liar = scene.replica(1).core;
    History.Node last = liar.history.decided();
    for (int number = 1; number <= 100; number++) {
      Request request = new Request(1, 0, number, 0, Value.of(COMMAND), Value.EMPTY);
      History.Node next = liar.history.extend(last, new Entry(1, List.of(request)).encode());
      Value signature = liar.context.proofs().sign(new LogHead(1, next.index, next.hash));
      liar.peers.broadcast(
          new Message(Kind.PROPOSE, 1, next.index, last.hash, next.entry, signature));
      scene.pass(4);
      last = next;
    }
    assertThat(scene.replica(2).core.history.decided().bytes)
        .isBetween(2L * INTERVAL, 2L * INTERVAL + ENTRY);
  }

  @Test
  void aRestartedReplicaMakesTheSameCheckpointsAsTheOthers() {
    Scene scene = new Scene(LOG, HONEST, new Fault.ProcessRestart(3, 400 * Clock.DELAY_NANOS, 0));
    run(scene, append(scene, 1, 150).get(149)::isDone);
    scene.passUntil(3_000);
    CompletableFuture<Value> last = append(scene, 3, 100).get(99);
    run(scene, last::isDone);
    scene.pass(20);
    assertThat(scene.journals.get(2).restored).isPositive();
    assertThat(scene.replica(3).core.checkpoints.newest().checkpoint)
        .isEqualTo(scene.replica(1).core.checkpoints.stable());
  }

  @Test
  void aClientCannotFillAReplicaOrBlockAnother() {
    ByzantineLog log = LOG.withClients(2);
    ClientScene scene =
        new ClientScene(log, SimWorld.of(5, 3), ByzantineLogRules.KEPT, ClientScene.HONEST);
    String command = " ".repeat(log.clientBytes());
    for (int number = 1; number <= 100; number++) {
      var _ = scene.ask(3, scene.signed(1, 1, number, command));
    }
    CompletableFuture<Value> other = scene.ask(3, scene.signed(2, 1, 1, command));
    scene.pass(1);
    assertThat(scene.replicas.get(2).core.requests.bytes())
        .isLessThanOrEqualTo(log.config().waitingBytes() + 2 * ENTRY);
    assertThat(Reply.decode(scene.await(other)).kind()).isEqualTo(Reply.Kind.RESULT);
  }
}
