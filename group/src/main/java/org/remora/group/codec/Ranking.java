package org.remora.group.codec;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;

/**
 * Orders the nodes of a graph by its labels and its structure alone. Two replicas get the same
 * order, up to a symmetry of the graph, and a symmetry does not change the bytes of a state.
 *
 * <p>This is colour refinement with individualization and no backtracking. It is exact if nodes
 * that it cannot tell apart are symmetric. That holds for trees, and for nodes with an id, a key or
 * a place in a list. It can fail for a regular mesh of equal nodes; an exact answer there would
 * solve graph isomorphism. Snapshots depend on every detail of this class.
 */
final class Ranking {
  /** The limit on candidates times nodes, up to which each candidate of a tie is tried. */
  private static final long TRIAL_WORK_MAX = 1 << 16;

  private Ranking() {}

  /** A node. Nodes have the same colour as long as no difference between them is known. */
  static final class Node {
    private final List<Edge> edges = new ArrayList<>(2);
    long colour;

    /** Adds an edge with a positive label. */
    void link(int label, Node to) {
      edges.add(new Edge(label, to));
      to.edges.add(new Edge(-label, this));
    }
  }

  private record Edge(int label, Node to) {}

  /** The place of each node. */
  static Map<Node, Integer> of(List<Node> nodes) {
    return places(order(nodes, 0));
  }

  private static Map<Node, Integer> places(List<Node> order) {
    Map<Node, Integer> places = new HashMap<>();
    order.forEach(node -> places.put(node, places.size()));
    return places;
  }

  private static List<Node> order(List<Node> nodes, int level) {
    refine(nodes, level, false);
    List<Node> order = new ArrayList<>();
    Set<Node> tied = new LinkedHashSet<>();
    Collection<Set<Node>> cells = new TreeMap<>(cells(nodes)).values();
    cells.forEach(cell -> (cell.size() == 1 ? order : tied).addAll(cell));
    List<List<Node>> parts = components(tied);
    if (order.isEmpty() && parts.size() == 1) {
      Set<Node> smallest = Collections.min(cells, Comparator.comparingInt(Set::size));
      Node chosen = choose(smallest, nodes, level);
      chosen.colour = mix(chosen.colour, level);
      return order(nodes, level + 1);
    }
    // Parts with the same fingerprint are symmetric, so their order does not matter.
    Map<Long, List<Node>> byFingerprint = new TreeMap<>();
    for (List<Node> part : parts) {
      List<Node> ordered = order(part, level + 1);
      byFingerprint.computeIfAbsent(fingerprint(ordered), any -> new ArrayList<>()).addAll(ordered);
    }
    byFingerprint.values().forEach(order::addAll);
    return order;
  }

  private static Map<Long, Set<Node>> cells(List<Node> nodes) {
    Map<Long, Set<Node>> cells = new HashMap<>();
    for (Node node : nodes) {
      cells.computeIfAbsent(node.colour, any -> new LinkedHashSet<>(2)).add(node);
    }
    return cells;
  }

  /** Splits colours until equal nodes have equal neighbours. Returns a hash of the steps. */
  private static long refine(List<Node> nodes, int level, boolean trial) {
    Map<Long, Set<Node>> cells = cells(nodes);
    long trace = level;
    for (List<Node> changed = nodes; !changed.isEmpty(); ) {
      Map<Long, Map<Node, Long>> touched = new TreeMap<>();
      for (Node node : changed) {
        for (Edge edge : node.edges) {
          Set<Node> cell = cells.get(edge.to.colour);
          // A single node cannot split, but its edges can tell two trials apart.
          if (cell != null && (trial || cell.size() > 1) && cell.contains(edge.to)) {
            touched
                .computeIfAbsent(edge.to.colour, any -> new HashMap<>(2))
                .merge(edge.to, mix(node.colour, edge.label), Long::sum);
          }
        }
      }
      changed = new ArrayList<>();
      for (Map.Entry<Long, Map<Node, Long>> sums : touched.entrySet()) {
        trace = mix(trace, sums.getKey());
        for (long sum : sums.getValue().values()) {
          trace += mix(sum, 0);
        }
        Set<Node> cell = Objects.requireNonNull(cells.get(sums.getKey()));
        for (Set<Node> group : split(cell, sums.getValue())) {
          trace = mix(trace, group.size());
          cells.put(trace, group);
          for (Node node : group) {
            cell.remove(node);
            node.colour = trace;
            changed.add(node);
          }
        }
      }
    }
    return trace;
  }

  /** The groups that leave a cell. The largest stays, so a node moves at most log n times. */
  private static Collection<Set<Node>> split(Set<Node> cell, Map<Node, Long> sums) {
    boolean most = 2 * sums.size() > cell.size();
    Map<Long, Set<Node>> groups = new TreeMap<>();
    for (Node node : most ? cell : sums.keySet()) {
      groups.computeIfAbsent(sums.getOrDefault(node, 0L), any -> new LinkedHashSet<>(2)).add(node);
    }
    if (most) {
      groups.values().remove(Collections.max(groups.values(), Comparator.comparingInt(Set::size)));
    }
    return groups.values();
  }

  /** The connected components of a set of nodes. Empties the set. */
  private static List<List<Node>> components(Set<Node> nodes) {
    List<List<Node>> parts = new ArrayList<>();
    while (!nodes.isEmpty()) {
      List<Node> part = new ArrayList<>(List.of(nodes.iterator().next()));
      nodes.remove(part.get(0));
      for (int i = 0; i < part.size(); i++) {
        for (Edge edge : part.get(i).edges) {
          if (nodes.remove(edge.to)) {
            part.add(edge.to);
          }
        }
      }
      parts.add(part);
    }
    return parts;
  }

  /** Breaks a tie: gives each candidate its own colour in turn, and compares the refinements. */
  private static Node choose(Set<Node> candidates, List<Node> nodes, int level) {
    if ((long) candidates.size() * nodes.size() > TRIAL_WORK_MAX) {
      return candidates.iterator().next();
    }
    long[] colours = nodes.stream().mapToLong(node -> node.colour).toArray();
    TreeMap<Long, Node> byTrace = new TreeMap<>();
    for (Node candidate : candidates) {
      candidate.colour = mix(candidate.colour, level);
      byTrace.put(refine(nodes, level + 1, true), candidate);
      for (int i = 0; i < colours.length; i++) {
        nodes.get(i).colour = colours[i];
      }
    }
    return byTrace.firstEntry().getValue();
  }

  private static long fingerprint(List<Node> order) {
    Map<Node, Integer> places = places(order);
    long hash = 0;
    for (Node node : order) {
      hash = mix(hash, node.colour);
      for (Edge edge : node.edges) {
        hash += mix(edge.label, places.getOrDefault(edge.to, -1));
      }
    }
    return hash;
  }

  private static long mix(long first, long second) {
    return scramble(scramble(first) + second);
  }

  /** One step of SplitMix64. */
  private static long scramble(long seed) {
    long bits = seed + 0x9e3779b97f4a7c15L;
    bits = (bits ^ (bits >>> 30)) * 0xbf58476d1ce4e5b9L;
    bits = (bits ^ (bits >>> 27)) * 0x94d049bb133111ebL;
    return bits ^ (bits >>> 31);
  }
}
