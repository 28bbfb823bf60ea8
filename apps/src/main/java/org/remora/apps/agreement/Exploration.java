package org.remora.apps.agreement;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.Collections;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Terminal;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.sim.TraceEvent;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import tools.jackson.core.JsonGenerator;

/**
 * Implements {@code remora check --exhaustive}: explores every execution of an algorithm with a few
 * processes and memories, and reports the result.
 *
 * @param world the algorithm and its size
 * @param mutation the rule of the algorithm that is broken on purpose, to test the check; null for
 *     none
 * @param retries how many times each process may time out and retry; null for no limit
 * @param out where the report goes
 * @param err where progress is shown
 * @param json whether to report as JSON
 * @param trace the file for the trace of a violation; null for none
 */
record Exploration(
    ExploredWorld world,
    @Nullable String mutation,
    @Nullable Integer retries,
    PrintWriter out,
    PrintWriter err,
    boolean json,
    @Nullable OutputFile trace) {
  /** Explores the world. Returns the exit code. */
  int run(Explorer explorer) throws IOException {
    Report report;
    try {
      report = explorer.run();
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--after: " + e.getMessage());
    } finally {
      Terminal.clear(err);
    }
    Optional<Counterexample> violation = report.violation();
    if (json) {
      out.print(json(report));
    } else {
      print(report);
    }
    if (violation.isPresent()) {
      draw(explorer, violation.get());
    }
    // If an expected event never happened in an exhausted world, the exploration proves nothing.
    boolean vacuous = report.exhausted() && !report.neverSeen().isEmpty();
    return violation.isPresent() || vacuous ? ExitCode.FAILS : ExitCode.HOLDS;
  }

  /** Runs the execution of a schedule. Returns the exit code. */
  int replay(Explorer explorer, String schedule) throws IOException {
    Counterexample again;
    try {
      again = explorer.replay(schedule);
    } catch (IllegalArgumentException e) {
      throw new BadInputException("--replay: " + e.getMessage());
    }
    boolean holds = again.property().isEmpty();
    if (json) {
      out.print(
          JsonText.line(object -> {
            writeWorld(object);
            object.writeNumberProperty("violations", holds ? 0 : 1);
            object.writeStringProperty("property", holds ? null : again.property());
            object.writeStringProperty("schedule", again.schedule());
          }));
    } else {
      out.println(holds ? "no violation" : again.property() + " is violated");
      print(again);
    }
    draw(explorer, again);
    return holds ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private void print(Report report) {
    out.printf(
        "%s, %d processes, %d memories%s: %,d states, %,d transitions, %s, %.1f s%n",
        world.name(),
        world.processes(),
        world.memories(),
        retries == null ? "" : ", " + retries + " retries",
        report.states(),
        report.transitions(),
        report.exhausted() ? "exhausted" : "not exhausted",
        report.nanos() / 1e9);
    if (report.violation().isPresent()) {
      Counterexample found = report.violation().get();
      out.println(
          found.property() + " is violated; repeat with --replay '" + found.schedule() + "'");
      print(found);
    } else {
      out.println("no violation");
      report
          .neverSeen()
          .forEach(name -> out.println("no explored state meets this expected condition: " + name));
    }
  }

  private void print(Counterexample example) {
    for (TraceEvent event : example.trace()) {
      boolean message =
          event.kind() == TraceEvent.Kind.SEND || event.kind() == TraceEvent.Kind.RECEIVE;
      String between =
          (event.process() > 0 ? "p" + event.process() : "")
              + (event.peer() > 0 ? (message ? " > p" : " m") + event.peer() : "");
      out.printf(
          "  %3d  %-7s  %-13s  %s%s%n",
          event.nanos() / Clock.DELAY_NANOS,
          between.strip(),
          event.kind().name().toLowerCase(Locale.ROOT).replace('_', ' '),
          event.text(),
          event.outcome().isEmpty() ? "" : "  → " + event.outcome());
    }
  }

  private String json(Report report) throws IOException {
    return JsonText.line(object -> {
      writeWorld(object);
      JsonText.write(Collections.singletonMap("retries", retries), object);
      object.writeNumberProperty("states", report.states());
      object.writeNumberProperty("transitions", report.transitions());
      object.writeNumberProperty("revisits", report.revisits());
      object.writeNumberProperty("schedules", report.schedules());
      object.writeNumberProperty("peakBytes", report.peakBytes());
      object.writeBooleanProperty("exhausted", report.exhausted());
      object.writeNumberProperty("violations", report.violation().isPresent() ? 1 : 0);
      object.writeStringProperty(
          "property", report.violation().map(Counterexample::property).orElse(null));
      object.writeStringProperty(
          "schedule", report.violation().map(Counterexample::schedule).orElse(null));
      object.writeNumberProperty("seconds", Math.round(report.nanos() / 1e6) / 1e3);
    });
  }

  private void writeWorld(JsonGenerator object) throws IOException {
    object.writeStringProperty("algorithm", world.name());
    object.writeStringProperty("mutation", mutation);
    object.writeNumberProperty("processes", world.processes());
    object.writeNumberProperty("memories", world.memories());
  }

  private void draw(Explorer explorer, Counterexample example) {
    if (trace != null) {
      ProcessSet liars = ProcessSet.all(world.liars());
      Picture picture = new Picture(trace.path(), world.processes(), world.memories(), liars);
      explorer.regions().forEach(picture::defineEverywhere);
      example.trace().forEach(picture.trace());
      String violation = example.property().isEmpty() ? "" : example.property() + " is violated";
      String title = violation.isEmpty() ? world.name() : world.name() + ": " + violation;
      trace.write(picture.text(title, violation));
    }
  }
}
