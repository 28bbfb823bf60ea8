package org.remora.sim.diagram;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.remora.memory.Clock;
import org.remora.sim.TraceEvent;

/**
 * The horizontal positions of a trace's events and of their labels in a {@link SpaceTimeDiagram}.
 * Each process and each memory has a horizontal line there.
 *
 * <p>One message delay is normally drawn with a fixed width. The time axis is stretched where the
 * events need more room, so that events on one line stay apart, arrows always point to the right,
 * and labels do not overlap. A later event is never to the left of an earlier one. Simultaneous
 * events start at the same x position on every line, so processes that run in lock step are drawn
 * aligned. Several such events on one line follow each other to the right. The arrows of all
 * requests and messages that a process sends in one step start at one point.
 */
final class DiagramLayout {
  /** The height of one row of labels. */
  static final double ROW = 13;

  /** The number of label rows beside a life line. */
  static final int ROWS = 3;

  /** The width of a delay that is not stretched, in pixels. */
  static final double DELAY = 120;

  private static final double GAP_MIN = 6;
  private static final double GAP_MAX = 260;
  private static final double STEP = 13;
  private static final double ARROW_MIN = 28;
  private static final double CHARACTER = 6.1;
  private static final int SUBMITTED_MAX = 40;
  private static final int ENDED_MAX = 22;

  private static final Pattern HEXADECIMAL = Pattern.compile("0x[0-9a-f]{9,}(…\\(\\d+ bytes\\))?");

  /** A label with its shortened text. */
  record Label(int event, double x, int row, String text) {
    double end() {
      return x + CHARACTER * width(text) + STEP / 2;
    }
  }

  /** The horizontal range of all events of one time. */
  record Slot(long nanos, double begin, double end) {}

  final double[] x;
  final List<Label> labels = new ArrayList<>();
  final List<Slot> slots = new ArrayList<>();
  double width;

  final List<TraceEvent> events;
  final int processes;
  final int memories;
  private final boolean compact;
  private final LineState[] lines;
  private final Map<Long, Double> sources = new HashMap<>();

  /** A {@code compact} layout gives the time between events hardly any room. */
  DiagramLayout(List<TraceEvent> events, int processes, int memories, boolean compact) {
    this.events = events;
    this.processes = processes;
    this.memories = memories;
    this.compact = compact;
    x = new double[events.size()];
    lines = new LineState[processes + memories];
    Arrays.setAll(lines, i -> new LineState());
    double begin = 0;
    for (int i = 0; i < events.size(); ) {
      long nanos = events.get(i).nanos();
      if (!slots.isEmpty()) {
        Slot before = slots.get(slots.size() - 1);
        double length = DELAY * (nanos - before.nanos) / Clock.DELAY_NANOS;
        double gap = Math.max(GAP_MIN, length - (before.end - before.begin));
        begin = before.end + Math.min(gap, compact ? 2 * GAP_MIN : GAP_MAX);
      }
      double end = begin;
      for (; i < events.size() && events.get(i).nanos() == nanos; i++) {
        end = Math.max(end, place(i, begin));
      }
      slots.add(new Slot(nanos, begin, end));
      width = Math.max(width, end);
    }
  }

  /**
   * Divides the width into rows, where possible between labels. Returns the start of each row, and
   * the end of the last one.
   */
  List<Double> rows(double rowWidth) {
    List<Double> cuts = new ArrayList<>(List.of(0.0));
    double cut = 0;
    while (width - cut > rowWidth) {
      double best = cut + rowWidth;
      for (double at = best; at > cut + 0.9 * rowWidth; at -= GAP_MIN) {
        best = labelsAt(at) < labelsAt(best) ? at : best;
      }
      cut = best;
      cuts.add(cut);
    }
    cuts.add(width);
    return cuts;
  }

  private long labelsAt(double at) {
    return labels.stream().filter(label -> label.x - GAP_MIN < at && at < label.end()).count();
  }

  /** The life line of an event, from 0: processes first, then memories. */
  int line(TraceEvent event) {
    return switch (event.kind()) {
      case REQUEST, ANSWER, SEND, TIMER, PROCESS_CRASH, MARK -> process(event.process());
      case RECEIVE -> process(event.peer());
      case EFFECT, MEMORY_CRASH -> memory(event.peer());
    };
  }

  /** The life line of a process. */
  int process(int number) {
    return checked(number, number - 1, 0, processes);
  }

  /** The life line of a memory. */
  int memory(int number) {
    return checked(number, processes + number - 1, processes, lines.length);
  }

  private static int checked(int number, int line, int from, int to) {
    if (line < from || line >= to) {
      throw new IllegalArgumentException(
          "an event refers to a process or memory with the number "
              + number
              + ", which is not in 1.."
              + (to - from));
    }
    return line;
  }

  private double place(int index, double begin) {
    TraceEvent event = events.get(index);
    LineState line = lines[line(event)];
    boolean joins = isSubmission(event) || event.kind() == TraceEvent.Kind.MARK;
    double at = begin;
    if (line.nanos == event.nanos()) {
      at = joins ? line.x : line.x + STEP;
    }
    Double source = sources.get(event.id());
    if (source != null && event.id() != 0) {
      at = Math.max(at, source + ARROW_MIN);
    }
    String text = label(event);
    // One label for several equal submissions of a process.
    boolean repeated = text.equals(line.label) && at < line.labelEnd && line.nanos == event.nanos();
    if (!text.isEmpty() && !repeated) {
      int row = line.freeRow(at);
      at = Math.max(at, line.rowEnds[row]);
      // A mark is bold, and has a flag.
      double characters =
          event.kind() == TraceEvent.Kind.MARK ? 1.1 * width(text) + 2 : (double) width(text);
      line.rowEnds[row] = at + CHARACTER * characters + STEP;
      line.label = text;
      line.labelEnd = line.rowEnds[row];
      labels.add(new Label(index, at, row, text));
      width = Math.max(width, line.rowEnds[row]);
    }
    line.nanos = event.nanos();
    line.x = at;
    x[index] = at;
    if (event.kind() != TraceEvent.Kind.RECEIVE) {
      sources.put(event.id(), at);
    }
    return at;
  }

  static boolean isSubmission(TraceEvent event) {
    return event.kind() == TraceEvent.Kind.REQUEST || event.kind() == TraceEvent.Kind.SEND;
  }

  private String label(TraceEvent event) {
    return switch (event.kind()) {
      case REQUEST, SEND, MARK -> shorten(legible(submitted(event)), SUBMITTED_MAX);
      case EFFECT -> shorten(legible(ended(event)), ENDED_MAX);
      default -> "";
    };
  }

  /** In a compact layout, leaves values in hexadecimal to the tooltips. */
  private String legible(String text) {
    if (!compact || !text.contains("0x")) {
      return text;
    }
    String rest = HEXADECIMAL.matcher(text).replaceAll("…");
    return rest.matches("[\\[\\]⊥…, ]*") ? "" : rest.replace(" = …", "");
  }

  private static String submitted(TraceEvent event) {
    WriteHolders holders = WriteHolders.of(event.text());
    return holders == null ? event.text() : holders.region() + ": " + holders;
  }

  /**
   * The label of an effect: the values read, the processes that may write now, or that it was
   * refused.
   */
  private static String ended(TraceEvent event) {
    if (!event.outcome().equals("ack")) {
      return event.outcome().startsWith("ack ") ? event.outcome().substring(4) : event.outcome();
    }
    WriteHolders holders = WriteHolders.of(event.text());
    return holders == null ? "" : holders.toString();
  }

  static String shorten(String text, int charactersMax) {
    return text.codePointCount(0, text.length()) <= charactersMax
        ? text
        : text.substring(0, text.offsetByCodePoints(0, charactersMax - 1)) + "…";
  }

  /** The width in narrow characters; East Asian characters count twice. */
  private static long width(String text) {
    return text.codePoints().map(c -> c >= 0x2E80 ? 2 : 1).sum();
  }

  /** The occupied part of a life line and of its label rows. */
  private static final class LineState {
    long nanos = Long.MIN_VALUE;
    double x;
    String label = "";
    double labelEnd;
    final double[] rowEnds = new double[ROWS];

    /** The lowest label row that is free at {@code at}, or else the one that is free first. */
    int freeRow(double at) {
      int best = 0;
      for (int row = 0; row < ROWS; row++) {
        if (rowEnds[row] <= at) {
          return row;
        }
        if (rowEnds[row] < rowEnds[best]) {
          best = row;
        }
      }
      return best;
    }
  }
}
