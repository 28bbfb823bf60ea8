package org.remora.topology;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.topology.build.RackLift;
import org.remora.topology.io.HostList;

/**
 * The parameters from which the {@link Planner} chooses a graph of shared-memory links. Immutable;
 * methods such as {@code withSeed} return a modified copy.
 *
 * @param labels the nodes' names, in order, all different
 * @param degree the maximum number of links per node; this limit applies to every node
 * @param budgets an individual maximum for each node, at most {@code degree}; empty if every node
 *     may have {@code degree} links
 * @param zones the zone (such as the rack) of each node, or null
 * @param evenSpread whether a node's neighbours must be spread evenly over the other zones, even if
 *     an uneven spread would give a higher proved crash tolerance; all zones must then have the
 *     same size
 * @param seed the source of all random choices
 * @param queuePairs the limits of the network cards
 * @param effort the limits on computing time
 */
public record PlanRequest(
    List<String> labels,
    int degree,
    List<Integer> budgets,
    @Nullable Zones zones,
    boolean evenSpread,
    Seed seed,
    QueuePairs queuePairs,
    Effort effort) {

  /** The largest number of links a plan is made for. */
  public static final int LINKS_MAX = 20_000_000;

  /** The largest number of nodes a plan is made for. */
  public static final int NODES_MAX = 1_000_000;

  /**
   * Checks the request.
   *
   * @throws BadGraphException with a one-line message
   */
  public PlanRequest {
    labels = List.copyOf(labels);
    budgets = List.copyOf(budgets);
    int n = labels.size();
    if (n < 3 || n > NODES_MAX) {
      throw new BadGraphException("a plan must have 3 to " + NODES_MAX + " nodes, not " + n);
    }
    if (degree < 2) {
      throw new BadGraphException("the degree must be at least 2, not " + degree);
    }
    if (degree >= n) {
      throw new BadGraphException(
          "the degree must be below the number of nodes: " + degree + " is not below " + n);
    }
    if (!budgets.isEmpty() && budgets.size() != n) {
      throw new BadGraphException(
          "the list of degree budgets (link limits) must have one entry for each node");
    }
    for (int budget : budgets) {
      if (budget < 1 || budget > degree) {
        throw new BadGraphException(
            "a node's maximum number of links must be from 1 to " + degree + ", not " + budget);
      }
    }
    if (zones != null && zones.nodes() != n) {
      throw new BadGraphException(
          "the zones are for " + zones.nodes() + " nodes, but the plan is for " + n);
    }
    if (zones != null && zones.names().size() < 2) {
      throw new BadGraphException("a plan with zones needs at least two zones");
    }
    if (evenSpread && (zones == null || !RackLift.fits(zones.sizes()))) {
      throw new BadGraphException(
          "to spread each node's links evenly over the zones, there must be at least three"
              + " zones, all of the same size");
    }
    if ((long) n * degree > 2L * LINKS_MAX) {
      throw new BadGraphException(
          "a plan can have at most "
              + LINKS_MAX
              + " links: with "
              + n
              + " nodes the degree can be at most "
              + 2L * LINKS_MAX / n);
    }
    if (degree > queuePairs.degreeMax()) {
      throw new BadGraphException(
          "degree "
              + degree
              + " needs "
              + queuePairs.neededFor(degree)
              + " queue pairs per network card, but the queue pair budget of a card is "
              + queuePairs.budget()
              + ": the degree can be at most "
              + queuePairs.degreeMax());
    }
  }

  /** A plan for nodes named 1 to {@code nodes}, with a fresh seed and standard effort. */
  public static PlanRequest of(int nodes, int degree) {
    return new PlanRequest(
        numbered(nodes),
        degree,
        List.of(),
        null,
        false,
        Seed.random(),
        QueuePairs.ANY,
        Effort.standard());
  }

  /** The names 1 to {@code nodes}. */
  public static List<String> numbered(int nodes) {
    List<String> labels = new ArrayList<>(Math.max(nodes, 0));
    for (int v = 1; v <= nodes; v++) {
      labels.add(Integer.toString(v));
    }
    return labels;
  }

  /**
   * The names that a host list like {@code gpu[01-40]} stands for. Any other text is one name.
   *
   * @throws BadGraphException if the list is malformed or too long
   */
  public static List<String> named(String hostList) {
    return HostList.namesIn(hostList, 0);
  }

  /** The same with named nodes. */
  public PlanRequest withLabels(List<String> other) {
    return new PlanRequest(other, degree, budgets, zones, evenSpread, seed, queuePairs, effort);
  }

  /** The same with another degree; budgets of single nodes are kept. */
  public PlanRequest withDegree(int other) {
    return new PlanRequest(labels, other, budgets, zones, evenSpread, seed, queuePairs, effort);
  }

  /** The same with a budget for each node. */
  public PlanRequest withBudgets(List<Integer> other) {
    return new PlanRequest(labels, degree, other, zones, evenSpread, seed, queuePairs, effort);
  }

  /** The same with zones. */
  public PlanRequest withZones(Zones other) {
    return new PlanRequest(labels, degree, budgets, other, evenSpread, seed, queuePairs, effort);
  }

  /** The same with neighbours spread evenly over the other zones. */
  public PlanRequest withEvenSpread() {
    return new PlanRequest(labels, degree, budgets, zones, true, seed, queuePairs, effort);
  }

  /** The same with another seed. */
  public PlanRequest withSeed(Seed other) {
    return new PlanRequest(labels, degree, budgets, zones, evenSpread, other, queuePairs, effort);
  }

  /** The same with other queue pairs. */
  public PlanRequest withQueuePairs(QueuePairs other) {
    return new PlanRequest(labels, degree, budgets, zones, evenSpread, seed, other, effort);
  }

  /** The same with another effort. */
  public PlanRequest withEffort(Effort other) {
    return new PlanRequest(labels, degree, budgets, zones, evenSpread, seed, queuePairs, other);
  }

  PlanRequest withoutZones() {
    return new PlanRequest(labels, degree, budgets, null, false, seed, queuePairs, effort);
  }

  int nodes() {
    return labels.size();
  }

  /** The budget of each node. */
  int[] budgetOfEach() {
    return IntStream.range(0, nodes())
        .map(v -> budgets.isEmpty() ? degree : budgets.get(v))
        .toArray();
  }

  int[] zoneOfEach() {
    return zones == null ? new int[0] : zones.raw();
  }
}
