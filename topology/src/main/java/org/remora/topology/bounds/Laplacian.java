package org.remora.topology.bounds;

import org.remora.topology.core.Adjacency;

/**
 * The Laplacian of a graph, each edge with a weight: L = Σ w(u,v)·(e_u − e_v)(e_u − e_v)ᵀ. The sum
 * is over all edges (u, v); w(u,v) is the edge's weight, and e_u is the unit vector of node u.
 *
 * <p>Weights are positive or zero. Each weight is stored twice, once for each direction of its
 * edge, in the order of the graph's adjacency lists. If all weights are 1, they are not stored.
 */
public final class Laplacian {
  private final Adjacency graph;
  private final double[] weights;
  private final double[] degrees;
  private final double maxDegree;

  /** The plain Laplacian. */
  public Laplacian(Adjacency graph) {
    this(graph, new double[0]);
  }

  Laplacian(Adjacency graph, double[] weights) {
    this.graph = graph;
    this.weights = weights;
    int[] offsets = graph.offsets();
    degrees = new double[graph.nodes()];
    double max = 0;
    for (int v = 0; v < degrees.length; v++) {
      if (weights.length == 0) {
        degrees[v] = graph.degree(v);
      } else {
        for (int i = offsets[v]; i < offsets[v + 1]; i++) {
          degrees[v] += weights[i];
        }
      }
      max = Math.max(max, degrees[v]);
    }
    maxDegree = max;
  }

  Adjacency graph() {
    return graph;
  }

  int nodes() {
    return degrees.length;
  }

  double weight(int index) {
    return weights.length == 0 ? 1 : weights[index];
  }

  double degree(int node) {
    return degrees[node];
  }

  /** The largest sum of weights at one node. */
  double maxDegree() {
    return maxDegree;
  }

  /** y = L·x. */
  void apply(double[] x, double[] y) {
    int[] offsets = graph.offsets();
    int[] targets = graph.targets();
    for (int v = 0; v < degrees.length; v++) {
      double sum = degrees[v] * x[v];
      if (weights.length == 0) {
        for (int i = offsets[v]; i < offsets[v + 1]; i++) {
          sum -= x[targets[i]];
        }
      } else {
        for (int i = offsets[v]; i < offsets[v + 1]; i++) {
          sum -= weights[i] * x[targets[i]];
        }
      }
      y[v] = sum;
    }
  }
}
