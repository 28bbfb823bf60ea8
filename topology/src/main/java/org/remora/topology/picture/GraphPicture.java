package org.remora.topology.picture;

import org.jspecify.annotations.Nullable;
import org.remora.topology.LossReport;
import org.remora.topology.Plan;
import org.remora.topology.Reinforcement;
import org.remora.topology.core.Adjacency;
import org.remora.topology.core.EdgeList;

/**
 * Draws a {@link Plan} of any size as SVG. The picture says how many crashed processes and how many
 * lost machines the plan survives, and marks the smallest known set of crashes that stops
 * consensus.
 *
 * <p>Up to 100 nodes are placed on a circle, with their links. For more nodes, a matrix shows how
 * many links join each two zones (such as racks), or groups of nodes.
 */
public final class GraphPicture {
  private GraphPicture() {}

  /** Draws a plan, with its {@link Plan#losses} or else those of {@link LossReport#of(Plan)}. */
  public static String svg(Plan plan) {
    return svg(plan, null);
  }

  /** The same, with the links that would make the plan survive more crashes. */
  public static String svg(Plan plan, @Nullable Reinforcement reinforcement) {
    LossReport losses = plan.losses();
    return Summary.withDrawing(
        plan,
        Adjacency.of(plan.graph().nodes(), EdgeList.of(plan.graph())),
        losses == null ? LossReport.of(plan) : losses,
        reinforcement);
  }
}
