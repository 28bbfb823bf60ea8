package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Certificate;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Reply.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.format.Successor;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** A log ends, and another one with other replicas continues with its state. */
class SuccessionTest {
  private static final int ADMINISTRATOR = 2;
  private static final int EVENTS_MAX = 300_000;
  private static final ByzantineLog OLD =
      Scene.LOG.withClients(2).withAdministrator(ADMINISTRATOR).withCheckpoints(5, 10);

  /** Five replicas, of which two may lie. */
  private static final ByzantineLog NEXT =
      ByzantineLog.of(1, 5)
          .withRing(4)
          .withPatienceNanos(Scene.LOG.patienceNanos())
          .withClients(2)
          .withPredecessor(OLD, Value.EMPTY);

  private static ClientScene old(ByzantineLogRules rules, Fault... faults) {
    return new ClientScene(
        OLD, SimWorld.of(5, 3).faults(List.of(faults)), rules, ClientScene.HONEST);
  }

  private static ClientScene next(FinalState state, ByzantineLogRules rules) {
    return new ClientScene(
        NEXT, SimWorld.of(7, 3), rules, ClientScene.HONEST, process -> process, state);
  }

  private static FinalState end(ClientScene scene) {
    return end(scene, ByzantineLogRules.KEPT, List.of());
  }

  /**
   * Ends the log.
   *
   * @param shown what replica 1, which is asked first, shows as the final state; empty if it is
   *     correct
   */
  private static FinalState end(ClientScene scene, ByzantineLogRules rules, List<Value> shown) {
    ProcessContext process = scene.world.process(OLD.processes() + ADMINISTRATOR);
    ByzantineClient administrator =
        new ByzantineClient(
            OLD,
            ADMINISTRATOR,
            process.signer(),
            9,
            process.clock(),
            (replica, request, answer) -> {
              Operation operation =
                  Objects.requireNonNull(
                      Operation.decode(Objects.requireNonNull(Request.decode(request)).command()));
              if (replica == 1 && !shown.isEmpty() && operation.kind() == Operation.Kind.FETCH) {
                int part = new ValueReader(operation.content()).takeInt();
                answer.accept(new Reply(Kind.RESULT, shown.get(part)).encode());
              } else {
                var _ = scene.ask(replica, request).thenAccept(answer);
              }
            },
            rules);
    CompletableFuture<FinalState> state =
        administrator.end(NEXT, Value.EMPTY, Value.of("in room 2"));
    scene.run(state::isDone, EVENTS_MAX);
    assertThat(state).isCompleted();
    return state.join();
  }

  private static ByzantineClient moved(ByzantineClient client, ClientScene to) {
    ProcessContext process = to.world.process(to.log.processes() + 1);
    return client.continueIn(to.log, process.signer(), process.clock(), new ClientLinks(process));
  }

  private static Kind kind(Value answer) {
    return Objects.requireNonNull(Reply.decode(answer)).kind();
  }

  @Test
  void theSuccessorContinuesWhereTheLogHasEnded() {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    ByzantineClient client = scene.client(1, 1);
    assertThat(scene.await(client.append(Value.of("a"))).word()).isEqualTo(1);
    FinalState state = end(scene);
    CompletableFuture<Value> unanswered = client.append(Value.of("b"));
    assertThat(scene.await(client.ended())).isEqualTo(Value.of("in room 2"));
    assertThat(unanswered).isNotDone();

    ClientScene next = next(state, ByzantineLogRules.KEPT);
    ByzantineClient again = moved(client, next);
    assertThat(next.await(unanswered).word()).isEqualTo(2);
    assertThat(next.await(again.append(Value.of("c"))).word()).isEqualTo(3);
    assertThat(next.await(again.read(Value.EMPTY)).word()).isEqualTo(3);
    assertThat(next.await(next.replicas.get(4).append(Value.of("d"))).word()).isEqualTo(4);
    next.pass(50);
    assertThat(next.journals)
        .allSatisfy(journal -> assertThat(journal.applied).containsExactly("a", "b", "c", "d"));
  }

  @Test
  void aReplicaThatHasEndedTakesNoCommands() {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    end(scene);
    scene.pass(50);
    for (ByzantineReplica replica : scene.replicas) {
      CompletableFuture<Value> answer = replica.append(Value.of("a"));
      scene.run(answer::isDone, EVENTS_MAX);
      assertThatThrownBy(answer::join).hasCauseInstanceOf(LogEndedException.class);
    }
  }

  @Test
  void theRefusalNamesTheSuccessorInOneLineOfText() {
    Value note = Value.of("in room\t2\nkey " + "A".repeat(500));
    assertThat(new LogEndedException(new Successor(Value.EMPTY, note)))
        .hasMessageEndingWith("continues from the final state: in room?2");
  }

  @Test
  void aReadIsLeftToTheSuccessor() {
    CompletableFuture<Value> answer = readAfterTheEnd(ByzantineLogRules.KEPT);
    assertThatThrownBy(answer::join).hasCauseInstanceOf(LogEndedException.class);
  }

  @Test
  void elseItMissesWhatTheSuccessorHasAnswered() {
    assertThat(readAfterTheEnd(BrokenRule.READ_AFTER_THE_END.rules()).join().word()).isZero();
  }

  /** The successor has answered a command when a replica of the old log gets a question. */
  private static CompletableFuture<Value> readAfterTheEnd(ByzantineLogRules rules) {
    ClientScene scene = old(rules);
    ClientScene next = next(end(scene), rules);
    assertThat(next.await(next.client(1, 1).append(Value.of("a"))).word()).isEqualTo(1);
    CompletableFuture<Value> answer = scene.replicas.get(0).read(Value.EMPTY);
    scene.run(answer::isDone, EVENTS_MAX);
    assertThat(answer).isDone();
    return answer;
  }

  @Test
  void aCommandWhoseAnswerGotLostTakesEffectOnce() {
    assertThat(appliedWithoutAnswer(ByzantineLogRules.KEPT)).containsExactly("a");
  }

  @Test
  void elseItTakesEffectTwice() {
    assertThat(appliedWithoutAnswer(BrokenRule.FORGET_SESSIONS.rules())).containsExactly("a", "a");
  }

  private static List<String> appliedWithoutAnswer(ByzantineLogRules rules) {
    ClientScene scene = old(rules);
    ProcessContext process = scene.world.process(4);
    ByzantineClient client =
        new ByzantineClient(
            OLD,
            1,
            process.signer(),
            1,
            process.clock(),
            (to, request, lost) -> {
              var _ = scene.ask(to, request);
            });
    CompletableFuture<Value> answer = client.append(Value.of("a"));
    scene.run(() -> scene.journals.get(0).applied.size() == 1, EVENTS_MAX);
    ClientScene next = next(end(scene), rules);
    moved(client, next);
    next.await(answer);
    assertThat(answer).isCompleted();
    return next.journals.get(0).applied;
  }

  @Test
  void noCommandTakesEffectAfterTheEnd() {
    assertThat(answersToACommandAfterTheEnd(ByzantineLogRules.KEPT))
        .containsExactly(Kind.SUCCEEDED, Kind.SUCCEEDED);
  }

  @Test
  void elseAClientBelievesInWhatTheSuccessorDoesNotHave() {
    assertThat(answersToACommandAfterTheEnd(BrokenRule.APPLY_AFTER_THE_END.rules()))
        .containsExactly(Kind.RESULT, Kind.RESULT);
  }

  /** The leader orders a command before it knows that the entry before it ends the log. */
  private static List<Kind> answersToACommandAfterTheEnd(ByzantineLogRules rules) {
    ClientScene scene = old(rules);
    scene.pass(50);
    Operation end =
        new Operation(
            Operation.Kind.END, new Successor(NEXT.name(Value.EMPTY), Value.EMPTY).encode());
    var unusedEnd = scene.ask(1, scene.signed(ADMINISTRATOR, 9, 1, end));
    scene.pass(1); // Requests that arrive together share an entry.
    Value late = scene.signed(1, 1, 1, "late");
    var unusedReply = scene.ask(1, late);
    scene.pass(50);
    assertThat(scene.replicas)
        .allSatisfy(r -> assertThat(r.core.history.decided().index).isEqualTo(2));
    return List.of(kind(scene.await(scene.ask(2, late))), kind(scene.await(scene.ask(3, late))));
  }

  @Test
  void onlyTheAdministratorEndsTheLog() {
    assertThat(isEndedByAnotherClient(ByzantineLogRules.KEPT)).isFalse();
  }

  @Test
  void elseEveryClientCan() {
    assertThat(isEndedByAnotherClient(BrokenRule.END_FOR_ANY_CLIENT.rules())).isTrue();
  }

  /** A Byzantine replica passes on the request that correct ones refuse. */
  private static boolean isEndedByAnotherClient(ByzantineLogRules rules) {
    ClientScene scene = old(rules);
    scene.pass(50);
    Operation end =
        new Operation(
            Operation.Kind.END, new Successor(NEXT.name(Value.EMPTY), Value.EMPTY).encode());
    Value request = scene.signed(1, 1, 1, end);
    assertThat(kind(scene.await(scene.ask(1, request)))).isEqualTo(Kind.REFUSED);
    scene.replicas.get(0).core.requests.received(1, request);
    scene.pass(50);
    assertThat(scene.replicas.get(1).core.history.decided().index).isEqualTo(1);
    return scene.replicas.get(1).core.executor.successor() != null;
  }

  @Test
  void theSuccessorDoesNotBeginWithAnEarlierState() {
    assertThat(begunWith(SuccessionTest::earlier, ByzantineLogRules.KEPT)).hasSize(7);
  }

  @Test
  void elseAnsweredCommandsAreLost() {
    assertThat(begunWith(SuccessionTest::earlier, BrokenRule.BEGIN_ANYWHERE.rules())).hasSize(5);
  }

  @Test
  void theSuccessorDoesNotBeginWithAStateThatOneReplicaHasSigned() {
    assertThat(begunWith(SuccessionTest::forged, ByzantineLogRules.KEPT)).hasSize(7);
  }

  @Test
  void elseThatReplicaChoosesTheState() {
    assertThat(begunWith(SuccessionTest::forged, BrokenRule.TRUST_ONE_CHECKPOINT.rules()))
        .containsExactly("forged");
  }

  /**
   * The commands that the successor begins with, after seven were answered.
   *
   * @param lie what replica 1 shows as the final state
   */
  private static List<String> begunWith(Function<Core, List<Value>> lie, ByzantineLogRules rules) {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    ByzantineClient client = scene.client(1, 1);
    for (int i = 1; i <= 7; i++) {
      assertThat(scene.await(client.append(Value.of("command" + i))).word()).isEqualTo(i);
    }
    scene.pass(50);
    ClientScene next = next(end(scene, rules, lie.apply(scene.replicas.get(0).core)), rules);
    next.pass(50);
    assertThat(next.replicas).allSatisfy(r -> assertThat(r.core.status.failure()).isNull());
    return next.journals.get(0).applied;
  }

  /** The certified state after entry 5. */
  private static List<Value> earlier(Core core) {
    Snapshot snapshot = Objects.requireNonNull(core.checkpoints.newest());
    assertThat(snapshot.checkpoint.index()).isEqualTo(5);
    return shown(core.checkpoints.proof(), snapshot);
  }

  /** A state that names the right successor, with the signature of one replica. */
  private static List<Value> forged(Core core) {
    Value table = core.executor.capture().next();
    Value successor = new Successor(NEXT.name(Value.EMPTY), Value.EMPTY).encode();
    Value named =
        new ValueWriter(ValueWriter.sizeOf(successor) + table.length() - Integer.BYTES)
            .putValue(successor) // in place of ⊥
            .putBytes(table.slice(Integer.BYTES, table.length() - Integer.BYTES))
            .toValue();
    Snapshot snapshot =
        Snapshot.of(
            8,
            core.history.decided().hash,
            List.of(named, Value.of("forged")).iterator(),
            OLD.chunkBytes());
    SortedMap<Integer, Value> signatures = new TreeMap<>();
    signatures.put(1, core.context.proofs().sign(snapshot.checkpoint));
    return shown(new Certificate(snapshot.checkpoint.encode(), signatures).encode(), snapshot);
  }

  @Test
  void aNewerProofWithoutItsStateHoldsNobodyUp() {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    List<Value> parts = end(scene).parts();
    Core liar = scene.replicas.get(0).core;
    scene.run(() -> liar.checkpoints.stable() != null, EVENTS_MAX);
    Checkpoint last = Objects.requireNonNull(liar.checkpoints.stable());
    Checkpoint later = new Checkpoint(5, last.history(), last.chunks(), last.root());
    SortedMap<Integer, Value> signatures = new TreeMap<>();
    signatures.put(1, liar.context.proofs().sign(later));
    signatures.put(2, scene.replicas.get(1).core.context.proofs().sign(later));
    Value proof = new Certificate(later.encode(), signatures).encode();
    FinalState state = end(scene, ByzantineLogRules.KEPT, List.of(proof, Value.EMPTY));
    assertThat(state.parts().subList(1, parts.size())).isEqualTo(parts.subList(1, parts.size()));
  }

  /** Replica 1 leads, hides the end from replica 3, and takes no part in the checkpoint. */
  @Test
  void aReplicaThatHasMissedTheEndCatchesUp() {
    boolean[] hides = {false};
    MessageInterceptor.Script script =
        (from, to, message, send) -> {
          boolean hidden = from == 1 && to == 3;
          boolean signs = message.kind() == Message.Kind.CHECKPOINT && (from == 1 || to == 1);
          return hides[0] && (hidden || signs) ? null : message;
        };
    ClientScene scene =
        new ClientScene(
            OLD,
            SimWorld.of(5, 3),
            ByzantineLogRules.KEPT,
            ClientScene.HONEST,
            process -> new MessageInterceptor(process, script),
            null);
    scene.pass(500);
    hides[0] = true;
    ProcessContext process = scene.world.process(OLD.processes() + ADMINISTRATOR);
    boolean[] lost = {false};
    ByzantineClient administrator =
        new ByzantineClient(
            OLD,
            ADMINISTRATOR,
            process.signer(),
            9,
            process.clock(),
            (replica, request, answer) -> {
              if (replica == 3 && !lost[0]) {
                lost[0] = true; // The first connection to that replica fails.
              } else {
                var _ = scene.ask(replica, request).thenAccept(answer);
              }
            });
    CompletableFuture<FinalState> state = administrator.end(NEXT, Value.EMPTY, Value.EMPTY);
    scene.run(state::isDone, EVENTS_MAX);
    assertThat(state).isCompleted();
  }

  @Test
  void theSuccessorTakesEveryUnansweredRequest() {
    ByzantineClient administrator = old(ByzantineLogRules.KEPT).client(ADMINISTRATOR, 1);
    ByzantineLog smaller = NEXT.withEntryBytes(OLD.entryBytes() - 1);
    assertThatThrownBy(() -> administrator.end(smaller, Value.EMPTY, Value.EMPTY))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("unanswered requests");
  }

  /** Else two clients would use the same numbers, and one would get the other's answers. */
  @Test
  void aSessionContinuesOnce() {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    ByzantineClient client = scene.client(1, 1);
    ClientScene next = next(end(scene), ByzantineLogRules.KEPT);
    moved(client, next);
    assertThatThrownBy(() -> moved(client, next)).isInstanceOf(IllegalStateException.class);
  }

  private static List<Value> shown(Value proof, Snapshot snapshot) {
    List<Value> parts = new ArrayList<>(List.of(proof));
    for (int chunk = 0; chunk < snapshot.checkpoint.chunks(); chunk++) {
      parts.add(snapshot.proven(chunk));
    }
    return parts;
  }

  @Test
  void aFinalStateIsCheckedWhereverItComesFrom() {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    FinalState state = end(scene);
    Signer signer = scene.world.process(1).signer();
    List<Value> parts = state.parts();
    assertThat(FinalState.of(OLD, signer, parts).parts()).isEqualTo(parts);
    List<List<Value>> bad = new ArrayList<>(List.of(List.<Value>of(), parts.subList(0, 1)));
    for (int part = 0; part < parts.size(); part++) {
      byte[] bytes = parts.get(part).toBytes();
      bytes[bytes.length - 1] ^= 1;
      List<Value> changed = new ArrayList<>(parts);
      changed.set(part, Value.of(bytes));
      bad.add(changed);
    }
    assertThat(bad)
        .allSatisfy(each ->
            assertThatThrownBy(() -> FinalState.of(OLD, signer, each))
                .isInstanceOf(IllegalArgumentException.class));
    assertThatThrownBy(() -> FinalState.of(OLD.withRing(5), signer, parts))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aClosedClientStopsFetchingTheState() {
    ClientScene scene = old(ByzantineLogRules.KEPT);
    ProcessContext process = scene.world.process(OLD.processes() + ADMINISTRATOR);
    List<Value> unanswered = new ArrayList<>();
    ByzantineClient administrator =
        new ByzantineClient(
            OLD,
            ADMINISTRATOR,
            process.signer(),
            9,
            process.clock(),
            (replica, request, answer) -> {
              if (Objects.requireNonNull(Request.decode(request)).number() == 0) {
                unanswered.add(request);
              } else {
                var _ = scene.ask(replica, request).thenAccept(answer);
              }
            });
    CompletableFuture<FinalState> state = administrator.end(NEXT, Value.EMPTY, Value.EMPTY);
    scene.run(() -> unanswered.size() == 6, EVENTS_MAX);
    assertThat(state).isNotDone();
    administrator.close();
    assertThat(state).isCompletedExceptionally();
    scene.pass(1_000);
    assertThat(unanswered).hasSize(6);
  }

  @Test
  void onlyTheNamedSuccessorBeginsWithTheState() {
    FinalState state = end(old(ByzantineLogRules.KEPT));
    ProcessContext process = SimWorld.of(5, 3).build().process(1);
    assertThatThrownBy(() -> NEXT.join(process, new Journal()))
        .hasMessageContaining("has a predecessor");
    assertThatThrownBy(() -> NEXT.withRing(5).join(process, new Journal(), state))
        .hasMessageContaining("named a different log as its successor");
    assertThatThrownBy(() -> ByzantineLog.of(1, 5).join(process, new Journal(), state))
        .hasMessageContaining("has no predecessor");
  }

  @Test
  void theLogEndsWheneverItsLeaderCrashes() {
    for (int delays = 0; delays < 20; delays++) {
      ClientScene scene = old(ByzantineLogRules.KEPT);
      assertThat(scene.await(scene.client(1, 1).append(Value.of("a"))).word()).isEqualTo(1);
      scene
          .world
          .process(4)
          .clock()
          .after(1 + delays * Clock.DELAY_NANOS, () -> scene.world.crashProcess(1));
      ClientScene next = next(end(scene), ByzantineLogRules.KEPT);
      assertThat(next.await(next.client(1, 2).append(Value.of("b"))).word()).isEqualTo(2);
    }
  }

  @Test
  void aReplicaThatRestartsAfterTheEndGetsTheFinalState() {
    long restart = 2_000;
    ClientScene scene =
        old(ByzantineLogRules.KEPT, new Fault.ProcessRestart(3, restart * Clock.DELAY_NANOS, 0));
    end(scene);
    assertThat(scene.world.delays()).isLessThan((double) restart);
    scene.run(
        () ->
            scene.world.delays() > restart
                && scene.replicas.get(2).core.checkpoints.finalPart(0).length() > 0,
        EVENTS_MAX);
    assertThat(scene.replicas.get(2).core.checkpoints.finalPart(0).length()).isPositive();
  }
}
