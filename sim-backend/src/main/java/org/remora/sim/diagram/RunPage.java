package org.remora.sim.diagram;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.sim.SimWorld;
import org.remora.sim.TraceEvent;
import org.remora.sim.TraceEvent.Kind;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;

/**
 * Collects the events of one run, and writes them as one HTML file that needs no server. Its reader
 * steps forward and back, sees each register and who may write it, and jumps to the lies and to the
 * violation. Values stay text there. Not thread-safe.
 *
 * <p>Pass it to {@link SimWorld.Settings#trace}. It then also learns the world's regions. A mark
 * that begins with "lies" counts as a lie, and so does a liar's second value for a register.
 */
public final class RunPage implements Consumer<TraceEvent> {
  /** After so many steps, requests, answers, polls and timers are left out. */
  private static final int DETAILED_MAX = 20_000;

  /** After so many, only marks and crashes are kept, and up to twice as many. */
  private static final int STEPS_MAX = 100_000;

  private static final int CHARACTERS_MAX = 500;

  /** The explorer shows a liar's operation as a mark. */
  private static final Pattern MOVE =
      Pattern.compile("((?:write|permission) .*) at m(\\d{1,9})", Pattern.DOTALL);

  private record Step(
      TraceEvent event, boolean isMinor, boolean isLie, List<RegisterChanges.Change> changes) {}

  private final RegisterChanges registers = new RegisterChanges();
  private final int processes;
  private final int memories;
  private final ProcessSet byzantine;
  private final List<Step> steps = new ArrayList<>();
  private final List<TraceEvent> drawn = new ArrayList<>();
  private final Map<String, String> lastReads = new HashMap<>();
  private final Map<RegisterChanges.Place, String> ofLiars = new HashMap<>();
  private List<RegisterChanges.Change> initial = List.of();

  /** An empty page for a world of this size, with these Byzantine processes. */
  public RunPage(int processes, int memories, ProcessSet byzantine) {
    this.processes = processes;
    this.memories = memories;
    this.byzantine = byzantine;
  }

  /**
   * Shows a region of a memory with its first permission. A world that traces to this page calls it
   * by itself.
   */
  public void define(int memory, Region region) {
    registers.define(memory, region);
  }

  /** Notes that a memory has restarted with other contents. */
  public void replace(int memory, RegionTable table) {
    registers.replace(memory, table);
  }

  @Override
  public void accept(TraceEvent event) {
    if (steps.isEmpty()) {
      initial = registers.take();
    }
    if (steps.size() >= (isMark(event) ? 2 : 1) * STEPS_MAX) {
      return;
    }
    if (drawn.size() < STEPS_MAX || isMark(event)) {
      drawn.add(event);
    }
    boolean isLie = false;
    boolean isMinor = List.of(Kind.REQUEST, Kind.ANSWER, Kind.TIMER).contains(event.kind());
    if (event.kind() == Kind.EFFECT) {
      isLie = effect(event.process(), event.peer(), event.text(), event.outcome());
      isMinor = event.text().startsWith("read ") && isPoll(event);
    } else if (event.kind() == Kind.MARK && byzantine.contains(event.process())) {
      Matcher move = MOVE.matcher(event.text());
      isLie =
          move.matches()
              ? effect(event.process(), Integer.parseInt(move.group(2)), move.group(1), "ack")
              : event.text().startsWith("lies");
    }
    if (!isMinor || steps.size() < DETAILED_MAX) {
      steps.add(new Step(event, isMinor, isLie, registers.take()));
    }
  }

  /** Whether a read has found nothing new. */
  private boolean isPoll(TraceEvent read) {
    String before = lastReads.put(read.process() + " " + read.peer() + read.text(), read.outcome());
    return before == null
        ? read.outcome().matches("ack [\\[\\]⊥, ]+")
        : before.equals(read.outcome());
  }

  private static boolean isMark(TraceEvent event) {
    return event.id() == 0 && event.kind() != Kind.TIMER;
  }

  /** Returns whether a liar has written another value than before, at any memory. */
  private boolean effect(int process, int memory, String operation, String outcome) {
    registers.effect(memory, operation, outcome);
    RegisterChanges.Change write =
        byzantine.contains(process) ? RegisterChanges.written(0, operation) : null;
    String before = write == null ? null : ofLiars.put(write.place(), write.text());
    return write != null && before != null && !before.equals(write.text());
  }

  /**
   * The page, to be stored in UTF-8.
   *
   * @param violation says what went wrong; empty for a correct run
   */
  public String html(String title, String violation) {
    StringWriter run = new StringWriter();
    try (InputStream in =
            Objects.requireNonNull(RunPage.class.getResourceAsStream("run-page.html"));
        JsonGenerator json =
            JsonFactory.builder()
                .highestNonEscapedChar(127)
                .build()
                .createGenerator(ObjectWriteContext.empty(), run)) {
      write(title, violation, json);
      json.flush();
      // Safety: without "<", no value can end the script element that holds the run.
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .replace("@RUN@", run.toString().replace("<", "\\u003c"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void write(String title, String violation, JsonGenerator json) {
    json.writeStartObject();
    json.writeStringProperty("title", title);
    json.writeStringProperty("wrong", shortened(violation));
    json.writeStringProperty(
        "notice",
        steps.size() < DETAILED_MAX
            ? ""
            : "This run is long. After step 20,000 the page has no requests, answers, polls or timers"
                + (steps.size() < STEPS_MAX
                    ? "."
                    : ". After step 100,000 it has only phases, and the registers stand still."));
    json.writeNumberProperty("processes", processes);
    json.writeNumberProperty("memories", memories);
    json.writeName("liars");
    json.writeArray(byzantine.stream().toArray(), 0, byzantine.size());
    json.writeNumberProperty("violation", violation.isEmpty() ? -1 : 1 + stepOf(violation));
    json.writeStringProperty(
        "diagram", SpaceTimeDiagram.fitted(title, processes, memories, byzantine, drawn));
    json.writeArrayPropertyStart("steps");
    json.writeStartObject();
    json.writeStringProperty("delays", "0");
    json.writeStringProperty("text", "the run begins");
    write(initial, json);
    json.writeEndObject();
    boolean needsLie = steps.stream().noneMatch(Step::isLie);
    for (Step step : steps) {
      // If no lie is known, the first deed of a liar stands for it.
      boolean isFirst =
          needsLie
              && !step.isMinor
              && byzantine.contains(step.event.process())
              && !step.event.text().startsWith("read ");
      needsLie &= !isFirst;
      write(step, step.isLie || isFirst, json);
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  private static void write(Step step, boolean isLie, JsonGenerator json) {
    TraceEvent event = step.event;
    json.writeStartObject();
    json.writeStringProperty("delays", TraceWriter.delays(event.nanos()));
    json.writeStringProperty("text", sentence(event));
    if (step.isMinor || isLie) {
      json.writeBooleanProperty(isLie ? "lie" : "minor", true);
    }
    if (isMark(event)) {
      json.writeNumberProperty("process", event.process());
      json.writeStringProperty("mark", shortened(event.text()));
    }
    if (event.kind() == Kind.MEMORY_CRASH || event.kind() == Kind.EFFECT) {
      json.writeNumberProperty(event.kind() == Kind.EFFECT ? "memory" : "crashed", event.peer());
    }
    write(step.changes, json);
    json.writeEndObject();
  }

  private static void write(List<RegisterChanges.Change> changes, JsonGenerator json) {
    if (changes.isEmpty()) {
      return;
    }
    json.writeArrayPropertyStart("changes");
    for (RegisterChanges.Change change : changes) {
      json.writeStartArray();
      json.writeNumber(change.place().memory());
      json.writeString(change.place().region());
      json.writeNumber(change.place().register());
      json.writeString(shortened(change.text()));
      json.writeEndArray();
    }
    json.writeEndArray();
  }

  /** The index of the fork or of the second decided value; else that of the last step. */
  private int stepOf(String violation) {
    Set<String> decisions = new HashSet<>();
    for (int i = 0; i < steps.size(); i++) {
      String mark = isMark(steps.get(i).event) ? steps.get(i).event.text() : "";
      if (mark.startsWith("FORK: ")
          || (violation.contains("agreement")
              && mark.startsWith("decides ")
              && decisions.add(mark)
              && decisions.size() > 1)) {
        return i;
      }
    }
    return steps.size() - 1;
  }

  private static String sentence(TraceEvent event) {
    String process = "p" + event.process();
    WriteHolders holders = WriteHolders.of(event.text());
    String text =
        holders == null
            ? shortened(event.text())
            : "permission of " + holders.region() + ": " + holders;
    String outcome =
        switch (event.outcome()) {
          case "", "ack" -> "";
          case "nak" -> " → refused";
          default -> " → " + shortened(event.outcome().replaceFirst("^ack ", ""));
        };
    return switch (event.kind()) {
      case REQUEST -> process + " asks m" + event.peer() + ": " + text;
      case EFFECT -> process + " at m" + event.peer() + ": " + text + outcome;
      case ANSWER -> "m" + event.peer() + " answers " + process + ": " + text + outcome;
      case SEND ->
          process + " sends to " + (event.peer() == 0 ? "all" : "p" + event.peer()) + ": " + text;
      case RECEIVE -> "p" + event.peer() + " receives from " + process + ": " + text;
      case TIMER, PROCESS_CRASH -> process + ": " + text;
      case MEMORY_CRASH -> "m" + event.peer() + ": " + text;
      case MARK -> process + " " + text;
    };
  }

  private static String shortened(String text) {
    return DiagramLayout.shorten(text, CHARACTERS_MAX);
  }
}
