package org.remora.apps.plan;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.LossReport;
import org.remora.topology.Plan;
import org.remora.topology.Zones;
import picocli.CommandLine.Option;

/** The options that ask how many processes may crash beside lost machines or zones. */
final class LossOptions {
  @Option(
      names = "--lost-machines",
      split = ",",
      paramLabel = "M",
      description =
          "Reports how many more processes may crash when any M machines are lost with their"
              + " memories. By default the report has a few typical numbers.")
  private List<Integer> machines = new ArrayList<>();

  @Option(
      names = "--lost-zones",
      split = ",",
      paramLabel = "K",
      description = "The same for the loss of any K zones with all their machines.")
  private List<Integer> zones = new ArrayList<>();

  boolean isGiven() {
    return !machines.isEmpty() || !zones.isEmpty();
  }

  /** Refuses a loss that no plan for this cluster survives. */
  void check(int nodes, @Nullable Zones cluster) {
    LossReport.requireSurvivable(nodes, cluster, machines, zones);
  }

  LossReport report(Plan plan) {
    return isGiven() ? LossReport.of(plan, machines, zones) : LossReport.of(plan);
  }
}
