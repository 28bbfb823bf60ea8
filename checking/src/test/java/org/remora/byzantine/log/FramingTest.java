package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.format.Message;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Replica 2 complains about the passive one, so that the epochs of the correct replicas are
 * skipped. It lets none of its own begin, and ends each before anybody has waited long enough to
 * complain.
 */
class FramingTest {
  private static final long TIMEOUT = 2048 * Clock.DELAY_NANOS;
  private static final ByzantineLog LOG = ByzantineLog.of(0, 3).withPatienceNanos(TIMEOUT);

  enum Ending {
    RESIGNATION,
    TWO_PROPOSALS,
    /** Stands for a way that nobody has thought of: a correct replica votes without a complaint. */
    UNKNOWN
  }

  private final ClientScene scene =
      new ClientScene(
          LOG,
          SimWorld.of(3, 3),
          ByzantineLogRules.KEPT,
          ClientScene.HONEST,
          process ->
              new MessageInterceptor(
                  process,
                  (from, to, message, send) ->
                      (message.kind() == Kind.START && (from == 2 || to == 2)) ? null : message),
          null);
  private final Core liar = scene.replicas.get(1).core;

  private void end(Ending ending) {
    long epoch = liar.status.epoch();
    if (liar.status.isActive()) {
      switch (ending) {
        case RESIGNATION -> liar.peers.broadcast(Message.of(Kind.RESIGNS, epoch, Value.EMPTY));
        case TWO_PROPOSALS -> List.of("a", "b").forEach(this::propose);
        case UNKNOWN -> scene.world.process(3).execute(scene.replicas.get(2).core.votes::leave);
      }
      liar.votes.blame(ending == Ending.TWO_PROPOSALS ? 1 : 3);
      liar.votes.leave();
    }
    liar.context.clock().after(TIMEOUT * 2 / 5, () -> end(ending));
  }

  private void propose(String text) {
    Value entry = Value.of(text);
    Value parent = liar.history.decided().hash;
    LogHead head = new LogHead(liar.status.epoch(), 1, History.hash(parent, entry));
    liar.peers.send(
        3,
        new Message(
            Kind.PROPOSE, head.epoch(), 1, parent, entry, liar.context.proofs().sign(head)));
  }

  @ParameterizedTest
  @CsvSource({"RESIGNATION, 1, 2", "TWO_PROPOSALS, 2, 2", "UNKNOWN, 1, 8"})
  void theCorrectReplicasGetAnEpoch(Ending ending, long firstEpoch, int timeouts) {
    scene.replicas.forEach(each ->
        scene.world.process(each.process()).execute(() -> each.core.votes.want(firstEpoch)));
    liar.context.clock().after(TIMEOUT * 2 / 5, () -> end(ending));
    var answer = scene.replicas.get(2).append(Value.EMPTY);
    scene.world.run(() -> answer.isDone() || scene.world.now() > 100 * TIMEOUT, 2_000_000);
    assertThat(answer).isCompleted();
    assertThat(scene.world.now()).isLessThan(timeouts * TIMEOUT);
  }
}
