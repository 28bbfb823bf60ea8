package org.remora.apps.plan;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.Terminal;
import org.remora.topology.BadGraphException;
import org.remora.topology.Effort;
import org.remora.topology.ExactTolerance;
import org.remora.topology.GraphFiles;
import org.remora.topology.LossReport;
import org.remora.topology.Plan;
import org.remora.topology.PlanJson;
import org.remora.topology.PlanVerifier;
import org.remora.topology.Seed;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code remora plan verify}: checks every claim in a plan file by recomputing it from the plan's
 * edges.
 */
@Command(
    name = "verify",
    description = {
      "Recomputes every claim of a JSON plan from its edges alone.",
      "Exits with 1 if any claim cannot be confirmed."
    },
    footer = {"", "Examples:", "  remora plan verify plan.json"})
final class PlanVerifyCommand extends PlanTask {
  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "FILE", description = "The plan, as JSON.")
  private Path file = Path.of("plan.json");

  @Mixin private LossOptions losses = new LossOptions();

  @Option(names = "--json", description = "Print one JSON object.")
  private boolean json;

  @Option(
      names = "--exact-seconds",
      paramLabel = "S",
      defaultValue = "600",
      description =
          "Time limit in seconds (default 600) for checking the exact crash tolerance that the"
              + " plan claims. If the time runs out, the claim counts as not confirmed.")
  private int exactSeconds;

  @Override
  int run() {
    long start = System.nanoTime();
    Plan plan = GraphFiles.read(file).plan();
    if (plan == null) {
      throw new BadGraphException(
          file.getFileName()
              + " contains no claim about crash tolerance: only JSON plans can be"
              + " verified");
    }
    losses.check(plan.graph().nodes(), plan.zones());
    PrintWriter err = spec.commandLine().getErr();
    Effort effort =
        Effort.standard()
            .tell(step -> Terminal.progress(err, "%s …", step))
            .solve(
                ExactTolerance.NODES_MAX,
                (visited, below) -> System.nanoTime() - start < exactSeconds * 1_000_000_000L);
    List<PlanVerifier.Check> checks = PlanVerifier.verify(plan, Seed.random(), effort);
    boolean confirmed = PlanVerifier.allConfirmed(checks);
    // Only confirmed certificates may answer a question about lost machines.
    LossReport more =
        confirmed && (losses.isGiven() || plan.losses() == null) ? losses.report(plan) : null;
    double seconds = (System.nanoTime() - start) / 1e9;
    Terminal.clear(err);
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(object(plan, checks, confirmed, more, seconds));
    } else {
      for (PlanVerifier.Check check : checks) {
        String verdict = check.confirmed() ? "confirmed" : "REFUTED";
        PlanText.line(out, "%-10s %s (%s)", verdict, check.claim(), check.finding());
      }
      if (more != null) {
        PlanText.printLosses(out, plan, more);
      }
      PlanText.printNotes(out, plan);
      PlanText.line(
          out,
          confirmed
              ? "all %d claims confirmed, %.2f seconds"
              : "at least one of %d claims could not be confirmed (took %.2f seconds)",
          checks.size(),
          seconds);
    }
    return confirmed ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private static String object(
      Plan plan,
      List<PlanVerifier.Check> checks,
      boolean confirmed,
      @Nullable LossReport more,
      double seconds) {
    return JsonText.object(generator -> {
      generator.writeBooleanProperty("confirmed", confirmed);
      JsonText.write(Map.of("checks", checks), generator);
      if (more != null) {
        PlanJson.writeLosses(more, generator);
      }
      generator.writeNumberProperty("queuePairsNeeded", plan.queuePairs().needed(plan.graph()));
      PlanText.writeDeployable(plan, generator);
      generator.writeNumberProperty("seconds", seconds);
    });
  }
}
