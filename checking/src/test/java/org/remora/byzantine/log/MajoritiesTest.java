package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;

/**
 * A leader can record an entry at a memory in two ways: in its ring, or in a later mark that covers
 * the entry. It must not add up both kinds to reach a majority. The next epoch may read marks and
 * ring from different majorities, and miss both:
 *
 * <pre>
 *                          memory 1    memory 2    memory 3
 *   entry 1 in the ring    written     under way   under way
 *   the mark that has it   under way   written     under way
 *   marks are read         here                    and here
 *   the ring is read                   here        and here
 * </pre>
 *
 * <p>No process lies here, and none crashes.
 */
class MajoritiesTest {
  private static final class Slow implements Delays.Script {
    @Override
    public boolean delaysWrite(int memory, long epoch, int register, Value value) {
      if (epoch != 1) {
        return false;
      }
      if (!Scene.isMark(register)) {
        return memory != 1;
      }
      boolean leaders = register < Scene.LOG.config().share();
      return CertificateRecord.decode(value, 3).head().index() > 0 && !(leaders && memory == 2);
    }

    @Override
    public boolean delaysRead(int memory, long epoch, int first) {
      return epoch == 2 && memory == (Scene.isMark(first) ? 2 : 1);
    }
  }

  private static Scene run(ByzantineLogRules rules) {
    Scene scene = new Scene(new Slow(), rules);
    var first = scene.append(1, "first");
    scene.run(() -> scene.replica(1).core.mark.shown().index() == 1, 10_000);
    scene.pass(5);
    assertThat(first.isDone()).isEqualTo(!rules.holds(Rule.COUNTS_MARKS_APART));
    scene.endEpoch();
    var second = scene.append(3, "second");
    scene.run(() -> first.isDone() && second.isDone(), 20_000);
    return scene;
  }

  @Test
  void countedApartAllDecideTheSame() {
    Scene scene = run(ByzantineLogRules.KEPT);
    assertThat(scene.decided(1, 1)).isEqualTo(scene.decided(3, 1));
  }

  @Test
  void countedTogetherAnEntryThatWasDecidedIsLost() {
    Scene scene = run(BrokenRule.COUNT_MARKS_WITH_ENTRIES.rules());
    assertThat(scene.decided(1, 1)).isNotEqualTo(scene.decided(3, 1));
  }
}
