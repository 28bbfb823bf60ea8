package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.format.CertificateRecord;
import org.remora.byzantine.log.format.RingEntry;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Value;

/**
 * A leader must not write to a position of its ring while an older write to it is in flight. The
 * older write could overwrite the new entry after the leader has counted it.
 */
class StragglersTest {
  /**
   * The entries {@code stragglers} are slow on their way to memory 1. The entry {@code atRisk}, for
   * the position of one of them, reaches memories 1 and 2 only. No mark covers the entries from
   * {@code unmarked} on. The next epoch reads the ring at memories 1 and 3, and the marks at 2 and
   * 3.
   */
  private record Slow(Set<Long> stragglers, int unmarked, int atRisk) implements Delays.Script {
    @Override
    public boolean delaysWrite(int memory, long epoch, int register, Value value) {
      if (epoch != 1) {
        return false;
      }
      if (Scene.isMark(register)) {
        return CertificateRecord.decode(value, 3).head().index() >= unmarked;
      }
      long index = RingEntry.decode(value).index();
      return (stragglers.contains(index) && memory == 1) || (index == atRisk && memory == 3);
    }

    @Override
    public boolean delaysRead(int memory, long epoch, int first) {
      return epoch == 2 && memory == (Scene.isMark(first) ? 1 : 2);
    }
  }

  private static Scene run(ByzantineLogRules rules) {
    return run(new Slow(Set.of(1L), 5, 5), 5, rules);
  }

  private static Scene run(Slow slow, int entries, ByzantineLogRules rules) {
    Scene scene = new Scene(slow, rules);
    for (int i = 1; i <= entries; i++) {
      scene.append(1, "command" + i);
      scene.pass(20);
    }
    assertThat(scene.decided(1, slow.atRisk).isBottom())
        .isEqualTo(rules.holds(Rule.WRITES_ONE_BY_ONE));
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

  /** Entries 9 to 11 wait for memory 1, and the position of the middle one is free first. */
  @Test
  void anEntryThatOvertakesAWaitingOneKeepsItsContent() {
    Scene scene = run(new Slow(Set.of(2L, 3L, 5L), 9, 10), 11, ByzantineLogRules.KEPT);
    assertThat(scene.decided(1, 10).isBottom()).isFalse();
    assertThat(scene.decided(1, 10)).isEqualTo(scene.decided(3, 10));
  }

  @Test
  void togetherAnEntryThatWasDecidedIsLost() {
    Scene scene = run(BrokenRule.WRITE_TOGETHER.rules());
    assertThat(scene.decided(1, 5)).isNotEqualTo(scene.decided(3, 5));
  }
}
