package org.remora.topology;

import java.util.function.Consumer;

/**
 * Limits on the time that the planner spends to choose which nodes share memory, and to prove how
 * many crashes that graph tolerates. Also holds the listener for progress.
 *
 * @param exactNodesMax the exact crash tolerance is computed for graphs of up to this many nodes
 * @param exact a callback that the exact computation calls periodically; the callback can cancel
 *     the computation
 * @param attackSteps the number of steps in the heuristic search for crashes that stop consensus; 0
 *     derives the number from the graph's size
 * @param weightsNodesMax the planner optimises edge weights for graphs of up to this many nodes.
 *     One of the proof methods uses these weights; good weights let it prove a higher crash
 *     tolerance
 * @param listener gets one line for each stage of the work; may be called from two threads
 */
public record Effort(
    int exactNodesMax,
    ExactTolerance.Progress exact,
    long attackSteps,
    int weightsNodesMax,
    Consumer<String> listener) {

  private static final long VISITS_MAX = 20_000_000;

  /** Checks the numbers. */
  public Effort {
    if (exactNodesMax > ExactTolerance.NODES_MAX || attackSteps < 0) {
      throw new BadGraphException(
          "the exact tolerance can be computed for at most " + ExactTolerance.NODES_MAX + " nodes");
    }
  }

  /**
   * Exact up to 64 nodes (at most 20 million subproblems, about 20 seconds), an attack of a few
   * seconds at most, and no listener.
   */
  public static Effort standard() {
    return new Effort(64, (visited, below) -> visited < VISITS_MAX, 0, 1_000, line -> {});
  }

  /** The same with another listener. */
  public Effort tell(Consumer<String> other) {
    return new Effort(exactNodesMax, exact, attackSteps, weightsNodesMax, other);
  }

  /** The same with another limit on exact search. */
  public Effort solve(int nodesMax, ExactTolerance.Progress progress) {
    return new Effort(nodesMax, progress, attackSteps, weightsNodesMax, listener);
  }

  /** The same with {@code steps} steps of attack; 0 chooses by size. */
  public Effort attack(long steps) {
    return new Effort(exactNodesMax, exact, steps, weightsNodesMax, listener);
  }

  /**
   * The steps of the attack. A step takes time in proportion to the degree, so there are fewer
   * steps at higher degrees.
   */
  long attackSteps(CompactGraph graph) {
    if (attackSteps > 0) {
      return attackSteps;
    }
    long nodes = graph.nodes();
    if (nodes > Assessment.SPECTRUM_NODES) {
      // Ten steps per node would lower the result of the initial greedy set by only 1 crash in
      // 20,000.
      return 1;
    }
    long byDegree = Math.min(100 * nodes, 450 * nodes * nodes / Math.max(1, graph.edges()));
    return Math.max(20_000 * Math.min(nodes, 100), byDegree);
  }
}
