package org.remora.topology.picture;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.LossReport;
import org.remora.topology.Plan;
import org.remora.topology.Reinforcement;
import org.remora.topology.Zones;
import org.remora.topology.core.Adjacency;

/** The head of a picture: what the plan survives, in words and with a bar for each loss. */
final class Summary {
  /** The width of the summary before it is scaled to that of the drawing. */
  static final double WIDTH = 720;

  /** Larger plans are drawn as a matrix, because their links would be a tangle. */
  private static final int CIRCLE_NODES_MAX = 100;

  private static final double FONT = 13;
  private static final double LINE = 21;
  private static final double BAR_X = 500;
  private static final String LOST = "#222222";
  private static final String CRASHED = "#AAAAAA";

  private final Svg svg;
  private final int n;
  private final List<String> headlines = new ArrayList<>();
  private final List<LossReport.Row> rows;

  private Summary(Svg svg, Plan plan, LossReport losses) {
    this.svg = svg;
    n = plan.graph().nodes();
    rows = losses.rows();
    headlines.add(
        "Any "
            + plan.tolerance().certified()
            + " of "
            + n
            + " processes may crash while their memories live");
    Zones zones = plan.zones();
    headlines.add(
        "Any "
            + losses.machines()
            + " of "
            + n
            + " machines may be lost whole"
            + (zones == null
                ? ""
                : ", or any " + losses.zones() + " of " + zones.names().size() + " zones"));
  }

  /** The whole picture of a plan, whose links are {@code graph}: the summary above a drawing. */
  static String withDrawing(
      Plan plan, Adjacency graph, LossReport losses, @Nullable Reinforcement reinforcement) {
    Svg svg = new Svg();
    Summary summary = new Summary(svg, plan, losses);
    Drawing drawing =
        graph.nodes() <= CIRCLE_NODES_MAX
            ? new Circle(svg, plan, graph, reinforcement)
            : new Matrix(svg, plan, graph, reinforcement);
    double width = Math.max(WIDTH, drawing.width());
    double top = summary.height() * width / WIDTH;
    double height = top + drawing.height();
    svg.begin(
        "svg",
        "xmlns",
        "http://www.w3.org/2000/svg",
        "width",
        width,
        "height",
        height,
        "viewBox",
        Svg.format("0 0 %.1f %.1f", width, height),
        "font-family",
        "sans-serif");
    svg.text("title", String.join(". ", summary.headlines));
    svg.empty("rect", "width", width, "height", height, "fill", "#fff");
    svg.begin("g", "transform", Svg.format("scale(%.4f)", width / WIDTH));
    summary.draw();
    svg.end();
    svg.begin("g", "transform", Svg.format("translate(0 %.1f)", top));
    drawing.draw();
    svg.end();
    svg.end();
    return svg.finish();
  }

  private double height() {
    return LINE * (headlines.size() + rows.size() + 2.5);
  }

  private void draw() {
    double y = 0.3 * LINE;
    for (String headline : headlines) {
      y += LINE;
      svg.heading(FONT, y, headline, 15);
    }
    y += 0.3 * LINE;
    double unit = (WIDTH - FONT - BAR_X) / n;
    for (LossReport.Row row : rows) {
      y += LINE;
      double font = Math.min(FONT, (BAR_X - 2 * FONT) / (0.9 * Svg.width(row.text())));
      svg.textAt(FONT, y, row.text(), "font-size", font);
      svg.box(BAR_X, y - 11, n * unit, FONT, "#fff");
      svg.box(BAR_X, y - 11, (row.machines() + row.crashes().tolerance()) * unit, FONT, CRASHED);
      svg.box(BAR_X, y - 11, row.machines() * unit, FONT, LOST);
    }
    if (!rows.isEmpty()) {
      double x = svg.key(BAR_X, y + LINE, 11, LOST, "lost");
      svg.key(svg.key(x, y + LINE, 11, CRASHED, "crashed"), y + LINE, 11, "#fff", "running");
    }
  }
}
