package org.remora.apps.init;

import static org.remora.apps.group.Hosting.say;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.remora.admin.ServiceHost;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.CommandLineText;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Hosting;
import org.remora.apps.group.LearnerFile;
import org.remora.group.Group;
import org.remora.log.LogStatus;
import org.remora.store.StoreClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code remora up} command: runs all members of a group in this process. */
@Command(
    name = "up",
    description = "Runs a whole group on this machine until Ctrl-C.",
    footer = {
      "",
      "Prints a line with 'ready' when the group serves. The next start has all data again."
          + " All members share one process, so this is for development.",
      "Exit code: 0 after a requested stop, 1 if a member failed, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora up demo"
    })
public final class UpCommand extends Subcommand {
  private static final Duration POLL = Duration.ofMillis(20);

  /** After this time one serving replica is enough: the others may be spares, or far behind. */
  private static final long ALL_NANOS_MAX = TimeUnit.SECONDS.toNanos(10);

  @Parameters(
      paramLabel = "DIR",
      description = "The directory with group.yaml, from 'remora init'.")
  private Path directory = Path.of("");

  @Option(
      names = "--until-input-ends",
      description = "Also stops when standard input ends, so as not to outlive the parent process.")
  private boolean untilInputEnds;

  @Option(names = "--json", description = "Prints the line with 'ready' as a JSON object.")
  private boolean json;

  UpCommand() {}

  @Override
  public Integer call() {
    Group file = read();
    try (Ending ending = new Ending(spec)) {
      ending.await(untilInputEnds);
      return run(file, ending);
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCode.HOLDS;
    }
  }

  /** Starts the hosts of a group, announces it when it serves, and waits for the end. */
  private int run(Group file, Ending ending) throws IOException, InterruptedException {
    PrintWriter err = err();

    try (LocalGroup group = new LocalGroup(directory, file)) {
      group.start(err);
      boolean ready = false;
      long since = System.nanoTime();
      while (!(ready ? ending.isTold() : ending.isTold(POLL))) {
        Optional<ServiceHost> failed = group.failed();
        if (failed.isPresent()) {
          return Hosting.exitCode(failed.get(), err);
        } else if (ready) {
          group.learners.check(err);
          continue;
        }
        List<LogStatus> all = statuses(group);
        long serving = all.stream().filter(status -> status.health().serves()).count();
        boolean late = System.nanoTime() - since > ALL_NANOS_MAX;
        ready =
            (serving == file.replicas().size() - file.removed().size() || (late && serving > 0))
                && !group.isPreparing();
        if (ready && LearnerFile.areUsedBy(file)) {
          group.learners.start(err);
          say(out(), announcement(file, group.learners.clients()));
        } else if (ready) {
          say(out(), announcement(file, group));
        } else if (late) {
          since = System.nanoTime();
          say(
              err,
              "still waiting: "
                  + (all.isEmpty()
                      ? "the replicas restore their state"
                      : serving > 0 ? "an orderer joins its channel" : all.get(0).detail()));
        }
      }
    }
    return ExitCode.HOLDS;
  }

  private Group read() {
    Path path = directory.resolve(NewGroup.FILE);
    if (Files.isRegularFile(directory)) {
      throw new BadInputException(directory + " is a file; name the directory that has group.yaml");
    } else if (Files.notExists(path)) {
      throw new BadInputException(
          path
              + ": no such file; create a group with: "
              + CommandLineText.line(List.of("init", directory.toString())));
    }
    return Group.read(path);
  }

  /** Names the learners alone, because the replicas refuse clients by default. */
  private String announcement(Group file, Map<String, String> learners) {
    if (json) {
      return JsonText.object(object -> {
        object.writeBooleanProperty("ready", true);
        object.writeStringProperty("service", "coordination");
        object.writeStringProperty("group", file.toString());
        JsonArrays.strings(object, "clients", learners.values());
        JsonArrays.strings(object, "learners", learners.keySet());
      });
    }
    String client = CommandLineText.line(List.of("client", "--group", file.toString()));
    if (learners.isEmpty()) {
      return "ready, but no learner has its file and key here. Try: "
          + client
          + " add-learner NAME";
    }
    List<String> all = new ArrayList<>();
    learners.forEach((name, address) -> all.add(address + " (learner " + name + ")"));
    return "ready: connect ZooKeeper clients to %s. Try: %s servers"
        .formatted(String.join(" or ", all), client);
  }

  /** The statuses of the replicas that answer within a second. One that is busy does not. */
  private static List<LogStatus> statuses(LocalGroup group) {
    List<CompletableFuture<Optional<LogStatus>>> answers =
        group.members().stream()
            .map(member -> member.log().summary().thenApply(Optional::of))
            .map(answer -> answer.completeOnTimeout(Optional.empty(), 1, TimeUnit.SECONDS))
            .toList();
    return answers.stream().flatMap(answer -> answer.join().stream()).toList();
  }

  private String announcement(Group file, LocalGroup group) {
    boolean isStore = group.isStore();
    List<String> clients = group.clients().stream().map(StoreClient::authority).toList();
    String request = InitCommand.firstRequest(file.toString(), isStore);
    if (json) {
      return JsonText.object(object -> {
        object.writeBooleanProperty("ready", true);
        object.writeStringProperty("service", file.service().orElse("store"));
        object.writeStringProperty("group", file.toString());
        JsonArrays.strings(object, "clients", clients);
      });
    }
    if (file.service().orElse("").equals("ordering")) {
      return "ready: the orderers listen at %s. Try: %s"
          .formatted(
              String.join(", ", clients),
              group.channelBlock().isPresent() ? NewOrderers.joinPeer(directory) : request);
    }
    return isStore
        ? "ready: the store listens at %s. Try: %s".formatted(String.join(", ", clients), request)
        : "ready: connect ZooKeeper clients to %s. Try: %s"
            .formatted(String.join(",", clients), request);
  }
}
