package org.remora.apps.plan;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.ExitCode;
import org.remora.topology.BadGraphException;
import org.remora.topology.GraphFiles;
import org.remora.topology.Plan;
import org.remora.topology.PlanChange;
import org.remora.topology.PlanRequest;
import org.remora.topology.Zones;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code remora plan grow}: adds nodes to a plan (a graph of the nodes that share memory), and
 * changes only a few of the existing links.
 */
@Command(
    name = "grow",
    description =
        "Adds nodes to a JSON plan. Changes only a few links. If the proof of the plan's crash"
            + " tolerance relies on the links being random, that proof stays valid.",
    footer = {"", "Examples:", "  remora plan grow plan.json --add n1001 --output larger.json"})
final class PlanGrowCommand extends PlanTask {
  @Mixin private PlanOutput output;

  @Parameters(paramLabel = "FILE", description = "The plan, as JSON.")
  private Path file = Path.of("plan.json");

  @Option(
      names = "--add",
      split = PlanCommand.BETWEEN_NAMES,
      splitSynopsisLabel = ",",
      required = true,
      paramLabel = "NODE[:ZONE]",
      description =
          "The new nodes' names, or host lists like gpu[41-48], with their zones if the plan has"
              + " zones.")
  private List<String> added = new ArrayList<>();

  @Override
  int run() {
    long start = System.nanoTime();
    output.check();
    Plan plan = GraphFiles.read(file).plan();
    if (plan == null) {
      throw new BadGraphException("nodes can be added only to JSON plans");
    }
    List<String> labels = new ArrayList<>();
    @Nullable List<String> zones = plan.zones() == null ? null : new ArrayList<>();
    for (String item : added) {
      int colon = zones == null ? -1 : item.lastIndexOf(':');
      if (zones != null
          && (colon < 0 || item.lastIndexOf('[', colon) > item.lastIndexOf(']', colon))) {
        throw new BadGraphException(
            "the plan has zones, so a new node must be given as NODE:ZONE, not " + item);
      }
      for (String name : PlanRequest.named(colon < 0 ? item : item.substring(0, colon))) {
        labels.add(name);
        if (zones != null) {
          zones.add(item.substring(colon + 1));
        }
      }
    }
    Zones before = plan.zones();
    output.check(
        plan.graph().nodes() + labels.size(),
        before == null || zones == null
            ? null
            : Zones.of(Stream.concat(before.perNode().stream(), zones.stream()).toList()));
    Plan grown = PlanChange.grow(plan, labels, zones, output.seed(), output.effort());
    output.tell(grown, (System.nanoTime() - start) / 1e9);
    return ExitCode.HOLDS;
  }
}
