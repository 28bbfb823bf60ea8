package org.remora.apps.ordering;

import static org.remora.apps.group.Hosting.say;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.remora.admin.spi.OrderingModule.Block;
import org.remora.admin.spi.OrderingModule.Config;
import org.remora.admin.spi.OrderingModule.MoveReport;
import org.remora.admin.spi.OrderingModule.Progress;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.Terminal;
import picocli.CommandLine;
import tools.jackson.core.JsonGenerator;

/** Runs {@code remora ordering --check-move}, and prints its reports. */
final class MoveReports {
  private MoveReports() {}

  /** Returns the exit code. */
  static int check(
      CommandLine command, Config settings, List<Block> blocks, List<String> sources, boolean json)
      throws IOException, InterruptedException {
    List<MoveReport> reports = new ArrayList<>();
    for (Block block : blocks) {
      Progress progress =
          (done, height) ->
              Terminal.progress(
                  command.getErr(), "%.30s: %,d of %,d blocks", block.channel(), done, height);
      MoveReport report = settings.checkMove(block, sources, progress);
      Terminal.clear(command.getErr());
      reports.add(report);
      if (!json) {
        print(command.getOut(), report);
      }
    }
    boolean movable = reports.stream().allMatch(report -> report.problems().isEmpty());
    if (json) {
      say(command.getOut(), JsonText.object(object -> write(object, movable, reports)));
    }
    return movable ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  private static void print(PrintWriter out, MoveReport report) {
    say(
        out,
        String.format(
            Locale.ROOT,
            "channel %s: %s; blocks: %,d (%,.1f MB), configurations: %,d",
            report.channel(),
            report.problems().isEmpty() ? "can be moved" : "CANNOT BE MOVED",
            report.height(),
            report.bytes() / 1e6,
            report.configurations()));
    report.problems().forEach(problem -> say(out, "  problem: " + problem));
    report.notes().forEach(note -> say(out, "  note: " + note));
  }

  private static void write(JsonGenerator object, boolean movable, List<MoveReport> reports)
      throws IOException {
    object.writeBooleanProperty("movable", movable);
    JsonText.write(Map.of("channels", reports), object);
  }
}
