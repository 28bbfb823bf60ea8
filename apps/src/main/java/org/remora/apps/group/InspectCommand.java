package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.remora.admin.spi.OrderingModule;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OrderingLoader;
import org.remora.apps.common.Terminal;
import org.remora.apps.common.Version;
import org.remora.group.config.StoreReport;
import org.remora.group.config.StoreReport.State;
import org.remora.memory.internal.Names;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import tools.jackson.core.JsonGenerator;

/** The {@code remora inspect} command: verifies the stores of members that do not run. */
@Command(
    name = "inspect",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = "Verifies the stores of stopped members, and changes nothing.",
    usageHelpWidth = 100,
    footer = {
      "",
      "Prints each store's log, its last entry, and any damage, saved state or pending resolution.",
      "Exit code: 0 if all are intact, 1 if one is damaged or barred, 2 if none is found or one",
      "cannot be checked, for example because it is in use.",
      "",
      "Examples:",
      "  remora inspect demo/data",
      "  remora inspect /var/lib/remora/member-2/replica --json"
    })
public final class InspectCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Parameters(
      paramLabel = "DIR",
      description =
          "A data directory, a member's directory, a replica's store, a memory's journal or an"
              + " orderer's blocks.")
  private Path path = Path.of("");

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  InspectCommand() {}

  @Override
  public Integer call() {
    List<StoreReport> reports = inspect();
    List<String> logs =
        reports.stream().map(StoreReport::log).filter(log -> !log.isEmpty()).distinct().toList();
    if (json) {
      spec.commandLine().getOut().print(JsonText.line(object -> write(object, reports, logs)));
    } else {
      reports.forEach(this::print);
      if (logs.size() > 1) {
        say("These stores belong to different logs: " + String.join(", ", logs));
      }
    }
    if (reports.stream()
        .anyMatch(report -> report.state() == State.DAMAGED || report.state() == State.BARRED)) {
      return ExitCode.FAILS;
    }
    for (StoreReport report : reports) {
      if (report.state() == State.NOT_CHECKED) {
        spec.commandLine().getOut().flush();
        throw new BadInputException(report.problems().get(0));
      }
    }
    return ExitCode.HOLDS;
  }

  private List<StoreReport> inspect() {
    List<Path> stores;
    try {
      stores = StoreReport.find(path);
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
    if (stores.isEmpty()) {
      throw new BadInputException(path + " holds no store of a replica or a memory");
    }
    PrintWriter err = spec.commandLine().getErr();
    List<StoreReport> reports = new ArrayList<>();
    OrderingModule ordering = null;
    for (Path store : stores) {
      Terminal.progress(err, "store %d of %d", stores.indexOf(store) + 1, stores.size());
      StoreReport report = StoreReport.of(store);
      if (report.kind() == StoreReport.Kind.BLOCKS) {
        ordering = ordering == null ? OrderingLoader.load() : ordering;
        reports.addAll(ordering.inspect(store));
      } else {
        reports.add(report);
      }
    }
    Terminal.clear(err);
    return reports;
  }

  private void print(StoreReport report) {
    String head = report.path() + ": ";
    switch (report.state()) {
      case NOT_CHECKED -> say(head + "not checked");
      case INTACT, DAMAGED, BARRED ->
          say(
              head
                  + (report.state() == State.INTACT ? "intact" : report.state().name())
                  + "; "
                  + Names.of(report.kind())
                  + log(report)
                  + (report.lastEntry() == 0 ? "" : ", last entry " + report.lastEntry())
                  + (report.closed() ? ", stopped cleanly" : ""));
    }
    report.problems().forEach(line -> say("  " + line));
    report.notes().forEach(line -> say("  " + line));
    report.keptAside().forEach(line -> say("  earlier: " + line));
  }

  private static String log(StoreReport report) {
    if (report.kind() == StoreReport.Kind.BLOCKS) {
      return "";
    }
    return report.log().isEmpty() ? " that names no log" : " of log " + report.log();
  }

  /** Names of files may contain line breaks and a terminal's commands. */
  private void say(String line) {
    spec.commandLine().getOut().println(line.replaceAll("\\p{Cc}", "?"));
  }

  private static void write(JsonGenerator object, List<StoreReport> reports, List<String> logs)
      throws IOException {
    object.writeBooleanProperty(
        "intact", reports.stream().allMatch(report -> report.state() == State.INTACT));
    JsonArrays.strings(object, "logs", logs);
    JsonArrays.objects(
        object,
        "stores",
        reports,
        report -> {
          object.writeStringProperty("path", report.path().toString());
          object.writeStringProperty("kind", Names.of(report.kind()));
          object.writeStringProperty("state", Names.of(report.state()));
          object.writeStringProperty("log", report.log().isEmpty() ? null : report.log());
          object.writeNumberProperty("lastEntry", report.lastEntry());
          object.writeBooleanProperty("closed", report.closed());
          JsonArrays.strings(object, "problems", report.problems());
          JsonArrays.strings(object, "notes", report.notes());
          JsonArrays.strings(object, "keptAside", report.keptAside());
        });
  }
}
