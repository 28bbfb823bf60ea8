package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Value;

/**
 * Tests that a new epoch makes progress although most entries from earlier epochs are still
 * undecided.
 */
class LateDecisionsTest {
  private static final int RING = Scene.LOG.ring();

  /** Whether a register holds a mark of process 2 or 3. */
  private static boolean isMarkOfOthers(int register) {
    return Scene.isMark(register) && register >= Scene.LOG.config().share();
  }

  /**
   * Process 1 lies: whenever it leads, it fills its ring, but proposes nothing to the others. Their
   * marks are slow, so they decide nothing. Each later epoch begins with these entries. Then
   * process 1 is silent, so that only the epochs of processes 2 and 3 can succeed.
   */
  @Test
  void anEpochBeginsWithManyUndecidedEntries() {
    int last = 10; // Process 1 leads epochs 1, 4, 7 and 10.
    Scene scene =
        new Scene(
            Scene.PATIENT,
            new Delays.Script() {
              @Override
              public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                return epoch <= last && isMarkOfOthers(register);
              }
            },
            (from, to, message, send) ->
                from == 1
                        && to != 1
                        && (message.kind() == Kind.PROPOSE || message.kind() == Kind.DECIDED)
                    ? null
                    : message,
            ByzantineLogRules.KEPT);
    for (int epoch = 1; epoch <= last; epoch++) {
      scene.pass(20);
      for (int i = 0; i < RING && epoch % 3 == 1; i++) {
        scene.append(1, "hidden" + epoch + "." + i);
        scene.pass(1); // Else they are in one entry.
      }
      scene.pass(10);
      scene.endEpoch();
    }
    scene.world.crashProcess(1);
    assertThat(scene.replica(2).core.history.decided().index).isZero();
    assertThat(scene.replica(3).core.history.decided().index).isZero();
    var decided = scene.append(2, "decided");
    scene.run(decided::isDone, 100_000);
    assertThat(decided).isDone();
    assertThat(scene.replica(2).core.history.decided().index).isGreaterThan(3L * RING);
  }

  /** The marks of process 2 are slow, but it signs in time. */
  @Test
  void anActiveSignsEntriesFarBeyondItsLastDecision() {
    Scene scene =
        new Scene(
            new Delays.Script() {
              @Override
              public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                return memory > 1
                    && isMarkOfOthers(register)
                    && register < 2 * Scene.LOG.config().share();
              }
            },
            ByzantineLogRules.KEPT);
    scene.pass(20);
    for (int i = 1; i <= 5 * RING; i++) {
      var answer = scene.append(1, "command" + i);
      scene.run(answer::isDone, 20_000);
    }
    assertThat(scene.replica(1).core.history.decided().index).isEqualTo(5L * RING);
    assertThat(scene.replica(1).core.status.epoch()).isEqualTo(1);
  }
}
