package org.remora.topology;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.jgrapht.Graph;
import org.jgrapht.graph.DefaultEdge;
import org.jgrapht.graph.SimpleGraph;
import org.remora.topology.core.Adjacency;
import org.remora.topology.core.EdgeList;

/**
 * An undirected simple graph in compressed sparse row (CSR) format. The algorithms of this module
 * work on this format.
 *
 * <p>Nodes are {@code 0..nodes()-1}; the neighbours of a node are sorted. An instance never changes
 * and may be read by any number of threads. Memory: {@code 4·(n + 1 + 2·edges)} bytes.
 */
public final class CompactGraph {
  private final Adjacency adjacency;

  CompactGraph(Adjacency adjacency) {
    this.adjacency = adjacency;
  }

  /** Builds a graph from a list, and silently drops loops and duplicates. */
  static CompactGraph of(int nodes, EdgeList edges) {
    return new CompactGraph(Adjacency.of(nodes, edges));
  }

  /** The same graph in the form that the subpackages take; not a copy. */
  Adjacency adjacency() {
    return adjacency;
  }

  /**
   * Builds a graph from pairs of ends.
   *
   * @param nodes how many nodes there are, at least 1
   * @param from one end of each edge
   * @param to the other end of each edge, as many as {@code from}
   * @throws BadGraphException if an end is unknown, an edge joins a node to itself, or comes twice
   */
  public static CompactGraph ofEdges(int nodes, int[] from, int[] to) {
    EdgeList edges = new EdgeList(from.length);
    for (int i = 0; i < from.length; i++) {
      Adjacency.requireNode(nodes, from[i]);
      Adjacency.requireNode(nodes, to[i]);
      if (from[i] == to[i]) {
        throw new BadGraphException("node " + (from[i] + 1) + " is linked to itself");
      }
      edges.add(from[i], to[i]);
    }
    CompactGraph graph = of(nodes, edges);
    if (graph.edges() != from.length) {
      throw new BadGraphException("an edge is listed twice: " + edges.firstDuplicate());
    }
    return graph;
  }

  /**
   * Copies a JGraphT graph; node i is the i-th vertex of {@code graph.vertexSet()}.
   *
   * <p>Directions and weights are ignored: a link of shared memory joins both its ends.
   *
   * @throws BadGraphException if the graph is empty, or has a loop or a duplicate edge
   */
  public static <V, E> CompactGraph copyOf(Graph<V, E> graph) {
    Map<V, Integer> index = new HashMap<>();
    for (V vertex : graph.vertexSet()) {
      index.put(vertex, index.size());
    }
    int[] from = new int[graph.edgeSet().size()];
    int[] to = new int[from.length];
    int i = 0;
    for (E edge : graph.edgeSet()) {
      from[i] = index.getOrDefault(graph.getEdgeSource(edge), -1);
      to[i++] = index.getOrDefault(graph.getEdgeTarget(edge), -1);
    }
    return ofEdges(index.size(), from, to);
  }

  /** A JGraphT copy whose vertices are the numbers {@code 0..nodes()-1}. */
  public Graph<Integer, DefaultEdge> toGraph() {
    Graph<Integer, DefaultEdge> graph = new SimpleGraph<>(DefaultEdge.class);
    for (int v = 0; v < nodes(); v++) {
      graph.addVertex(v);
    }
    edgeList().forEach(graph::addEdge);
    return graph;
  }

  /** How many nodes the graph has. */
  public int nodes() {
    return adjacency.nodes();
  }

  /** How many edges the graph has, each counted once. */
  public int edges() {
    return adjacency.edges();
  }

  /** How many neighbours {@code node} has. */
  public int degree(int node) {
    return adjacency.degree(node);
  }

  /**
   * The {@code i}-th neighbour of {@code node}, in ascending order, {@code 0 <= i < degree(node)}.
   */
  public int neighbour(int node, int i) {
    return adjacency.neighbour(node, i);
  }

  /** The largest degree. */
  public int maxDegree() {
    return adjacency.maxDegree();
  }

  /** The smallest degree. */
  public int minDegree() {
    return IntStream.range(0, nodes()).map(this::degree).min().orElseThrow();
  }

  /** Whether every node has the same degree. */
  public boolean isRegular() {
    return minDegree() == maxDegree();
  }

  /** Whether {@code a} and {@code b} are neighbours. */
  public boolean hasEdge(int a, int b) {
    return adjacency.hasEdge(a, b);
  }

  /** Whether every node can be reached from every other. */
  public boolean isConnected() {
    return search(0, new boolean[nodes()], new int[nodes()]) == nodes();
  }

  /**
   * Searches breadth-first through the nodes that are not {@code seen}, and marks them. Puts them
   * into {@code queue}, the nearest first, and returns their number.
   */
  int search(int start, boolean[] seen, int[] queue) {
    seen[start] = true;
    queue[0] = start;
    int count = 1;
    for (int head = 0; head < count; head++) {
      int v = queue[head];
      for (int i = 0; i < degree(v); i++) {
        int u = neighbour(v, i);
        if (!seen[u]) {
          seen[u] = true;
          queue[count++] = u;
        }
      }
    }
    return count;
  }

  /** How many edges of this graph another graph with the same nodes lacks. */
  int edgesMissingIn(CompactGraph other) {
    int missing = 0;
    for (int v = 0; v < nodes(); v++) {
      for (int i = 0; i < degree(v); i++) {
        int u = neighbour(v, i);
        missing += v < u && !other.hasEdge(v, u) ? 1 : 0;
      }
    }
    return missing;
  }

  /** Whether these ascending numbers are distinct nodes of this graph. */
  boolean areNodes(int[] sorted) {
    for (int i = 0; i < sorted.length; i++) {
      if (sorted[i] < 0 || sorted[i] >= nodes() || (i > 0 && sorted[i] == sorted[i - 1])) {
        return false;
      }
    }
    return true;
  }

  /** The edges, each once with the smaller end first, in ascending order. */
  EdgeList edgeList() {
    return adjacency.edgeList();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof CompactGraph graph
        && Arrays.equals(adjacency.offsets(), graph.adjacency.offsets())
        && Arrays.equals(adjacency.targets(), graph.adjacency.targets());
  }

  @Override
  public int hashCode() {
    return 31 * Arrays.hashCode(adjacency.offsets()) + Arrays.hashCode(adjacency.targets());
  }

  @Override
  public String toString() {
    return "CompactGraph[nodes=" + nodes() + ", edges=" + edges() + "]";
  }
}
