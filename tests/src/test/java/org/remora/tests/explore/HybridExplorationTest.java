package org.remora.tests.explore;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.HybridWorld;
import org.remora.crash.Mutation;
import org.remora.crash.Neighbourhoods;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;

/**
 * Explores Hybrid Ben-Or with the possible outcomes of its coins. The numbers of states are pinned:
 * if one changes, check why the algorithm or the explorer covers other executions.
 */
class HybridExplorationTest {
  /** The graphs whose edges connect processes that share memory. */
  enum Graph {
    TWO_ALONE(new int[2][0]),
    THREE_ALONE(new int[3][0]),
    EDGE(new int[][] {{2}, {1}}),
    PATH(new int[][] {{2}, {1, 3}, {2}}),
    TWO_EDGES(new int[][] {{2}, {1}, {4}, {3}});

    @SuppressWarnings("ImmutableEnumChecker") // a graph never changes
    private final Neighbourhoods neighbourhoods;

    Graph(int[][] neighbours) {
      neighbourhoods = Neighbourhoods.of(neighbours);
    }
  }

  @Search
  @ParameterizedTest(name = "{0} {1}, coins {2}")
  @CsvSource({
    "EDGE, ab, ??, 112954",
    "PATH, a-b, ???, 44612",
  })
  void twoRoundsAreSafeInEveryExecution(Graph graph, String inputs, String coins, long states) {
    exhausts(HybridWorld.explorer(graph.neighbourhoods, inputs, coins, 2, null), states);
  }

  /** All three processes; and no shared memory at all, where two take each other's value. */
  @Search
  @Nightly
  @ParameterizedTest(name = "{0} {1}, coins {2}, {3} rounds")
  @CsvSource({"PATH, aba, ===, 1, 4917917", "THREE_ALONE, aab, //=, 2, 9773021"})
  void threeProcessesAreSafeInEveryExecution(
      Graph graph, String inputs, String coins, int rounds, long states) {
    // One worker: the reduction orders arrivals by the numbers that they got when first seen. With
    // several workers these numbers vary, and so can the number of states.
    exhausts(
        HybridWorld.explorer(graph.neighbourhoods, inputs, coins, rounds, null).workers(1), states);
  }

  /** Each mutation violates the property, with {@code =} for every coin. */
  @ParameterizedTest(name = "{4} {0} {1}, {2} rounds")
  @CsvSource({
    "TWO_ALONE, ab, 1, agreement, DECIDE_ON_HALF, 28",
    "EDGE, ab, 1, agreement, OVERWRITE_OBJECTS, 92",
    "EDGE, ab, 2, validity, INVENT_VALUES, 530",
    "PATH, a-b, 2, agreement, SKIP_PHASE_P, 36",
    "PATH, a-b, 2, agreement, FLIP_ANYWAY, 51",
    "TWO_EDGES, aabb, 1, agreement, COUNT_MESSAGES, 4893",
  })
  void aMutationIsFound(
      Graph graph, String inputs, int rounds, String property, Mutation mutation, long states) {
    String coins = "=".repeat(inputs.length());
    // One worker: several do not find the same each time.
    Explorer explorer =
        HybridWorld.explorer(graph.neighbourhoods, inputs, coins, rounds, mutation).workers(1);
    Report report = explorer.run();
    Counterexample found = report.violation().orElseThrow();
    assertThat(found.property()).isEqualTo(property);
    assertThat(explorer.replay(found.schedule())).isEqualTo(found);
    assertThat(report.states()).isEqualTo(states);
  }

  /** The path aba, one round: the middle process counts its neighbours' messages. */
  @Search
  @Test
  void countingMessagesIsFoundAmongThree() {
    aMutationIsFound(Graph.PATH, "aba", 1, "agreement", Mutation.COUNT_MESSAGES, 2_316_702);
  }

  /**
   * Two rounds of these worlds do not need the rule: a process that votes for all sees all votes.
   */
  @Search
  @ParameterizedTest(name = "{2} {0} {1}")
  @CsvSource({
    "EDGE, ab, SKIP_PHASE_P, 700",
    "EDGE, ab, FLIP_ANYWAY, 20936",
    "EDGE, ab, COUNT_MESSAGES, 20936",
    "PATH, a-b, COUNT_MESSAGES, 7196",
  })
  void aMutationIsHarmlessInASmallWorld(
      Graph graph, String inputs, Mutation mutation, long states) {
    exhausts(
        HybridWorld.explorer(
            graph.neighbourhoods, inputs, "=".repeat(inputs.length()), 2, mutation),
        states);
  }

  private static void exhausts(Explorer explorer, long states) {
    Report report = explorer.run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.states()).isEqualTo(states);
  }
}
