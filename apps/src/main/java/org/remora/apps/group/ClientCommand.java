package org.remora.apps.group;

import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.admin.MachineClient;
import org.remora.admin.SignedClient;
import org.remora.admin.text.JsonText;
import org.remora.admin.text.LossJson;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.crash.log.LossReport;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.config.MachineListFiles;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.byzantine.ByzantineStoreClient;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The {@code remora client} command: operates any group, and uses the key-value store. */
@Command(
    name = "client",
    description =
        "Reads and writes the key-value store, and operates a group of any service through its"
            + " admin ports. It asks one replica after another until one answers.",
    sortOptions = false,
    sortSynopsis = false,
    usageHelpWidth = 100,
    synopsisSubcommandLabel = "ACTION",
    subcommands = {
      ListAction.class,
      BackupAction.class,
      RestoreAction.class,
      MachineAction.class,
      ClientKeys.Add.class,
      ClientKeys.Remove.class,
      ClientKeys.Rekey.class,
      ClientKeys.Listing.class,
      ReplaceReplica.class,
      ReplaceMemory.class,
      Servers.AddLearner.class,
      Servers.RemoveLearner.class,
      Servers.Allow.class,
      Servers.Deny.class,
      Servers.Listing.class
    },
    footer = {
      "",
      "Exit code: 0 on success; 1 if the key has no value, if cas finds a value other than the"
          + " expected one, or if no replica answers.",
      "",
      "Examples:",
      "  remora client --group demo/group.yaml put colour red",
      "  remora client --group demo/group.yaml status"
    })
public final class ClientCommand implements Runnable {
  @Spec private CommandSpec spec;

  @Option(
      names = "--group",
      scope = CommandLine.ScopeType.INHERIT,
      paramLabel = "FILE.yaml",
      description = "The group file, with all members and their addresses. Required.")
  private @Nullable Path group;

  @Option(
      names = "--replica",
      scope = CommandLine.ScopeType.INHERIT,
      paramLabel = "P",
      defaultValue = "1",
      description = "Which replica to ask first (default ${DEFAULT-VALUE}).")
  private int replica;

  @Option(
      names = "--patience",
      scope = CommandLine.ScopeType.INHERIT,
      paramLabel = "SECONDS",
      defaultValue = "10",
      description =
          "How many seconds to keep retrying if no replica answers (default ${DEFAULT-VALUE}).")
  private int patience;

  @Option(
      names = "--byzantine",
      scope = CommandLine.ScopeType.INHERIT,
      description =
          "Accepts an answer only if f+1 replicas give it, where f is the number of Byzantine"
              + " replicas that the group tolerates. This is the default if the group file has a"
              + " section 'byzantine'.")
  private boolean byzantine;

  @Option(
      names = "--client",
      scope = CommandLine.ScopeType.INHERIT,
      paramLabel = "C",
      defaultValue = "1",
      description = "With --byzantine: the number of this client (default ${DEFAULT-VALUE}).")
  private int number;

  @Option(
      names = "--json",
      scope = CommandLine.ScopeType.INHERIT,
      description = "Prints one JSON object.")
  private boolean json;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = CommandLine.ScopeType.INHERIT,
      description = "Prints this help.")
  @SuppressWarnings("UnusedVariable") // picocli reads it
  private boolean help;

  private boolean hasReadGroup;

  ClientCommand() {}

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(),
        "an action is missing: put, get, list, cas, delete, members, resize, backup, restore,"
            + " machine, lead, upgrade, reset-time, accept-loss, status, clients, add-client, remove-client, rekey-client,"
            + " replace-replica, add-learner, remove-learner, allow, deny, servers, hand-over or"
            + " token; see --help");
  }

  /**
   * Reads the group file. The option is not marked as required, because picocli would then demand
   * it even for {@code --help}.
   */
  Group group() {
    Path file = group;
    if (file == null) {
      throw new BadInputException("--group is needed: client --group FILE.yaml ACTION");
    }
    Group read = Group.readAsWritten(file, null);
    if (!hasReadGroup) {
      hasReadGroup = true;
      MachineListFiles.ignoredEdits(read).forEach(line -> err().println("warning: " + line));
    }
    return read;
  }

  interface Action {
    int act(AdminClient client) throws AdminException, InterruptedException;
  }

  interface KeyAction {
    int act(KeyValueClient client) throws StoreClient.NoAnswerException, InterruptedException;
  }

  /** Runs an action of the key-value store, on either log. */
  int askForKey(KeyAction action) {
    Group file = group();
    String service = file.service().orElse("store");
    if (!service.equals("store")) {
      throw new BadInputException(
          "put, get, list, cas and delete need the key-value store, but "
              + group
              + " has 'service: "
              + service
              + "'");
    }
    return Procedures.of(file).askForKey(this, action);
  }

  ByzantineStoreClient signedStore(Group file) {
    return ByzantineStoreClient.of(file, number, timeout());
  }

  /** The group after all replacements of replicas that are known here or to the replicas. */
  Group newest() {
    Group file = group();
    try {
      return Procedures.of(file).newest();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // ends the next wait of the command
      return file;
    }
  }

  /** Runs an action that believes a single replica. */
  private int ask(Action action) {
    Group file = group();
    Procedures.of(file).checkChangeByOneReplica();
    return ask(file, action);
  }

  int ask(Group file, Action action) {
    AdminClient client = admin(file);
    return following(file, client, () -> action.act(client));
  }

  AdminClient admin(Group file) {
    return AdminClient.of(file, file.admins(), first(file), timeout());
  }

  /** Notes changed machines for the next command. A failure of that leaves the exit code alone. */
  int following(Group file, AdminClient client, Question question) {
    int code = answered(question);
    var _ =
        answered(() -> {
          try {
            Group newest = new MachineClient(file, client).group();
            if (!newest.equals(file)) {
              MachineFiles.save(newest);
            }
          } catch (BadInputException | GroupException e) {
            err().println("warning: " + e.getMessage());
          }
          return code;
        });
    return code;
  }

  PrintWriter err() {
    return spec.commandLine().getErr();
  }

  /** The place for lines that come before the result. */
  PrintWriter notes() {
    return json ? err() : out();
  }

  /** The replica to ask first. */
  int first(Group file) {
    if (byzantine && !file.toleratesLies()) {
      throw new BadInputException("--byzantine: " + group + " has no section 'byzantine'");
    }
    return file.number("--replica", replica, file.replicas().size());
  }

  Duration timeout() {
    if (patience < 1) {
      throw new BadInputException(
          "--patience (the timeout in seconds) must be at least 1, not " + patience);
    }
    return Duration.ofSeconds(patience);
  }

  interface Question {
    int ask() throws StoreClient.NoAnswerException, AdminException, InterruptedException;
  }

  int answered(Question question) {
    try {
      return question.ask();
    } catch (StoreClient.NoAnswerException | AdminException e) {
      return fail(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return ExitCode.FAILS;
    }
  }

  /** Prints why an action has failed, and returns the exit code. */
  private int fail(@Nullable String why) {
    err().println("remora client: " + why);
    return ExitCode.FAILS;
  }

  PrintWriter out() {
    return spec.commandLine().getOut();
  }

  boolean printsJson() {
    return json;
  }

  void print(JsonText.Fields fields) {
    out().println(JsonText.object(fields));
  }

  /** Prints an object with {@code --json}, and else a text. */
  int print(JsonText.Fields fields, String text) {
    out().println(json ? JsonText.object(fields) : text);
    return ExitCode.HOLDS;
  }

  private int changed(StoreClient.Changed changed) {
    if (json) {
      print(object -> {
        object.writeBooleanProperty("done", changed.done());
        object.writeStringProperty("before", changed.before());
      });
    } else if (!changed.done()) {
      out()
          .println(
              changed.before().isEmpty()
                  ? "not changed: the key is missing or its value is empty, but another value was"
                      + " expected"
                  : "not changed: the key does not have the expected value;"
                      + " its value is "
                      + changed.before());
    }
    return changed.done() ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  @Command(
      name = "put",
      description = "Sets the value of a key.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml put colour red"})
  int put(
      @Parameters(paramLabel = "KEY") String key, @Parameters(paramLabel = "VALUE") String value) {
    return askForKey(client -> changed(client.set(key, value)));
  }

  @Command(
      name = "get",
      description = "Prints the value of a key.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml get colour"})
  int get(@Parameters(paramLabel = "KEY") String key) {
    return askForKey(client -> {
      Optional<String> found = client.get(key);
      if (json) {
        print(object -> object.writeStringProperty("value", found.orElse(null)));
      } else {
        found.ifPresentOrElse(
            out()::println, () -> err().println("remora client: no value for " + key));
      }
      return found.isPresent() ? ExitCode.HOLDS : ExitCode.FAILS;
    });
  }

  @Command(
      name = "delete",
      description = "Deletes a key, or all keys with a prefix.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml delete colour"})
  int delete(
      @Parameters(paramLabel = "KEY") String key,
      @Option(
              names = "--prefix",
              description =
                  "Deletes all keys that begin with KEY, page by page. If it fails, run it again.")
          boolean isPrefix) {
    if (isPrefix && key.isEmpty()) {
      throw new BadInputException("the prefix is empty, which would delete all keys");
    }
    return askForKey(
        client -> isPrefix ? deleted(client.deletePrefix(key)) : changed(client.set(key, null)));
  }

  private int deleted(long keys) {
    return print(object -> object.writeNumberProperty("deleted", keys), "keys deleted: " + keys);
  }

  @Command(
      name = "cas",
      description = "Sets a key only if its current value is the expected one (compare-and-set).",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml cas colour red blue"})
  int cas(
      @Parameters(paramLabel = "KEY") String key,
      @Parameters(
              paramLabel = "EXPECTED",
              description =
                  "The expected value. Pass an empty string to expect that the key does not"
                      + " exist.")
          String expected,
      @Parameters(paramLabel = "VALUE") String value) {
    @Nullable String had = expected.isEmpty() ? null : expected;
    return askForKey(client -> changed(client.setIf(key, had, value)));
  }

  @Command(
      name = "hand-over",
      description =
          "Ends a Byzantine group for good, and writes its final state to a file. A"
              + " new group starts from that file."
              + " Needs the key of the administrator. If it fails, run it again.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml hand-over next.yaml"})
  int handOver(
      @Parameters(
              paramLabel = "NEXT.yaml",
              description =
                  "The group file of the new group, which continues from this group's final state.")
          Path next) {
    Group file = newest();
    HandOver handOver = HandOver.of(file, next);
    try (SignedClient client =
        SignedClient.of(file, handOver.from().log().administrator(), timeout())) {
      return answered(() -> {
        Path state = handOver.run(file, client, timeout());
        return print(
            object -> object.writeStringProperty("state", state.toString()),
            "This group has permanently stopped accepting commands, and its final state"
                + " is saved. Copy the file "
                + state
                + " to each replica of the successor group "
                + next
                + ", and start that group");
      });
    }
  }

  @Command(
      name = "members",
      description =
          "Adds or removes a member: add-replica, remove-replica, add-memory, remove-memory.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml members add-replica 4"})
  int members(
      @Parameters(paramLabel = "CHANGE") String change,
      @Parameters(paramLabel = "NUMBER") int number) {
    Group file = group();
    switch (change) {
      case "add-replica", "remove-replica" -> file.number("NUMBER", number, file.replicas().size());
      case "add-memory", "remove-memory" -> file.number("NUMBER", number, file.memories().size());
      default ->
          throw new BadInputException(
              "unknown change "
                  + change
                  + "; known: add-replica, remove-replica, add-memory, remove-memory");
    }
    return ask(client -> told(client.change(change, number)));
  }

  @Command(
      name = "lead",
      description = "Hands the lead over to a replica, once that has caught up.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml lead 2"})
  int lead(@Parameters(paramLabel = "REPLICA") int next) {
    return change(machines -> machines.lead(next));
  }

  @Command(
      name = "upgrade",
      description =
          "Switches a typed service to the version that its members' programs have. With 'hold-upgrades: true' the switch waits for this. Afterwards no member can go back.",
      footer = {"", "Examples:", "  remora client --group jobs/group.yaml upgrade 2"})
  int upgrade(
      @Parameters(paramLabel = "VERSION") int version,
      @Option(
              names = "--without",
              split = ",",
              paramLabel = "N",
              description = "Replicas that are dead or lie. The switch does not wait for them.")
          int @Nullable [] without) {
    return change(machines -> machines.upgrade(version, without == null ? new int[0] : without));
  }

  @Command(
      name = "reset-time",
      description =
          "Sets the agreed time of a typed service back to the members' clocks, after those were ahead. Each timer keeps the time that it has left.",
      footer = {"", "Examples:", "  remora client --group jobs/group.yaml reset-time"})
  int resetTime() {
    return change(MachineClient::resetTime);
  }

  private interface Change {
    boolean make(MachineClient machines) throws AdminException, InterruptedException;
  }

  private int change(Change change) {
    Group file = newest();
    return ask(file, client -> told(change.make(new MachineClient(file, client))));
  }

  private int told(boolean changed) {
    return print(
        object -> object.writeBooleanProperty("changed", changed),
        changed ? "changed" : "no change");
  }

  @Command(
      name = "resize",
      description =
          "Changes limits of the running log: how many entries a memory keeps, how many may be"
              + " undecided at once, and how large an entry may be. Leave the group file"
              + " unchanged: it must keep the log's original settings. A replica stops if its"
              + " group file has other settings.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml resize --ring 4096"})
  int resize(
      @Option(
              names = "--ring",
              paramLabel = "N",
              description = "The number of log entries that each memory keeps in its ring buffer.")
          @Nullable Integer ring,
      @Option(
              names = "--window",
              paramLabel = "N",
              description =
                  "The largest number of log entries in flight (proposed but not yet"
                      + " decided).")
          @Nullable Integer window,
      @Option(
              names = "--entry-bytes",
              paramLabel = "N",
              description = "The largest size of a log entry, in bytes.")
          @Nullable Integer entryBytes) {
    Map<String, Integer> settings = new LinkedHashMap<>();
    Optional.ofNullable(ring).ifPresent(value -> settings.put("ring", value));
    Optional.ofNullable(window).ifPresent(value -> settings.put("window", value));
    Optional.ofNullable(entryBytes).ifPresent(value -> settings.put("entry-bytes", value));
    if (settings.isEmpty()) {
      throw new BadInputException("resize needs --ring, --window or --entry-bytes");
    }
    return ask(client -> told(client.resize(settings)));
  }

  @Command(
      name = "accept-loss",
      description = {
        "Resumes a log that is blocked because at least half of the memories have lost their"
            + " contents, or because no member has entries that they have overwritten. Prints"
            + " what the replicas still have, and what could be missing. Changes nothing without"
            + " --yes.",
        "Exits with 1 if too few memories are reachable, or if data was lost and the loss has not"
            + " been accepted with --yes."
      },
      footer = {"", "Examples:", "  remora client --group demo/group.yaml accept-loss"})
  int acceptLoss(
      @Option(
              names = "--yes",
              description =
                  "Resumes the log from the newest state that a replica still has. Acknowledged"
                      + " changes may be lost.")
          boolean yes) {
    int count = group().replicas().size();
    return ask(client -> {
      Optional<LossReport> report = loss(client, count);
      return report.isEmpty() ? fail("no replica answers") : acceptLoss(client, report.get(), yes);
    });
  }

  /** The report of the replica that knows most. One that has just restarted may know nothing. */
  private static Optional<LossReport> loss(AdminClient client, int replicas)
      throws AdminException, InterruptedException {
    List<LossReport> reports = new ArrayList<>();
    for (int each = 1; each <= replicas; each++) {
      client.loss(each).map(LossJson::parse).ifPresent(reports::add);
    }
    if (reports.stream().anyMatch(report -> report.loss() != LossReport.Loss.UNREACHABLE)) {
      // The others reach too few memories, but this replica can lead.
      reports.removeIf(report -> report.loss() == LossReport.Loss.UNREACHABLE);
    }
    return reports.stream()
        .max(Comparator.comparing(LossReport::loss).thenComparingLong(LossReport::newest));
  }

  private int acceptLoss(AdminClient client, LossReport report, boolean yes)
      throws InterruptedException {
    boolean waits =
        report.loss() == LossReport.Loss.UNREACHABLE
            || (report.loss() == LossReport.Loss.ENTRIES
                && !(report.silentReplicas().isEmpty() && report.silentMemories().isEmpty()));
    boolean lost = !waits && report.loss() != LossReport.Loss.NONE;
    if (!json) {
      out().print(LossText.of(report));
      out().flush(); // before anything is given up
    }
    List<Integer> silent = yes && lost ? client.acceptLoss(report.newest()) : List.of();
    boolean accepted = yes && lost && silent.isEmpty();
    if (json) {
      print(object -> {
        object.writeBooleanProperty("accepted", accepted);
        object.writeNumberProperty("entry", report.newest());
        object.writeNumberProperty("from", report.source());
        LossJson.write(report, object);
        LossJson.write("noAnswer", silent, object);
      });
    } else if (accepted) {
      out().println("Accepted.");
    } else if (!silent.isEmpty()) {
      err().println("remora client: no answer from replicas " + silent + "; repeat the command");
    } else {
      out()
          .println(
              "Nothing was changed."
                  + (lost ? " To accept the possible loss and continue, add --yes." : ""));
    }
    return accepted || !(lost || waits) ? ExitCode.HOLDS : ExitCode.FAILS;
  }

  @Command(
      name = "token",
      description =
          "Prints the token for HTTP clients, which send it as Authorization: Bearer TOKEN. Typed"
              + " clients read it from the file client.token.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml token"})
  int token() {
    String token = Access.ofClient(group()).token().orElse(null);
    if (token == null) {
      throw new BadInputException(
          "there is no token to print, because this group uses certificates: HTTP clients"
              + " authenticate with client.crt and client.key, or with client.p12");
    }
    return print(object -> object.writeStringProperty("token", token), token);
  }

  @Command(
      name = "status",
      description = "Prints the status of every replica, a JSON object each.",
      footer = {"", "Examples:", "  remora client --group demo/group.yaml status --wait-ready"})
  int status(
      @Option(
              names = "--wait-ready",
              description = {
                "Waits until all members are running and have caught up, so that a rolling"
                    + " restart may go on. Exits with 1 if that takes longer than the timeout"
                    + " (--patience)."
              })
          boolean waitReady) {
    Group file = newest();
    return ask(
        file,
        client -> {
          if (waitReady) {
            GroupStatus.awaitReady(client, file);
          }
          GroupStatus status = GroupStatus.of(client, file);
          if (json) {
            print(status::write);
          } else {
            status.lines().forEach(out()::println);
          }
          return status.lack().map(this::fail).orElse(ExitCode.HOLDS);
        });
  }
}
