package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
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
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;

/**
 * Tests that a Byzantine process can neither end an epoch whose active replicas are correct, nor
 * exhaust their heap. Process 1 led epoch 1 and is Byzantine. It reports a false history at the
 * start of epoch 2, and sends the entries of that history on request.
 */
class BadInputsTest {
  private static final Value NOWHERE = Value.of(new byte[History.HASH_BYTES]);

  private static Value entry(int commandBytes) {
    Value command = Value.of(new byte[commandBytes]);
    return new Entry(1, List.of(new Request(1, 1, 1, 0, command, Value.EMPTY))).encode();
  }

  /** The answer of process 1 to a request for a false history. */
  private static Message sent(History lies, int from, Message message) {
    Node last = lies.find(message.hash());
    if (from != 1 || message.kind() != Kind.HISTORY || last == null) {
      return message;
    }
    List<Value> fields = new ArrayList<>();
    for (Node node = last; node.parent() != null; node = node.parent()) {
      fields.add(node.parent().hash);
      fields.add(node.entry);
    }
    ValueWriter body = new ValueWriter(fields.stream().mapToInt(ValueWriter::sizeOf).sum());
    fields.forEach(body::putValue);
    return Message.about(Kind.HISTORY, message.head(), body.toValue(), Value.EMPTY);
  }

  /**
   * Epoch 2 begins and decides.
   *
   * @param start the hash of the history that the false entries follow
   * @param entries the false entries
   */
  private static void check(Value start, List<Value> entries) {
    History lies = new History(start);
    Node last = lies.root();
    for (Value entry : entries) {
      last = lies.extend(last, entry);
    }
    Scene scene = new Scene(Scene.LOG, (from, to, message, send) -> sent(lies, from, message));
    scene.pass(20);
    for (int i = 1; i < entries.size(); i++) {
      var answer = scene.append(1, "command" + i);
      scene.run(answer::isDone, 20_000);
      scene.pass(3);
    }
    Core liar = scene.replica(1).core;
    Core leader = scene.replica(2).core;
    LogHead certified = new LogHead(1, liar.history.decided().index, liar.history.decided().hash);
    assertThat(certified.index()).isEqualTo(last.index - 1);
    var signatures = new TreeMap<Integer, Value>();
    signatures.put(1, liar.context.proofs().sign(certified));
    signatures.put(2, leader.context.proofs().sign(certified)); // As it did in epoch 1.
    LogHead end = new LogHead(1, last.index, last.hash);
    EpochReport report =
        liar.context
            .proofs()
            .report(
                1,
                2,
                liar.context.proofs().certificate(certified, signatures),
                end,
                liar.context.proofs().sign(end),
                Value.EMPTY);
    liar.peers.send(2, Message.of(Kind.INPUT, 2, EpochReport.encode(List.of(report))));
    scene.pass(2);
    scene.endEpoch();
    scene.pass(20);
    for (Node node = last; node.parent() != null; node = node.parent()) {
      assertThat(leader.history.find(node.hash)).isNull();
    }
    var decided = scene.append(3, "decided");
    scene.run(decided::isDone, 20_000);
    assertThat(decided).isDone();
    assertThat(scene.replica(3).core.status.epoch()).isEqualTo(2);
  }

  /** The leader cannot pass such a history on to the other active. */
  @Test
  void aHistoryThatContradictsTheDecidedOneIsNotUsed() {
    check(NOWHERE, List.of(entry(5)));
  }

  @Test
  void aHistoryBesideTheCertifiedOneIsNotKept() {
    check(Scene.LOG.identity(Value.EMPTY), Collections.nCopies(10, entry(5)));
  }

  @Test
  void anEntryThatIsTooLongIsNotKept() {
    check(Scene.LOG.identity(Value.EMPTY), List.of(entry(Scene.LOG.entryBytes())));
  }

  /**
   * Nobody needs a proof for an input without entries. If the leader passed on a long one, the
   * other active would reject its whole message as too long, and think that the leader lies.
   */
  @Test
  void aLongProofOfNothingIsNotPassedOn() {
    Scene scene = new Scene(Scene.LOG, (from, to, message, send) -> message);
    scene.pass(20);
    Core liar = scene.replica(1).core;
    LogHead start = new LogHead(0, 0, liar.history.identity());
    EpochReport report =
        liar.context
            .proofs()
            .report(1, 2, liar.context.proofs().none(), start, Value.EMPTY, Value.EMPTY);
    int room = Scene.LOG.config().reportsBytes() - EpochReport.encode(List.of(report)).length();
    report =
        liar.context
            .proofs()
            .report(
                1, 2, liar.context.proofs().none(), start, Value.of(new byte[room]), Value.EMPTY);
    liar.peers.send(2, Message.of(Kind.INPUT, 2, EpochReport.encode(List.of(report))));
    scene.pass(2);
    scene.endEpoch();
    var decided = scene.append(3, "decided");
    scene.run(decided::isDone, 20_000);
    assertThat(decided).isDone();
    assertThat(scene.replica(3).core.status.epoch()).isEqualTo(2);
    assertThat(scene.replica(3).core.peers.findings()).isEmpty();
  }
}
