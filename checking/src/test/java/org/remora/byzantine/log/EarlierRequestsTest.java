package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Clock;
import org.remora.memory.Value;
import org.remora.sim.Fault;

/**
 * A replica sends a request to the others, and restarts before the request is decided. The others
 * still wait for that decision. So the restarted replica must propose the request when it leads.
 *
 * <p>Process 1 leads epoch 1. Its entries are slow, so only its request reaches the others. Then it
 * restarts. After that process 3 crashes, so that only epochs that process 1 leads can succeed.
 */
class EarlierRequestsTest {
  private static final int RESTART = 120;

  private static Scene run() {
    Scene scene =
        new Scene(
            Scene.LOG,
            new Delays.Script() {
              @Override
              public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                return epoch == 1 && !Scene.isMark(register);
              }
            },
            (from, to, message, send) ->
                message.kind() == Kind.PROPOSE && message.epoch() == 1 ? null : message,
            ByzantineLogRules.KEPT,
            new Fault.ProcessRestart(1, RESTART * Clock.DELAY_NANOS, 0));
    scene.pass(10);
    scene.append(1, "earlier");
    scene.passUntil(RESTART + 10);
    assertThat(scene.replica(2).core.requests.since()).isLessThan(Long.MAX_VALUE);
    assertThat(scene.replica(2).core.history.decided().index).isZero();
    scene.world.crashProcess(3);
    return scene;
  }

  private static Journal journal(Scene scene, int replica) {
    return scene.journals.get(replica - 1);
  }

  @Test
  void theNewRunOrdersThem() {
    Scene scene = run();
    scene.run(() -> journal(scene, 2).applied.contains("earlier"), 100_000);
    assertThat(journal(scene, 2).applied).containsExactly("earlier");
    scene.passUntil(3_000);
    long epoch = scene.replica(2).core.status.epoch();
    scene.passUntil(10_000);
    assertThat(scene.replica(2).core.status.epoch()).isEqualTo(epoch);
  }

  /** The earlier run may have used the same number. */
  @Test
  void commandsOfTheNewRunTakeEffectToo() {
    Scene scene = run();
    var answer = scene.append(1, "later");
    scene.run(answer::isDone, 100_000);
    scene.passUntil(3_000);
    assertThat(answer).isCompleted();
    assertThat(journal(scene, 1).applied).containsOnlyOnce("later");
    assertThat(journal(scene, 2).applied).isEqualTo(journal(scene, 1).applied);
  }
}
