package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.checking.liars.MessageInterceptor;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** A liar raises the epoch of a single memory, which then crashes. The liar answers no client. */
class StrandedReplicaTest {
  private static boolean isAnswered(ByzantineLogRules rules) {
    ClientScene scene =
        new ClientScene(
            Scene.LOG.withClients(1),
            SimWorld.of(4, 3).faults(List.of(new Fault.MemoryCrash(1, 50 * Clock.DELAY_NANOS))),
            rules,
            (replica, answer) -> replica == 1 ? Value.EMPTY : answer,
            process ->
                new MessageInterceptor(
                    process, (from, to, message, send) -> from == 1 && to == 3 ? null : message),
            null);
    scene.pass(30);
    scene.world.process(1).memory(1).wish(scene.log.region(), 2, (outcome, epoch) -> {});
    scene.replicas.get(2).core.votes.leave(); // as after a restart with its disk
    scene.pass(30);
    var answer = scene.client(1, 1).append(Value.of("command"));
    scene.pass(1_000);
    return answer.isDone();
  }

  @Test
  void aReplicaStaysInTheEpochOfTheMajority() {
    assertThat(isAnswered(ByzantineLogRules.KEPT)).isTrue();
  }

  @Test
  void aReplicaThatFollowsOneMemoryIsStranded() {
    assertThat(isAnswered(BrokenRule.ENTER_WITH_ONE_MEMORY.rules())).isFalse();
  }
}
