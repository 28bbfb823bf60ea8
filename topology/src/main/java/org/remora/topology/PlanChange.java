package org.remora.topology;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.remora.topology.build.Layers;
import org.remora.topology.build.TopUp;
import org.remora.topology.core.EdgeList;
import org.remora.topology.core.SeedStream;
import org.remora.topology.io.HostNames;
import org.remora.topology.io.Names;

/**
 * Adds nodes to a {@link Plan} or removes nodes from it, while keeping most of the existing links.
 * A plan is a graph whose links say which nodes share memory, with proofs of how many crashes the
 * graph tolerates. This class has two procedures, and chooses between them by how the graph was
 * built.
 *
 * <p>The first procedure is for a graph that was built from random permutations and matchings of
 * the nodes. A permutation links each node to its successor in a cycle, and a matching links the
 * nodes in pairs. In each permutation, a new node is inserted after a uniformly random node. This
 * removes at most one link and adds two. When a node is removed, its predecessor is linked to its
 * successor. The class {@code Layers} has the corresponding steps for matchings.
 *
 * <p>After these steps, the permutations and matchings are still uniformly distributed. So the
 * proof of crash tolerance for random graphs, called the seed certificate, still applies. There is
 * one condition: the user's choice of the nodes to add or remove must not depend on the current
 * links.
 *
 * <p>The second procedure is for all other graphs. To add a node x, it picks random links, and
 * replaces each such link (u, v) by (u, x) and (x, v) (Singla et al., Jellyfish, 2012). Afterwards,
 * a proof applies only if it does not depend on how the graph was constructed.
 */
public final class PlanChange {
  private PlanChange() {}

  /**
   * Adds nodes.
   *
   * @param plan the existing plan
   * @param labels the names of the new nodes
   * @param zones the names of their zones; null if and only if the plan has none
   * @param seed a fresh seed for their places
   * @param effort the limits on computing time for the new certificates
   * @throws BadGraphException if a name is taken or the zones do not fit
   */
  public static Plan grow(
      Plan plan, List<String> labels, @Nullable List<String> zones, Seed seed, Effort effort) {
    Set<String> all = new LinkedHashSet<>(plan.labels());
    for (String label : labels) {
      if (!all.add(label)) {
        throw new BadGraphException("the plan already has a node '" + label + "'");
      }
    }
    HostNames known = new HostNames(all);
    for (String label : labels) {
      Names.requireValue("name of a node", label);
      for (String other : known.spellingsOf(label)) {
        if (!other.equals(label)) {
          throw new BadGraphException(
              "the plan already has a node '" + other + "', and '" + label + "' may be that host");
        }
      }
    }
    if (all.size() > PlanRequest.NODES_MAX) {
      throw new BadGraphException("a plan can have at most " + PlanRequest.NODES_MAX + " nodes");
    }
    Zones before = plan.zones();
    Zones after = null;
    if (before != null) {
      if (zones == null || zones.size() != labels.size()) {
        throw new BadGraphException("the plan uses zones, so each new node must be given a zone");
      }
      List<String> each = new ArrayList<>(before.perNode());
      each.addAll(zones);
      List<String> zoneNames = new ArrayList<>(before.names());
      for (String zone : new HashSet<>(zones)) {
        if (!zoneNames.contains(zone)) {
          Names.requireNewZone(zone, zoneNames);
          zoneNames.add(zone);
        }
      }
      after = Zones.of(each);
    } else if (zones != null) {
      throw new BadGraphException("the plan has no zones, so a new node cannot have a zone");
    }
    int[] oldToNew = new int[plan.labels().size()];
    Arrays.setAll(oldToNew, v -> v);
    Construction.Change change = new Construction.Grow(labels.size(), seed);
    return change(plan, List.copyOf(all), after, oldToNew, change, seed, effort);
  }

  /**
   * The plan's labels for the given names. A name may be a host list like {@code gpu[01-04]}, and a
   * short host name finds the full one, or the reverse. Unknown names are returned unchanged.
   *
   * @throws BadGraphException if a name fits several nodes
   */
  public static List<String> nodesNamed(Plan plan, List<String> names) {
    HostNames known = new HostNames(plan.labels());
    return names.stream()
        .flatMap(name -> (known.has(name) ? List.of(name) : PlanRequest.named(name)).stream())
        .map(known::resolve)
        .toList();
  }

  /**
   * Removes nodes.
   *
   * @param plan the existing plan
   * @param labels the names of the nodes to remove
   * @param seed a fresh seed for the edges that close the gaps
   * @param effort the limits on computing time for the new certificates
   * @throws BadGraphException if a name is unknown or fewer than three nodes would be left
   */
  public static Plan shrink(Plan plan, List<String> labels, Seed seed, Effort effort) {
    Set<String> gone = new HashSet<>(labels);
    List<Integer> removed = new ArrayList<>();
    List<String> kept = new ArrayList<>();
    List<String> keptZones = new ArrayList<>();
    Zones before = plan.zones();
    int[] oldToNew = new int[plan.labels().size()];
    for (int v = 0; v < oldToNew.length; v++) {
      if (gone.remove(plan.labels().get(v))) {
        oldToNew[v] = -1;
        removed.add(v);
      } else {
        oldToNew[v] = kept.size();
        kept.add(plan.labels().get(v));
        if (before != null) {
          keptZones.add(before.name(v));
        }
      }
    }
    if (!gone.isEmpty()) {
      throw new BadGraphException("there is no node '" + gone.iterator().next() + "'");
    }
    if (kept.size() < 3) {
      throw new BadGraphException("a plan needs at least 3 nodes");
    }
    Zones zones = before == null ? null : Zones.of(keptZones);
    Construction.Change change = new Construction.Shrink(removed);
    return change(plan, kept, zones, oldToNew, change, seed, effort);
  }

  private static Plan change(
      Plan plan,
      List<String> labels,
      @Nullable Zones zones,
      int[] oldToNew,
      Construction.Change change,
      Seed seed,
      Effort effort) {
    SeedStream chance = new SeedStream(seed, "top-up");
    int[] budgets = new int[labels.size()];
    Arrays.fill(budgets, Math.min(plan.degree(), labels.size() - 1));
    CompactGraph wired;
    Construction origin;
    EdgeList drawn = new EdgeList(0);
    if (plan.construction() instanceof Construction.RandomLayers layers) {
      List<Construction.Change> changes = new ArrayList<>(layers.changes());
      changes.add(change);
      Construction.RandomLayers next =
          new Construction.RandomLayers(
              layers.seed(),
              layers.initialNodes(),
              layers.permutations(),
              layers.matchings(),
              layers.choices(),
              changes);
      drawn = Layers.replay(next).edges();
      wired = relayered(plan, layers, drawn, zones, oldToNew, budgets);
      origin = next;
    } else {
      wired = rewired(plan, labels.size(), zones, oldToNew, chance);
      origin = new Construction.Other("a change of: " + plan.construction().name());
    }
    int[] zoneOf = zones == null ? new int[0] : zones.raw();
    CompactGraph graph =
        new CompactGraph(TopUp.fillAll(wired.adjacency(), budgets, zoneOf, drawn, chance));
    return Planner.assess(
        labels,
        graph,
        plan.degree(),
        origin,
        zones,
        plan.queuePairs(),
        seed.derive("coins"),
        effort);
  }

  /** The new layers, and the other edges of the old graph that still fit. */
  private static CompactGraph relayered(
      Plan plan,
      Construction.RandomLayers before,
      EdgeList after,
      @Nullable Zones zones,
      int[] oldToNew,
      int[] budgets) {
    CompactGraph old = CompactGraph.of(plan.graph().nodes(), Layers.replay(before).edges());
    CompactGraph drawn = CompactGraph.of(budgets.length, after);
    EdgeList edges = Planner.outer(drawn.edgeList(), ignoresZones(plan, old) ? null : zones);
    CompactGraph layered = CompactGraph.of(budgets.length, edges);
    int[] room = new int[budgets.length];
    Arrays.setAll(room, v -> budgets[v] - layered.degree(v));
    EdgeList all = plan.graph().edgeList();
    for (int i = 0; i < all.size(); i++) {
      int a = oldToNew[all.from(i)];
      int b = oldToNew[all.to(i)];
      if (a >= 0
          && b >= 0
          && (!old.hasEdge(all.from(i), all.to(i)) || drawn.hasEdge(a, b))
          && !layered.hasEdge(a, b)
          && room[a] > 0
          && room[b] > 0) {
        room[a]--;
        room[b]--;
        edges.add(a, b);
      }
    }
    return CompactGraph.of(budgets.length, edges);
  }

  /** Whether the plan has all edges of its layers, and some of them are inside a zone. */
  private static boolean ignoresZones(Plan plan, CompactGraph layers) {
    EdgeList edges = layers.edgeList();
    return Planner.outer(edges, plan.zones()).size() < edges.size()
        && layers.edgesMissingIn(plan.graph()) == 0;
  }

  /** Keeps the remaining edges and puts each new node into the middle of random edges. */
  private static CompactGraph rewired(
      Plan plan, int nodes, @Nullable Zones zones, int[] oldToNew, SeedStream chance) {
    EdgeList left = plan.graph().edgeList().renumbered(oldToNew);
    int next = Arrays.stream(oldToNew).max().orElseThrow() + 1;
    CompactGraph graph = CompactGraph.of(nodes, left);
    for (int x = next; x < nodes; x++) {
      graph = inserted(graph, x, plan.degree() / 2, zones, chance);
    }
    return graph;
  }

  private static CompactGraph inserted(
      CompactGraph graph, int x, int count, @Nullable Zones zones, SeedStream chance) {
    EdgeList edges = graph.edgeList();
    Set<Integer> taken = new HashSet<>(List.of(x));
    Set<Long> cut = new HashSet<>();
    for (int tries = 0; cut.size() < count && tries < 400 * count; tries++) {
      int i = chance.below(edges.size());
      int a = edges.from(i);
      int b = edges.to(i);
      boolean apart =
          zones == null || (zones.zone(a) != zones.zone(x) && zones.zone(b) != zones.zone(x));
      // The other zones may have too few edges between them: the second half of the tries takes
      // any.
      if ((apart || tries >= 200 * count) && !taken.contains(a) && !taken.contains(b)) {
        taken.add(a);
        taken.add(b);
        cut.add(EdgeList.key(a, b));
      }
    }
    EdgeList kept = new EdgeList(edges.size() + count);
    for (int i = 0; i < edges.size(); i++) {
      if (cut.contains(EdgeList.key(edges.from(i), edges.to(i)))) {
        kept.add(edges.from(i), x);
        kept.add(edges.to(i), x);
      } else {
        kept.add(edges.from(i), edges.to(i));
      }
    }
    return CompactGraph.of(graph.nodes(), kept);
  }
}
