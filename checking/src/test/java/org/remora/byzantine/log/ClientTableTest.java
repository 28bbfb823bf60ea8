package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.ClientChange;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Tests that the administrator adds, removes and re-keys clients while the log runs. A test with a
 * parameter also runs with its rule broken, and must then see the harm.
 */
class ClientTableTest {
  /** Client 1 is the administrator. Processes 6 and 7 have keys that the log does not know. */
  private static final ByzantineLog LOG = Scene.LOG.withClients(2).withAdministrator(1);

  private final Map<ProcessContext, ClientLinks> links = new HashMap<>();
  private ClientScene scene;
  private ByzantineLogRules rules;
  private ByzantineClient administrator;

  /** The replica that gets no message from the others; 0 for none. */
  private int deaf;

  private void start() {
    start(LOG, ByzantineLogRules.KEPT);
  }

  private void start(boolean broken, BrokenRule rule) {
    start(LOG, broken ? rule.rules() : ByzantineLogRules.KEPT);
  }

  private void start(ByzantineLog log, ByzantineLogRules with) {
    rules = with;
    ClientScene.Guise guise =
        process ->
            new MessageInterceptor(
                process, (from, to, message, send) -> to == deaf && from != to ? null : message);
    scene = new ClientScene(log, SimWorld.of(7, 3), rules, ClientScene.HONEST, guise, null);
    administrator = client(1, 4, 1);
    scene.pass(20);
  }

  private ClientLinks links(int process) {
    return links.computeIfAbsent(scene.world.process(process), ClientLinks::new);
  }

  private ByzantineClient client(int number, int process, long session) {
    return new ByzantineClient(
        scene.log,
        number,
        signer(process),
        session,
        scene.world.process(process).clock(),
        links(process),
        rules);
  }

  private Signer signer(int process) {
    return scene.world.process(process).signer();
  }

  private Value key(int process) {
    return signer(process).key();
  }

  private <T> T await(CompletableFuture<T> answer) {
    scene.run(answer::isDone, 400_000);
    assertThat(answer).isDone();
    return answer.join();
  }

  private Request signed(int client, int process, long number, Operation.Kind kind, Value content) {
    Proofs proofs =
        new Proofs(
            scene.log.config(),
            3 + client,
            signer(process),
            scene.log.identity(Value.EMPTY),
            ByzantineLogRules.KEPT);
    return proofs.sign(
        new Request(3 + client, 9, number, 0, new Operation(kind, content).encode(), Value.EMPTY));
  }

  private Request command(int client, int process, long number, String command) {
    return signed(client, process, number, Operation.Kind.COMMAND, Value.of(command));
  }

  /** The leader orders a request without looking at it, as a liar would. */
  private void force(Request request) {
    scene.replicas.get(0).core.requests.order(request, new CompletableFuture<>());
    scene.pass(30);
  }

  private List<String> applied() {
    return scene.journals.get(1).applied;
  }

  private void assertRefused(
      ByzantineClient client, Function<ByzantineClient, CompletableFuture<?>> call) {
    assertThatThrownBy(() -> await(call.apply(client)))
        .hasMessageContaining("this key is not that of client");
  }

  @Test
  void aClientIsServedFromItsAdditionToItsRemoval() {
    start();
    assertRefused(client(3, 6, 1), early -> early.append(Value.of("early")));
    assertThat(await(administrator.addClient(key(6)))).isEqualTo(3);
    assertThat(await(administrator.addClient(key(6)))).as("a repeated request").isEqualTo(3);
    ByzantineClient added = client(3, 6, 2);
    assertThat(await(added.append(Value.of("a"))).word()).isOne();
    assertThat(await(added.read(Value.EMPTY)).word()).isOne();
    assertRefused(client(3, 7, 3), other -> other.append(Value.of("other key")));
    await(administrator.removeClient(3));
    await(administrator.removeClient(2));
    assertRefused(added, removed -> removed.read(Value.EMPTY));
    assertRefused(added, closed -> closed.append(Value.of("b")));
    assertRefused(client(2, 5, 1), founder -> founder.append(Value.of("c")));
    assertThat(applied()).containsExactly("a");
    assertThat(await(administrator.clients(0))).isEqualTo(Map.of(1, key(4)));
  }

  @Test
  void mistakesOfTheAdministratorChangeNothing() {
    start();
    await(administrator.removeClient(await(administrator.addClient(key(7)))));
    Map<String, CompletableFuture<?>> mistakes =
        new TreeMap<>(
            Map.of(
                "is the administrator", administrator.removeClient(1),
                "client 3 was removed", administrator.rekeyClient(3, key(6)),
                "there is no client 4", administrator.removeClient(4),
                "there is no client -1", administrator.removeClient(-1),
                "key of replica 2", administrator.addClient(key(2)),
                "client 2 has this key", administrator.rekeyClient(1, key(5)),
                "not 0", administrator.addClient(Value.EMPTY),
                "not 33", administrator.rekeyClient(2, Value.of(new byte[33]))));
    mistakes.forEach((why, answer) ->
        assertThatThrownBy(() -> await(answer))
            .hasCauseInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining(why));
    assertThat(await(administrator.clients(0))).isEqualTo(Map.of(1, key(4), 2, key(5)));
    assertThatThrownBy(() -> client(2, 5, 1).addClient(key(6)))
        .hasMessageContaining("only the administrator");
  }

  /** Replica 3 gets the request only after it has applied it, and replica 1 never answers. */
  @Test
  void theAdministratorReplacesItsOwnKey() {
    start();
    Value change = new ClientChange(ClientChange.Kind.REKEY, 1, key(6)).encode();
    Value request = signed(1, 4, 1, Operation.Kind.CLIENTS, change).encode();
    Value first = await(scene.ask(2, request));
    scene.pass(200);
    assertThat(Reply.decode(await(scene.ask(3, request))))
        .isNotNull()
        .isEqualTo(Reply.decode(first));
    assertRefused(administrator, old -> old.addClient(key(7)));
    ByzantineClient renewed = client(1, 6, 10);
    assertThat(await(renewed.addClient(key(7)))).isEqualTo(3);
    await(renewed.rekeyClient(1, key(4)));
    assertThat(await(client(1, 4, 11).clients(1))).containsOnlyKeys(2, 3);
  }

  @Test
  void thousandsOfClientsAreAddedListedAndPassedOnInACheckpoint() {
    start(LOG.withCheckpoints(8, 16), ByzantineLogRules.KEPT);
    deaf = 3;
    int count = 3_008;
    for (int done = 0; done < count; done += ByzantineClient.REQUESTS_MAX) {
      List<CompletableFuture<Integer>> numbers = new ArrayList<>();
      for (int i = done; i < done + ByzantineClient.REQUESTS_MAX; i++) {
        numbers.add(administrator.addClient(i == count - 1 ? key(6) : Value.ofWord(i)));
      }
      numbers.forEach(this::await);
    }
    SortedMap<Integer, Value> all = new TreeMap<>();
    for (var page = await(administrator.clients(0));
        !page.isEmpty();
        page = await(administrator.clients(page.lastKey()))) {
      all.putAll(page);
    }
    assertThat(all).hasSize(2 + count).containsEntry(2 + count, key(6));
    deaf = 0;
    // Replica 3 is far behind. It must not refuse the new client.
    Value request = command(2 + count, 6, 1, "last").encode();
    assertThat(Reply.decode(await(scene.ask(3, request))))
        .isEqualTo(new Reply(Reply.Kind.RESULT, Value.ofWord(1)));
    assertThat(scene.journals.get(2).restored).isPositive();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderCannotOrderCommandsOfStrangers(boolean broken) {
    start(broken, BrokenRule.APPLY_FOR_STRANGERS);
    force(command(2, 6, 1, "in the name of client 2"));
    force(command(3, 6, 1, "as a client that was never added"));
    assertThat(scene.replicas.get(1).core.history.decided().index).isPositive();
    assertThat(applied()).hasSize(broken ? 2 : 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLeaderCannotOrderChangesOfOtherClients(boolean broken) {
    start(broken, BrokenRule.CHANGE_FOR_ANY_CLIENT);
    Value change = new ClientChange(ClientChange.Kind.ADD, 0, key(6)).encode();
    Request request = signed(2, 5, 1, Operation.Kind.CLIENTS, change);
    assertThat(Reply.decode(await(scene.ask(2, request.encode()))))
        .extracting(Reply::kind)
        .isEqualTo(Reply.Kind.REFUSED);
    force(request);
    assertThat(await(administrator.clients(0))).hasSize(broken ? 3 : 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldRequestDoesNotTakeEffectAgainWhenItsKeyIsAddedAgain(boolean broken) {
    start(broken, BrokenRule.REUSE_NUMBERS);
    await(administrator.addClient(key(6)));
    Request old = command(3, 6, 1, "once");
    await(scene.ask(1, old.encode()));
    await(administrator.removeClient(3));
    await(administrator.addClient(key(6)));
    await(scene.ask(1, old.encode()));
    scene.pass(30);
    assertThat(applied()).hasSize(broken ? 2 : 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCommandThatIsSentAgainWithANewKeyTakesEffectOnce(boolean broken) {
    start(broken, BrokenRule.REKEY_ENDS_SESSIONS);
    ProcessContext process = scene.world.process(5);
    ByzantineClient unanswered =
        new ByzantineClient(
            LOG,
            2,
            signer(5),
            1,
            process.clock(),
            (replica, request, answer) -> links(5).ask(replica, request, lost -> {}));
    CompletableFuture<Value> result = unanswered.append(Value.of("once"));
    scene.pass(30);
    await(administrator.rekeyClient(2, key(6)));
    unanswered.continueIn(LOG, signer(6), scene.world.process(6).clock(), links(6));
    assertThat(await(result).word()).isEqualTo(broken ? 2 : 1);
  }

  /** Replica 3 has missed the removal and the command after it. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRemovedClientReadsNothingAtAReplicaThatIsBehind(boolean broken) {
    start(broken, BrokenRule.READ_FOR_STRANGERS);
    deaf = 3;
    await(administrator.removeClient(2));
    await(administrator.append(Value.of("secret")));
    Value question = signed(2, 5, 0, Operation.Kind.QUESTION, Value.EMPTY).encode();
    CompletableFuture<Value> answer = scene.ask(3, question);
    scene.pass(1);
    deaf = 0;
    assertThat(Reply.decode(await(answer)))
        .isEqualTo(broken ? new Reply(Reply.Kind.RESULT, Value.ofWord(1)) : Reply.LATER);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWaitingRequestOfARemovedClientEndsNoEpoch(boolean broken) {
    start(broken, BrokenRule.WAIT_FOR_THE_REMOVED);
    long epoch = scene.replicas.get(1).core.status.epoch();
    for (int replica = 2; replica <= 3; replica++) {
      var _ = scene.ask(replica, command(2, 5, 1, "late").encode());
    }
    await(administrator.removeClient(2));
    scene.pass(1_000);
    assertThat(applied()).isEmpty();
    assertThat(scene.replicas.get(1).core.status.epoch() > epoch).isEqualTo(broken);
  }

  /**
   * The leader decides an addition and a command of the new client alone. The next epoch begins
   * without it, at replicas that do not know the client yet.
   */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anEntryOfAClientThatOnlyTheLeaderKnowsSurvivesTheEpoch(boolean broken) {
    rules = broken ? BrokenRule.PROVE_BY_THE_TABLE.rules() : ByzantineLogRules.KEPT;
    ClientScene.Guise guise =
        process ->
            new MessageInterceptor(
                process,
                (from, to, message, send) ->
                    from == 1 && deaf > 0 && message.kind() != Kind.WISH ? null : message);
    scene = new ClientScene(LOG, SimWorld.of(7, 3), rules, ClientScene.HONEST, guise, null);
    scene.pass(20);
    deaf = 1;
    Value change = new ClientChange(ClientChange.Kind.ADD, 0, key(6)).encode();
    await(scene.ask(1, signed(1, 4, 1, Operation.Kind.CLIENTS, change).encode()));
    await(scene.ask(1, command(3, 6, 1, "decided").encode()));
    assertThat(scene.journals.get(0).applied).containsExactly("decided");
    await(scene.replicas.get(1).append(Value.of("next")));
    assertThat(applied()).isEqualTo(broken ? List.of("next") : List.of("decided", "next"));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSuccessorInheritsTheChanges(boolean broken) {
    start(broken, BrokenRule.FORGET_CLIENTS);
    await(administrator.removeClient(2));
    await(administrator.addClient(key(6)));
    Request once = command(3, 6, 1, "once");
    await(scene.ask(1, once.encode()));
    ByzantineLog next =
        ByzantineLog.of(1, 3)
            .withPatienceNanos(LOG.patienceNanos())
            .withClients(2)
            .withAdministrator(1)
            .withPredecessor(LOG, Value.EMPTY);
    FinalState state = await(administrator.end(next, Value.EMPTY, Value.EMPTY));
    scene =
        new ClientScene(
            next, SimWorld.of(7, 3), rules, ClientScene.HONEST, process -> process, state);
    assertThat(await(client(1, 4, 2).clients(0))).containsOnlyKeys(1, broken ? 2 : 3);
    await(scene.ask(1, command(3, 6, 1, "once").encode()));
    assertThat(scene.journals.get(0).applied).containsExactly("once");
    assertThat(await(client(1, 4, 3).addClient(key(7)))).isEqualTo(4);
  }
}
