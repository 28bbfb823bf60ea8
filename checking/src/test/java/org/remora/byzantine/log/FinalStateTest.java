package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Clock;
import org.remora.memory.ProcessContext;
import org.remora.memory.Signer;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.sim.SimWorld;

/** Tests how the end of a log and its final state reach others, through replicas that may lie. */
class FinalStateTest {
  private static final ByzantineLog LOG =
      Scene.LOG.withClients(1).withAdministrator(1).withChunkBytes(64).withCheckpoints(2, 4);
  private static final ByzantineLog NEXT =
      ByzantineLog.of(1, 3).withClients(1).withPredecessor(LOG, Value.EMPTY);

  private final ClientScene scene =
      new ClientScene(LOG, SimWorld.of(4, 3), ByzantineLogRules.KEPT, ClientScene.HONEST);
  private final ProcessContext process = scene.world.process(4);
  private final Signer signer = process.signer();

  private <T> T await(CompletableFuture<T> answer) {
    scene.run(answer::isDone, 400_000);
    assertThat(answer).isDone();
    return answer.join();
  }

  private FinalParts at(int replica) {
    return scene.replicas.get(replica - 1).asLog().feature(FinalParts.class).orElseThrow();
  }

  /** Alone, the slow replica would need a timeout for each of 200 chunks, or half of that. */
  @ParameterizedTest
  @ValueSource(ints = {45, 95})
  void aReplicaThatSendsEachChunkJustInTimeLosesItsTurn(int delays) {
    ClientLinks links = new ClientLinks(process);
    ByzantineClient administrator =
        new ByzantineClient(
            LOG,
            1,
            signer,
            1,
            process.clock(),
            (replica, request, answer) ->
                links.ask(
                    replica,
                    request,
                    bytes ->
                        process
                            .clock()
                            .after(
                                replica == 1 ? delays * Clock.DELAY_NANOS : 0,
                                () -> answer.accept(bytes))));
    await(administrator.append(Value.of("x".repeat(12_800))));
    long before = scene.world.now();
    assertThat(await(administrator.end(NEXT, Value.EMPTY, Value.EMPTY)).parts())
        .hasSizeGreaterThan(200);
    assertThat((scene.world.now() - before) / LOG.patienceNanos()).isLessThan(10);
  }

  @Test
  void aStateIsFetchedFromTheOneSourceThatHasIt() {
    ByzantineClient administrator = scene.client(1, 1);
    await(administrator.append(Value.of("x".repeat(1_000))));
    FinalState state = await(administrator.end(NEXT, Value.EMPTY, Value.EMPTY));
    FinalParts silent = part -> new CompletableFuture<>();
    FinalParts mixesUp = part -> state.finalPart(part < 3 ? part : part + 1);
    CompletableFuture<FinalState> fetched =
        FinalState.fetch(
            LOG,
            signer,
            process.clock(),
            source -> source == 1 ? silent : source == 2 ? mixesUp : state);
    assertThat(await(fetched).parts()).isEqualTo(state.parts());
  }

  @Test
  void anEndWithoutTheStateStillChecksTheSuccessor() {
    ByzantineClient administrator = scene.client(1, 1);
    await(administrator.append(Value.of("x".repeat(1_000))));
    await(administrator.endWithoutState(NEXT, Value.EMPTY, Value.of("n".repeat(100))));
    assertThat(administrator.fetchedBytes()).isZero();
    assertThatThrownBy(() ->
            await(scene.client(1, 2).endWithoutState(NEXT.withRing(5), Value.EMPTY, Value.EMPTY)))
        .hasMessageContaining("a different successor");
  }

  @Test
  void theAdministratorKeepsTheChunksInTheGivenList() {
    List<Value> chunks = new ArrayList<>();
    FinalState state = await(scene.client(1, 1).end(NEXT, Value.EMPTY, Value.EMPTY, () -> chunks));
    assertThat(chunks).isNotEmpty().isEqualTo(state.parts().subList(1, state.parts().size()));
  }

  @Test
  void aListThatFailsEndsTheFetch() {
    FinalState state = await(scene.client(1, 1).end(NEXT, Value.EMPTY, Value.EMPTY));
    assertThatThrownBy(
            () -> await(FinalState.fetch(LOG, signer, process.clock(), source -> state, List::of)))
        .hasCauseInstanceOf(UnsupportedOperationException.class);
  }

  @Test
  void onlyTheSignedEndOfThisLogIsANote() {
    ByzantineClient administrator = scene.client(1, 1);
    await(administrator.append(Value.of("secret")));
    await(administrator.append(Value.of("secret")));
    scene.pass(50);
    assertThat(SignedNote.of(LOG, signer, await(SignedNote.from(at(1))))).isEmpty();
    var checkpoints = scene.replicas.get(0).core.checkpoints;
    Snapshot earlier = checkpoints.newest();
    assertThat(earlier.checkpoint).isEqualTo(checkpoints.stable());
    Value certified =
        new ValueWriter().putValue(checkpoints.proof()).putValue(earlier.proven(0)).toValue();
    assertThat(SignedNote.of(LOG, signer, certified)).isEmpty();

    Value text = Value.of("n".repeat(SignedNote.noteBytes(LOG)));
    await(administrator.end(NEXT, Value.EMPTY, text));
    scene.pass(50);
    Value bytes = await(SignedNote.from(at(2)));
    SignedNote note = SignedNote.of(LOG, signer, bytes).orElseThrow();
    assertThat(note.note()).isEqualTo(text);
    assertThat(note.names(NEXT, Value.EMPTY)).isTrue();
    assertThat(note.names(NEXT.withRing(5), Value.EMPTY)).isFalse();
    assertThat(SignedNote.of(LOG.withRing(5), signer, bytes)).isEmpty();
    byte[] damaged = bytes.toBytes();
    for (int at = 0; at < damaged.length; at++) {
      damaged[at] ^= 1;
      assertThat(SignedNote.of(LOG, signer, Value.of(damaged))).as("byte %d", at).isEmpty();
      damaged[at] ^= 1;
      assertThat(SignedNote.of(LOG, signer, bytes.slice(0, at))).isEmpty();
    }
  }
}
