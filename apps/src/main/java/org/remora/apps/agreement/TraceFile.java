package org.remora.apps.agreement;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.OutputFile;
import org.remora.checking.AgreePlan;
import org.remora.checking.AgreeReport;
import org.remora.checking.SimAgreement;
import org.remora.memory.ProcessSet;
import org.remora.sim.diagram.TraceWriter;
import org.remora.testing.Flights;

/** A file for the trace of one run. The end of its name selects the format. */
final class TraceFile {
  private TraceFile() {}

  /**
   * Simulates a run, and writes its trace. The file is opened first, so that the run does not start
   * if its trace cannot be written.
   */
  static AgreeReport simulate(AgreePlan plan, Flights latencies, Path file) {
    boolean isPicture = Picture.isNamedBy(file);
    if (!isPicture && !file.toString().endsWith(".jsonl")) {
      throw new BadInputException(
          "--trace: the name " + file + " does not end in .svg, .html or .jsonl");
    }
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file))) {
      if (isPicture) {
        return draw(plan, latencies, file, out);
      }
      try (TraceWriter lines = new TraceWriter(out)) {
        return SimAgreement.run(plan, latencies, lines);
      }
    } catch (IOException e) {
      throw OutputFile.notWritable("--trace", file, OutputFile.reason(e));
    } catch (UncheckedIOException e) {
      IOException cause = e.getCause();
      throw OutputFile.notWritable("--trace", file, OutputFile.reason(cause == null ? e : cause));
    }
  }

  private static AgreeReport draw(AgreePlan plan, Flights latencies, Path file, OutputStream out)
      throws IOException {
    ProcessSet liars = ProcessSet.of(plan.byzantine().keySet().stream().mapToInt(p -> p).toArray());
    Picture drawn = new Picture(file, plan.processes(), plan.memories(), liars);
    AgreeReport report = SimAgreement.run(plan, latencies, drawn.trace());
    String title = plan.algorithm().commandName() + ", seed " + plan.seed();
    String text = drawn.text(title, report.holds() ? "" : report.reason());
    out.write(text.getBytes(StandardCharsets.UTF_8));
    return report;
  }
}
