package org.remora.crash;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.hybrid.HybridRules;
import org.remora.memory.EarlierRuns;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Property;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Search;

/** Small worlds of a {@link HybridSequence}, in which no timer expires. */
@Search
class SequenceExplorationTest {
  enum World {
    /** Two processes propose, so the second decision uses the registers of the first again. */
    REUSE,
    /** The only process proposes, restarts without its store, and proposes another value. */
    RESTART,
    /** Two processes, of which one proposes a plan that has only its own node. */
    CHANGE
  }

  private static HybridSequence.Plan plan(int id, int nodes) {
    return new HybridSequence.Plan(id, Neighbourhoods.complete(nodes), 2, node -> 0, 1, 1_000);
  }

  private static void start(World world, HybridRules rules, ProcessContext process, Consumer<Value> decide) {
    HeapStore store = new HeapStore();
    HybridSequence sequence = new HybridSequence(0, store, rules);
    Successive runs = new Successive(process);
    boolean changes = world == World.CHANGE && process.self() == 1;
    store.listener =
        entry -> {
          decide.accept(Value.of(store.entries.values().stream().map(SequenceExplorationTest::text).collect(Collectors.joining(" "))));
          if (changes && entry.changesPlan()) {
            sequence.join(runs.next(), plan(1, 1));
          }
        };
    sequence.join(world == World.CHANGE ? runs.next() : process, plan(0, process.processes()));
    if (changes) {
      var unused = sequence.change(0, 1);
    }
    int name = process.earlierRuns() == EarlierRuns.NONE ? process.self() : 3;
    var unused = sequence.propose(Value.of("v" + name), name, 0);
  }

  private static String text(Entry entry) {
    return entry.index() + "=" + (entry.changesPlan() ? "plan" : entry.value().asText());
  }

  /** No index has two values, and no value two indices. */
  private static boolean agree(Collection<Value> stores) {
    List<String[]> entries =
        stores.stream().flatMap(store -> Stream.of(store.asText().strip().split("\\s+"))).distinct().filter(entry -> !entry.isEmpty()).map(entry -> entry.split("=")).toList();
    return Stream.of(0, 1).allMatch(part -> entries.stream().map(entry -> entry[part]).distinct().count() == entries.size());
  }

  private static Report explore(World world, HybridRules rules) {
    int nodes = world == World.RESTART ? 1 : 2;
    Explorer explorer =
        Explorer.of(nodes, nodes, (process, decide) -> start(world, rules, process, decide))
            .regions(plan(0, nodes).regions(1))
            .workers(1)
            .decisionsMax(2)
            .depthMax(Integer.getInteger("remora.depth", 60))
            .statesMax(Integer.getInteger("remora.states", 300_000))
            .properties(
                List.of(
                    Property.always("agreement", stores -> agree(stores.values())),
                    Property.sometimes("a second decision", stores -> stores.values().stream().anyMatch(store -> store.asText().contains("2=")))));
    return (world == World.RESTART ? explorer.restarts(1) : explorer).run();
  }

  @ParameterizedTest
  @EnumSource
  void isSafe(World world) {
    Report report = explore(world, HybridRules.KEPT);
    System.out.println("REPORT " + world + " " + report.states() + " " + report.exhausted() + " " + report);
    assertThat(report.violation()).isEmpty();
    assertThat(report.neverSeen()).isEmpty();
  }
}
