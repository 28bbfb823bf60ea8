package org.remora.apps.plan;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.remora.apps.common.ExitCode;
import org.remora.topology.BadGraphException;
import org.remora.topology.GraphFiles;
import org.remora.topology.Plan;
import org.remora.topology.PlanChange;
import org.remora.topology.Zones;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code remora plan shrink} command: removes nodes from a plan. A plan is a graph in which a
 * link joins two nodes that share memory. The neighbours of a removed node lose a link, which can
 * lower the plan's crash tolerance. The command replaces the lost links where it can, and changes
 * only a few other links.
 */
@Command(
    name = "shrink",
    description =
        "Takes nodes out of a JSON plan. Changes only a few links. Random links stay random, so a"
            + " proof of crash tolerance that assumes random links stays valid.",
    footer = {"", "Examples:", "  remora plan shrink plan.json --remove 7 --output smaller.json"})
final class PlanShrinkCommand extends PlanTask {
  @Mixin private PlanOutput output;

  @Parameters(paramLabel = "FILE", description = "The plan, as JSON.")
  private Path file = Path.of("plan.json");

  @Option(
      names = "--remove",
      split = PlanCommand.BETWEEN_NAMES,
      splitSynopsisLabel = ",",
      required = true,
      paramLabel = "NODE",
      description =
          "The names of the nodes to take out. Do not choose them by looking at their links: a"
              + " proof of crash tolerance that assumes random links may then no longer hold.")
  private List<String> removed = new ArrayList<>();

  @Override
  int run() {
    long start = System.nanoTime();
    output.check();
    Plan plan = GraphFiles.read(file).plan();
    if (plan == null) {
      throw new BadGraphException("nodes can be removed only from JSON plans");
    }
    List<String> names = PlanChange.nodesNamed(plan, removed);
    Set<String> gone = Set.copyOf(names);
    int[] kept =
        IntStream.range(0, plan.graph().nodes())
            .filter(v -> !gone.contains(plan.labels().get(v)))
            .toArray();
    Zones zones = plan.zones();
    output.check(
        kept.length,
        zones == null ? null : Zones.of(IntStream.of(kept).mapToObj(zones::name).toList()));
    Plan less = PlanChange.shrink(plan, names, output.seed(), output.effort());
    output.tell(less, (System.nanoTime() - start) / 1e9);
    return ExitCode.HOLDS;
  }
}
