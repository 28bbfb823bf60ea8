package org.remora.apps.agreement;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OutputFile;
import org.remora.checking.AgreePlan;
import org.remora.checking.AgreeReport;
import org.remora.memory.ProcessSet;
import org.remora.sim.TraceEvent;
import org.remora.sim.TraceWriter;

/** A file for the trace of one run. The end of its name selects the format. */
final class TraceFile {
  private final String name;
  private final boolean picture;
  private final OutputStream out;

  private TraceFile(String name, boolean picture, OutputStream out) {
    this.name = name;
    this.picture = picture;
    this.out = out;
  }

  /** Opens a file before the run, so that the run does not start if its trace cannot be written. */
  static TraceFile open(Path file) {
    String name = file.toString();
    boolean picture = Picture.isNamedBy(file);
    if (!picture && !name.endsWith(".jsonl")) {
      throw new BadInputException(
          "--trace: the name " + name + " does not end in .svg, .html or .jsonl");
    }
    try {
      return new TraceFile(name, picture, new BufferedOutputStream(Files.newOutputStream(file)));
    } catch (IOException e) {
      throw notWritable(name, e);
    }
  }

  /** A run that reports its events. */
  interface Traced {
    /** Runs, and passes every event to {@code trace}. */
    AgreeReport run(Consumer<TraceEvent> trace);
  }

  /** Writes the trace of {@code run} to the file, and closes it. */
  AgreeReport keep(String title, AgreePlan plan, Traced run) {
    try {
      return picture ? draw(title, plan, run) : list(run);
    } catch (IOException e) {
      throw notWritable(name, e);
    } catch (UncheckedIOException e) {
      IOException cause = e.getCause();
      throw notWritable(name, cause == null ? e : cause);
    }
  }

  private AgreeReport draw(String title, AgreePlan plan, Traced run) throws IOException {
    try (out) {

      ProcessSet liars =
          ProcessSet.of(plan.byzantine().keySet().stream().mapToInt(p -> p).toArray());
      Picture drawn = new Picture(Path.of(name), plan.processes(), plan.memories(), liars);
      AgreeReport report = run.run(drawn.trace());
      out.write(
          drawn
              .text(title, report.holds() ? "" : report.reason())
              .getBytes(StandardCharsets.UTF_8));
      return report;
    }
  }

  private AgreeReport list(Traced run) {
    try (TraceWriter lines = new TraceWriter(out)) {
      return run.run(lines);
    }
  }

  private static BadInputException notWritable(String name, Exception e) {
    return OutputFile.notWritable("--trace", name, OutputFile.reason(e));
  }
}
