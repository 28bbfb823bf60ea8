package org.remora.byzantine.log.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Rig;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Value;

/** The ring's writer alone, without marks. Memory 3 is spare, so its writes are held back. */
class RingWriterTest {
  private final Rig rig = new Rig();
  private final Context context = rig.context(1, ByzantineLogRules.without(Rule.MARKS_FIRST));
  private final RingWriter ring =
      new RingWriter(context, null, new FencedWriter(context, memory -> {}));

  private void raiseMemoriesTo(long epoch) {
    for (int process = 1; process <= 3; process++) {
      for (int memory = 1; memory <= 3; memory++) {
        rig.world
            .process(process)
            .memory(memory)
            .wish(context.region(), epoch, (outcome, reached) -> {});
      }
    }
    rig.pass(Rig.TIMEOUT);
  }

  @Test
  void aHeldWriteOfAnEarlierEpochMayEndWhileWaitingEntriesStart() {
    context.peers().servesClients();
    raiseMemoriesTo(1);
    context.status().enter(1);
    ring.begin(1, 0, () -> {});
    ring.write(3, Value.of("measures the memories"));
    rig.pass(Rig.TIMEOUT);
    raiseMemoriesTo(2);
    ring.write(4, Value.of("held"));

    ring.begin(2, 4, () -> {});
    List<Value> entries = List.of(Value.of("a"), Value.of("b"), Value.of("c"));
    for (int i = 0; i < entries.size(); i++) {
      ring.write(5 + i, entries.get(i));
    }
    context.status().enter(2);
    ring.write(3);
    rig.pass(Rig.TIMEOUT);

    assertThat(readAtMemory3(2, 5, 3)).isEqualTo(entries);
  }

  @Test
  void aRunThatFirstLeadsAfterEntriesClearsWhatAnEarlierRunMayHaveLeft() {
    raiseMemoriesTo(1);
    context.status().enter(1);
    ring.begin(1, 4, () -> {});
    ring.clear(5);
    rig.pass(Rig.TIMEOUT);
    assertThat(readAtMemory3(1, 5, 2)).containsExactly(Value.EMPTY, Value.BOTTOM);
  }

  private List<Value> readAtMemory3(long epoch, long index, int count) {
    List<Value> found = new ArrayList<>();
    context
        .process()
        .memory(3)
        .at(epoch)
        .readRange(
            context.region(),
            Rig.CONFIG.ringRegister(1, index),
            count,
            (outcome, values) -> found.addAll(values));
    rig.pass(Rig.TIMEOUT);
    return found;
  }
}
