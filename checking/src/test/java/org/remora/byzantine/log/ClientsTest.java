package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Reply.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.RequestSignature;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.RequestExecutor;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.crash.log.SessionEndedException;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Seeds;

/** Tests the clients of the Byzantine log, which must not trust any single replica. */
class ClientsTest {
  /** Replica 1 tells clients lies, at once. */
  private static final ClientScene.Mouth LIE =
      (replica, answer) ->
          replica == 1 ? new Reply(Kind.RESULT, Value.ofWord(99)).encode() : answer;

  private static Reply reply(Value answer) {
    Reply reply = Reply.decode(answer);
    assertThat(reply).isNotNull();
    return reply;
  }

  @Test
  void anAnswerTakesFiveDelaysAndAReadFour() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    ByzantineClient client = scene.client(1, 1);
    assertThat(scene.await(client.append(Value.of("a"))).word()).isEqualTo(1);
    scene.pass(20);
    double before = scene.world.delays();
    assertThat(scene.await(client.append(Value.of("b"))).word()).isEqualTo(2);
    assertThat(scene.world.delays() - before).isEqualTo(5);
    scene.pass(20);
    before = scene.world.delays();
    assertThat(scene.await(client.read(Value.EMPTY)).word()).isEqualTo(2);
    assertThat(scene.world.delays() - before).isEqualTo(4);
  }

  private static void sendAsReplica(ClientScene scene, int from, Message message) {
    scene.world.process(from).links(Message.CHANNEL, Message::notation).send(1, message.encode());
  }

  @Test
  void aClientDoesNotCountAsAReplica() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    for (int client : new int[] {4, 5}) {
      sendAsReplica(scene, client, Message.of(Message.Kind.WISH, 9, Value.EMPTY));
    }
    assertThat(scene.await(scene.client(1, 1).append(Value.of("a"))).word()).isOne();
    assertThat(scene.replicas.get(0).core.votes.own()).isOne();
  }

  @Test
  void forgedRequestsOfAReplicaCostOneCheck() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    scene.pass(1_000); // the epoch has begun everywhere
    long before = scene.world.costs().verifications();
    Value signature = RequestSignature.single(Value.of(new byte[32])).encode();
    for (int number = 1; number <= 20; number++) {
      Request forged = new Request(4, 1, number, 0, Value.of("forged"), signature);
      sendAsReplica(scene, 3, Message.of(Message.Kind.REQUEST, 0, forged.encode()));
    }
    scene.pass(5);
    assertThat(scene.world.costs().verifications() - before).isOne();
    assertThat(scene.replicas.get(0).core.peers.findings())
        .extracting(Finding::process)
        .containsExactly(3);
  }

  @Test
  void requestsOfOneTurnTakeOneSignature() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    ByzantineClient client = scene.client(1, 1);
    assertThat(scene.await(client.append(Value.of("a"))).word()).isEqualTo(1);
    scene.pass(20);
    long before = scene.world.costs().signatures();
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 0; i < ByzantineClient.REQUESTS_MAX; i++) {
      answers.add(client.append(Value.of("b" + i)));
    }
    for (int i = 0; i < answers.size(); i++) {
      assertThat(scene.await(answers.get(i)).word()).isEqualTo(2 + i);
    }
    // The client's, and two for each entry.
    assertThat(scene.world.costs().signatures() - before).isLessThan(20);
  }

  @Test
  void aLyingReplicaIsNotBelieved() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, LIE);
    ByzantineClient client = scene.client(1, 1);
    assertThat(scene.await(client.append(Value.of("a"))).word()).isEqualTo(1);
    assertThat(scene.await(client.read(Value.EMPTY)).word()).isEqualTo(1);
  }

  @Test
  void elseItIs() {
    ClientScene scene = ClientScene.of(BrokenRule.BELIEVE_ONE_ANSWER.rules(), LIE);
    ByzantineClient client = scene.client(1, 1);
    assertThat(scene.await(client.append(Value.of("a"))).word()).isEqualTo(99);
  }

  /** Newer sessions end this one after replica 1 has answered. Replica 3 is silent. */
  @Test
  void replicasThatDisagreeAreAskedAgain() {
    List<Integer> asked = new ArrayList<>();
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    var process = scene.world.process(4);
    ByzantineClient client =
        new ByzantineClient(
            scene.log,
            1,
            process.signer(),
            1,
            process.clock(),
            (replica, request, answer) -> {
              Reply before = new Reply(Kind.RESULT, Value.of("result"));
              if (replica < 3) {
                answer.accept((asked.isEmpty() ? before : Reply.ENDED).encode());
              }
              asked.add(replica);
            });
    CompletableFuture<Value> answer = client.append(Value.of("a"));
    assertThat(answer).isNotDone();
    scene.run(answer::isDone, 20_000);
    assertThat(answer).isCompletedExceptionally();
    assertThat(asked).containsExactly(1, 2, 3, 1);
  }

  /** The answer to the first of two requests that were signed together closes the client. */
  @Test
  void aClosedClientSetsNoTimer() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    List<Runnable> timers = new ArrayList<>();
    Clock clock =
        new Clock() {
          @Override
          public long now() {
            return 0;
          }

          @Override
          public Timer after(long delayNanos, Runnable expiry) {
            timers.add(expiry);
            return () -> timers.remove(expiry);
          }
        };
    Value reply = new Reply(Kind.RESULT, Value.of("result")).encode();
    ByzantineClient client =
        new ByzantineClient(
            scene.log,
            1,
            scene.world.process(4).signer(),
            1,
            clock,
            (replica, request, answer) -> answer.accept(reply));
    CompletableFuture<Void> first = client.append(Value.of("a")).thenRun(client::close);
    CompletableFuture<Value> second = client.append(Value.of("b"));
    timers.remove(0).run();
    assertThat(first).isCompleted();
    assertThat(second).isCompletedExceptionally();
    assertThat(timers).isEmpty();
  }

  @Test
  void aReplicaHasOneVoteHoweverOftenItAnswers() {
    List<Consumer<Value>> first = new ArrayList<>();
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    var process = scene.world.process(4);
    ByzantineClient client =
        new ByzantineClient(
            scene.log,
            1,
            process.signer(),
            1,
            process.clock(),
            (replica, request, answer) -> {
              if (replica == 1) {
                first.add(answer);
              }
            });
    CompletableFuture<Value> result = client.append(Value.of("a"));
    scene.run(() -> !first.isEmpty(), 1_000);
    Value lie = new Reply(Kind.RESULT, Value.ofWord(99)).encode();
    first.get(0).accept(lie);
    first.get(0).accept(lie);
    assertThat(result).isNotDone();
  }

  @Test
  void theNextLeaderAnswersAndNothingIsAppliedTwice() {
    SimWorld.Settings settings =
        SimWorld.of(5, 3).faults(List.of(new Fault.ProcessCrash(1, 40 * Clock.DELAY_NANOS + 500)));
    ClientScene scene =
        new ClientScene(
            Scene.LOG.withClients(2), settings, ByzantineLogRules.KEPT, ClientScene.HONEST);
    ByzantineClient client = scene.client(1, 1);
    List<String> commands = new ArrayList<>();
    for (int i = 1; i <= 40; i++) {
      commands.add("c" + i);
      assertThat(scene.await(client.append(Value.of("c" + i))).word()).isEqualTo(i);
    }
    assertThat(scene.replicas.get(1).core.status.epoch()).isGreaterThan(1);
    assertThat(scene.journals.get(1).applied).isEqualTo(commands);
  }

  /** The table of answers is part of a checkpoint, from which the restarted replica has it. */
  @Test
  void aReplicaThatGotItsStateFromOthersKnowsTheAnswers() {
    long restart = 1_000;
    SimWorld.Settings settings =
        SimWorld.of(5, 3)
            .faults(List.of(new Fault.ProcessRestart(3, restart * Clock.DELAY_NANOS, 0)));
    ByzantineLog log = Scene.LOG.withCheckpoints(5, 10).withChunkBytes(64).withClients(1);
    ClientScene scene = new ClientScene(log, settings, ByzantineLogRules.KEPT, ClientScene.HONEST);
    Value request = scene.signed(1, 1, 1, "once");
    assertThat(reply(scene.await(scene.ask(1, request))).content().word()).isEqualTo(1);
    for (int i = 0; i < 39; i++) {
      scene.await(scene.replicas.get(0).append(Value.of("other" + i)));
    }
    assertThat(scene.world.delays()).isLessThan((double) restart);
    scene.run(
        () -> scene.world.delays() > restart && scene.journals.get(2).applied.size() == 40,
        400_000);
    assertThat(scene.journals.get(2).restored).isPositive();
    assertThat(reply(scene.await(scene.ask(3, request))).content().word()).isEqualTo(1);
    assertThat(scene.journals.get(2).applied).hasSize(40);
  }

  @Test
  void ofTwoCommandsUnderOneNumberTheFirstInTheLogCounts() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    scene.pass(20);
    long epoch = scene.replicas.get(0).core.status.epoch();
    CompletableFuture<Value> one = scene.ask(1, scene.signed(1, 1, 1, "one"));
    CompletableFuture<Value> other = scene.ask(2, scene.signed(1, 1, 1, "other"));
    assertThat(scene.await(one)).isEqualTo(scene.await(other));
    scene.pass(500);
    for (int p = 0; p < 3; p++) {
      assertThat(scene.journals.get(p).applied).containsExactly("one");
      assertThat(scene.replicas.get(p).core.status.epoch()).isEqualTo(epoch);
    }
  }

  /** Applies the first request of a session that ended, once more; returns the answer. */
  private static Reply replayed(ClientScene scene) {
    Value old = scene.signed(1, 1, 1, "old");
    scene.await(scene.ask(1, old));
    for (int session = 2; session <= 1 + ByzantineClient.SESSIONS_MAX; session++) {
      scene.await(scene.ask(1, scene.signed(1, session, 1, "s" + session)));
    }
    return reply(scene.await(scene.ask(1, old)));
  }

  @Test
  void aSessionThatHasEndedDoesNotBeginAnew() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    assertThat(replayed(scene)).isEqualTo(Reply.ENDED);
    assertThat(scene.journals.get(0).applied).hasSize(1 + ByzantineClient.SESSIONS_MAX);
    assertThatThrownBy(() -> scene.await(scene.client(1, 1).append(Value.of("late"))))
        .hasCauseInstanceOf(SessionEndedException.class);
    // The sessions of other clients are their own.
    assertThat(scene.await(scene.client(2, 1).append(Value.of("b"))).word())
        .isEqualTo(2 + ByzantineClient.SESSIONS_MAX);
  }

  @Test
  void elseAnOldRequestIsAppliedTwice() {
    ClientScene scene = ClientScene.of(BrokenRule.REOPEN_SESSIONS.rules(), ClientScene.HONEST);
    replayed(scene);
    assertThat(scene.journals.get(0).applied)
        .contains("old")
        .hasSize(2 + ByzantineClient.SESSIONS_MAX);
  }

  /** Replica 2 knows a request that can no longer be applied. It must not wait for it. */
  @Test
  void aRequestOfAnEndedSessionEndsNoEpoch() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    scene.pass(20);
    long epoch = scene.replicas.get(0).core.status.epoch();
    CompletableFuture<Value> low = scene.ask(2, scene.signed(1, 1, 1, "low"));
    CompletableFuture<Value> alsoLow = scene.ask(3, scene.signed(1, 1, 1, "low"));
    for (int session = 2; session <= 1 + ByzantineClient.SESSIONS_MAX; session++) {
      var _ = scene.ask(1, scene.signed(1, session, 1, "s" + session));
    }
    assertThat(reply(scene.await(low))).isEqualTo(Reply.ENDED);
    assertThat(reply(scene.await(alsoLow))).isEqualTo(Reply.ENDED);
    scene.pass(1_000);
    assertThat(scene.replicas.get(0).core.status.epoch()).isEqualTo(epoch);
    assertThat(scene.journals.get(1).applied)
        .hasSize(ByzantineClient.SESSIONS_MAX)
        .doesNotContain("low");
  }

  @Test
  void malformedAndForgedRequestsChangeNothing() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    scene.pass(20);
    byte[] good = scene.signed(1, 1, 1, "command").toBytes();
    SplittableRandom random = new SplittableRandom(Seeds.SEED);
    for (int i = 0; i < 500; i++) {
      byte[] bytes = good.clone();
      bytes[random.nextInt(bytes.length)] ^= (byte) (1 + random.nextInt(255));
      Value request = Value.of(bytes);
      if (random.nextInt(4) == 0) {
        request = request.slice(0, random.nextInt(bytes.length));
      }
      assertThat(reply(scene.await(scene.ask(1 + i % 3, request))).kind()).isEqualTo(Kind.REFUSED);
    }
    // A replica cannot pose as a client, nor a client as a replica.
    Value large = scene.signed(1, 1, 1, "x".repeat(scene.log.clientBytes() + 1));
    assertThat(reply(scene.await(scene.ask(1, large))).kind()).isEqualTo(Kind.REFUSED);
    scene.pass(500);
    for (int p = 0; p < 3; p++) {
      assertThat(scene.replicas.get(p).core.history.decided().index).isZero();
      assertThat(scene.replicas.get(p).core.peers.findings()).isEmpty();
    }
  }

  /** No leader decides anything, and a client opens session after session. */
  @Test
  void whatAClientCanMakeAReplicaKeepIsBounded() {
    SimWorld.Settings settings =
        SimWorld.of(5, 3)
            .faults(List.of(new Fault.ProcessCrash(1, 0), new Fault.ProcessCrash(3, 0)));
    ClientScene scene =
        new ClientScene(
            Scene.LOG.withClients(2), settings, ByzantineLogRules.KEPT, ClientScene.HONEST);
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int session = 1; session <= 40; session++) {
      for (int number = 1; number <= 50; number++) {
        answers.add(scene.ask(2, scene.signed(1, session, number, "c")));
      }
    }
    scene.pass(10);
    assertThat(answers.stream().filter(answer -> !answer.isDone()))
        .hasSize(RequestExecutor.AHEAD_MAX);
    CompletableFuture<Value> other = scene.ask(2, scene.signed(2, 1, 1, "c"));
    scene.pass(10);
    assertThat(other).isNotDone();
  }

  @Test
  void aStateMachineThatThrowsAnswersClientsAlike() {
    ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    ByzantineClient client = scene.client(1, 1);
    CompletableFuture<Value> answer = client.append(Journal.UNAPPLICABLE);
    assertThatThrownBy(() -> scene.await(answer))
        .hasCauseInstanceOf(FailedCommandException.class)
        .hasMessageContaining("the state machine threw java.lang.UnsupportedOperationException");
    assertThat(scene.await(client.append(Value.of("a"))).word()).isEqualTo(1);
  }
}
