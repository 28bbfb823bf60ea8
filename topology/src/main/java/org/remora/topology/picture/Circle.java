package org.remora.topology.picture;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.topology.Plan;
import org.remora.topology.PlanDiff;
import org.remora.topology.Reinforcement;
import org.remora.topology.Zones;
import org.remora.topology.core.Adjacency;
import org.remora.topology.core.EdgeList;

/**
 * Draws the nodes on a circle with each link, and marks the worst known set of crashes. The nodes
 * are grouped by zone. Without zones they are grouped by kind: survivors, crashed neighbours of
 * survivors, and other crashed nodes. The kinds differ in shape as well as in colour.
 */
final class Circle implements Drawing {
  /** With more links than this, only those of the survivors are drawn. */
  private static final int LINKS_MAX = 1_500;

  private static final double FONT = 12;
  private static final String LINK = "#777777";

  /** The angles between which the nodes of a zone lie. */
  private record Arc(String zone, double start, double end) {}

  private final Svg svg;
  private final EdgeList edges;
  private final Plan plan;
  private final @Nullable Reinforcement reinforcement;
  private final int n;
  private final boolean[] survivor;
  private final boolean[] reached;
  private final double[] angle;
  private final List<Arc> arcs = new ArrayList<>();
  private final double radius;
  private final double labels;
  private final double zoneFont;
  private final double center;
  private final double font;

  Circle(Svg svg, Plan plan, Adjacency graph, @Nullable Reinforcement reinforcement) {
    this.svg = svg;
    edges = graph.edgeList();
    this.plan = plan;
    this.reinforcement = reinforcement;
    n = plan.graph().nodes();
    int[] survivors = plan.assessment().witness().survivors();
    survivor = new boolean[n];
    for (int v : survivors) {
      survivor[v] = true;
    }
    reached = graph.closedNeighbourhood(survivors);
    angle = new double[n];
    double places = place();
    labels = Svg.widest(plan.labels()) * FONT + 16;
    radius =
        Math.max(
            Math.max(150, places * (FONT + 1) / (2 * Math.PI)),
            Summary.WIDTH / 2 - 10 - labels - (arcs.isEmpty() ? 0 : 100));
    zoneFont = Math.max(13, Math.min(radius / 22, 5 * radius / Math.max(1, arcs.size())));
    List<String> names = arcs.stream().map(Arc::zone).toList();
    double zones = arcs.isEmpty() ? 0 : Svg.widest(names) * zoneFont + 2 * zoneFont;
    center = Math.max(Summary.WIDTH / 2, radius + labels + zones + 10);
    font = Math.max(13, center / 38);
  }

  /** Gives each node its angle, group by group; returns how many places the circle has. */
  private double place() {
    Zones zoned = plan.zones();
    int groups = zoned == null ? 3 : zoned.names().size();
    double gap = groups > 1 ? Math.max(1, n / 100.0) : 0;
    List<List<Integer>> members = new ArrayList<>();
    for (int g = 0; g < groups; g++) {
      members.add(new ArrayList<>());
    }
    for (int v = 0; v < n; v++) {
      members.get(zoned != null ? zoned.zone(v) : survivor[v] ? 0 : reached[v] ? 1 : 2).add(v);
    }
    members.removeIf(List::isEmpty);
    double places = n + members.size() * gap;
    double next = 0;
    for (List<Integer> group : members) {
      double from = next;
      for (int v : group) {
        angle[v] = 2 * Math.PI * next++ / places - Math.PI / 2;
      }
      if (zoned != null) {
        double start = 2 * Math.PI * (from - 0.4) / places - Math.PI / 2;
        double end = 2 * Math.PI * (next - 0.6) / places - Math.PI / 2;
        arcs.add(new Arc(zoned.name(group.get(0)), start, end));
      }
      next += gap;
    }
    return places;
  }

  @Override
  public double width() {
    return 2 * center;
  }

  @Override
  public double height() {
    return 2 * center + 13 * font;
  }

  @Override
  public void draw() {
    links();
    for (int v = 0; v < n; v++) {
      node(v);
    }
    arcs.forEach(this::zone);
    legend();
  }

  private double x(double at, double distance) {
    return center + distance * StrictMath.cos(at);
  }

  private double y(double at, double distance) {
    return center + distance * StrictMath.sin(at);
  }

  private boolean drawsAll() {
    return plan.graph().edges() <= LINKS_MAX || plan.assessment().witness().size() == 0;
  }

  private boolean touchesSurvivor(int edge) {
    return survivor[edges.from(edge)] || survivor[edges.to(edge)];
  }

  private void links() {
    double opacity = Math.max(0.15, Math.min(0.7, 200.0 / Math.max(edges.size(), 1)));
    svg.begin("g", "fill", "none", "stroke", LINK, "stroke-opacity", Svg.format("%.2f", opacity));
    if (drawsAll()) {
      edges.select(i -> !touchesSurvivor(i)).forEach(this::curve);
    }
    svg.end();
    svg.begin("g", "fill", "none", "stroke", Svg.SURVIVOR, "stroke-width", 1.5);
    edges.select(this::touchesSurvivor).forEach(this::curve);
    svg.end();
    if (reinforcement != null) {
      svg.begin(
          "g", "fill", "none", "stroke", Svg.ADDED, "stroke-width", 3, "stroke-dasharray", "9 5");
      for (PlanDiff.Link link : reinforcement.links()) {
        curve(plan.labels().indexOf(link.a()), plan.labels().indexOf(link.b()));
      }
      svg.end();
    }
  }

  /** A link as a curve that bends towards the middle. */
  private void curve(int a, int b) {
    double fromX = x(angle[a], radius);
    double fromY = y(angle[a], radius);
    double toX = x(angle[b], radius);
    double toY = y(angle[b], radius);
    double midX = (fromX + toX) / 4 + center / 2;
    double midY = (fromY + toY) / 4 + center / 2;
    String path = Svg.format("M%.1f %.1fQ%.1f %.1f %.1f %.1f", fromX, fromY, midX, midY, toX, toY);
    svg.empty("path", "d", path);
  }

  private void node(int v) {
    Zones zoned = plan.zones();
    svg.begin("g");
    svg.text("title", plan.labels().get(v) + (zoned == null ? "" : ", zone " + zoned.name(v)));
    mark(x(angle[v], radius), y(angle[v], radius), survivor[v] ? 6 : 5, survivor[v], reached[v]);
    svg.end();
    label(angle[v], radius + 10, FONT, plan.labels().get(v), survivor[v] ? "#A03C00" : "#000");
  }

  private void mark(double x, double y, double size, boolean square, boolean filled) {
    if (square) {
      svg.rect(x - size, y - size, 2 * size, 2 * size, "fill", Svg.SURVIVOR, "stroke", "#000");
    } else {
      String fill = filled ? Svg.REACHED : "#fff";
      svg.empty("circle", "cx", x, "cy", y, "r", size, "fill", fill, "stroke", "#444");
    }
  }

  /** Text that starts at a point outside the circle: upright with few nodes, else turned. */
  private void label(double at, double distance, double size, String name, String colour) {
    String text = Svg.shortened(name);
    double x = x(at, distance);
    double y = y(at, distance);
    boolean left = StrictMath.cos(at) < -1e-9;
    boolean upright = n <= 12 && arcs.isEmpty();
    boolean middle = upright && Math.abs(StrictMath.cos(at)) < 0.3;
    double turn = Math.toDegrees(at) + (left ? 180 : 0);
    svg.textAt(
        x,
        y + (middle ? (StrictMath.sin(at) < 0 ? 0 : 0.7 * size) : 0.35 * size),
        text,
        "font-size",
        size,
        "fill",
        colour,
        "text-anchor",
        middle ? "middle" : left ? "end" : "start",
        "transform",
        upright ? "" : Svg.format("rotate(%.2f %.1f %.1f)", turn, x, y));
  }

  private void zone(Arc arc) {
    double distance = radius + labels;
    svg.outline(
        "#444",
        Math.max(2, zoneFont / 6),
        Svg.format(
            "M%.1f %.1fA%.1f %.1f 0 %d 1 %.1f %.1f",
            x(arc.start(), distance),
            y(arc.start(), distance),
            distance,
            distance,
            arc.end() - arc.start() > Math.PI ? 1 : 0,
            x(arc.end(), distance),
            y(arc.end(), distance)));
    label((arc.start() + arc.end()) / 2, distance + zoneFont / 2, zoneFont, arc.zone(), "#000");
  }

  private void legend() {
    int stuck = plan.assessment().witness().size();
    int read = 0;
    for (boolean one : reached) {
      read += one ? 1 : 0;
    }
    double y = 2 * center + font;
    svg.heading(font, y, Svg.worstCase(plan), font);
    if (stuck > 0) {
      entry(1, true, true, "surviving nodes: " + stuck + " (they cannot reach consensus)");
      entry(2, false, true, "crashed nodes with a surviving neighbour: " + (read - stuck));
      entry(
          3,
          false,
          false,
          "crashed nodes with no surviving neighbour: "
              + (n - read)
              + " (at least half of all nodes)");
      line(4, Svg.SURVIVOR, "none", "link from a surviving node to a neighbour");
    }
    int hidden = edges.select(i -> !touchesSurvivor(i)).size();
    line(5, LINK, "none", drawsAll() ? "other link" : "other links (not drawn): " + hidden);
    if (reinforcement != null) {
      int crashes = reinforcement.tolerance();
      String more =
          "add these links to tolerate any " + crashes + (crashes == 1 ? " crash" : " crashes");
      line(6, Svg.ADDED, "9 5", more);
    }
  }

  private void entry(int row, boolean square, boolean filled, String text) {
    double y = 2 * center + font * (1 + 1.7 * row);
    mark(2.5 * font, y - 0.35 * font, 0.45 * font, square, filled);
    svg.textAt(4.5 * font, y, text, "font-size", font);
  }

  private void line(int row, String colour, String dashes, String text) {
    double y = 2 * center + font * (1 + 1.7 * row);
    String path = Svg.format("M%.1f %.1fh%.1f", font, y - 0.35 * font, 3 * font);
    svg.empty(
        "path", "d", path, "stroke", colour, "stroke-width", font / 5, "stroke-dasharray", dashes);
    svg.textAt(4.5 * font, y, text, "font-size", font);
  }
}
