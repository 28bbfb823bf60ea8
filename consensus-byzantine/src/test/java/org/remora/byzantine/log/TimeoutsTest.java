package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.memory.Clock;
import org.remora.sim.Fault;

/**
 * Tests that the timeout doubles after each cycle of epochs without a decision, and that the next
 * decision resets it. A restart in a high epoch must not raise it.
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

  /** The beginning of the epoch is slow, so that the timer is set again, and long. */
  @Test
  void aDecisionShortensTheTimerThatIsSet() {
    List<Runnable> late = new ArrayList<>();
    Scene scene =
        new Scene(
            Scene.LOG,
            (from, to, message, send) -> {
              if (message.kind() == Kind.START && message.epoch() == EPOCH) {
                late.add(send);
                return null;
              }
              return message;
            });
    enter(scene, EPOCH);
    scene.passUntil(CRASH - 500);
    late.forEach(Runnable::run);
    var first = scene.append(2, "first");
    scene.run(first::isDone, 20_000);
    assertThat(scene.replica(2).core.status.epoch()).isEqualTo(EPOCH);
    scene.passUntil(CRASH);
    scene.world.crashProcess(1);
    var second = scene.append(2, "second");
    scene.passUntil(CRASH + 1_000);
    assertThat(second).isDone();
  }
}
