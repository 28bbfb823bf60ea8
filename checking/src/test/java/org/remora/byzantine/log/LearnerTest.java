package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.catchup.AnswerLimits;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.request.LearnerFeed;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History.Node;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.OverloadedException;
import org.remora.log.LogStatus.Health;
import org.remora.log.Origin;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Tests a learner, which is client 2, in fixed scenes. A test with a parameter also runs with its
 * rule broken, and must then see the harm.
 */
class LearnerTest {
  private static final int TIMEOUT_DELAYS = 1_000;
  private static final ByzantineLog LOG =
      Scene.LOG
          .withPatienceNanos(TIMEOUT_DELAYS * Clock.DELAY_NANOS)
          .withClients(2)
          .withAdministrator(1)
          .withRing(16)
          .withEntryBytes(2048)
          .withCheckpoints(8, 16);
  private static final ByzantineLog NEXT =
      ByzantineLog.of(1, 3)
          .withPatienceNanos(LOG.patienceNanos())
          .withClients(2)
          .withCheckpoints(8, 16)
          .withPredecessor(LOG, Value.EMPTY);

  private final Map<ProcessContext, ClientLinks> links = new HashMap<>();
  private ByzantineLogRules rules = ByzantineLogRules.KEPT;
  private ClientScene.Guise guise = process -> process;
  private ClientScene scene;
  private Journal journal;
  private long sessions;

  /** Selects the polls that never reach their replica. */
  private BiPredicate<Integer, Poll> lost = (replica, poll) -> false;

  /** Whether all polls and requests are lost. */
  private boolean isCutOff;

  /** The requests that learners have sent, lost ones included. Polls do not count. */
  private int requests;

  /** The history that replica 1 reports as decided; null while it does not lie. */
  private Node claimed;

  private void breakIf(boolean broken, BrokenRule rule) {
    rules = broken ? rule.rules() : ByzantineLogRules.KEPT;
  }

  private ByzantineLearner start() {
    scene = new ClientScene(LOG, SimWorld.of(5, 3), rules, ClientScene.HONEST, guise, null);
    ByzantineLearner learner = learner();
    scene.pass(40);
    return learner;
  }

  private ByzantineLearner learner() {
    ProcessContext process = scene.world.process(5);
    ClientLinks own = links.computeIfAbsent(process, ClientLinks::new);
    journal = new Journal();
    ByzantineClient.Connections connections =
        (replica, request, answer) -> {
          Poll poll = Poll.decode(request);
          requests += poll == null ? 1 : 0;
          if (poll != null && replica == 1 && claimed != null) {
            Value report = LearnerFeed.report(LOG.config(), poll, claimed).encode();
            process.execute(() -> answer.accept(new Reply(Reply.Kind.RESULT, report).encode()));
          } else if (!isCutOff && (poll == null || !lost.test(replica, poll))) {
            own.ask(replica, request, answer);
          }
        };
    return new ByzantineLearner(scene.log, 2, process, ++sessions, connections, journal, rules);
  }

  private <T> T await(CompletableFuture<T> answer) {
    scene.run(answer::isDone, 100_000);
    assertThat(answer).isDone();
    return answer.join();
  }

  private void appendAtReplica(int replica, String command) {
    await(scene.replicas.get(replica - 1).append(Value.of(command)));
  }

  private long delaysOf(ByzantineLearner learner, String command) {
    long since = scene.world.now();
    await(learner.append(Value.of(command)));
    return (scene.world.now() - since) / Clock.DELAY_NANOS;
  }

  @Test
  void aWriteTakesTheFiveDelaysOfAClientAndIsAppliedHere() {
    ByzantineLearner learner = start();
    for (int i = 1; i <= 5; i++) {
      assertThat(delaysOf(learner, "c" + i)).isEqualTo(5);
      assertThat(journal.applied).hasSize(i);
    }
    assertThat(journal.origins).containsOnly(Origin.client(2), learner.origin());
    assertThat(await(learner.summary()).health()).isEqualTo(Health.UP);
    assertThat(await(learner.capture()).parts().next().asText()).isEqualTo("c1,c2,c3,c4,c5");
  }

  /** The learner then needs the passive replica, to which the others' messages are held back. */
  @Test
  void anActiveThatWithholdsItsReportsDelaysOneWrite() {
    ByzantineLearner learner = start();
    lost = (replica, poll) -> replica == 2;
    List<Long> delays = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      delays.add(delaysOf(learner, "c" + i));
      scene.pass(TIMEOUT_DELAYS / 3); // Replica 3 no longer waits for anything.
    }
    assertThat(delays).filteredOn(each -> each > 6).as("of %s", delays).hasSize(1);
    scene.pass(5 * TIMEOUT_DELAYS);
    assertThat(await(learner.summary()).detail()).isEqualTo("replica 2 does not answer");
  }

  /** The request's own timer sends it after 31 timeouts, and next after 63. */
  @Test
  void aRequestIsSentAgainAsSoonAsTheReplicasAnswerAfterAnOutage() {
    ByzantineLearner learner = start();
    isCutOff = true;
    CompletableFuture<Value> own = learner.append(Value.of("a"));
    scene.pass(33 * TIMEOUT_DELAYS);
    assertThat(own).isNotDone();
    isCutOff = false;
    scene.pass(4 * TIMEOUT_DELAYS);
    assertThat(own).isDone();
    assertThat(journal.applied).containsExactly("a");
  }

  @Test
  void aLearnerThatOnlyWatchesMakesALaggingReplicaCatchUp() {
    boolean[] deaf = {true};
    guise =
        process ->
            new MessageInterceptor(
                process, (from, to, message, send) -> to == 3 && deaf[0] ? null : message);
    lost = (replica, poll) -> replica == 1;
    start();
    appendAtReplica(2, "a");
    scene.pass(100);
    deaf[0] = false;
    assertThat(journal.applied).isEmpty();
    scene.pass(5 * TIMEOUT_DELAYS);
    assertThat(journal.applied).containsExactly("a");
  }

  /**
   * Replica 1 leads and lies: it writes nothing, and hides its entry from the next epoch. Replica 2
   * gets a certificate, but its mark reaches no memory in time.
   */
  private List<String> learnedAfterADroppedHistory() {
    boolean[] dropping = {false};
    Delays.Script script =
        new Delays.Script() {
          @Override
          public boolean delaysWrite(int memory, long epoch, int register, Value value) {
            return dropping[0] && epoch == 1;
          }
        };
    guise =
        process ->
            new Delays(
                new MessageInterceptor(
                    process,
                    (from, to, message, send) -> {
                      boolean proposes = message.kind() == Message.Kind.PROPOSE && to == 2;
                      boolean hidden = from == 1 ? !proposes : to == 3 && message.epoch() == 1;
                      return dropping[0] && hidden ? null : message;
                    }),
                script);
    start();
    dropping[0] = true;
    scene.replicas.get(0).append(Value.of("dropped"));
    scene.pass(20);
    var core = scene.replicas.get(1).core;
    claimed = Objects.requireNonNull(core.history.find(core.mark.shown().hash()));
    assertThat(claimed.index).as("certified").isEqualTo(1);
    learner();
    scene.pass(20);
    List<String> learned = List.copyOf(journal.applied);
    scene.world.crashProcess(1);
    scene.replicas.get(2).append(Value.of("kept"));
    scene.run(() -> core.status.epoch() > 1, 100_000);
    ((Delays) core.context.process()).releaseWrites(0);
    scene.pass(3 * TIMEOUT_DELAYS);
    assertThat(scene.journals.get(1).applied).containsExactly("kept");
    return learned;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCertificateIsNoProofOfADecision(boolean broken) {
    breakIf(broken, BrokenRule.REPORT_CERTIFIED);
    assertThat(learnedAfterADroppedHistory()).isEqualTo(broken ? List.of("dropped") : List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void oneReportIsNoProofOfADecision(boolean broken) {
    breakIf(broken, BrokenRule.LEARN_FROM_ONE);
    assertThat(learnedAfterADroppedHistory()).isEqualTo(broken ? List.of("dropped") : List.of());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSourceThatWithholdsLongEntriesIsLeft(boolean broken) {
    breakIf(broken, BrokenRule.KEEP_THE_SOURCE);
    List<Integer> asked = new ArrayList<>();
    lost =
        (replica, poll) -> poll.kind() == Poll.Kind.ENTRIES && asked.add(replica) && replica == 1;
    start();
    for (int i = 0; i < 4; i++) {
      appendAtReplica(2, "c" + i + " ".repeat(1500));
      scene.pass(TIMEOUT_DELAYS / 3);
    }
    assertThat(journal.applied).hasSize(broken ? 0 : 4);
    assertThat(broken || asked.lastIndexOf(1) == 0).as("asked %s", asked).isTrue();
  }

  @Test
  void aLearnerThatIsFarBehindFetchesTheStateAndStillGetsItsResults() {
    ByzantineLearner learner = start();
    lost = (replica, poll) -> true;
    appendAtReplica(1, "answers the last polls");
    scene.pass(20);
    CompletableFuture<Value> own = learner.append(Value.of("own"));
    CompletableFuture<Value> failing = learner.append(Journal.UNAPPLICABLE);
    scene.pass(20);
    for (int i = 0; i < 40; i++) {
      appendAtReplica(1, "c" + i);
    }
    assertThat(own).isNotDone();
    assertThat(await(learner.summary()).health().serves()).isFalse();
    lost = (replica, poll) -> poll.kind() == Poll.Kind.CHUNK && replica == 1;
    assertThat(await(own).word()).isEqualTo(2);
    assertThatThrownBy(failing::join)
        .hasCauseInstanceOf(CommandFailedException.class)
        .hasMessageContaining("UnsupportedOperationException");
    assertThat(await(learner.read(Value.EMPTY)).word()).isEqualTo(42);
    assertThat(journal.restored).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRemovedLearnerStopsAndLearnsNothingLater(boolean broken) {
    breakIf(broken, BrokenRule.FEED_STRANGERS);
    ByzantineLearner learner = start();
    await(scene.client(1, 1).removeClient(2));
    appendAtReplica(1, "secret");
    scene.pass(2 * TIMEOUT_DELAYS);
    assertThat(journal.applied).hasSize(broken ? 1 : 0);
    assertThat(learner.failure().orElse("").contains("has removed the client")).isEqualTo(!broken);
  }

  private Value poll(int ticketFor, Poll.Kind kind, long index) {
    Request ticket = new Request(4, 1, 0, 0, Poll.admission(ticketFor), Value.EMPTY);
    return new Poll(scene.proofs(1).sign(ticket).encode(), kind, index, 0).encode();
  }

  private static Reply.Kind kind(CompletableFuture<Value> answer) {
    return answer.isDone() ? Objects.requireNonNull(Reply.decode(answer.join())).kind() : null;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLiarCannotUseItsTicketAtAnotherReplica(boolean broken) {
    breakIf(broken, BrokenRule.FEED_ANY_TICKET);
    start();
    CompletableFuture<Value> honest = scene.ask(2, poll(2, Poll.Kind.DECISIONS, 0));
    scene.ask(2, poll(3, Poll.Kind.DECISIONS, 0));
    appendAtReplica(2, "a");
    scene.pass(5);
    assertThat(kind(honest)).isEqualTo(broken ? Reply.Kind.LATER : Reply.Kind.RESULT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aGreedyLearnerGetsItsQuotaAndAnotherOneItsTurn(boolean broken) {
    breakIf(broken, BrokenRule.FEED_WITHOUT_LIMIT);
    ByzantineLearner learner = start();
    for (int i = 0; i < 5; i++) {
      appendAtReplica(1, "c" + i + " ".repeat(1500));
    }
    long[] bytes = {0};
    demand(1, bytes);
    demand(2, new long[1]);
    long delays = delaysOf(learner, "beside the greedy one");
    long periods = 2 + delays * Clock.DELAY_NANOS / LOG.config().pauseNanos();
    assertThat(bytes[0] > periods * AnswerLimits.BYTES).as("%s bytes", bytes[0]).isEqualTo(broken);
    assertThat(delays).isLessThan(TIMEOUT_DELAYS / 8);
  }

  /** Asks for all entries again as soon as they arrive, up to 8 MB. */
  private void demand(int replica, long[] bytes) {
    scene
        .ask(replica, poll(replica, Poll.Kind.ENTRIES, 0))
        .thenAccept(answer -> {
          bytes[0] += answer.length();
          if (bytes[0] < 8_000_000) {
            demand(replica, bytes);
          }
        });
  }

  @Test
  void aReplicaKeepsOnePollOfALearnerAndRefusesMalformedOnes() {
    start();
    List<CompletableFuture<Value>> answers = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      answers.add(scene.ask(1, poll(1, Poll.Kind.DECISIONS, Long.MAX_VALUE - i)));
    }
    Value valid = poll(1, Poll.Kind.ENTRIES, Long.MAX_VALUE);
    byte[] forged = valid.toBytes();
    forged[15] ^= 1; // the session
    assertThat(Reply.decode(await(scene.ask(1, valid))).kind()).isEqualTo(Reply.Kind.RESULT);
    for (Value bad : List.of(valid.slice(0, 4), valid.slice(0, 30), Value.of(forged))) {
      assertThat(Reply.decode(await(scene.ask(1, bad))).kind()).isEqualTo(Reply.Kind.REFUSED);
    }
    assertThat(answers).filteredOn(answer -> !answer.isDone()).hasSize(1);
    long since = scene.world.now();
    await(scene.replicas.get(0).asLog().close());
    assertThat(scene.world.now()).as("closing waits for no learner").isEqualTo(since);
    assertThat(answers).allMatch(CompletableFuture::isDone);
  }

  @Test
  void aSecondLearnerWithTheSameKeyStopsTheFirst() {
    ByzantineLearner first = start();
    ByzantineLearner second = learner();
    assertThat(await(second.append(Value.of("a"))).word()).isEqualTo(1);
    scene.pass(2 * TIMEOUT_DELAYS);
    assertThat(first.failure().orElseThrow()).contains("another learner with the same key");
    assertThat(await(first.summary()).health()).isEqualTo(Health.ENDED);
    assertThat(second.failure()).isEmpty();
  }

  @Test
  void commandsBeyondTheWindowFailOrWaitAndClosingAnswersThem() {
    ByzantineLearner learner = start();
    for (int i = 0; i < ByzantineClient.REQUESTS_MAX; i++) {
      learner.append(Value.of("c" + i));
    }
    CompletableFuture<Value> refused = learner.append(Value.of("refused"));
    CompletableFuture<Value> impatient = learner.append(Value.of("impatient"), 1);
    CompletableFuture<Value> patient = learner.append(Value.of("patient"), Long.MAX_VALUE / 2);
    await(learner.close());
    assertThatThrownBy(refused::join).hasCauseInstanceOf(OverloadedException.class);
    assertThatThrownBy(impatient::join).hasCauseInstanceOf(OverloadedException.class);
    assertThat(patient.join().word()).isEqualTo(65);
    assertThat(learner.failure()).isEmpty();
    assertThatThrownBy(() -> await(learner.read(Value.EMPTY)))
        .hasCauseInstanceOf(ClosedReplicaException.class);
    assertThatThrownBy(() -> learner.append(Value.of(new byte[learner.commandBytes() + 1])))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void aLearnerThatFillsAnIdleSuccessorGoesOnAtOnceAfterAnOutage() {
    start();
    FinalState state = await(scene.client(1, 1).end(NEXT, Value.EMPTY, Value.of("next.yaml")));
    scene = new ClientScene(NEXT, SimWorld.of(5, 3), rules, ClientScene.HONEST, guise, state);
    requests = 0;
    learner();
    scene.run(() -> requests > 0, 100_000);
    isCutOff = true;
    scene.pass(33 * TIMEOUT_DELAYS);
    isCutOff = false;
    requests = 0;
    scene.pass(4 * TIMEOUT_DELAYS);
    assertThat(requests).isPositive();
  }

  @Test
  void aLearnerEndsWithItsLogAndAnotherOneContinuesInTheIdleSuccessor() {
    ByzantineLearner learner = start();
    await(learner.append(Value.of("a")));
    FinalState state = await(scene.client(1, 1).end(NEXT, Value.EMPTY, Value.of("next.yaml")));
    scene.pass(100);
    assertThat(learner.failure().orElseThrow()).contains("the log has ended", "next.yaml");
    assertThat(learner.successorNote()).contains(Value.of("next.yaml"));

    ProcessContext process = scene.world.process(5);
    ByzantineLearner early =
        new ByzantineLearner(NEXT, 2, process, ++sessions, links.get(process), new Journal());
    scene.pass(3 * TIMEOUT_DELAYS);
    assertThat(early.failure()).as("at replicas that have not moved on yet").isEmpty();

    scene = new ClientScene(NEXT, SimWorld.of(5, 3), rules, ClientScene.HONEST, guise, state);
    ByzantineLearner again = learner();
    assertThat(await(again.append(Value.of("b"))).word()).isEqualTo(2);
    for (int i = 0; i < 200; i++) {
      await(again.read(Value.EMPTY)); // A gap in the session's numbers would stop these.
    }
    assertThat(journal.applied).containsExactly("a", "b");
  }

  /** Without memories, the replicas may be the ones that have the wrong log. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAWorkingLogRefusesTheLearnerOfAnother(boolean works) {
    ClientScene other = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
    for (int memory = 1; memory <= 3 && !works; memory++) {
      other.world.crashMemory(memory);
    }
    var process = other.world.process(4);
    var stranger =
        new ByzantineLearner(
            other.log.withRing(2 * other.log.ring()),
            1,
            process,
            1,
            new ClientLinks(process),
            new StarvedRun.Counter(),
            ByzantineLogRules.KEPT);
    other.pass(1_000);
    assertThat(stranger.failure().isPresent()).isEqualTo(works);
  }
}
