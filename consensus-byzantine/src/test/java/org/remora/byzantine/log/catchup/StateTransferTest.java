package org.remora.byzantine.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.Finding;
import org.remora.byzantine.Statement;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Peers;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Snapshot;
import org.remora.memory.Archive;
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

  private final StateTransfer transfer =
      new StateTransfer(
          context,
          rig.history,
          node -> {},
          () -> STATE.checkpoint,
          Archive.Staging::inMemory,
          installed::add);

  /** Lets a process answer each request with the chunk that {@code chunks} names; none if −1. */
  private void serve(int process, IntUnaryOperator chunks) {
    Peers peers = rig.context(process).peers();
    peers.onReceive(
        (from, bytes) -> {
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
    assertThat(requests).containsExactly("2:0", "2:1", "3:1", "3:2");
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
}
