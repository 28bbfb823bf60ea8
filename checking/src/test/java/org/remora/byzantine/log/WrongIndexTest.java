package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.Finding;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Value;

/**
 * Tests that all replicas begin an epoch with the same history, even if one reports a wrong index.
 * Process 1 led epoch 1 and is Byzantine. It sends entries 1 and 2 to process 2 only, and then
 * signs that this history ends at index 1. Process 3 cannot find that history.
 */
class WrongIndexTest {
  @Test
  void theNextEpochBeginsAlikeEverywhere() {
    Scene scene = new Scene(Scene.LOG, (from, to, message, send) -> message);
    scene.pass(20);
    Core liar = scene.replica(1).core;
    Core second = scene.replica(2).core;
    Node last = propose(liar, 2);
    scene.pass(2);
    assertThat(second.history.find(last.hash)).isNotNull();
    showWrongIndex(liar, second, last);
    scene.pass(2);
    scene.endEpoch();
    var decided = scene.append(3, "decided");
    scene.run(decided::isDone, 20_000);
    assertThat(scene.replica(3).core.status.epoch()).isEqualTo(2);
    assertThat(scene.replica(3).core.peers.findings())
        .extracting(Finding::process)
        .doesNotContain(2);
    assertThat(second.peers.findings()).extracting(Finding::process).containsOnly(1);
  }

  /**
   * Sends entries to process 2, without valid signatures, so that it holds but never signs them.
   */
  private static Node propose(Core liar, int entries) {
    Node node = liar.history.root();
    for (int i = 1; i <= entries; i++) {
      Request request = new Request(1, 1, i, 0, Value.of("hidden" + i), Value.EMPTY);
      Value entry = new Entry(1, List.of(request)).encode();
      liar.peers.send(2, new Message(Kind.PROPOSE, 1, i, node.hash, entry, Value.EMPTY));
      node = liar.history.extend(node, entry);
    }
    return node;
  }

  private static void showWrongIndex(Core liar, Core other, Node node) {
    LogHead begun = new LogHead(1, 0, liar.history.identity());
    var signatures = new TreeMap<Integer, Value>();
    signatures.put(1, liar.context.proofs().sign(begun));
    signatures.put(2, other.context.proofs().sign(begun)); // As it did when the epoch began.
    LogHead last = new LogHead(1, node.index - 1, node.hash);
    EpochReport report =
        liar.context
            .proofs()
            .report(
                1,
                2,
                liar.context.proofs().certificate(begun, signatures),
                last,
                liar.context.proofs().sign(last),
                Value.EMPTY);
    liar.peers.send(2, Message.of(Kind.INPUT, 2, EpochReport.encode(List.of(report))));
  }
}
