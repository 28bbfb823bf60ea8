package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.hybrid.HybridRules;
import org.remora.memory.Clock;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;

/** Counts the messages and bytes of a {@link HybridSequence} in the simulator, at degree 16. */
class SequenceCostsTest {
  private static final int DECISIONS = 3;
  private static final int HALF_DEGREE = 8;

  @Search
  @Nightly
  @ParameterizedTest
  @ValueSource(ints = {1_000, 10_000})
  void inLargeClusters(int nodes) {
    aDecisionTakesFiveMessagesForEachNode(nodes);
  }

  @ParameterizedTest
  @ValueSource(ints = 100)
  void aDecisionTakesFiveMessagesForEachNode(int nodes) {
    var plan =
        new HybridSequence.Plan(0, ring(nodes), nodes, node -> 0, 1, 1_000 * Clock.DELAY_NANOS);
    SimWorld world = SimWorld.of(nodes, nodes).build();
    List<HeapStore> stores = new ArrayList<>();
    List<HybridSequence> parts = new ArrayList<>();
    for (int node = 1; node <= nodes; node++) {
      int memory = node;
      plan.regions(node).forEach(region -> world.define(memory, region));
      stores.add(new HeapStore());
      parts.add(new HybridSequence(0, stores.get(node - 1), HybridRules.KEPT));
      parts.get(node - 1).join(world.process(node), plan);
    }
    Costs before = Costs.NONE;
    // The first decision is not counted: it follows the greetings, and no other decision.
    for (int index = 1; index <= 1 + DECISIONS; index++) {
      before = index == 2 ? world.costs() : before;
      var unused = parts.get(index).propose(Value.of("x".repeat(32)));
      int[] learned = {0};
      stores.forEach(store -> store.listener = entry -> learned[0]++);
      world.run(() -> learned[0] == nodes, Long.MAX_VALUE);
      assertThat(learned[0]).isEqualTo(nodes);
    }
    Costs after = world.costs();
    long messages = (after.messages() - before.messages()) / DECISIONS;
    long operations = (operations(after) - operations(before)) / DECISIONS;
    System.err.println(
        "%,d nodes: %,d messages, %,d operations on memories, %,d bytes"
            .formatted(nodes, messages, operations, (after.bytes() - before.bytes()) / DECISIONS));
    assertThat(messages).isBetween(4L * (nodes - 1), 5L * nodes);
  }

  private static long operations(Costs costs) {
    return costs.memoryReads() + costs.memoryWrites() + costs.compareAndSwaps();
  }

  private static Neighbourhoods ring(int nodes) {
    return Neighbourhoods.of(
        IntStream.range(0, nodes)
            .mapToObj(
                node ->
                    IntStream.rangeClosed(-HALF_DEGREE, HALF_DEGREE)
                        .filter(step -> step != 0)
                        .map(step -> Math.floorMod(node + step, nodes) + 1)
                        .sorted()
                        .toArray())
            .toArray(int[][]::new));
  }
}
