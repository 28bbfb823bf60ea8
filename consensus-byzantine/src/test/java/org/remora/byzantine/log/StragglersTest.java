package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Value;

/**
 * A leader must not write to a position of its ring while an older write to it is in flight. The
 * older write could overwrite the new entry after the leader has counted it.
 */
class StragglersTest {
  /**
   * The first entry is slow on its way to memory 1. The fifth, for the same position, reaches
   * memories 1 and 2 only, and no mark covers it. The next epoch reads the ring at memories 1 and
   * 3.
   */
  private static final class Slow implements Delays.Script {
    @Override
    public boolean delaysWrite(int memory, long epoch, int register, Value value) {
      if (epoch != 1) {
        return false;
      }
      if (Scene.isMark(register)) {
        return CertificateRecord.decode(value, 3).head().index() >= 5;
      }
      long index = RingEntry.decode(value).index();
      return (index == 1 && memory == 1) || (index == 5 && memory == 3);
    }

    @Override
    public boolean delaysRead(int memory, long epoch, int first) {
      return epoch == 2 && memory == 2 && !Scene.isMark(first);
    }
  }

  private static Scene run(ByzantineLogRules rules) {
    Scene scene = new Scene(new Slow(), rules);
    for (int i = 1; i <= 5; i++) {
      scene.append(1, "command" + i);
      scene.pass(20);
    }
    assertThat(scene.decided(1, 5).isBottom()).isEqualTo(rules.holds(Rule.WRITES_ONE_BY_ONE));
    scene.processes.get(0).releaseWrites(1);
    scene.pass(5);
    scene.endEpoch();
    var last = scene.append(3, "last");
    scene.run(last::isDone, 20_000);
    scene.pass(20);
    return scene;
  }

  @Test
  void oneByOneAllDecideTheSame() {
    Scene scene = run(ByzantineLogRules.KEPT);
    assertThat(scene.decided(1, 5)).isEqualTo(scene.decided(3, 5));
  }

  @Test
  void togetherAnEntryThatWasDecidedIsLost() {
    Scene scene = run(BrokenRule.WRITE_TOGETHER.rules());
    assertThat(scene.decided(1, 5)).isNotEqualTo(scene.decided(3, 5));
  }
}
