package org.remora.sim.diagram;

import static org.remora.sim.diagram.SvgWriter.number;

import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import javax.xml.stream.XMLStreamException;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.sim.TraceEvent;

/**
 * Draws a trace as a space-time diagram in SVG. Processes and memories are horizontal life lines,
 * with time from left to right. Requests, answers and messages are arrows between them.
 *
 * <p>A tooltip on each element shows its full text. The same trace gives the same picture, byte for
 * byte. The picture contains no script and no external references, and follows the reader's light
 * or dark mode.
 */
public final class SpaceTimeDiagram {
  /**
   * Limit on the events drawn. Of a longer trace only the first events are drawn, with a notice.
   */
  public static final int EVENTS_MAX = 5_000;

  /** The largest width of a {@linkplain #fitted fitted} picture, in pixels: {@value}. */
  public static final int WIDTH_MAX = 1_400;

  private static final int ROWS_MAX = 4;

  /** Limit on the life lines of all rows together, unless one row has more. */
  private static final int LINES_MAX = 32;

  /** Limit on the operations and messages in a row of an excerpt. More are hard to read. */
  private static final int STEPS_OF_ROW_MAX = 25;

  private static final double TITLE_CHARACTER = 9;
  private static final double HEAD = 44;
  private static final double LEFT = 64;
  private static final double RIGHT = 40;
  private static final double ROW_WIDTH = WIDTH_MAX - LEFT - RIGHT - DiagramLayout.DELAY;
  private static final double TOP = 116;
  private static final double LINE = 78;
  private static final double LEGEND = 64;
  private static final double LEGEND_WIDTH = 1_060;
  private static final double TICK_MIN = 44;
  private static final int COLOURS = 8;

  /** The gap between a life line and the head of an arrow that never arrives there. */
  private static final double SHORT_OF = 16;

  private final String title;
  private final int processes;
  private final int memories;
  private final String notice;
  private final ProcessSet byzantine;
  private final List<Double> cuts;
  private final List<TraceEvent> events;
  private final DiagramLayout layout;
  private final double end;
  private final double bottom;
  private final StringWriter picture = new StringWriter();
  private final SvgWriter svg = new SvgWriter(picture);

  /** The horizontal position of each crash, by life line. */
  private final Map<Integer, Double> crashes = new HashMap<>();

  private SpaceTimeDiagram(
      String title, String notice, ProcessSet byzantine, DiagramLayout layout, double rowWidth)
      throws XMLStreamException {
    this.title = title;
    this.notice = notice;
    this.byzantine = byzantine;
    this.layout = layout;
    processes = layout.processes;
    memories = layout.memories;
    events = layout.events;
    cuts = layout.rows(rowWidth);
    end = LEFT + layout.width + DiagramLayout.DELAY;
    bottom = TOP + LINE * (processes + memories) - LINE / 2 + 8;
  }

  /**
   * Draws the trace of a world with these numbers of processes and memories: every event up to
   * {@link #EVENTS_MAX}, in one row of any width.
   *
   * @throws IllegalArgumentException if an event names a process or memory that does not exist
   */
  public static String render(String title, int processes, int memories, List<TraceEvent> events) {
    List<TraceEvent> first = events.subList(0, Math.min(events.size(), EVENTS_MAX));
    String notice =
        first.size() == events.size()
            ? ""
            : "showing the first " + first.size() + " of " + events.size() + " events";
    DiagramLayout layout = new DiagramLayout(first, processes, memories, false);
    return draw(title, notice, ProcessSet.none(), layout, Double.POSITIVE_INFINITY);
  }

  /**
   * Draws a trace of any length, at most {@link #WIDTH_MAX} pixels wide, with the Byzantine
   * processes marked. Time continues in up to four rows. If that is not enough for all events,
   * timers and polls are left out first. Then the picture keeps the marks and crashes, the events
   * that led to them, and the first events of Byzantine processes that reached a correct one. A
   * notice says so.
   *
   * @throws IllegalArgumentException if a drawn event names a process or memory that does not exist
   */
  public static String fitted(
      String title, int processes, int memories, ProcessSet byzantine, List<TraceEvent> events) {
    int rows = Math.max(1, Math.min(ROWS_MAX, LINES_MAX / (processes + memories)));
    Predicate<DiagramLayout> fits =
        layout -> layout.width <= rows * ROW_WIDTH && layout.rows(ROW_WIDTH).size() <= rows + 1;
    if (events.size() <= EVENTS_MAX) {
      for (boolean compact : new boolean[] {false, true}) {
        DiagramLayout whole = new DiagramLayout(events, processes, memories, compact);
        if (fits.test(whole)) {
          return draw(title, "", byzantine, whole, ROW_WIDTH);
        }
      }
    }
    Excerpt excerpt = new Excerpt(events, byzantine);
    DiagramLayout best = new DiagramLayout(List.of(), processes, memories, false);
    for (int low = 1, high = Math.min(excerpt.steps(), rows * STEPS_OF_ROW_MAX); low <= high; ) {
      int count = (low + high) >>> 1;
      DiagramLayout layout = new DiagramLayout(excerpt.events(count), processes, memories, true);
      if (fits.test(layout)) {
        best = layout;
        low = count + 1;
      } else {
        high = count - 1;
      }
    }
    String notice =
        String.format(
            Locale.ROOT,
            "showing %,d of %,d events: the outcome, what led to it%s. %,d polls are folded:"
                + " 9× read is the ninth read, and the first that found something new",
            best.events.size(),
            events.size(),
            byzantine.isEmpty() ? "" : ", and the first lies",
            excerpt.polls());
    return draw(title, notice, byzantine, best, ROW_WIDTH);
  }

  private static String draw(
      String title, String notice, ProcessSet byzantine, DiagramLayout layout, double rowWidth) {
    try {
      return new SpaceTimeDiagram(title, notice, byzantine, layout, rowWidth).draw();
    } catch (XMLStreamException e) {
      throw new IllegalStateException("cannot write the diagram to a string", e);
    }
  }

  private String draw() throws XMLStreamException {
    for (int i = 0; i < events.size(); i++) {
      TraceEvent event = events.get(i);
      if (event.kind() == TraceEvent.Kind.PROCESS_CRASH
          || event.kind() == TraceEvent.Kind.MEMORY_CRASH) {
        crashes.put(layout.line(event), x(i));
      }
    }
    int rows = cuts.size() - 1;
    double rowHeight = bottom - HEAD + 12;
    double lastBottom = bottom + (rows - 1) * rowHeight;
    double width = rows > 1 ? WIDTH_MAX : Math.max(end, LEGEND_WIDTH) + RIGHT;
    svg.begin(Math.round(width), Math.round(lastBottom + LEGEND));
    svg.text("style", DiagramStyle.css(COLOURS));
    defineHeads();
    svg.empty("rect", "class", "paper", "width", "100%", "height", "100%");
    svg.begin("text", "class", "title", "x", 16.0, "y", 22.0);
    tooltip(title);
    svg.chars(DiagramLayout.shorten(title, (int) (width / TITLE_CHARACTER)));
    svg.end();
    if (!notice.isEmpty()) {
      svg.label("notice", 16.0, 39.0, notice);
    }
    for (int row = 0; row < rows; row++) {
      svg.begin("g", "transform", "translate(0 " + number(row * rowHeight) + ")");
      // Each row is a window onto the whole diagram.
      double from = LEFT + cuts.get(row) - (row == 0 ? 22 : 0);
      double length = (row == rows - 1 ? end : LEFT + cuts.get(row + 1)) - from;
      String window = point(from, HEAD) + " " + point(length, rowHeight);
      double x = LEFT - (row == 0 ? 22 : 12);
      svg.begin("svg", "x", x, "y", HEAD, "width", length, "height", rowHeight, "viewBox", window);
      drawTime();
      drawLines();
      drawPermissions();
      drawFlights();
      drawPoints();
      drawLabels();
      svg.end();
      drawNames();
      svg.end();
    }
    drawLegend(lastBottom + 34);
    svg.close();
    return picture.toString();
  }

  private void defineHeads() throws XMLStreamException {
    svg.begin("defs");
    for (int colour = 0; colour <= COLOURS; colour++) {
      String name = colour == COLOURS ? "bad" : "c" + colour;
      svg.begin("marker", "id", "head-" + name, "viewBox", "0 0 8 8", "refX", 8.0, "refY", 4.0);
      svg.attributes("markerWidth", 7.0, "markerHeight", 7.0, "orient", "auto");
      svg.path("head " + name, "M0 1 8 4 0 7z");
      svg.end();
    }
    svg.end();
  }

  /** Draws the time axis. A moment whose events need horizontal room is a shaded strip. */
  private void drawTime() throws XMLStreamException {
    for (DiagramLayout.Slot slot : layout.slots) {
      if (slot.end() > slot.begin()) {
        svg.rect(
            "slot",
            LEFT + slot.begin() - 5,
            TOP - 54,
            slot.end() - slot.begin() + 10,
            bottom - TOP + 54);
      }
    }
    double lastTick = Double.NEGATIVE_INFINITY;
    for (int i = 0; i < layout.slots.size(); i++) {
      DiagramLayout.Slot slot = layout.slots.get(i);
      DiagramLayout.@Nullable Slot before = i == 0 ? null : layout.slots.get(i - 1);
      long first = before == null ? slot.nanos() : before.nanos() + 1;
      long delay = -Math.floorDiv(-first, Clock.DELAY_NANOS); // rounded up
      long last = Math.floorDiv(slot.nanos(), Clock.DELAY_NANOS);
      for (; delay <= last; delay++) {
        double at = LEFT + tick(delay * Clock.DELAY_NANOS, before, slot);
        if (at - lastTick >= TICK_MIN) {
          lastTick = at;
          svg.path("tick", "M" + point(at, TOP - 54) + "V" + number(bottom));
          svg.label("axis number", at, TOP - 60, Long.toString(delay));
        } else {
          // Skip ticks that do not fit, up to the last one before the slot.
          delay = Math.max(delay, last - 1);
        }
      }
    }
  }

  private static double tick(
      long nanos, DiagramLayout.@Nullable Slot before, DiagramLayout.Slot slot) {
    if (before == null || nanos == slot.nanos()) {
      return slot.begin();
    }
    double part = (double) (nanos - before.nanos()) / (slot.nanos() - before.nanos());
    return before.end() + part * (slot.begin() - before.end());
  }

  private void drawLines() throws XMLStreamException {
    for (int line = 0; line < processes + memories; line++) {
      boolean process = line < processes;
      double stop = crashes.getOrDefault(line, end);
      if (process && byzantine.contains(line + 1)) {
        svg.path("lying", "M" + point(0, y(line)) + "H" + number(stop));
      }
      svg.path(
          process ? "life" : "life memory", "M" + point(LEFT - 22, y(line)) + "H" + number(stop));
    }
  }

  private void drawNames() throws XMLStreamException {
    svg.label("axis", 8.0, TOP - 60, "delays");
    for (int line = 0; line < processes + memories; line++) {
      boolean process = line < processes;
      String name = process ? "p" + (line + 1) : "m" + (line - processes + 1);
      if (process && byzantine.contains(line + 1)) {
        svg.label("nak", 4.0, y(line) + 25, "Byzantine");
      }
      svg.rect(
          process ? "name " + colour(line + 1) : "name memory", 16.0, y(line) - 11, 30.0, 22.0);
      svg.attributes("rx", process ? 11.0 : 3.0);
      svg.label("name", 31.0, y(line) + 4, name);
    }
  }

  /** Draws a band from each change of permission on, in the colour of the sole writer. */
  private void drawPermissions() throws XMLStreamException {
    Map<String, Band> bands = new LinkedHashMap<>();
    Map<Integer, Integer> bandsOfLine = new HashMap<>();
    for (int i = 0; i < events.size(); i++) {
      TraceEvent event = events.get(i);
      WriteHolders holders = granted(event);
      if (holders != null) {
        int line = layout.line(event);
        Band before = bands.get(line + holders.region());
        int row = before == null ? bandsOfLine.merge(line, 1, Integer::sum) - 1 : before.row;
        if (before != null) {
          drawBand(before, x(i));
        }
        bands.put(line + holders.region(), new Band(line, row, x(i), holders));
      }
    }
    for (Band band : bands.values()) {
      drawBand(band, crashes.getOrDefault(band.line, end));
    }
  }

  private void drawBand(Band band, double until) throws XMLStreamException {
    String holder = band.holders.sole() == 0 ? "" : " " + colour(band.holders.sole());
    double y = y(band.line) - 4 - 5 * band.row;
    svg.begin("rect", "class", "band" + holder, "x", band.from, "y", y);
    svg.attributes("width", Math.max(0, until - band.from), "height", band.row == 0 ? 8.0 : 4.0);
    tooltip(band.holders.region() + ": " + band.holders);
    svg.end();
  }

  private static @Nullable WriteHolders granted(TraceEvent event) {
    return event.kind() == TraceEvent.Kind.EFFECT && event.outcome().equals("ack")
        ? WriteHolders.of(event.text())
        : null;
  }

  /** Draws the arrows. */
  private void drawFlights() throws XMLStreamException {
    Map<Long, Integer> sources = new LinkedHashMap<>();
    Map<Long, Set<Integer>> received = new HashMap<>();
    for (int i = 0; i < events.size(); i++) {
      TraceEvent event = events.get(i);
      switch (event.kind()) {
        case REQUEST, SEND -> sources.put(event.id(), i);
        case EFFECT -> {
          Integer source = sources.put(event.id(), i);
          if (source != null && !isEffect(source)) {
            arrow("go", source, i);
          }
        }
        case ANSWER -> {
          Integer source = sources.remove(event.id());
          if (source != null) {
            arrow("back", source, i);
          }
        }
        case RECEIVE -> {
          Integer source = sources.get(event.id());
          if (source != null) {
            arrow("message", source, i);
            received.computeIfAbsent(event.id(), id -> new HashSet<>()).add(event.peer());
          }
        }
        default -> {}
      }
    }
    for (Map.Entry<Long, Integer> source : sources.entrySet()) {
      int from = source.getValue();
      TraceEvent event = events.get(from);
      for (int target :
          targets(event, received.getOrDefault(source.getKey(), Collections.emptySet()))) {
        stub(from, target);
      }
    }
  }

  /** The life lines at which a request, answer or message never arrived. */
  private List<Integer> targets(TraceEvent event, Set<Integer> received) {
    if (event.kind() == TraceEvent.Kind.REQUEST) {
      return List.of(layout.memory(event.peer()));
    }
    if (event.kind() == TraceEvent.Kind.EFFECT) {
      return List.of(layout.process(event.process()));
    }
    List<Integer> targets = new ArrayList<>();
    for (int process = 1; process <= processes; process++) {
      if ((event.peer() == 0 || event.peer() == process) && !received.contains(process)) {
        targets.add(layout.process(process));
      }
    }
    return List.copyOf(targets);
  }

  private boolean isEffect(int index) {
    return events.get(index).kind() == TraceEvent.Kind.EFFECT;
  }

  private void arrow(String kind, int from, int to) throws XMLStreamException {
    TraceEvent event = events.get(to);
    double x1 = x(from);
    double y1 = y(layout.line(events.get(from)));
    double x2 = x(to);
    double y2 = y(layout.line(event));
    String path;
    if (y1 == y2) {
      // A message to itself: below the line, where there are no labels.
      path = "C" + point(x1 + 8, y1 + 18) + " " + point(x2 - 8, y1 + 18) + " " + point(x2, y2 + 4);
    } else {
      double length = Math.hypot(x2 - x1, y2 - y1);
      path = point(x2 - 5 * (x2 - x1) / length, y2 - 5 * (y2 - y1) / length);
    }
    String broken = kind.equals("back") && !isAck(event) ? "bad" : colour(event.process());
    svg.begin("path", "class", kind + " " + broken, "d", "M" + point(x1, y1) + " " + path);
    tooltip(
        describe(event)
            + ", "
            + TraceWriter.delays(events.get(from).nanos())
            + " to "
            + TraceWriter.delays(event.nanos()));
    svg.end();
  }

  /** Draws an arrow that never arrives: its target has crashed, or the trace ends before. */
  private void stub(int from, int target) throws XMLStreamException {
    TraceEvent event = events.get(from);
    int line = layout.line(event);
    boolean answer = event.kind() == TraceEvent.Kind.EFFECT;
    // A crash of the memory also loses its answers in flight.
    boolean lost = crashes.containsKey(target) || (answer && crashes.containsKey(line));
    double height = y(target) - y(line);
    // If the target has crashed, the arrow ends shortly before its life line.
    double length = crashes.containsKey(target) ? Math.abs(height) - SHORT_OF : 2 * SHORT_OF;
    double part = line == target ? 0.2 : length / Math.abs(height);
    double x2 = x(from) + DiagramLayout.DELAY * part;
    double y2 = y(line) + (line == target ? SHORT_OF : height * part);
    String style = (answer ? "back" : "go") + " open " + colour(event.process());
    svg.begin("path", "class", style, "d", segment(x(from), y(line), x2, y2));
    tooltip(describe(event) + (lost ? ", lost" : ", still in flight when the diagram ends"));
    svg.end();
    if (lost) {
      cross(x2, y2, 4, "cross");
    }
  }

  private static boolean isAck(TraceEvent event) {
    return event.outcome().equals("ack") || event.outcome().startsWith("ack ");
  }

  private void drawPoints() throws XMLStreamException {
    for (int i = 0; i < events.size(); i++) {
      TraceEvent event = events.get(i);
      double y = y(layout.line(event));
      svg.begin("g");
      tooltip(describe(event) + ", at " + TraceWriter.delays(event.nanos()));
      switch (event.kind()) {
        case EFFECT -> effect(event, x(i), y);
        case PROCESS_CRASH, MEMORY_CRASH -> cross(x(i), y, 8, "crash");
        case TIMER -> svg.circle("timer " + colour(event.process()), x(i), y, 4.5);
        case MARK -> svg.circle("mark " + colour(event.process()), x(i), y, 5.5);
        case REQUEST, SEND, ANSWER, RECEIVE ->
            svg.circle("point " + colour(layout.line(event) + 1), x(i), y, 2.5);
      }
      svg.end();
    }
  }

  private void effect(TraceEvent event, double x, double y) throws XMLStreamException {
    String colour = colour(event.process());
    if (granted(event) != null) {
      String corners = point(x + 7, y) + " " + point(x, y + 8) + " " + point(x - 7, y);
      svg.path("key " + colour, "M" + point(x, y - 8) + "L" + corners + "z");
    } else if (isAck(event)) {
      svg.circle("effect " + colour, x, y, 4.0);
    } else if (event.outcome().equals("nak")) {
      svg.circle("refused", x, y, 8.0);
      cross(x, y, 5, "cross");
    } else {
      svg.circle("unsure " + colour, x, y, 4.0);
    }
  }

  private void cross(double x, double y, double r, String style) throws XMLStreamException {
    svg.path(style, segment(x - r, y - r, x + r, y + r) + segment(x - r, y + r, x + r, y - r));
  }

  private void drawLabels() throws XMLStreamException {
    for (DiagramLayout.Label label : layout.labels) {
      TraceEvent event = events.get(label.event());
      int line = layout.line(event);
      boolean above = line < processes;
      double x = LEFT + label.x();
      double row = DiagramLayout.ROW * label.row();
      double y = y(line) + (above ? -11 - row : 20 + row);
      String style =
          switch (event.kind()) {
            case MARK -> "flag " + colour(event.process());
            case EFFECT ->
                granted(event) != null
                    ? "who " + colour(event.process())
                    : isAck(event) ? "read" : "nak";
            default -> "what";
          };
      if (event.kind() == TraceEvent.Kind.MARK) {
        svg.path("pole " + colour(event.process()), "M" + point(x, y(line)) + "V" + number(y - 9));
      }
      svg.begin("text", "class", style, "x", x + (above ? 4 : -3), "y", y);
      tooltip(describe(event));
      svg.chars((event.kind() == TraceEvent.Kind.MARK ? "⚑ " : "") + label.text());
      svg.end();
    }
  }

  private void drawLegend(double y) throws XMLStreamException {
    double x = 20;
    svg.path("go c0", "M" + point(x, y) + "h26");
    svg.circle("effect c0", x + 31, y, 4.0);
    x = legend(x + 42, y, "request, effect");
    svg.path("back c0", "M" + point(x, y) + "h28");
    x = legend(x + 36, y, "answer");
    svg.path("message c0", "M" + point(x, y) + "h28");
    x = legend(x + 36, y, "message");
    svg.circle("refused", x + 8, y, 8.0);
    cross(x + 8, y, 5, "cross");
    x = legend(x + 24, y, "refused");
    svg.rect("band c0", x + 7, y - 4, 24.0, 8.0);
    svg.path("key c0", "M" + point(x + 7, y - 8) + "l7 8 -7 8 -7 -8z");
    x = legend(x + 38, y, "new write permission");
    svg.path("go open c0", "M" + point(x, y) + "h24");
    cross(x + 26, y, 4, "cross");
    x = legend(x + 38, y, "lost");
    cross(x + 8, y, 8, "crash");
    x = legend(x + 24, y, "crash");
    svg.circle("timer c0", x + 6, y, 4.5);
    x = legend(x + 18, y, "timer");
    svg.rect("slot", x, y - 9, 24.0, 18.0);
    legend(x + 32, y, "one moment, stretched");
  }

  private double legend(double x, double y, String text) throws XMLStreamException {
    svg.label("legend", x, y + 4, text);
    return x + 6.2 * text.length() + 22;
  }

  private void tooltip(String text) throws XMLStreamException {
    svg.text("title", text);
  }

  /** The full description of an event. */
  private static String describe(TraceEvent event) {
    String between =
        switch (event.kind()) {
          case REQUEST, EFFECT, ANSWER -> "p" + event.process() + " at m" + event.peer() + ": ";
          case SEND, RECEIVE ->
              "p"
                  + event.process()
                  + " to "
                  + (event.peer() == 0 ? "all" : "p" + event.peer())
                  + ": ";
          case TIMER, PROCESS_CRASH, MARK -> "p" + event.process() + ": ";
          case MEMORY_CRASH -> "m" + event.peer() + ": ";
        };
    return between + event.text() + (event.outcome().isEmpty() ? "" : " → " + event.outcome());
  }

  private double x(int event) {
    return LEFT + layout.x[event];
  }

  private static double y(int line) {
    return TOP + LINE * line;
  }

  private static String colour(int process) {
    return "c" + Math.floorMod(process - 1, COLOURS);
  }

  private static String point(double x, double y) {
    return number(x) + " " + number(y);
  }

  private static String segment(double x1, double y1, double x2, double y2) {
    return "M" + point(x1, y1) + "L" + point(x2, y2);
  }

  /** The write permission of a region at a memory, from a horizontal position on. */
  private record Band(int line, int row, double from, WriteHolders holders) {}
}
