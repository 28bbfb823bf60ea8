package org.remora.byzantine.log.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.Mutants;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** Memory 1 is the fastest of four while it is spare, and stalls while a quorum needs it. */
class HeldWritesTest {
  private static final long D = Clock.DELAY_NANOS;
  private static final Config CONFIG =
      new Config(
          0,
          3,
          1,
          16,
          1024,
          2_048 * D,
          5,
          10,
          4096,
          4,
          0,
          0,
          1,
          "log",
          ProcessSet.none(),
          ProcessSet.none(),
          List.of());

  /** How many of 200 writes take more than a round trip to reach a quorum. */
  private static int delayed(ByzantineLogRules rules) {
    SimWorld world = SimWorld.of(3, 4).build();
    Context context =
        Context.of(
            CONFIG, world.process(1), rules, new History(Statement.digest(Value.EMPTY)), why -> {});
    context.peers().servesClients();
    HeldWrites held = new HeldWrites(context);
    int delayed = 0;
    for (int round = 0; round < 200; round++) {
      long began = world.now();
      List<Long> took = new ArrayList<>();
      List<Integer> sent = new ArrayList<>();
      for (int memory : List.of(4, 3, 2, 1)) {
        held.submit(
            memory,
            () -> {
              long started = held.started(memory);
              sent.add(memory);
              long nanos = memory > 1 ? 2 * D : sent.size() == 4 ? D / 2 : 30 * D;
              context
                  .clock()
                  .after(
                      nanos,
                      () -> {
                        held.ended(memory, started, true);
                        took.add(world.now() - began);
                      });
            });
      }
      world.run(() -> took.size() == 4, 100);
      delayed += took.get(2) > 2 * D ? 1 : 0;
    }
    return delayed;
  }

  @Test
  void aStallingMemoryDelaysFewWrites() {
    assertThat(delayed(ByzantineLogRules.KEPT)).isLessThan(30);
    assertThat(delayed(Mutants.rulesOf(BrokenRule.WAIT_FOR_THE_STALLING))).isGreaterThan(60);
  }
}
