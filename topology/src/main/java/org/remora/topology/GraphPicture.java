package org.remora.topology;

import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import javax.xml.stream.XMLOutputFactory;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamWriter;
import org.jspecify.annotations.Nullable;
import org.remora.topology.core.EdgeList;

/**
 * Draws the graph of a {@link Plan} as SVG, and marks the smallest known set of crashes that stops
 * consensus. The nodes are placed on a circle, grouped by zone (such as a rack).
 *
 * <p>Nodes that survive these crashes are drawn as squares; crashed nodes have other shapes.
 * Consensus stops because the survivors and their neighbours together are not a majority. If the
 * plan has no zones, the nodes are grouped by kind: survivors, crashed neighbours of survivors, and
 * other crashed nodes. These kinds of nodes differ in shape as well as in colour. The colours
 * (Okabe and Ito's palette) stay distinct for colour-blind readers and in greyscale.
 */
public final class GraphPicture {
  /** The largest plan that makes a picture. */
  public static final int NODES_MAX = 500;

  /** With more links than this, only those of the survivors are drawn. */
  private static final int LINKS_MAX = 1_500;

  /** The width of the legend. */
  private static final double WIDTH_MIN = 540;

  private static final int NAME_MAX = 24;
  private static final double FONT = 12;
  private static final double CHARACTER = 0.6;

  private static final String SURVIVOR = "#D55E00";
  private static final String REACHED = "#56B4E9";
  private static final String ADDED = "#009E73";
  private static final String LINK = "#777777";

  /** The characters that XML forbids. */
  private static final Pattern NOT_XML =
      Pattern.compile("[^\\t\\n\\x20-\\x{D7FF}\\x{E000}-\\x{FFFD}\\x{10000}-\\x{10FFFF}]");

  private final Plan plan;
  private final @Nullable Reinforcement reinforcement;
  private final int n;
  private final boolean[] survivor;
  private final boolean[] reached;
  private final double[] angle;
  private final List<double[]> arcs = new ArrayList<>();
  private final List<String> arcNames = new ArrayList<>();
  private final double radius;
  private final double labels;
  private final double zoneFont;
  private final double zones;
  private final double center;
  private final double font;
  private final StringWriter picture = new StringWriter();

  // Always the JDK's own writer, so that the picture does not depend on the class path.
  private final XMLStreamWriter xml =
      XMLOutputFactory.newDefaultFactory().createXMLStreamWriter(picture);

  private GraphPicture(Plan plan, @Nullable Reinforcement reinforcement) throws XMLStreamException {
    this.plan = plan;
    this.reinforcement = reinforcement;
    n = plan.graph().nodes();
    int[] survivors = plan.assessment().witness().survivors();
    survivor = new boolean[n];
    for (int v : survivors) {
      survivor[v] = true;
    }
    reached = plan.graph().adjacency().closedNeighbourhood(survivors);
    angle = new double[n];
    double places = place();
    labels = longest(plan.labels()) * FONT * CHARACTER + 16;
    radius =
        Math.max(
            Math.max(150, places * (FONT + 1) / (2 * Math.PI)),
            WIDTH_MIN / 2 - 10 - labels - (arcs.isEmpty() ? 0 : 100));
    zoneFont = Math.max(13, Math.min(radius / 22, 5 * radius / Math.max(1, arcs.size())));
    zones = arcNames.isEmpty() ? 0 : longest(arcNames) * zoneFont * CHARACTER + 2 * zoneFont;
    center = Math.max(WIDTH_MIN / 2, radius + labels + zones + 10);
    font = Math.max(13, center / 38);
  }

  /**
   * Draws a plan.
   *
   * @throws BadGraphException if the plan has more than {@link #NODES_MAX} nodes
   */
  public static String svg(Plan plan) {
    return svg(plan, null);
  }

  /**
   * Draws a plan, with the links that would make it survive more crashes.
   *
   * @throws BadGraphException if the plan has more than {@link #NODES_MAX} nodes
   */
  public static String svg(Plan plan, @Nullable Reinforcement reinforcement) {
    int n = plan.graph().nodes();
    if (n > NODES_MAX) {
      throw new BadGraphException("a picture can show at most " + NODES_MAX + " nodes, not " + n);
    }
    try {
      return new GraphPicture(plan, reinforcement).draw();
    } catch (XMLStreamException e) {
      throw new IllegalStateException("cannot write the picture to a string", e);
    }
  }

  private static int longest(List<String> names) {
    return names.stream().mapToInt(name -> Math.min(name.length(), NAME_MAX)).max().orElse(0);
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
        arcs.add(
            new double[] {
              2 * Math.PI * (from - 0.4) / places - Math.PI / 2,
              2 * Math.PI * (next - 0.6) / places - Math.PI / 2
            });
        arcNames.add(zoned.name(group.get(0)));
      }
      next += gap;
    }
    return places;
  }

  private String draw() throws XMLStreamException {
    double width = 2 * center;
    double height = width + 13 * font;
    begin("svg", "xmlns", "http://www.w3.org/2000/svg", "width", width, "height", height);
    xml.writeAttribute("viewBox", format("0 0 %.1f %.1f", width, height));
    xml.writeAttribute("font-family", "sans-serif");
    empty("rect", "width", width, "height", height, "fill", "#fff");
    text("title", title());
    links();
    for (int v = 0; v < n; v++) {
      node(v);
    }
    for (int g = 0; g < arcs.size(); g++) {
      zone(arcs.get(g), arcNames.get(g));
    }
    legend();
    end();
    xml.close();
    return picture.toString();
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

  private void links() throws XMLStreamException {
    EdgeList edges = plan.graph().edgeList();
    double opacity = Math.max(0.15, Math.min(0.7, 200.0 / Math.max(edges.size(), 1)));
    begin("g", "fill", "none", "stroke", LINK, "stroke-opacity", format("%.2f", opacity));
    for (int i = 0; i < edges.size() && drawsAll(); i++) {
      if (!survivor[edges.from(i)] && !survivor[edges.to(i)]) {
        curve(edges.from(i), edges.to(i));
      }
    }
    end();
    begin("g", "fill", "none", "stroke", SURVIVOR, "stroke-width", 1.5);
    for (int i = 0; i < edges.size(); i++) {
      if (survivor[edges.from(i)] || survivor[edges.to(i)]) {
        curve(edges.from(i), edges.to(i));
      }
    }
    end();
    if (reinforcement != null) {
      begin("g", "fill", "none", "stroke", ADDED, "stroke-width", 3, "stroke-dasharray", "9 5");
      for (PlanDiff.Link link : reinforcement.links()) {
        curve(plan.labels().indexOf(link.a()), plan.labels().indexOf(link.b()));
      }
      end();
    }
  }

  /** A link as a curve that bends towards the middle. */
  private void curve(int a, int b) throws XMLStreamException {
    double midX = (x(angle[a], radius) + x(angle[b], radius)) / 4 + center / 2;
    double midY = (y(angle[a], radius) + y(angle[b], radius)) / 4 + center / 2;
    empty(
        "path",
        "d",
        format(
            "M%.1f %.1fQ%.1f %.1f %.1f %.1f",
            x(angle[a], radius),
            y(angle[a], radius),
            midX,
            midY,
            x(angle[b], radius),
            y(angle[b], radius)));
  }

  private void node(int v) throws XMLStreamException {
    Zones zoned = plan.zones();
    begin("g");
    text("title", plan.labels().get(v) + (zoned == null ? "" : ", zone " + zoned.name(v)));
    mark(x(angle[v], radius), y(angle[v], radius), survivor[v] ? 6 : 5, survivor[v], reached[v]);
    end();
    label(angle[v], radius + 10, FONT, plan.labels().get(v), survivor[v] ? "#A03C00" : "#000");
  }

  private void mark(double x, double y, double size, boolean square, boolean filled)
      throws XMLStreamException {
    if (square) {
      empty(
          "rect", "x", x - size, "y", y - size, "width", 2 * size, "height", 2 * size, "fill",
          SURVIVOR, "stroke", "#000");
    } else {
      empty(
          "circle",
          "cx",
          x,
          "cy",
          y,
          "r",
          size,
          "fill",
          filled ? REACHED : "#fff",
          "stroke",
          "#444");
    }
  }

  /** Text that starts at a point outside the circle: upright with few nodes, else turned. */
  private void label(double at, double distance, double size, String name, String colour)
      throws XMLStreamException {
    String text = name.length() <= NAME_MAX ? name : name.substring(0, NAME_MAX - 1) + "…";
    double x = x(at, distance);
    double y = y(at, distance);
    boolean left = StrictMath.cos(at) < -1e-9;
    boolean upright = n <= 12 && arcs.isEmpty();
    boolean middle = upright && Math.abs(StrictMath.cos(at)) < 0.3;
    double turn = Math.toDegrees(at) + (left ? 180 : 0);
    text(
        "text",
        text,
        "x",
        x,
        "y",
        y + (middle ? (StrictMath.sin(at) < 0 ? 0 : 0.7 * size) : 0.35 * size),
        "font-size",
        size,
        "fill",
        colour,
        "text-anchor",
        middle ? "middle" : left ? "end" : "start",
        "transform",
        upright ? "" : format("rotate(%.2f %.1f %.1f)", turn, x, y));
  }

  private void zone(double[] arc, String name) throws XMLStreamException {
    double distance = radius + labels;
    empty(
        "path",
        "fill",
        "none",
        "stroke",
        "#444",
        "stroke-width",
        Math.max(2, zoneFont / 6),
        "d",
        format(
            "M%.1f %.1fA%.1f %.1f 0 %d 1 %.1f %.1f",
            x(arc[0], distance),
            y(arc[0], distance),
            distance,
            distance,
            arc[1] - arc[0] > Math.PI ? 1 : 0,
            x(arc[1], distance),
            y(arc[1], distance)));
    label((arc[0] + arc[1]) / 2, distance + zoneFont / 2, zoneFont, name, "#000");
  }

  private String title() {
    Tolerance t = plan.tolerance();
    return "Any "
        + t.certified()
        + " of "
        + n
        + " nodes may crash; "
        + t.refuted()
        + " crashes can stop consensus";
  }

  private void legend() throws XMLStreamException {
    int stuck = plan.assessment().witness().size();
    int read = 0;
    for (boolean one : reached) {
      read += one ? 1 : 0;
    }
    double y = 2 * center + font;
    text("text", title(), "x", font, "y", y, "font-size", 1.3 * font, "font-weight", "bold");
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
      line(4, SURVIVOR, "", "link from a surviving node to a neighbour");
    }
    int hidden = 0;
    EdgeList edges = plan.graph().edgeList();
    for (int i = 0; i < edges.size(); i++) {
      hidden += survivor[edges.from(i)] || survivor[edges.to(i)] ? 0 : 1;
    }
    line(5, LINK, "", drawsAll() ? "other link" : "other links (not drawn): " + hidden);
    if (reinforcement != null) {
      int crashes = reinforcement.tolerance();
      String more =
          "add these links to tolerate any " + crashes + (crashes == 1 ? " crash" : " crashes");
      line(6, ADDED, "9 5", more);
    }
  }

  private void entry(int row, boolean square, boolean filled, String text)
      throws XMLStreamException {
    double y = 2 * center + font * (1 + 1.7 * row);
    mark(2.5 * font, y - 0.35 * font, 0.45 * font, square, filled);
    text("text", text, "x", 4.5 * font, "y", y, "font-size", font);
  }

  private void line(int row, String colour, String dashes, String text) throws XMLStreamException {
    double y = 2 * center + font * (1 + 1.7 * row);
    empty(
        "path",
        "d",
        format("M%.1f %.1fh%.1f", font, y - 0.35 * font, 3 * font),
        "stroke",
        colour,
        "stroke-width",
        font / 5,
        "stroke-dasharray",
        dashes.isEmpty() ? "none" : dashes);
    text("text", text, "x", 4.5 * font, "y", y, "font-size", font);
  }

  private static String format(String pattern, Object... values) {
    return String.format(Locale.ROOT, pattern, values);
  }

  /** Begins an element. Attributes are given as names, each followed by its value. */
  private void begin(String name, Object... attributes) throws XMLStreamException {
    xml.writeStartElement(name);
    for (int i = 0; i < attributes.length; i += 2) {
      Object value = attributes[i + 1];
      xml.writeAttribute(
          attributes[i].toString(), format(value instanceof Double ? "%.1f" : "%s", value));
    }
  }

  private void end() throws XMLStreamException {
    xml.writeEndElement();
    xml.writeCharacters("\n");
  }

  private void empty(String name, Object... attributes) throws XMLStreamException {
    text(name, "", attributes);
  }

  private void text(String name, String content, Object... attributes) throws XMLStreamException {
    begin(name, attributes);
    xml.writeCharacters(NOT_XML.matcher(content).replaceAll("\uFFFD"));
    end();
  }
}
