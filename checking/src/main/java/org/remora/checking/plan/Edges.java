package org.remora.checking.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Neighbourhoods;

/**
 * Converts a graph to and from its text form, a list of edges such as {@code 1-2,2-3}. Plans of
 * simulated runs use this form.
 */
public final class Edges {
  private Edges() {}

  /** The graph with these neighbours of processes 1, 2, …. */
  public static Neighbourhoods graph(List<? extends Set<Integer>> neighbours) {
    return Neighbourhoods.of(
        neighbours.stream()
            .map(each -> each.stream().mapToInt(Integer::intValue).toArray())
            .toArray(int[][]::new));
  }

  /** Formats a graph as edges: {@code 1-2,2-3}. */
  public static String text(Neighbourhoods graph) {
    StringBuilder text = new StringBuilder();
    for (int p = 1; p <= graph.processes(); p++) {
      for (int i = 0; i < graph.size(p); i++) {
        int q = graph.member(p, i);
        if (q > p) {
          text.append(text.isEmpty() ? "" : ",").append(p).append('-').append(q);
        }
      }
    }
    return text.toString();
  }

  /** Parses edges such as {@code 1-2,2-3}; null if they are invalid. */
  public static @Nullable Neighbourhoods parse(int nodes, String edges) {
    List<TreeSet<Integer>> neighbours = new ArrayList<>();
    for (int p = 1; p <= nodes; p++) {
      neighbours.add(new TreeSet<>());
    }
    for (String edge : edges.isEmpty() ? new String[0] : edges.split(",", -1)) {
      if (!edge.matches("\\d{1,5}-\\d{1,5}")) {
        return null;
      }
      int dash = edge.indexOf('-');
      int p = Integer.parseInt(edge.substring(0, dash));
      int q = Integer.parseInt(edge.substring(dash + 1));
      if (p < 1 || q < 1 || p > nodes || q > nodes || p == q) {
        return null;
      }
      neighbours.get(p - 1).add(q);
      neighbours.get(q - 1).add(p);
    }
    return graph(neighbours);
  }
}
