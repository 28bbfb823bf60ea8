package org.remora.topology.build;

import org.remora.topology.core.Adjacency;
import org.remora.topology.core.SeedStream;

/**
 * Renumbers the nodes of a small graph so that its edges join different zones where they can. The
 * numbering does not change how many crashes the graph tolerates.
 */
public final class Placement {
  private static final int SWAPS_PER_NODE = 100;

  private Placement() {}

  /** The same graph with other numbers; {@code zone} has the zone of each number. */
  public static Adjacency of(Adjacency graph, int[] zone, SeedStream chance) {
    int n = graph.nodes();
    int[] number = chance.permutation(n);
    int least = cost(graph, zone, number);
    for (int i = 0; i < SWAPS_PER_NODE * n; i++) {
      int a = chance.below(n);
      int b = chance.below(n);
      swap(number, a, b);
      int cost = cost(graph, zone, number);
      if (cost <= least) {
        least = cost;
      } else {
        swap(number, a, b);
      }
    }
    return Adjacency.of(n, graph.edgeList().renumbered(number));
  }

  /** Counts the ends of edges inside zones, and the nodes without a neighbour in another zone. */
  private static int cost(Adjacency graph, int[] zone, int[] number) {
    int cost = 0;
    for (int v = 0; v < number.length; v++) {
      int inner = 0;
      for (int i = 0; i < graph.degree(v); i++) {
        inner += zone[number[v]] == zone[number[graph.neighbour(v, i)]] ? 1 : 0;
      }
      cost += inner + (inner == graph.degree(v) ? 1 : 0);
    }
    return cost;
  }

  private static void swap(int[] values, int a, int b) {
    int kept = values[a];
    values[a] = values[b];
    values[b] = kept;
  }
}
