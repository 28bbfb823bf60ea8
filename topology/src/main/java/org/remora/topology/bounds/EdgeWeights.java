package org.remora.topology.bounds;

import org.remora.topology.Seed;
import org.remora.topology.core.Adjacency;
import org.remora.topology.core.SeedStream;

/**
 * Finds edge weights with which {@link HaemersBound} can prove a higher crash tolerance for a
 * graph. This helps for graphs whose nodes have different degrees.
 *
 * <p>{@link HaemersBound} derives a crash tolerance from an interval [low, high] that contains the
 * eigenvalues of the graph's Laplacian. The smaller high/low is, the higher the tolerance. The
 * derivation is valid for any edge weights, so this class chooses weights that bring the
 * eigenvalues closer together (Xiao and Boyd 2004, fastest distributed linear averaging).
 *
 * <p>A subgradient method minimises log(high/low). It starts from the better of two weightings:
 * equal weights, or the weight 1/max(degree(u), degree(v)) for each edge (u, v). If the method is
 * stopped early, the proved tolerance may be lower, but the proof stays valid.
 */
public final class EdgeWeights {
  private static final int KRYLOV = 48;

  private EdgeWeights() {}

  /** A Laplacian of the graph with improved weights, deterministic in its arguments. */
  public static Laplacian improve(Adjacency graph, int iterations) {
    double[] start =
        Lanczos.randomStart(graph.nodes(), new SeedStream(new Seed("00"), "edge-weights"));
    double[] even = new double[graph.targets().length];
    double[] local = new double[even.length];
    int[] offsets = graph.offsets();
    int[] targets = graph.targets();
    for (int v = 0; v < graph.nodes(); v++) {
      for (int i = offsets[v]; i < offsets[v + 1]; i++) {
        even[i] = 1.0 / graph.maxDegree();
        local[i] = 1.0 / Math.max(graph.degree(v), graph.degree(targets[i]));
      }
    }
    double[] weights = rho(graph, local, start) < rho(graph, even, start) ? local : even;
    double[] best = weights.clone();
    double bestRho = Double.POSITIVE_INFINITY;
    double[] gradient = new double[weights.length];
    for (int k = 0; k < iterations; k++) {
      Laplacian laplacian = new Laplacian(graph, weights);
      Lanczos spectrum = new Lanczos(laplacian, start, KRYLOV, true);
      double low = spectrum.low();
      double high = spectrum.high();
      double rho = (high - low) / (high + low);
      if (rho < bestRho) {
        bestRho = rho;
        best = weights.clone();
      }
      double[] slow = spectrum.vector(low);
      double[] fast = spectrum.vector(high);
      double length = 0;
      double size = 0;
      for (int v = 0; v < graph.nodes(); v++) {
        for (int i = offsets[v]; i < offsets[v + 1]; i++) {
          double across = fast[v] - fast[targets[i]];
          double along = slow[v] - slow[targets[i]];
          gradient[i] = across * across / high - along * along / low;
          length += gradient[i] * gradient[i];
          size += weights[i] * weights[i];
        }
      }
      double step = 0.25 * Math.sqrt(size / length) / (4 + 0.4 * k);
      for (int i = 0; i < weights.length; i++) {
        weights[i] = Math.max(0, weights[i] - step * gradient[i]);
      }
      symmetrize(graph, weights);
      for (int v = 0; v < start.length; v++) {
        start[v] = 0.1 * start[v] + slow[v] + fast[v];
      }
    }
    return new Laplacian(graph, best);
  }

  private static double rho(Adjacency graph, double[] weights, double[] start) {
    Lanczos spectrum = new Lanczos(new Laplacian(graph, weights), start, KRYLOV, true);
    return (spectrum.high() - spectrum.low()) / (spectrum.high() + spectrum.low());
  }

  /** Gives both directions of an edge the very same number. */
  private static void symmetrize(Adjacency graph, double[] weights) {
    int[] offsets = graph.offsets();
    int[] targets = graph.targets();
    int[] next = offsets.clone();
    // Rows are sorted, so the edges back to v from larger nodes come up in the order of v.
    for (int v = 0; v < graph.nodes(); v++) {
      for (int i = offsets[v]; i < offsets[v + 1]; i++) {
        int u = targets[i];
        if (u > v) {
          weights[next[u]++] = weights[i];
        }
      }
    }
  }
}
