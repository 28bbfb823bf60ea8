package org.remora.topology.core;

import java.util.Arrays;
import org.remora.topology.BadGraphException;

/**
 * The adjacency lists of an undirected simple graph, in compressed sparse row format. Immutable.
 * {@code CompactGraph} wraps it for users, who must not reach the arrays.
 */
public final class Adjacency {
  private final int[] offsets;
  private final int[] targets;

  private Adjacency(int[] offsets, int[] targets) {
    this.offsets = offsets;
    this.targets = targets;
  }

  /** Builds a graph from a list, and silently drops loops and duplicates. */
  public static Adjacency of(int nodes, EdgeList edges) {
    if (nodes < 1) {
      throw new BadGraphException("a graph needs at least one node");
    }
    int[] counts = new int[nodes + 1];
    for (int i = 0; i < edges.size(); i++) {
      if (edges.from(i) != edges.to(i)) {
        counts[edges.from(i) + 1]++;
        counts[edges.to(i) + 1]++;
      }
    }
    for (int v = 0; v < nodes; v++) {
      counts[v + 1] += counts[v];
    }
    int[] fill = Arrays.copyOf(counts, nodes);
    int[] rows = new int[counts[nodes]];
    for (int i = 0; i < edges.size(); i++) {
      int a = edges.from(i);
      int b = edges.to(i);
      if (a != b) {
        rows[fill[a]++] = b;
        rows[fill[b]++] = a;
      }
    }
    return new Adjacency(counts, rows).sortedAndUnique();
  }

  private Adjacency sortedAndUnique() {
    int n = nodes();
    int[] newOffsets = new int[n + 1];
    int kept = 0;
    for (int v = 0; v < n; v++) {
      Arrays.sort(targets, offsets[v], offsets[v + 1]);
      int previous = -1;
      for (int i = offsets[v]; i < offsets[v + 1]; i++) {
        if (targets[i] != previous) {
          previous = targets[i];
          targets[kept++] = previous;
        }
      }
      newOffsets[v + 1] = kept;
    }
    return new Adjacency(newOffsets, Arrays.copyOf(targets, kept));
  }

  /** Throws {@link BadGraphException} unless {@code 0 <= node < nodes}. */
  public static void requireNode(int nodes, int node) {
    if (node < 0 || node >= nodes) {
      throw new BadGraphException(
          "unknown node " + (node + 1) + ": the graph has nodes 1 to " + nodes);
    }
  }

  /** How many nodes the graph has. */
  public int nodes() {
    return offsets.length - 1;
  }

  /** How many edges the graph has, each counted once. */
  public int edges() {
    return targets.length / 2;
  }

  /** How many neighbours {@code node} has. */
  public int degree(int node) {
    return offsets[node + 1] - offsets[node];
  }

  /**
   * The {@code i}-th neighbour of {@code node}, in ascending order, {@code 0 <= i < degree(node)}.
   */
  public int neighbour(int node, int i) {
    return targets[offsets[node] + i];
  }

  /** The largest degree. */
  public int maxDegree() {
    int max = 0;
    for (int v = 0; v < nodes(); v++) {
      max = Math.max(max, degree(v));
    }
    return max;
  }

  /** Whether {@code a} and {@code b} are neighbours. */
  public boolean hasEdge(int a, int b) {
    return Arrays.binarySearch(targets, offsets[a], offsets[a + 1], b) >= 0;
  }

  /**
   * Marks the closed neighbourhood N[set]: the members and all their neighbours.
   *
   * @throws BadGraphException if a member is no node of this graph
   */
  public boolean[] closedNeighbourhood(int[] set) {
    boolean[] covered = new boolean[nodes()];
    for (int v : set) {
      requireNode(nodes(), v);
      covered[v] = true;
      for (int i = offsets[v]; i < offsets[v + 1]; i++) {
        covered[targets[i]] = true;
      }
    }
    return covered;
  }

  /** The edges, each once with the smaller end first, in ascending order. */
  public EdgeList edgeList() {
    EdgeList list = new EdgeList(edges());
    for (int v = 0; v < nodes(); v++) {
      for (int i = offsets[v]; i < offsets[v + 1]; i++) {
        if (v < targets[i]) {
          list.add(v, targets[i]);
        }
      }
    }
    return list;
  }

  /** Row starts, shared for speed: not to be written. */
  public int[] offsets() {
    return offsets;
  }

  /** Row contents, shared for speed: not to be written. */
  public int[] targets() {
    return targets;
  }
}
