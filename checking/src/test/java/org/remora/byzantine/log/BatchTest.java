package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Proofs;
import org.remora.byzantine.log.format.Batch;
import org.remora.byzantine.log.format.Operation;
import org.remora.byzantine.log.format.Operation.Kind;
import org.remora.byzantine.log.format.Replies;
import org.remora.byzantine.log.format.Reply;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.crash.log.StateMachine;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Tests that a batch protects and answers each of its operations as a request of its own would. */
class BatchTest {
  private final ClientScene scene = ClientScene.of(ByzantineLogRules.KEPT, ClientScene.HONEST);
  private final Proofs replica = scene.replicas.get(0).core.context.proofs();

  private static Operation command(int number) {
    return new Operation(Kind.COMMAND, Value.of("c" + number));
  }

  private Request signed(long number, List<Operation> operations) {
    return scene
        .proofs(1)
        .sign(new Request(4, 1, number, 0, Batch.encode(operations), Value.EMPTY));
  }

  private Request commands(int first, int last) {
    return signed(last, IntStream.rangeClosed(first, last).mapToObj(BatchTest::command).toList());
  }

  private List<Reply> answer(Request request) {
    return Replies.decode(scene.await(scene.ask(1, request.encode())), Request.UNANSWERED_MAX)
        .list();
  }

  @Test
  void batchesOfEverySizeAreProven() {
    for (int count : new int[] {1, 2, 3, 7, ByzantineClient.REQUESTS_MAX}) {
      assertThat(replica.isProven(commands(1, count))).isTrue();
    }
  }

  @Test
  void noPartOfABatchIsProvenAlone() {
    Request batch = commands(1, 5);
    assertThat(Batch.parts(batch, scene.log.config())).hasSize(5).noneMatch(replica::isProven);
    assertThat(replica.isProven(new Request(4, 1, 6, 0, batch.command(), batch.signature())))
        .isFalse();
  }

  @Test
  void aDamagedBatchIsRefused() {
    byte[] bytes = commands(1, 5).encode().toBytes();
    for (int at = 0; at < bytes.length; at++) {
      bytes[at] ^= 1;
      for (Value damaged : List.of(Value.of(bytes), Value.of(bytes).slice(0, at))) {
        assertThat(Reply.decode(scene.await(scene.ask(1, damaged))).kind())
            .isEqualTo(Reply.Kind.REFUSED);
      }
      bytes[at] ^= 1;
    }
  }

  @Test
  void aDamagedSignatureProvesNothing() {
    Request batch = commands(1, 5);
    for (int at = 0; at < batch.signature().length(); at++) {
      Value cut = batch.signature().slice(0, at);
      assertThat(replica.isProven(new Request(4, 1, 5, 0, batch.command(), cut))).isFalse();
    }
  }

  @Test
  void malformedBatchesAreRefusedAndApplyNothing() {
    Operation nested = Operation.decode(commands(1, 2).command());
    for (Request malformed :
        List.of(
            signed(1, List.of(command(1), command(2))),
            signed(0, List.of(command(1), command(2))),
            signed(2, List.of(command(1), new Operation(Kind.END, Value.EMPTY))),
            signed(2, List.of(command(1), nested)),
            commands(1, Request.UNANSWERED_MAX + 1))) {
      assertThat(answer(malformed)).containsExactly(Reply.refused("the request is malformed"));
    }
    assertThat(scene.journals.get(0).applied).isEmpty();
  }

  @Test
  void eachCommandOfOverlappingBatchesTakesEffectOnce() {
    assertThat(answer(commands(1, 3)))
        .extracting(r -> r.content().word())
        .containsExactly(1L, 2L, 3L);
    assertThat(answer(commands(2, 5)))
        .extracting(r -> r.content().word())
        .containsExactly(2L, 3L, 4L, 5L);
    assertThat(answer(commands(4, 5))).extracting(r -> r.content().word()).containsExactly(4L, 5L);
    assertThat(scene.journals.get(0).applied).containsExactly("c1", "c2", "c3", "c4", "c5");
  }

  @Test
  void commandsThatWaitForTheirOrderShareARequest() {
    ByzantineClient client = scene.client(1, 1);
    client.keepOrder();
    List<String> sent = IntStream.range(0, 100).mapToObj(number -> "c" + number).toList();
    for (String command : sent) {
      client.append(Value.of(command));
      scene.pass(1);
    }
    scene.pass(30); // A request for each command would take hundreds of delays.
    assertThat(scene.journals.get(0).applied).isEqualTo(sent);
  }

  @Test
  void aCommandOfAReplicaIsNoBatch() {
    scene.await(scene.replicas.get(0).append(commands(1, 3).command()));
    assertThat(scene.journals.get(0).applied).hasSize(1);
  }

  @Test
  void theLargestCommandAndAFailingOneDoNotDisturbTheOthers() {
    ByzantineClient client = scene.client(1, 1);
    var large = client.append(Value.of("x".repeat(scene.log.clientBytes())));
    var before = client.append(Value.of("before"));
    var failing = client.append(Journal.UNAPPLICABLE);
    var after = client.append(Value.of("after"));
    assertThat(List.of(large, before, after))
        .extracting(a -> scene.await(a).word())
        .containsExactly(1L, 2L, 3L);
    assertThat(failing).isCompletedExceptionally();
  }

  /** Answers a word with as many bytes as it says. */
  private static final class Sizes implements StateMachine {
    @Override
    public Value apply(long index, Value command) {
      return query(command);
    }

    @Override
    public Value query(Value question) {
      return Value.of(new byte[(int) question.word()]);
    }

    @Override
    public Value snapshot() {
      return Value.EMPTY;
    }

    @Override
    public void restore(Value snapshot) {}
  }

  @Test
  void largeResultsArriveWithoutATimeoutInAnswersOfBoundedSize() {
    ByzantineLog log = ByzantineLog.of(0, 3).withClients(1).withEntryBytes(1024);
    SimWorld world = SimWorld.of(4, 3).build();
    world.defineEverywhere(log.region());
    int[] longest = {0};
    for (int p = 1; p <= 3; p++) {
      ByzantineReplica each = log.join(ClientLinks.member(world.process(p), 3), new Sizes());
      ClientLinks.serve(
          world.process(p),
          request ->
              each.answer(request)
                  .whenComplete(
                      (answer, no) -> longest[0] = Math.max(longest[0], answer.length())));
    }
    ProcessContext process = world.process(4);
    ByzantineClient client =
        new ByzantineClient(log, 1, process.signer(), 1, process.clock(), new ClientLinks(process));
    int[] sizes = {0, 300, 300, 300, 300, 1000, 1, 1, 900, 900, 5, 700};
    List<CompletableFuture<Value>> results = new ArrayList<>();
    Arrays.stream(sizes).forEach(size -> results.add(client.append(Value.ofWord(size))));
    Arrays.stream(sizes).forEach(size -> results.add(client.read(Value.ofWord(size))));
    world.run(() -> results.stream().allMatch(CompletableFuture::isDone), 10_000);
    for (int i = 0; i < results.size(); i++) {
      assertThat(results.get(i)).isCompletedWithValue(Value.of(new byte[sizes[i % sizes.length]]));
    }
    assertThat(longest[0]).isLessThanOrEqualTo(log.entryBytes());
    assertThat(world.delays()).isLessThan(60);
  }
}
