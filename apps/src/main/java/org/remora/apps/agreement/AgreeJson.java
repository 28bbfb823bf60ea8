package org.remora.apps.agreement;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.byzantine.Finding;
import org.remora.byzantine.Report;
import org.remora.checking.AgreeAlgorithm;
import org.remora.checking.AgreePlan;
import org.remora.checking.AgreeReport;
import org.remora.checking.Connections;
import org.remora.checking.Display;
import org.remora.crash.Neighbourhoods;
import org.remora.memory.Clock;
import org.remora.memory.internal.Names;
import tools.jackson.core.JsonGenerator;

/** Writes the report of {@code remora agree} as one JSON object, on one line. */
final class AgreeJson {
  private AgreeJson() {}

  /** Renders a report, with notes on the input where there are any. */
  static String render(AgreeReport report, List<String> notes) {
    return JsonText.line(object -> write(report, notes, object));
  }

  private static void write(AgreeReport report, List<String> notes, JsonGenerator json)
      throws IOException {
    AgreePlan plan = report.plan();
    boolean virtual = plan.backend() == AgreePlan.Backend.SIM;
    String reason = report.reason();
    json.writeStringProperty("algorithm", plan.algorithm().commandName());
    json.writeStringProperty("backend", Names.of(plan.backend()));
    json.writeNumberProperty("processes", plan.processes());
    json.writeNumberProperty("memories", plan.memories());
    json.writeNumberProperty("connectionsOfMemory", Connections.most(plan));
    Neighbourhoods graph = plan.algorithm().graph();
    if (graph != null) {
      graph(graph, json);
    }
    JsonText.write(plan.algorithm().variant(), json);
    json.writeNumberProperty("seed", plan.seed());
    json.writeObjectPropertyStart("proposals");
    for (int p = 1; p <= plan.proposals().size(); p++) {
      json.writeStringProperty(Integer.toString(p), plan.proposal(p).asText());
    }
    json.writeEndObject();
    json.writeObjectPropertyStart("decisions");
    for (int p = 1; p <= plan.processes(); p++) {
      AgreeReport.Decision decision = report.decisions().get(p);
      json.writeStringProperty(
          Integer.toString(p), decision == null ? null : decision.value().asText());
    }
    json.writeEndObject();
    if (!plan.byzantine().isEmpty()) {
      json.writeObjectPropertyStart("byzantine");
      for (var behaviour : plan.byzantine().entrySet()) {
        json.writeStringProperty(
            Integer.toString(behaviour.getKey()), behaviour.getValue().commandName());
      }
      json.writeEndObject();
    }
    if (plan.algorithm() instanceof AgreeAlgorithm.Byzantine) {
      paths(report, json);
    }
    json.writeBooleanProperty("agreement", report.agreement());
    json.writeBooleanProperty("validity", report.validity());
    json.writeStringProperty("reason", reason.isEmpty() ? null : reason);
    times(
        report, "delays", virtual, nanos -> Display.decimal(nanos, (int) Clock.DELAY_NANOS), json);
    times(report, "elapsedMicros", !virtual, nanos -> Long.toString(nanos / 1_000), json);
    JsonText.write(Map.of("counts", report.costs()), json);
    json.writeObjectPropertyStart("crashed");
    crashed("processes", report.crashedProcesses(), plan.processCrashes(), json);
    crashed("memories", report.crashedMemories(), plan.memoryCrashes(), json);
    json.writeEndObject();
    if (!notes.isEmpty()) {
      JsonText.write(Map.of("notes", notes), json);
    }
  }

  /** Writes the size and the largest degree of a graph. */
  private static void graph(Neighbourhoods graph, JsonGenerator json) throws IOException {
    int ends = 0;
    int degree = 0;
    for (int p = 1; p <= graph.processes(); p++) {
      ends += graph.size(p) - 1;
      degree = Math.max(degree, graph.size(p) - 1);
    }
    json.writeObjectPropertyStart("graph");
    json.writeNumberProperty("nodes", graph.processes());
    json.writeNumberProperty("edges", ends / 2);
    json.writeNumberProperty("degree", degree);
    json.writeEndObject();
  }

  /** Writes which path decided at each process, and why processes left the fast path. */
  private static void paths(AgreeReport report, JsonGenerator json) throws IOException {
    json.writeObjectPropertyStart("paths");
    for (var entry : report.paths().entrySet()) {
      Report ran = entry.getValue();
      json.writeObjectPropertyStart(Integer.toString(entry.getKey()));
      json.writeStringProperty("decidedBy", Names.of(ran.path()));
      json.writeStringProperty("panic", ran.panic() == null ? null : Names.of(ran.panic()));
      NavigableMap<Integer, String> caught = new TreeMap<>();
      for (Finding finding : ran.findings()) {
        caught.merge(
            finding.process(), Names.of(finding.guilt()), (one, other) -> one + " " + other);
      }
      JsonText.write(Map.of("caught", caught), json);
      json.writeEndObject();
    }
    json.writeEndObject();
  }

  /**
   * Writes when the first and the last process decided; null if the backend counts in another unit.
   */
  private static void times(
      AgreeReport report,
      String field,
      boolean counted,
      LongFunction<String> inUnits,
      JsonGenerator json)
      throws IOException {
    if (!counted) {
      json.writeNullProperty(field);
      return;
    }
    boolean decided = !report.decisions().isEmpty();
    json.writeObjectPropertyStart(field);
    number("first", decided ? inUnits.apply(report.firstNanos()) : null, json);
    number("last", decided ? inUnits.apply(report.lastNanos()) : null, json);
    json.writeEndObject();
  }

  private static void number(String field, @Nullable String number, JsonGenerator json)
      throws IOException {
    json.writeName(field);
    if (number == null) {
      json.writeNull();
    } else {
      json.writeNumber(number);
    }
  }

  /** Writes when each of these processes or memories crashed. */
  private static void crashed(
      String field,
      NavigableSet<Integer> those,
      NavigableMap<Integer, Long> times,
      JsonGenerator json)
      throws IOException {
    json.writeObjectPropertyStart(field);
    for (int number : those) {
      long time = times.getOrDefault(number, 0L);
      number(Integer.toString(number), Display.decimal(time, 1_000), json);
    }
    json.writeEndObject();
  }
}
