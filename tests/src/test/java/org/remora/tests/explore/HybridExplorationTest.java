package org.remora.tests.explore;

import static org.assertj.core.api.Assertions.assertThat;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.checking.HybridWorld;
import org.remora.checking.crash.Mutation;
import org.remora.crash.Neighbourhoods;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores Hybrid Ben-Or with the possible outcomes of its coins. Each exhausted world has a lower
 * bound on its states, so that a loss of coverage fails.
 *
 * <p>The path {@code a-b} is the smallest world in which one process decides and the other must
 * continue with that value. The two share one memory of three, and receive different majorities.
 */
@Slow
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
    "EDGE, ab, ??, 84000",
    "PATH, a-b, ???, 33000",
  })
  void twoRoundsAreSafeInEveryExecution(
      Graph graph, String inputs, String coins, long statesAbove) {
    exhausts(HybridWorld.explorer(graph.neighbourhoods, inputs, coins, 2, null), statesAbove);
  }

  /** All three processes; and no shared memory at all, where two take each other's value. */
  @Search
  @Nightly
  @ParameterizedTest(name = "{0} {1}, coins {2}, {3} rounds")
  @CsvSource({"PATH, aba, ===, 1, 3600000", "THREE_ALONE, aab, //=, 2, 7300000"})
  void threeProcessesAreSafeInEveryExecution(
      Graph graph, String inputs, String coins, int rounds, long statesAbove) {
    // One worker: the reduction orders arrivals by the numbers that they got when first seen. With
    // several workers these numbers vary, and so can the states that are visited.
    exhausts(
        HybridWorld.explorer(graph.neighbourhoods, inputs, coins, rounds, null).workers(1),
        statesAbove);
  }

  /**
   * A process with {@code g} may send its votes before all its memories have answered. One with
   * {@code v} may announce its value, and one with {@code e} is offered emptied memories.
   */
  @Search
  @ParameterizedTest(name = "{0} {1}, {2}")
  @CsvSource({
    "EDGE, ab, g., 1, 4600",
    "EDGE, ab, vv, 1, 7500",
    "EDGE, ab, .e, 1, 600",
    "PATH, a-b, g.g, 1, 47000",
  })
  void lateVotesAreSafeInEveryExecution(
      Graph graph, String inputs, String troubles, int rounds, long statesAbove) {
    exhausts(troubled(graph, inputs, troubles, rounds, null), statesAbove);
  }

  /** The mutations that need timers or emptied memories, with four switches between processes. */
  @Search
  @ParameterizedTest(name = "{4} {0} {1}, {2}")
  @CsvSource({
    "PATH, a-b, g.g, 1, VOTE_FOR_SILENT_MEMORIES",
    "PATH, a-b, g.., 2, RELABEL_LATE_VOTES",
    "EDGE, ab, .e, 1, USE_EMPTIED_MEMORIES",
  })
  void aSecondVoteIsFound(
      Graph graph, String inputs, String troubles, int rounds, Mutation mutation) {
    finds(troubled(graph, inputs, troubles, rounds, mutation).switchesMax(4), "agreement");
  }

  private static Explorer troubled(
      Graph graph, String inputs, String troubles, int rounds, @Nullable Mutation mutation) {
    String coins = "=".repeat(inputs.length());
    return HybridWorld.explorer(graph.neighbourhoods, inputs, coins, troubles, rounds, mutation)
        .workers(1);
  }

  /** Each mutation violates the property, with {@code =} for every coin. */
  @Search
  @ParameterizedTest(name = "{4} {0} {1}, {2} rounds")
  @CsvSource({
    "TWO_ALONE, ab, 1, agreement, DECIDE_ON_HALF",
    "EDGE, ab, 1, agreement, OVERWRITE_OBJECTS",
    "EDGE, ab, 2, validity, INVENT_VALUES",
    "PATH, a-b, 2, agreement, SKIP_PHASE_P",
    "PATH, a-b, 2, agreement, FLIP_ANYWAY",
    "TWO_EDGES, aabb, 1, agreement, COUNT_MESSAGES",
  })
  void aMutationIsFound(
      Graph graph, String inputs, int rounds, String property, Mutation mutation) {
    String coins = "=".repeat(inputs.length());
    // One worker: several do not find the same each time.
    Explorer explorer =
        HybridWorld.explorer(graph.neighbourhoods, inputs, coins, rounds, mutation).workers(1);
    finds(explorer, property);
  }

  private static void finds(Explorer explorer, String property) {
    Counterexample found = explorer.run().violation().orElseThrow();
    assertThat(found.property()).isEqualTo(property);
    assertThat(explorer.replay(found.schedule())).isEqualTo(found);
  }

  /** The path aba, one round: the middle process counts its neighbours' messages. */
  @Search
  @Test
  void countingMessagesIsFoundAmongThree() {
    aMutationIsFound(Graph.PATH, "aba", 1, "agreement", Mutation.COUNT_MESSAGES);
  }

  /**
   * Two rounds of these worlds do not need the rule: a process that votes for all sees all votes.
   */
  @Search
  @ParameterizedTest(name = "{2} {0} {1}")
  @CsvSource({
    "EDGE, ab, SKIP_PHASE_P, 520",
    "EDGE, ab, FLIP_ANYWAY, 15000",
    "EDGE, ab, COUNT_MESSAGES, 15000",
    "PATH, a-b, COUNT_MESSAGES, 5300",
  })
  void aMutationIsHarmlessInASmallWorld(
      Graph graph, String inputs, Mutation mutation, long statesAbove) {
    exhausts(
        HybridWorld.explorer(
            graph.neighbourhoods, inputs, "=".repeat(inputs.length()), 2, mutation),
        statesAbove);
  }

  private static void exhausts(Explorer explorer, long statesAbove) {
    Report report = explorer.run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.states()).isGreaterThan(statesAbove);
  }
}
