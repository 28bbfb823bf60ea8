package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.Version;
import org.remora.group.Divergence;
import org.remora.memory.files.IoErrors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code remora resolve} command: chooses the state of a replica that differs. */
@Command(
    name = "resolve",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = "Chooses the state from which a stopped replica that differs continues.",
    customSynopsis = "remora resolve [-hV] [--json] STORE (--follow | --take=FILE | --cancel)",
    usageHelpWidth = 100,
    footer = {
      "",
      "Mend the program first, or the replicas will differ again. Answers that came from another",
      "state than the chosen one no longer hold. The store keeps a copy of its contents.",
      "The next start carries out the choice. Until then, another choice replaces it.",
      "Exit code: 0 if the choice is recorded, 2 otherwise.",
      "",
      "Examples:",
      "  remora resolve data/member-3 --follow",
      "  remora resolve data/member-2 --take data/member-1/replica/diverged"
    })
public final class ResolveCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Parameters(paramLabel = "STORE", description = "A replica's store, or its member's directory.")
  private Path path = Path.of("");

  @Option(names = "--follow", description = "If a majority went on: fetches their state.")
  private boolean follow;

  @Option(
      names = "--take",
      paramLabel = "FILE",
      description =
          "If no majority agreed: continues from the file 'diverged' of one replica's store. Give the same file to every member.")
  private @Nullable Path take;

  @Option(
      names = "--cancel",
      description = "Takes back a pending choice, and puts back the bar that it lifted.")
  private boolean cancel;

  @Option(names = "--json", description = "Prints one JSON object.")
  private boolean json;

  ResolveCommand() {}

  @Override
  public Integer call() {
    if (Stream.of(follow, take != null, cancel).filter(given -> given).count() != 1) {
      throw new BadInputException(
          "give either --follow (a majority went on), --take FILE (no majority agreed) or --cancel");
    }
    try {
      Path store = Divergence.storeIn(path);
      if (cancel) {
        print(
            store,
            null,
            Divergence.cancel(store) ? "is barred again" : "uses the store's own contents");
      } else if (take == null) {
        print(store, Divergence.follow(store), "fetches the state of the other replicas");
      } else {
        print(
            store,
            Divergence.take(store, take),
            "continues from " + take + ". Give every member the same file before you start any");
      }
    } catch (IOException e) {
      throw new BadInputException(IoErrors.reason(e));
    }
    return ExitCode.HOLDS;
  }

  private void print(Path store, @Nullable String copy, String step) {
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.print(
          JsonText.line(object -> {
            object.writeStringProperty("store", store.toString());
            object.writeStringProperty(
                "resolution", cancel ? "cancel" : follow ? "follow" : "take");
            object.writeStringProperty("file", take == null ? null : take.toString());
            object.writeStringProperty("copy", copy);
          }));
      return;
    }
    // Names of files may contain line breaks and a terminal's commands.
    Stream.of(store + ": the next start " + step + ".", "The former contents are kept as " + copy)
        .limit(copy == null ? 1 : 2)
        .forEach(line -> out.println(line.replaceAll("\\p{Cc}", "?")));
  }
}
