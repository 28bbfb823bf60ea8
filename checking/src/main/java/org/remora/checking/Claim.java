package org.remora.checking;

import java.util.List;
import org.remora.crash.internal.Bounds;

/**
 * The fault tolerance and the costs that are claimed for an algorithm. The command {@code remora
 * table} checks its measurements against these claims. The table that it prints shows only measured
 * values.
 *
 * @param algorithm the name of the algorithm
 * @param byzantine whether the faults of processes are Byzantine
 * @param processFactor the factor k in this claim: to tolerate f faulty processes, the algorithm
 *     needs k·f + 1 processes
 * @param memoryFactor the factor k in this claim: to tolerate g crashed memories, the algorithm
 *     needs k·g + 1 memories; 0 if no memory may crash
 * @param delays the number of message delays until a decision in a run without faults
 */
public record Claim(
    String algorithm, boolean byzantine, int processFactor, int memoryFactor, int delays) {
  /** The claims of all algorithms, with the bounds of [ABGMZ19], [GL03] and [ABCGPT18]. */
  public static List<Claim> all() {
    return AgreeAlgorithm.names().stream().map(Claim::of).toList();
  }

  private static Claim of(String algorithm) {
    Bounds bounds = AgreeAlgorithm.smallest(algorithm).bounds();
    return new Claim(
        algorithm,
        AgreeAlgorithm.isByzantine(algorithm),
        bounds.processFactor(),
        bounds.memoryFactor(),
        bounds.delays());
  }

  /** Whether processes and memories count alike. */
  boolean mixesAgents() {
    return AgreeAlgorithm.smallest(algorithm).mixesAgents();
  }

  /** Whether it runs over memories. */
  public boolean usesMemories() {
    return AgreeAlgorithm.smallest(algorithm).usesMemories();
  }

  /** Whether it runs over a graph, one memory per process. */
  boolean isOverGraph() {
    return AgreeAlgorithm.smallest(algorithm).needsGraph();
  }
}
