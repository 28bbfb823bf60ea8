package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Entry;
import org.remora.byzantine.log.format.EpochReport;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History.Node;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;

/**
 * Tests that a new epoch continues the history from the highest earlier epoch, even if another
 * history is longer. Process 1 led epoch 1 and is Byzantine. At the start of epoch 3 it shows three
 * entries from epoch 1. It hides that epoch 2 decided a different entry.
 */
class OldHistoriesTest {
  private static Scene run(ByzantineLogRules rules) {
    Scene scene = new Scene(new Delays.Script() {}, rules);
    scene.liars.add(1);
    scene.pass(20);
    scene.endEpoch();
    var decided = scene.append(2, "decided");
    scene.run(decided::isDone, 20_000);
    scene.pass(10);
    showOldHistory(scene.replica(1).core, scene.replica(2).core);
    scene.pass(2);
    scene.endEpoch();
    scene.pass(40);
    return scene;
  }

  private static void showOldHistory(Core liar, Core other) {
    LogHead begun = new LogHead(1, 0, liar.history.root().hash);
    var signatures = new TreeMap<Integer, Value>();
    signatures.put(1, liar.context.proofs().sign(begun));
    signatures.put(2, other.context.proofs().sign(begun)); // As it did when the epoch began.
    Node node = liar.history.root();
    for (int i = 1; i <= 3; i++) {
      Request request = new Request(1, 1, i, 0, Value.of("old" + i), Value.EMPTY);
      node = liar.history.extend(node, new Entry(1, List.of(request)).encode());
    }
    LogHead last = new LogHead(1, node.index, node.hash);
    EpochReport report =
        liar.context
            .proofs()
            .report(
                1,
                3,
                liar.context.proofs().certificate(begun, signatures),
                last,
                liar.context.proofs().sign(last),
                Value.EMPTY);
    liar.peers.send(3, Message.of(Kind.INPUT, 3, EpochReport.encode(List.of(report))));
  }

  @Test
  void theHighestEpochWins() {
    Scene scene = run(ByzantineLogRules.KEPT);
    assertThat(scene.replica(3).core.status.failure()).isNull();
    assertThat(scene.replica(3).core.history.decided().index).isEqualTo(1);
  }

  @Test
  void ifTheLongestWinsAnEntryThatWasDecidedIsLost() {
    Scene scene = run(BrokenRule.PREFER_THE_LONGEST.rules());
    assertThat(scene.replica(3).core.status.failure())
        .hasMessageContaining("two conflicting histories were decided");
    assertThat(scene.model.rejected).startsWith("an active begins");
  }
}
