package org.remora.topology.picture;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.Plan;
import org.remora.topology.PlanDiff;
import org.remora.topology.Reinforcement;
import org.remora.topology.Zones;
import org.remora.topology.core.Adjacency;

/**
 * Draws the number of links between each two zones as a matrix. A bar beside each row shows the
 * worst known set of crashes there. Without zones, a row stands for consecutive nodes; with very
 * many zones, for consecutive zones. So the size of the picture is bounded for any plan.
 */
final class Matrix implements Drawing {
  private static final int ROWS_MAX = 128;
  private static final int ROWS_OF_RANGES = 20;
  private static final int LINKS_NAMED_MAX = 32;
  private static final List<String> SHADES =
      List.of("#C6DBEF", "#9ECAE1", "#4292C6", "#2171B5", "#08306B");
  private static final List<String> KINDS = List.of(Svg.SURVIVOR, "#F0E442", "#fff");

  private final Svg svg;
  private final Plan plan;
  private final @Nullable Reinforcement reinforcement;
  private final List<String> names = new ArrayList<>();
  private final String heading;
  private final int[] rowOf;
  private final int[][] links;

  /** For each row its survivors, their crashed neighbours, and its other crashed nodes. */
  private final int[][] kinds;

  private final int fewest;
  private final int most;
  private final double cell;
  private final double labelFont;
  private final double font;
  private final double left;
  private final double top;
  private final double side;

  Matrix(Svg svg, Plan plan, Adjacency graph, @Nullable Reinforcement reinforcement) {
    this.svg = svg;
    this.plan = plan;
    this.reinforcement = reinforcement;
    Zones zones = plan.zones();
    List<String> units = zones == null ? plan.labels() : zones.names();
    boolean single = zones != null && units.size() <= ROWS_MAX;
    int each = single ? 1 : (units.size() + ROWS_OF_RANGES - 1) / ROWS_OF_RANGES;
    for (int first = 0; first < units.size(); first += each) {
      int last = Math.min(first + each, units.size()) - 1;
      names.add(
          Svg.shortened(units.get(first))
              + (last == first ? "" : " – " + Svg.shortened(units.get(last))));
    }
    heading =
        "Links between "
            + (single ? "zones" : "groups of " + each + (zones == null ? " nodes" : " zones"));
    rowOf = new int[graph.nodes()];
    Arrays.setAll(rowOf, v -> (zones == null ? v : zones.zone(v)) / each);
    links = new int[names.size()][names.size()];
    kinds = new int[names.size()][KINDS.size()];
    count(graph);
    fewest = Arrays.stream(links).flatMapToInt(Arrays::stream).filter(c -> c > 0).min().orElse(1);
    most = Arrays.stream(links).flatMapToInt(Arrays::stream).reduce(fewest, Math::max);
    cell = Math.max(12, Math.min(48, Summary.WIDTH / names.size()));
    side = cell * names.size();
    labelFont = Math.min(13, cell - 1);
    font = Math.max(13, side / 55);
    double labels = labelFont * names.stream().mapToDouble(Svg::width).max().orElse(0) + 6;
    left = font + labels;
    top = 2 * font + labels;
  }

  private void count(Adjacency graph) {
    int[] survivors = plan.assessment().witness().survivors();
    boolean[] reached = graph.closedNeighbourhood(survivors);
    for (int v = 0; v < rowOf.length; v++) {
      kinds[rowOf[v]][Arrays.binarySearch(survivors, v) >= 0 ? 0 : reached[v] ? 1 : 2]++;
      for (int i = 0; i < graph.degree(v); i++) {
        int u = graph.neighbour(v, i);
        links[rowOf[v]][rowOf[u]] += rowOf[u] != rowOf[v] || u < v ? 1 : 0;
      }
    }
  }

  @Override
  public double width() {
    return Math.max(Summary.WIDTH, left + side + 10 * font);
  }

  @Override
  public double height() {
    int added =
        reinforcement == null ? 0 : 2 + Math.min(LINKS_NAMED_MAX, reinforcement.links().size());
    return top + side + 1.7 * font * (7 + added);
  }

  @Override
  public void draw() {
    svg.heading(font, font, heading, font);
    cells();
    int largest = Arrays.stream(kinds).mapToInt(row -> Arrays.stream(row).sum()).max().orElse(1);
    svg.begin("g", "font-size", labelFont);
    for (int row = 0; row < names.size(); row++) {
      double middle = (row + 0.5) * cell + 0.35 * labelFont;
      svg.textAt(left - 5, top + middle, names.get(row), "text-anchor", "end");
      svg.text(
          "text",
          names.get(row),
          "transform",
          Svg.format("translate(%.1f %.1f) rotate(-90)", left + middle, top - 5));
      double x = left + side + font;
      for (int kind = 0; kind < KINDS.size(); kind++) {
        double width = 8 * font * kinds[row][kind] / largest;
        svg.box(x, top + (row + 0.2) * cell, width, 0.6 * cell, KINDS.get(kind));
        x += width;
      }
    }
    svg.end();
    svg.textAt(left + side + font, top - 5, "worst known case", "font-size", 0.9 * font);
    legend();
  }

  /** How many link counts share a shade. */
  private int step() {
    return (most - fewest) / SHADES.size() + 1;
  }

  /** The index of the shade for this many links; the shades in use span the whole palette. */
  private int shade(int count) {
    int last = (most - fewest) / step();
    return last == 0 ? 1 : (count - fewest) / step() * (SHADES.size() - 1) / last;
  }

  /** One path for each shade keeps the file small. The counts are printed if they fit. */
  private void cells() {
    for (int shade = 0; shade < SHADES.size(); shade++) {
      StringBuilder path = new StringBuilder();
      for (int row = 0; row < links.length; row++) {
        for (int column = 0; column < links.length; column++) {
          if (links[row][column] > 0 && shade(links[row][column]) == shade) {
            path.append(square(row, column));
          }
        }
      }
      svg.empty("path", "fill", SHADES.get(shade), "d", path);
    }
    svg.rect(left, top, side, side, "fill", "none", "stroke", "#444");
    if (cell < Math.max(18, 11 * Svg.width(Integer.toString(most)) + 1)) {
      return;
    }
    svg.begin("g", "font-size", 11, "text-anchor", "middle");
    for (int row = 0; row < links.length; row++) {
      for (int column = 0; column < links.length; column++) {
        int count = links[row][column];
        svg.textAt(
            left + (column + 0.5) * cell,
            top + (row + 0.5) * cell + 4,
            Integer.toString(count),
            "fill",
            count > 0 && shade(count) > 2 ? "#fff" : "#000");
      }
    }
    svg.end();
  }

  private String square(int row, int column) {
    double size = cell - 1;
    return Svg.format(
        "M%.1f %.1fh%.1fv%.1fh%.1fz",
        left + column * cell + 0.5, top + row * cell + 0.5, size, size, -size);
  }

  private double line(double number) {
    return top + side + 1.7 * font * number;
  }

  private void legend() {
    double x = svg.key(font, line(1.2), font, "#fff", "no link");
    for (int low = fewest; low <= most; low += step()) {
      int high = Math.min(most, low + step() - 1);
      x =
          svg.key(
              x, line(1.2), font, SHADES.get(shade(low)), low + (high == low ? "" : "–" + high));
    }
    svg.heading(font, line(3), Svg.worstCase(plan), font);
    List<String> meanings =
        List.of(
            "surviving nodes: %d (they cannot reach consensus)",
            "crashed nodes with a surviving neighbour: %d",
            "crashed nodes with no surviving neighbour: %d (at least half of all nodes)");
    for (int kind = 0; kind < KINDS.size(); kind++) {
      int count = 0;
      for (int[] row : kinds) {
        count += row[kind];
      }
      svg.key(font, line(4 + kind), font, KINDS.get(kind), Svg.format(meanings.get(kind), count));
    }
    if (reinforcement != null) {
      added(reinforcement);
    }
  }

  /** Frames the cells that would get more links, and names the first of these links. */
  private void added(Reinforcement more) {
    svg.key(
        font,
        line(7.5),
        font,
        Svg.ADDED,
        "add these links to tolerate any "
            + more.tolerance()
            + " crashes (new links: "
            + more.links().size()
            + ")");
    int named = 0;
    for (PlanDiff.Link link : more.links()) {
      int a = rowOf[plan.labels().indexOf(link.a())];
      int b = rowOf[plan.labels().indexOf(link.b())];
      svg.outline(Svg.ADDED, 3, square(a, b) + square(b, a));
      if (named++ < LINKS_NAMED_MAX) {
        String text = Svg.shortened(link.a()) + " – " + Svg.shortened(link.b());
        svg.textAt(2.4 * font, line(7.5 + named), text, "font-size", font);
      }
    }
  }
}
