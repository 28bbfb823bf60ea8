package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.memory.Value;

/**
 * Tests that an undecided proposal causes a timeout only in its own epoch. Process 1 leads epoch 1
 * and is Byzantine: it proposes an entry that it has not signed.
 */
class UndecidedProposalTest {
  @Test
  void theNextEpochOfAnIdleLogLasts() {
    Scene scene = new Scene(Scene.LOG, (from, to, message, send) -> message);
    scene.pass(20);
    Core liar = scene.replica(1).core;
    Request request = new Request(1, 1, 1, 0, Value.of("unsigned"), Value.EMPTY);
    Value entry = new Entry(1, List.of(request)).encode();
    liar.peers.broadcast(
        new Message(Kind.PROPOSE, 1, 1, liar.history.identity(), entry, Value.EMPTY));
    scene.passUntil(3_000);
    assertThat(scene.replica(2).core.status.epoch()).isEqualTo(2);
    assertThat(scene.replica(3).core.status.epoch()).isEqualTo(2);
  }
}
