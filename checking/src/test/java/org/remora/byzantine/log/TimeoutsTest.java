package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.core.Core;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.memory.Clock;
import org.remora.sim.Fault;

/**
 * Tests that the timeout doubles after each round of failed epochs without a decision, and that the
 * next decision resets it. A restart in a high epoch must not raise it.
 */
class TimeoutsTest {
  /** The leader of this epoch is process 1, and process 2 is the other active. */
  private static final int EPOCH = 31;

  private static final int CRASH = 2_000;

  private static void enter(Scene scene, int epoch) {
    while (scene.replica(2).core.status.epoch() < epoch) {
      scene.endEpoch();
      scene.pass(3);
    }
    assertThat(scene.world.delays()).isLessThan(CRASH);
  }

  @Test
  void aRestartedReplicaIsNotSlowToLeaveAHighEpoch() {
    int restart = CRASH + 10;
    Scene scene =
        new Scene(
            Scene.LOG,
            (from, to, message, send) -> message,
            new Fault.ProcessRestart(3, restart * Clock.DELAY_NANOS, 0));
    enter(scene, EPOCH - 1);
    var decided = scene.append(2, "decided");
    scene.run(decided::isDone, 20_000);
    scene.passUntil(CRASH);
    assertThat(scene.replica(3).core.status.epoch()).isEqualTo(EPOCH - 1);
    scene.world.crashProcess(1);
    scene.replica(2).core.votes.leave();
    scene.replica(3).core.votes.leave();
    scene.passUntil(restart + 1_000);
    assertThat(scene.replica(3).core.status.epoch()).isGreaterThan(EPOCH);
  }

  /** No epoch begins, until the timeout is far beyond that of a busy machine. */
  @Test
  void aDecisionShortensTheTimerThatIsSet() {
    List<Runnable> late = new ArrayList<>();
    boolean[] stalls = {true};
    Scene scene =
        new Scene(
            Scene.LOG,
            (from, to, message, send) -> {
              if (message.kind() == Kind.START && message.epoch() > 1 && stalls[0]) {
                late.add(send);
                return null;
              }
              return message;
            });
    scene.pass(20);
    scene.endEpoch();
    Core second = scene.replica(2).core;
    scene.run(() -> second.timeoutNanos() >= 256 * Scene.LOG.patienceNanos(), 200_000);
    scene.pass(100);
    stalls[0] = false;
    late.forEach(Runnable::run);
    scene.run(scene.append(2, "first")::isDone, 20_000);
    int leader = second.status.leader();
    long crashedAt = scene.world.now();
    scene.world.crashProcess(leader);
    var next = scene.append(1 + leader % 3, "second");
    scene.run(next::isDone, 20_000);
    assertThat(scene.world.now() - crashedAt).isLessThan(100 * Scene.LOG.patienceNanos());
    assertThat(next).isDone();
  }
}
