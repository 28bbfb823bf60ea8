package org.remora.byzantine.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.Finding;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.format.Checkpoint;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.memory.Archive;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/** Tests {@link StateTransfer} and its {@link ChunkFetcher} alone. Process 1 fetches. */
class StateTransferTest {
  private static final Snapshot STATE =
      Snapshot.of(
          5, Statement.digest(Value.of("log")), List.of(Value.of("three chunks")).iterator(), 4);

  private final Rig rig = new Rig();
  private final Context context = rig.context(1);
  private final List<Snapshot> installed = new ArrayList<>();

  /** Each as {@code process:chunk}. */
  private final List<String> requests = new ArrayList<>();

  private long decided;
  private Checkpoint stable = STATE.checkpoint;

  private final StateTransfer transfer =
      new StateTransfer(
          context,
          rig.history,
          node -> decided = node.index,
          () -> stable,
          Archive.Staging::inMemory,
          installed::add);

  /** Lets a process answer each request with the chunk that {@code chunks} names; none if −1. */
  private void serve(int process, IntUnaryOperator chunks) {
    Peers peers = rig.context(process).peers();
    peers.onReceive((from, bytes) -> {
      Message wanted = Message.decode(bytes);
      requests.add(process + ":" + wanted.epoch());
      int chunk = chunks.applyAsInt((int) wanted.epoch());
      if (chunk >= 0) {
        peers.send(
            from, Message.about(Kind.CHUNK, wanted.head(), STATE.proven(chunk), Value.EMPTY));
      }
    });
  }

  private void fetchWithHelpOfProcess3() {
    serve(3, chunk -> chunk);
    context.peers().onReceive((from, bytes) -> transfer.received(from, Message.decode(bytes)));
    transfer.begin();
    rig.pass(Rig.TIMEOUT);
    assertThat(requests).containsExactly("2:0", "3:1", "2:2", "3:2");
    assertThat(installed).extracting(state -> state.checkpoint).containsExactly(STATE.checkpoint);
  }

  @Test
  void afterAWrongChunkTheNextProcessSendsTheRest() {
    serve(2, chunk -> 0);
    fetchWithHelpOfProcess3();
    assertThat(context.peers().findings()).extracting(Finding::process).containsExactly(2);
  }

  @Test
  void silenceEndsATurnButProvesNothing() {
    serve(2, chunk -> chunk == 0 ? 0 : -1);
    fetchWithHelpOfProcess3();
    assertThat(context.peers().findings()).isEmpty();
  }

  private static Snapshot hundredChunks(int index) {
    return Snapshot.of(
        index,
        Statement.digest(Value.ofWord(index)),
        List.of(Value.of(Integer.toString(index).repeat(400))).iterator(),
        4);
  }

  /** Lets a process send the chunks of one state after so many delays each, and refuse others. */
  private void serveOnly(int process, Snapshot state, int delays) {
    Context server = rig.context(process);
    server
        .peers()
        .onReceive((from, bytes) -> {
          Message wanted = Message.decode(bytes);
          requests.add(process + ":" + wanted.epoch());
          Value body =
              wanted.index() == state.checkpoint.index()
                  ? state.proven((int) wanted.epoch())
                  : Value.EMPTY;
          Message answer = Message.about(Kind.CHUNK, wanted.head(), body, Value.EMPTY);
          server.clock().after(delays * Clock.DELAY_NANOS, () -> server.peers().send(from, answer));
        });
  }

  /**
   * Begins with one state, while another becomes stable. Returns the delays until one is installed.
   */
  private double fetch(Snapshot first, Snapshot next) {
    context.peers().onReceive((from, bytes) -> transfer.received(from, Message.decode(bytes)));
    stable = first.checkpoint;
    transfer.begin();
    stable = next.checkpoint;
    rig.world.run(() -> !installed.isEmpty(), 10_000);
    assertThat(installed).hasSize(1);
    return rig.world.delays();
  }

  /** The correct process alone needs 200 delays. */
  @ParameterizedTest(name = "the liar has state {0}, the correct process {1}")
  @CsvSource({"5, 6", "6, 5", "5, 5"})
  void aLiarGainsNothingBySlowChunks(int ofLiar, int ofCorrect) {
    serveOnly(2, hundredChunks(ofLiar), 22);
    serveOnly(3, hundredChunks(ofCorrect), 0);
    assertThat(fetch(hundredChunks(5), hundredChunks(6))).isLessThan(220);
    assertThat(installed.get(0).checkpoint.index()).isEqualTo(ofCorrect);
  }

  @Test
  void chunksThatTakeTenTimeoutsAreSentOnce() {
    Snapshot state = hundredChunks(5);
    serveOnly(2, state, 1_000);
    serveOnly(3, state, 1_000);
    fetch(state, state);
    assertThat(requests).hasSize(100);
  }

  @Test
  void entriesThatArriveAfterTheirCheckpointAreDecided() {
    var node = rig.history.extend(rig.history.root(), Value.of("entry"));
    stable = new Checkpoint(1, node.hash, 1, node.hash);
    transfer.useEntries();
    assertThat(decided).isOne();
  }
}
