package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.format.UsedNumbers;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.crash.log.SessionEndedException;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Tests clients and learners that number their sessions. Client 1 is the administrator. */
class SessionsTest {
  private static final ByzantineLog LOG =
      Scene.LOG.withClients(2).withAdministrator(1).withCheckpoints(4, 16);
  private static final long NOW = 1_800_000_000_000L;
  private static final long NEXT_YEAR = (NOW + 32_000_000_000L) << 20;

  private final Map<Integer, ClientLinks> links = new HashMap<>();
  private ByzantineLogRules rules = ByzantineLogRules.KEPT;
  private ClientScene scene;
  private long seeds;

  /** Changes a replica's answer about session numbers; null loses it. */
  private ClientScene.Mouth numbers = ClientScene.HONEST;

  private boolean losesAnswers;

  private void start(boolean broken, BrokenRule rule) {
    rules = broken ? rule.rules() : rules;
    start();
  }

  private void start() {
    scene = new ClientScene(LOG, SimWorld.of(6, 3), rules, ClientScene.HONEST);
    scene.pass(20);
  }

  private ByzantineClient.Connections connections(int process) {
    ClientLinks own = links.computeIfAbsent(process, p -> new ClientLinks(scene.world.process(p)));
    return (replica, request, answer) ->
        own.ask(
            replica,
            request,
            bytes -> {
              boolean asks =
                  !Poll.isPoll(request)
                      && Operation.decode(Objects.requireNonNull(Request.decode(request)).command())
                              .kind()
                          == Operation.Kind.SESSIONS;
              Value heard = asks ? numbers.answer(replica, bytes) : bytes;
              if (heard != null && !losesAnswers) {
                answer.accept(heard);
              }
            });
  }

  private ByzantineClient client(int number, int process) {
    ProcessContext at = scene.world.process(process);
    return new ByzantineClient(
        LOG,
        number,
        at.signer(),
        new SessionSeed(++seeds, NOW),
        at.clock(),
        connections(process),
        rules);
  }

  private ByzantineLearner learner(int process) {
    return new ByzantineLearner(
        LOG,
        2,
        scene.world.process(process),
        new SessionSeed(++seeds, NOW),
        connections(process),
        new Journal());
  }

  private <T> T await(CompletableFuture<T> answer) {
    scene.run(answer::isDone, 50_000);
    assertThat(answer).isDone();
    return answer.join();
  }

  /** The founding key of a client opens eight sessions, up to this number. */
  private void fill(int client, long highest) {
    for (int below = 7; below >= 0; below--) {
      await(scene.ask(1, scene.signed(client, highest - below, 1, "other")));
    }
    scene.pass(30);
  }

  private List<String> applied() {
    scene.pass(30);
    return scene.journals.get(1).applied.stream().filter(each -> !each.equals("other")).toList();
  }

  private void rekey(int process) {
    await(client(1, 4).rekeyClient(2, scene.world.process(process).signer().key()));
  }

  @Test
  void aClockThatWasAheadLocksNobodyOut() {
    start();
    fill(1, NEXT_YEAR);
    fill(2, NEXT_YEAR);
    await(client(1, 4).append(Value.of("a")));
    await(learner(5).append(Value.of("b")));
    rekey(6);
    assertThat(applied()).containsExactly("a", "b");
    assertThat(scene.replicas.get(0).core.executor.used(5).base()).as("nothing was freed").isZero();
  }

  @ParameterizedTest
  @ValueSource(longs = {0, Long.MAX_VALUE - (1L << 31), Long.MAX_VALUE})
  void aLiarDoesNotMoveTheNumber(long lie) {
    start();
    fill(2, NEXT_YEAR);
    numbers = (replica, answer) -> replica == 1 ? new UsedNumbers(lie, 0).reply().encode() : answer;
    await(client(2, 5).append(Value.of("a")));
    assertThat(scene.replicas.get(0).core.executor.used(5).session())
        .isBetween(NEXT_YEAR + 1, NEXT_YEAR + (1L << 30));
  }

  @Test
  void aLiarThatRefusesTheQuestionDoesNotMoveTheNumber() {
    start();
    fill(2, 100);
    Value refusal = Reply.refused("the request is malformed").encode();
    numbers = (replica, answer) -> replica == 1 ? refusal : replica == 2 ? answer : null;
    CompletableFuture<Value> waiting = client(2, 5).append(Value.of("a"));
    scene.pass(300);
    assertThat(waiting).isNotDone();
    numbers = (replica, answer) -> replica == 1 ? refusal : answer;
    await(waiting);
    scene.pass(30);
    assertThat(scene.replicas.get(0).core.executor.used(5).session())
        .isBetween(101L, 100 + (1L << 30));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCommandOfAnEndedSessionFailsAndTheNextOneWorks(boolean learns) {
    start();
    Function<Value, CompletableFuture<Value>> append =
        learns ? learner(5)::append : client(2, 5)::append;
    await(append.apply(Value.of("a")));
    fill(2, NEXT_YEAR);
    assertThatThrownBy(() -> await(append.apply(Value.of("b"))))
        .hasCauseInstanceOf(SessionEndedException.class);
    await(append.apply(Value.of("c")));
    assertThat(applied()).containsExactly("a", "c");
  }

  @Test
  void aLearnersReadOutlivesItsSession() {
    start();
    ByzantineLearner learner = learner(5);
    await(learner.append(Value.of("a")));
    losesAnswers = true;
    fill(2, NEXT_YEAR);
    losesAnswers = false;
    assertThat(await(learner.read(Value.EMPTY)).word()).isEqualTo(9);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewKeyFreesTheNumbersAndNoOldRequestTakesEffectAgain(boolean broken) {
    start(broken, BrokenRule.FREE_REQUEST_NUMBERS);
    Value old = scene.signed(2, 7, 1, "once");
    await(scene.ask(1, old));
    fill(2, Long.MAX_VALUE);
    assertThatThrownBy(() -> await(client(2, 5).append(Value.of("no"))))
        .hasMessageContaining("are used up");
    rekey(6);
    await(client(2, 6).append(Value.of("a")));
    if (!broken) { // This learner keeps all rules.
      ByzantineLearner learner = learner(6);
      await(learner.append(Value.of("b")));
      await(learner.close());
    }
    rekey(5); // the former key
    await(scene.ask(1, old));
    await(client(2, 5).append(Value.of("c")));
    assertThat(String.join(" ", applied())).isEqualTo(broken ? "once a once c" : "once a b c");
  }

  @Test
  void aNewAdministratorFetchesTheStateOfALogThatHasEnded() {
    start();
    ByzantineLog next = ByzantineLog.of(1, 3).withClients(2).withPredecessor(LOG, Value.EMPTY);
    FinalState first = await(client(1, 4).end(next, Value.EMPTY, Value.of("there")));
    FinalState again = await(client(1, 4).end(next, Value.EMPTY, Value.of("there")));
    assertThat(again.parts().get(1)).isEqualTo(first.parts().get(1));

    ByzantineClient late = client(2, 5);
    CompletableFuture<Value> answer = late.append(Value.of("a"));
    assertThat(await(late.ended()).asText()).isEqualTo("there");
    scene = new ClientScene(next, SimWorld.of(6, 3), rules, ClientScene.HONEST, p -> p, again);
    ProcessContext process = scene.world.process(5);
    late.continueIn(next, process.signer(), process.clock(), new ClientLinks(process));
    assertThat(await(answer).word()).isOne();
  }
}
