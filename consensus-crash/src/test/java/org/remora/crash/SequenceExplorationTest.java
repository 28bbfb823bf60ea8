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
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Small worlds of a {@link HybridSequence}, in which no timer expires.
 *
 * <p>They have reused registers, a restart, and a change of plan. {@code VoteCellTest} has
 * competing votes in one memory. {@code HybridSequenceTest} has all of these in random runs of 3 to
 * 6 nodes, with lost stores and crashed memories, and {@code LongServiceTest} has real processes.
 */
@Search
@Slow
class SequenceExplorationTest {
  enum World {
    /**
     * Process 2 proposes when it has learned the first decision, whose messages may be in flight.
     */
    REUSE,
    /** The only process proposes, restarts without its store, and proposes another value. */
    RESTART,
    /** As {@link #RESTART}, but the first run changes to a plan with a new memory before. */
    CHANGE
  }

  private static HybridSequence.Plan plan(int id, int nodes) {
    return new HybridSequence.Plan(id, Neighbourhoods.complete(nodes), 2, node -> id, 1, 1_000);
  }

  private static void start(
      World world, HybridRules rules, ProcessContext process, Consumer<Value> decide) {
    HeapStore store = new HeapStore();
    HybridSequence sequence = new HybridSequence(0, store, rules);
    Successive runs = new Successive(process);
    int name = process.earlierRuns() == EarlierRuns.NONE ? process.self() : 3;
    Runnable propose =
        () -> {
          var _ = sequence.propose(Value.of("v" + name), name, 0);
        };
    store.listener =
        entry -> {
          decide.accept(
              Value.of(
                  store.entries.values().stream()
                      .map(SequenceExplorationTest::text)
                      .collect(Collectors.joining(" "))));
          if (entry.changesPlan() && name == 1) {
            sequence.join(runs.next(), plan(1, 1));
          }
          if (entry.index() == 1 && name == (entry.changesPlan() ? 1 : 2)) {
            propose.run();
          }
        };
    sequence.join(world == World.CHANGE ? runs.next() : process, plan(0, process.processes()));
    if (world == World.CHANGE && name == 1) {
      var _ = sequence.change(0, 1);
    } else if (name != 2) {
      propose.run();
    }
  }

  private static String text(Entry entry) {
    return entry.index() + "=" + (entry.changesPlan() ? "plan" : entry.value().asText());
  }

  /** No index has two values, and no value two indices. */
  private static boolean agree(Collection<Value> stores) {
    List<String[]> entries =
        stores.stream()
            .flatMap(store -> Stream.of(store.asText().strip().split("\\s+")))
            .distinct()
            .filter(entry -> !entry.isEmpty())
            .map(entry -> entry.split("="))
            .toList();
    return Stream.of(0, 1)
        .allMatch(part ->
            entries.stream().map(entry -> entry[part]).distinct().count() == entries.size());
  }

  private static Report explore(World world, HybridRules rules) {
    int nodes = world == World.REUSE ? 2 : 1;
    Explorer explorer =
        Explorer.of(nodes, nodes, (process, decide) -> start(world, rules, process, decide))
            .regions(Stream.of(0, 1).flatMap(id -> plan(id, nodes).regions(1).stream()).toList())
            .workers(1)
            .decisionsMax(nodes == 1 ? 6 : 2) // A restart may also follow the last decision.
            .properties(
                List.of(
                    Property.always("agreement", stores -> agree(stores.values())),
                    Property.sometimes(
                        "a second decision",
                        stores ->
                            stores.values().stream()
                                .anyMatch(store -> store.asText().contains("2=")))));
    return (nodes == 1 ? explorer.restarts(1) : explorer).run();
  }

  /** 2.6 million states. */
  @Nightly
  @Test
  void reuseIsSafe() {
    isSafe(World.REUSE);
  }

  @ParameterizedTest
  @EnumSource(names = {"RESTART", "CHANGE"})
  void isSafe(World world) {
    Report report = explore(world, HybridRules.KEPT);
    assertThat(report.violation()).isEmpty();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.exhausted()).isTrue();
  }

  @Test
  void aVoteInAnotherPlanIsFound() {
    HybridRules broken =
        new HybridRules() {
          @Override
          public boolean votesOnlyInItsPlan() {
            return false;
          }
        };
    assertThat(explore(World.CHANGE, broken).violation()).isPresent();
  }
}
