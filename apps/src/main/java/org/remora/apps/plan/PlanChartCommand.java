package org.remora.apps.plan;

import java.awt.Color;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.Styler.LegendPosition;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.ChartText;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Terminal;
import org.remora.topology.LossReport;
import org.remora.topology.Plan;
import org.remora.topology.PlanRequest;
import org.remora.topology.Planner;
import org.remora.topology.Tolerance;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/**
 * {@code remora plan chart}: plots the number of tolerated crashes against the degree (links per
 * node), to help users choose a degree.
 */
@Command(
    name = "chart",
    description =
        "Makes a plan for each of several degrees (links per node). Draws how many crashes"
            + " consensus is proved to survive with each plan, and how many are known to stop it.",
    footer = {"", "Examples:", "  remora plan chart --nodes 1000 --chart tolerance.svg"})
final class PlanChartCommand extends PlanTask {
  @Spec private CommandSpec spec;

  @Mixin private PlanOutput output;

  @Option(names = "--nodes", required = true, paramLabel = "N", description = "How many nodes.")
  private int nodes;

  @Option(
      names = "--degrees",
      split = ",",
      paramLabel = "D",
      defaultValue = "4,6,8,12,16,24,32",
      description = "The degrees to try (default ${DEFAULT-VALUE}).")
  private List<Integer> degrees = new ArrayList<>();

  @Option(
      names = "--chart",
      required = true,
      paramLabel = "FILE.svg",
      description = "The file for the chart.")
  private Path file = Path.of("chart.svg");

  @Override
  int run() {
    OutputFile picture = new OutputFile("--chart", file);
    output.checkForSeveralPlans();
    // All requests come first, so that a wrong degree is refused before the long work.
    List<PlanRequest> requests =
        degrees.stream().sorted().distinct().map(degree -> PlanRequest.of(nodes, degree)).toList();
    Map<Integer, Tolerance> byDegree = new LinkedHashMap<>();
    PrintWriter out = spec.commandLine().getOut();
    StringBuilder rows = new StringBuilder();
    for (PlanRequest request : requests) {
      int degree = request.degree();
      Plan plan = Planner.plan(request.withSeed(output.seed()).withEffort(output.effort()));
      Tolerance t = plan.tolerance();
      byDegree.put(degree, t);
      rows.append(
          String.format(
              "degree %d: survives any %d crashes (%s); some set of %d crashes stops consensus%n",
              degree, t.certified(), t.certifiedBy().text(), t.refuted()));
    }
    rows.append(
        String.format(
            "these are crashes of processes whose memories live; every degree survives the loss of any %s%n",
            PlanText.count(LossReport.machinesSurvived(nodes), "whole machine")));
    XYChart chart =
        new XYChartBuilder()
            .width(900)
            .height(560)
            .title("Crash tolerance of " + nodes + " nodes")
            .xAxisTitle("links per node")
            .yAxisTitle("crashed processes whose memories live")
            .build();
    chart
        .getStyler()
        .setLegendPosition(LegendPosition.InsideSE)
        .setChartBackgroundColor(Color.WHITE)
        .setSeriesColors(new Color[] {Color.GRAY, new Color(0xD55E00), new Color(0x0072B2)});
    List<Integer> x = List.copyOf(byDegree.keySet());
    Collection<Tolerance> y = byDegree.values();
    chart.addSeries("upper bound for all graphs", x, y.stream().map(Tolerance::universal).toList());
    chart.addSeries(
        "fewest crashes known to stop consensus", x, y.stream().map(Tolerance::refuted).toList());
    chart.addSeries("certified", x, y.stream().map(Tolerance::certified).toList());
    Terminal.clear(spec.commandLine().getErr());
    if (output.isJson()) {
      out.println(
          JsonText.object(generator -> {
            generator.writeNumberProperty("nodes", nodes);
            JsonArrays.objects(
                generator,
                "degrees",
                byDegree.entrySet(),
                each -> {
                  generator.writeNumberProperty("degree", each.getKey());
                  generator.writeNumberProperty("certified", each.getValue().certified());
                  generator.writeNumberProperty("refuted", each.getValue().refuted());
                  generator.writeNumberProperty("universal", each.getValue().universal());
                });
          }));
    } else {
      out.print(rows);
    }
    out.flush();
    picture.write(ChartText.svg(chart));
    return ExitCode.HOLDS;
  }
}
