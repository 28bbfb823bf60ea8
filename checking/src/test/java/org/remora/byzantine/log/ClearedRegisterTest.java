package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.memory.Value;

/**
 * Each read fetches the register of the next entry, so a resting leader leaves nothing large there.
 */
class ClearedRegisterTest {
  private static final ByzantineLog LOG = Scene.LOG.withEntryBytes(16_384);

  private boolean delaysWrites;
  private int clearings;

  private final Scene scene =
      new Scene(
          LOG,
          new Delays.Script() {
            @Override
            public boolean delaysWrite(int memory, long epoch, int register, Value value) {
              clearings += value.equals(Value.EMPTY) ? 1 : 0;
              return delaysWrites && !Scene.isMark(register);
            }
          },
          (from, to, message, send) -> message,
          ByzantineLogRules.KEPT);

  private void append(int entries, int bytes) {
    for (int i = 0; i < entries; i++) {
      scene.run(scene.append(1, "x".repeat(bytes))::isDone, 10_000);
    }
  }

  private List<Value> registersOf(long index) {
    List<Value> found = new ArrayList<>();
    for (int memory = 1; memory <= 3; memory++) {
      scene
          .world
          .process(2)
          .memory(memory)
          .at(scene.replica(2).core.status.epoch())
          .readRange(
              LOG.region(),
              LOG.config().ringRegister(1, index),
              1,
              (outcome, values) -> found.addAll(values));
    }
    scene.pass(10);
    return found;
  }

  @Test
  void aLargeEntryOfThePreviousLapIsCleared() {
    append(4, 10_000);
    scene.pass(200);
    assertThat(registersOf(5)).containsExactly(Value.EMPTY, Value.EMPTY, Value.EMPTY);
    assertThat(clearings).isEqualTo(3);
  }

  @Test
  void smallEntriesCostNoFurtherWrite() {
    append(9, 1_000);
    scene.pass(200);
    assertThat(clearings).isZero();
  }

  @Test
  void aLateClearingDoesNotCountForTheNextEntry() {
    append(4, 10_000);
    delaysWrites = true;
    scene.pass(200);
    assertThat(clearings).isEqualTo(3);
    var next = scene.append(1, "next");
    scene.pass(0);
    scene.processes.get(0).releaseWrites(0);
    scene.pass(3);
    assertThat(next).as("no memory has the entry, and no mark covers it yet").isNotDone();
    scene.run(next::isDone, 10_000);
  }
}
