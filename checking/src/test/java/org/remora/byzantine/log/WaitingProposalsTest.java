package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.epoch.Proposals;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Value;

/**
 * Tests that a replica does not accumulate proposals whose preceding entries it lacks. The leader,
 * process 1, is Byzantine. For each index it first proposes an entry whose predecessor does not
 * exist.
 */
class WaitingProposalsTest {
  @Test
  void thoseOfDecidedEntriesAreDropped() {
    Scene scene = new Scene(Scene.LOG, (from, to, message, send) -> message);
    scene.pass(20);
    Value unknown = Value.of(new byte[History.HASH_BYTES]);
    for (int i = 1; i <= 50; i++) {
      Message proposal = new Message(Kind.PROPOSE, 1, i, unknown, Value.of("body"), Value.EMPTY);
      scene.replica(1).core.peers.send(3, proposal);
      scene.pass(2);
      var answer = scene.append(1, "command" + i);
      scene.run(answer::isDone, 20_000);
      scene.pass(5);
    }
    assertThat(scene.replica(3).core.history.decided().index).isEqualTo(50);
    assertThat(scene.replica(3).core.epoch().proposals.waiting())
        .isBetween(1, 3 * Scene.LOG.ring());
  }

  /** The first proposal arrives last, and makes all others acceptable. */
  @Test
  void anyNumberCanBeAcceptedTogether() {
    Scene scene = new Scene(Scene.LOG.withRing(10_000), (from, to, message, send) -> message);
    scene.pass(20);
    Proposals proposals = scene.replica(3).core.epoch().proposals;
    Deque<Message> reversed = new ArrayDeque<>();
    Value before = scene.replica(3).core.history.identity();
    for (int i = 1; i <= 30_000; i++) {
      Value entry = Value.ofWord(i);
      reversed.push(new Message(Kind.PROPOSE, 1, i, before, entry, Value.EMPTY));
      before = History.hash(before, entry);
    }
    reversed.forEach(proposals::add);
    assertThat(proposals.waiting()).isZero();
    assertThat(scene.replica(3).core.history.find(before)).isNotNull();
  }
}
