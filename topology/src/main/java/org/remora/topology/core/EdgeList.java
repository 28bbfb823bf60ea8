package org.remora.topology.core;

import java.util.Arrays;
import java.util.function.IntPredicate;
import org.remora.topology.CompactGraph;

/**
 * A growing list of undirected edges. Each edge is stored with its smaller node number first. The
 * list may contain self-loops and duplicates.
 */
public final class EdgeList {
  private long[] edges;
  private int size;

  /** An empty list with room for this many edges before it must grow. */
  public EdgeList(int capacity) {
    edges = new long[Math.max(capacity, 8)];
  }

  /** The edges of a graph, each once with the smaller end first, in ascending order. */
  public static EdgeList of(CompactGraph graph) {
    EdgeList list = new EdgeList(graph.edges());
    for (int v = 0; v < graph.nodes(); v++) {
      for (int i = 0; i < graph.degree(v); i++) {
        int u = graph.neighbour(v, i);
        if (v < u) {
          list.add(v, u);
        }
      }
    }
    return list;
  }

  /** Appends the edge {a, b}, in either order of its ends. */
  public void add(int a, int b) {
    if (size == edges.length) {
      edges = Arrays.copyOf(edges, 2 * size);
    }
    edges[size++] = key(a, b);
  }

  /** Appends the edges of another list, in their order. */
  public void addAll(EdgeList other) {
    other.forEach(this::add);
  }

  /** Receives edges. */
  @FunctionalInterface
  public interface Visitor {
    /** Takes the edge {a, b}, where a ≤ b. */
    void visit(int a, int b);
  }

  /** Visits the edges in their order. */
  public void forEach(Visitor visitor) {
    for (int i = 0; i < size; i++) {
      visitor.visit(from(i), to(i));
    }
  }

  /** The edges with {@code number[v]} for each end v, without those that get a negative end. */
  public EdgeList renumbered(int[] number) {
    EdgeList kept = new EdgeList(size);
    for (int i = 0; i < size; i++) {
      if (number[from(i)] >= 0 && number[to(i)] >= 0) {
        kept.add(number[from(i)], number[to(i)]);
      }
    }
    return kept;
  }

  /** A new list of the edges whose indexes pass a test, in their order. */
  public EdgeList select(IntPredicate byIndex) {
    EdgeList kept = new EdgeList(size);
    for (int i = 0; i < size; i++) {
      if (byIndex.test(i)) {
        kept.add(from(i), to(i));
      }
    }
    return kept;
  }

  /** The number of edges, including loops and duplicates. */
  public int size() {
    return size;
  }

  /** The smaller end of the {@code i}-th edge. */
  public int from(int i) {
    return (int) (edges[i] >>> 32);
  }

  /** The larger end of the {@code i}-th edge. */
  public int to(int i) {
    return (int) edges[i];
  }

  /** One number for the edge {a, b}. */
  public static long key(int a, int b) {
    return ((long) Math.min(a, b) << 32) | Math.max(a, b);
  }

  /** Names the first edge that comes twice, nodes counted from 1; empty if none does. */
  public String firstDuplicate() {
    long[] sorted = Arrays.copyOf(edges, size);
    Arrays.sort(sorted);
    for (int i = 1; i < size; i++) {
      if (sorted[i] == sorted[i - 1]) {
        return ((sorted[i] >>> 32) + 1) + " - " + ((int) sorted[i] + 1);
      }
    }
    return "";
  }
}
