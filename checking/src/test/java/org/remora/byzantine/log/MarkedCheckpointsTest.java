package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.Message.Kind;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;

/**
 * A leader may append only a limited number of entries after a checkpoint. Before it goes further,
 * it must write the proof of a newer checkpoint to the memories, in its marks. In this test only
 * process 1, the leader of epoch 1, knows the newer checkpoint. Its marks and its report are
 * delayed, so processes 2 and 3 begin epoch 2 with the old limit. No process lies or crashes.
 */
class MarkedCheckpointsTest {
  private static final ByzantineLog LOG = Scene.LOG.withCheckpoints(2, 4);

  /** Appends one entry more than the first limit allows, and then another one in epoch 2. */
  private static Scene run(ByzantineLogRules rules) {
    List<Runnable> late = new ArrayList<>();
    boolean[] slow = {true};
    Scene scene =
        new Scene(
            LOG,
            new Delays.Script() {
              @Override
              public boolean delaysWrite(int memory, long epoch, int register, Value value) {
                return epoch == 1
                    && Scene.isMark(register)
                    && CertificateRecord.decode(value, 3).stable().length() > 0;
              }
            },
            (from, to, message, send) -> {
              boolean waits =
                  slow[0]
                      && (message.kind() == Kind.STABLE
                          || (message.kind() == Kind.INPUT && from == 1)
                          || (message.kind() == Kind.CHECKPOINT && to != 1));
              if (waits) {
                late.add(send);
              }
              return waits ? null : message;
            },
            rules);
    for (int i = 1; i <= LOG.entriesMax(); i++) {
      CompletableFuture<Value> answer = scene.append(1, "command" + i);
      scene.run(answer::isDone, 20_000);
    }
    scene.pass(5);
    assertThat(scene.replica(1).core.checkpoints.index()).isPositive();
    CompletableFuture<Value> last = scene.append(1, "beyond");
    scene.pass(5);
    assertThat(last.isDone()).isEqualTo(!rules.holds(Rule.MARKS_CHECKPOINTS));
    scene.endEpoch();
    scene.pass(15);
    slow[0] = false;
    late.forEach(Runnable::run);
    CompletableFuture<Value> other = scene.append(3, "other");
    scene.run(() -> last.isDone() && other.isDone(), 20_000);
    scene.pass(10);
    return scene;
  }

  @Test
  void theNextEpochKnowsEveryDecidedEntry() {
    Scene scene = run(ByzantineLogRules.KEPT);
    long beyond = LOG.entriesMax() + 1L;
    assertThat(scene.decided(1, beyond)).isEqualTo(scene.decided(3, beyond));
    assertThat(scene.replica(1).core.status.failure()).isNull();
  }

  @Test
  void elseAnEntryThatWasDecidedIsLost() {
    Scene scene = run(BrokenRule.APPEND_BEFORE_MARKING_CHECKPOINTS.rules());
    long beyond = LOG.entriesMax() + 1L;
    assertThat(scene.decided(1, beyond)).isNotEqualTo(scene.decided(3, beyond));
  }
}
