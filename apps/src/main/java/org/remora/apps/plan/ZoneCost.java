package org.remora.apps.plan;

import java.io.IOException;
import java.io.PrintWriter;
import org.jspecify.annotations.Nullable;
import org.remora.topology.Plan;
import org.remora.topology.PlanRequest;
import org.remora.topology.Planner;
import org.remora.topology.Tolerance;
import tools.jackson.core.JsonGenerator;

/** Compares a plan for zones with the plan for the same nodes, degree and seed without zones. */
record ZoneCost(Tolerance with, Tolerance without) implements PlanText.Extra {
  /** The comparison makes a second plan, which takes too long for more nodes. */
  private static final int NODES_MAX = 1_000;

  /** The comparison, or null if the plan has no zones or is too large. */
  static @Nullable ZoneCost of(PlanRequest request, Plan plan) {
    if (plan.zones() == null || plan.graph().nodes() > NODES_MAX) {
      return null;
    }
    PlanRequest plain =
        new PlanRequest(
            request.labels(),
            plan.degree(),
            request.budgets(),
            null,
            false,
            request.seed(),
            request.queuePairs(),
            request.effort());
    return new ZoneCost(plan.tolerance(), Planner.plan(plain).tolerance());
  }

  @Override
  public void printAfterZones(PrintWriter out) {
    int cost = without.certified() - with.certified();
    PlanText.line(
        out,
        "           the zones %s: a plan without them is certified for %d, and its worst known"
            + " case is %s",
        cost > 0
            ? "lower the certificate by " + PlanText.crashes(cost)
            : "do not lower the certificate",
        without.certified(),
        PlanText.crashes(without.refuted()));
  }

  @Override
  public void write(JsonGenerator json) throws IOException {
    json.writeObjectPropertyStart("withoutZones");
    json.writeNumberProperty("certified", without.certified());
    json.writeNumberProperty("refuted", without.refuted());
    json.writeEndObject();
  }
}
