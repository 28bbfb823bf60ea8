package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineConsensus;
import org.remora.byzantine.ByzantineInstance;
import org.remora.checking.byzantine.Mutation;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.ForwardingProcess;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Permission;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.internal.ForwardingMemory;
import org.remora.sim.SimWorld;

/**
 * A memory that refuses a revocation must not count towards a majority of revocations. At memory 2,
 * somebody has first defined the leader's region in such a way that nobody can revoke the leader's
 * permission to write. The leader's operations are slow at memory 1, and those of the others at
 * memory 3. So memory 1 is the only one at which the others revoke the permission in time.
 */
class ForeignRegionTest {
  private static final long SLOW_NANOS = 300_000;

  @Test
  void aMemoryThatRefusesCountsForNothing() {
    Map<Integer, Value> decided = run(null);
    assertThat(decided).hasSize(3);
    assertThat(decided.values().stream().distinct()).hasSize(1);
  }

  @Test
  void countingRefusalsDecidesTwoValues() {
    assertThat(run(Mutation.COUNT_REFUSALS).values().stream().distinct()).hasSize(2);
  }

  private static Map<Integer, Value> run(@Nullable Mutation mutation) {
    SimWorld world = SimWorld.of(3, 3).seed(1).build();
    ByzantineInstance instance = instance(2_000, 16_000, 20_000);
    for (Region region : ByzantineAlgorithm.FAST_AND_ROBUST.regions(instance)) {
      for (int memory = 1; memory <= 3; memory++) {
        boolean foreign = memory == 2 && region.name().equals("leader");
        world.define(memory, foreign ? withoutRevocation(region) : region);
      }
    }
    Map<Integer, Value> decided = new TreeMap<>();
    for (int p = 1; p <= 3; p++) {
      int self = p;
      boolean leads = p == 1;
      ProcessContext process = slow(world.process(p), leads ? 1 : 3);
      Omega omega = ScriptedOmega.start(process, 2, List.of());
      ByzantineInstance own = leads ? instance(100_000, 100_000, 1_000_000) : instance;
      ByzantineConsensus part =
          mutation == null
              ? ByzantineAlgorithm.FAST_AND_ROBUST.join(process, omega, own)
              : mutation.join(ByzantineAlgorithm.FAST_AND_ROBUST, process, omega, own);
      Runnable propose =
          () -> part.propose(Value.of("v" + self)).thenAccept(v -> decided.put(self, v));
      process.execute(() -> process.clock().after(leads ? 60_000 : 1, propose));
    }
    world.run(() -> decided.size() == 3, 400_000);
    return decided;
  }

  private static ByzantineInstance instance(long look, long lookMax, long panic) {
    return ByzantineInstance.of(1, 3)
        .withTiming(
            new ByzantineInstance.Timing(
                look, lookMax, panic, ByzantineInstance.Timing.DEFAULT.paxos()));
  }

  private static Region withoutRevocation(Region region) {
    return Region.of(
        region.id(),
        region.name(),
        region.registers(),
        region.registerBytes(),
        region.initial(),
        LegalChange.NEVER);
  }

  /** The process, whose operations take long to reach one of the memories. */
  private static ProcessContext slow(ProcessContext process, int slow) {
    return new ForwardingProcess(process) {
      @Override
      public Memory memory(int number) {
        Memory memory = process.memory(number);
        return number == slow ? new SlowMemory(memory) : memory;
      }

      final class SlowMemory extends ForwardingMemory {
        SlowMemory(Memory memory) {
          super(memory);
        }

        private void later(Runnable operation) {
          process.clock().after(SLOW_NANOS, operation);
        }

        @Override
        public void readRange(Region region, int first, int count, RangeCompletion completion) {
          later(() -> super.readRange(region, first, count, completion));
        }

        @Override
        public void write(Region region, int register, Value value, Completion completion) {
          later(() -> super.write(region, register, value, completion));
        }

        @Override
        public void changePermission(Region region, Permission permission, Completion completion) {
          later(() -> super.changePermission(region, permission, completion));
        }
      }
    };
  }
}
