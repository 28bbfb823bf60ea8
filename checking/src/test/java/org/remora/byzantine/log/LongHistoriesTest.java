package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Value;

/**
 * The history with which an epoch begins is bounded, although nothing is decided for many epochs.
 *
 * <p>Process 1 lies: whenever it leads, it fills its ring, regardless of the limit after the last
 * stable checkpoint, and proposes nothing to the others. The marks of the others are slow, so they
 * decide nothing.
 */
class LongHistoriesTest {
  private static final ByzantineLog LOG = Scene.PATIENT.withCheckpoints(3, 6);
  private static final int EPOCHS = 10; // Process 1 leads epochs 1, 4, 7 and 10.

  /** The index with which the last epoch begins at replica 2. */
  private static long beginning(boolean cutsTheTail) {
    ByzantineLogRules rules =
        cutsTheTail ? ByzantineLogRules.KEPT : ByzantineLogRules.without(Rule.CUTS_THE_TAIL);
    ByzantineLogRules lawless =
        new ByzantineLogRules() {
          @Override
          public boolean holds(Rule rule) {
            return rules.holds(rule) && rule != Rule.STAYS_NEAR;
          }
        };
    Scene scene =
        new Scene(
            LOG,
            new Delays.Script() {
              @Override
              public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                return Scene.isMark(register) && register >= LOG.config().share();
              }
            },
            (from, to, message, send) ->
                from == 1
                        && to != 1
                        && (message.kind() == Kind.PROPOSE || message.kind() == Kind.DECIDED)
                    ? null
                    : message,
            process -> process == 1 ? lawless : rules);
    for (int epoch = 1; epoch <= EPOCHS; epoch++) {
      scene.pass(20);
      for (int i = 0; i < LOG.ring() && epoch % 3 == 1; i++) {
        scene.append(1, "hidden" + epoch + "." + i);
        scene.pass(1); // Else they are in one entry.
      }
      scene.pass(10);
      scene.endEpoch();
    }
    scene.pass(20);
    assertThat(scene.replica(2).core.history.decided().index).isZero();
    assertThat(scene.replica(2).core.status.epoch()).isEqualTo(EPOCHS + 1);
    return scene.replica(2).core.epoch().settled();
  }

  @Test
  void anEpochBeginsNearTheLastStableCheckpoint() {
    assertThat(beginning(true)).isEqualTo(LOG.entriesMax());
  }

  @Test
  void elseTheHistoryGrowsWithEachLyingLeader() {
    assertThat(beginning(false)).isGreaterThanOrEqualTo(4L * LOG.ring());
  }
}
