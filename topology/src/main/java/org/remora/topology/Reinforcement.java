package org.remora.topology;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.core.EdgeList;

/**
 * Shared-memory links to add to a graph, so that consensus survives more crashes.
 *
 * @param links the links to add
 * @param tolerance how many crashes the graph with these links is proved to survive, no matter
 *     which nodes crash
 * @param certifiedBy the method of that proof
 * @param fewest true if it is proved that no smaller set of links raises the original graph's crash
 *     tolerance. False if fewer links might be enough
 */
public record Reinforcement(
    List<PlanDiff.Link> links, int tolerance, Certificate.Kind certifiedBy, boolean fewest) {

  /** Copies the list. */
  public Reinforcement {
    links = List.copyOf(links);
  }

  /**
   * Looks for few links that make a plan survive one more crash. No link is added within a zone,
   * and no node gets more links than its queue pairs allow.
   *
   * <p>In graphs of up to 64 nodes whose tolerance is known exactly, the fewest links are found in
   * most cases. In other graphs the search is a heuristic. Either way the result is certified
   * again.
   *
   * @return null if nothing was found, or nothing more can be survived
   */
  public static @Nullable Reinforcement of(Plan plan) {
    int n = plan.graph().nodes();
    int wanted = plan.tolerance().certified() + 1;
    if (wanted >= n) {
      return null;
    }
    Links links = new Links(plan, plan.queuePairs().degreeMax());
    if (n <= FewestLinks.NODES_MAX && plan.tolerance().exact().isPresent()) {
      return FewestLinks.find(plan, links);
    }
    return MoreLinks.find(plan, links, wanted);
  }

  /** The links that may be added to a plan, and the resulting graph. */
  record Links(Plan plan, int degreeMax) {

    /** Whether a link may join the two nodes; other added links are not considered. */
    boolean allows(int a, int b) {
      Zones zones = plan.zones();
      return a != b
          && !plan.graph().hasEdge(a, b)
          && plan.graph().degree(a) < degreeMax
          && plan.graph().degree(b) < degreeMax
          && (zones == null || zones.zone(a) != zones.zone(b));
    }

    CompactGraph with(EdgeList added) {
      EdgeList all = plan.graph().edgeList();
      all.addAll(added);
      return CompactGraph.of(plan.graph().nodes(), all);
    }

    /** The result, or null if a node would get more links than it may have. */
    @Nullable Reinforcement result(
        EdgeList added, int tolerance, Certificate.Kind by, boolean fewest) {
      if (with(added).maxDegree() > Math.max(degreeMax, plan.graph().maxDegree())) {
        return null;
      }
      List<PlanDiff.Link> named = new ArrayList<>();
      List<String> labels = plan.labels();
      added.forEach((a, b) -> named.add(new PlanDiff.Link(labels.get(a), labels.get(b))));
      return new Reinforcement(named, tolerance, by, fewest);
    }
  }
}
