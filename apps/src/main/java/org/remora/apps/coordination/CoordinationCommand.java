package org.remora.apps.coordination;

import static org.remora.apps.common.BadInputException.refuseIf;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Backup;
import org.remora.admin.ServiceHost;
import org.remora.admin.text.JsonText;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.Subcommand;
import org.remora.apps.group.Hosting;
import org.remora.apps.group.LearnerFile;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.migrate.Export;
import org.remora.coordination.migrate.Migration;
import org.remora.crash.log.Backups;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.InputFile;
import org.remora.group.config.LimitSetting;
import org.remora.group.config.ListenAddress;
import org.remora.group.config.MemorySettings;
import org.remora.group.config.SettingSource;
import org.remora.memory.files.DurableFiles;
import org.remora.socket.Durability;
import org.remora.store.StoreClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code remora coordination} command: a coordination service for clients of ZooKeeper. */
@Command(
    name = "coordination",
    description = "Serves clients of ZooKeeper until it is stopped.",
    footer = {
      "",
      "Without --group, this process is the whole service. With --group, it is one server of",
      "several: start one for each replica in the group file. In a Byzantine group, clients connect",
      "to a learner on their own machine, which trusts no single replica.",
      "Runs until it receives a termination signal. With --until-input-ends, it also stops when"
          + " standard input ends.",
      "Exit code: 0 after a requested stop, 1 if it failed, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora coordination",
      "  remora coordination --group group.yaml --number 1 --with-memory",
      "  remora coordination --group group.yaml --learner app",
      "  remora coordination --group group.yaml --number 3 --liar lies-to-clients,moves-time"
    })
public final class CoordinationCommand extends Subcommand {
  private static final String NO_STORE = "none";
  private static final int PORT = 2181;
  private static final Duration CAPTURE_MAX = Duration.ofMinutes(5);

  @Option(
      names = "--clients",
      paramLabel = "PORT",
      description =
          "The address for clients: PORT for clients on this machine only, or tcp:HOST:PORT; 2181"
              + " by default. With --number, set it in the group file.",
      converter = CoordinationOptions.DoorConverter.class)
  private @Nullable InetSocketAddress clients;

  @Option(
      names = "--store",
      paramLabel = "DIR",
      description =
          "The data directory (default: ./coordination.store), or 'none' to keep no data on disk."
              + " With --group, set it in the group file.")
  private @Nullable String store;

  @Option(
      names = "--fsync",
      paramLabel = "POLICY",
      description =
          "When to sync writes to the disk: none (left to the operating system), interval (every"
              + " 10 ms) or each (before every answer; the default). With --group, set it in the"
              + " group file.")
  private Durability.@Nullable Policy fsync;

  @Option(
      names = "--group",
      paramLabel = "FILE.yaml",
      description = "The group file, with all members and their addresses.")
  private @Nullable Path group;

  @Option(
      names = "--number",
      paramLabel = "P",
      description = "The number of this replica in the group file, from 1.")
  private @Nullable Integer number;

  @Option(
      names = "--learner",
      paramLabel = "NAME",
      description =
          "In place of --number: runs the learner of a Byzantine group that learners/NAME.yaml"
              + " describes, beside the group file.")
  private @Nullable String learner;

  @Option(
      names = "--liar",
      paramLabel = "NAME",
      split = ",",
      description =
          "Makes this replica lie, to test a Byzantine group: one behaviour of the log, such as"
              + " 'twins', and any forgeries of the service, such as 'expires-sessions' or"
              + " 'forges-everything'. The replica counts as one of the f faulty ones.")
  private List<String> liars = new ArrayList<>();

  @Mixin private Hosting hosting;

  @Option(
      names = "--admin",
      paramLabel = "PORT",
      description =
          "The admin port: /health, /metrics, /commands, and what 'remora client' needs. Give"
              + " PORT to accept only"
              + " connections from this machine, or give tcp:HOST:PORT.",
      converter = CoordinationOptions.DoorConverter.class)
  private @Nullable InetSocketAddress admin;

  @Mixin private DataOptions data;

  @Mixin private CoordinationOptions options;

  @Option(
      names = "--explain",
      description =
          "Reports how Remora handles each setting in --config, and exits without serving.")
  private boolean explain;

  @Option(
      names = "--json",
      description =
          "Once the server listens, prints its replica number and addresses as one JSON object."
              + " With --explain, prints the report as JSON.")
  private boolean json;

  private boolean hasNamedAdminPort;

  CoordinationCommand() {}

  @Override
  public Integer call() {
    SettingSource.Options own =
        new SettingSource.Options()
            .with("clients", clients)
            .with("store", store)
            .with("fsync", fsync);
    ZooConfig config = options.load(own, group != null);
    try {
      if (explain) {
        return explain(config);
      }
      if (config != null) {
        config.answers().forEach(answer -> say(String.valueOf(answer)));
        config.require();
      }
      data.config = config;
      check();
      Path export = data.export();
      if (export != null) {
        return export(new Export(export));
      }
      if (group != null
          && number != null
          && liars.isEmpty()
          && hosting.isOnlyMemory(file(group), number)) {
        return hosting.runMemory(spec, file(group), number, json);
      }
      return serve();
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private void check() {
    refuseIf(
        group == null && (number != null || hosting.withMemory()),
        "--number and --with-memory need --group");
    refuseIf(group == null && hosting.hasTransport(), "--transport needs --group");
    refuseIf(
        group == null && (learner != null || !liars.isEmpty()),
        "--learner and --liar need --group");
    refuseIf(
        learner != null && (number != null || hosting.withMemory() || !liars.isEmpty()),
        "--learner cannot be combined with --number, --with-memory and --liar: a learner is no"
            + " replica");
    refuseIf(
        learner != null && (store != null || fsync != null),
        "--learner cannot be combined with --store and --fsync: a learner keeps nothing on disk");
    refuseIf(
        group != null && learner == null && (clients != null || store != null || fsync != null),
        "--clients, --store and --fsync cannot be combined with --group: set them in the group"
            + " file");
    data.check(group != null);
    boolean exportsBackup = data.export() != null && data.backup() != null;
    if (group != null && learner == null && !exportsBackup) {
      if (number == null) {
        throw new BadInputException("--number is needed, or --learner in a Byzantine group");
      }
      if (file(group).toleratesLies()) {
        data.restrictToLearners();
      } else if (!liars.isEmpty()) {
        throw new BadInputException("--liar: " + group + " has no section 'byzantine'");
      }
    }
  }

  private int explain(@Nullable ZooConfig config) throws IOException {
    if (config == null) {
      throw new BadInputException("--explain needs --config");
    }
    Path files = config.data();
    Path log = config.log();
    String last =
        files != null && log != null && Migration.hasFiles(files, log)
            ? "0x" + Long.toHexString(Migration.lastTransaction(files, log))
            : null;
    if (json) {
      print(config.toJson(last));
    } else {
      config.answers().forEach(answer -> print(String.valueOf(answer)));
      if (last != null) {
        print("ZooKeeper's files end at transaction " + last);
      }
    }
    config.requireSupported();
    return ExitCode.HOLDS;
  }

  private void print(String line) {
    Hosting.say(out(), line);
  }

  private void say(String line) {
    Hosting.say(err(), line);
  }

  /** The directory of a single server; null for none. */
  private @Nullable Path directory() {
    return NO_STORE.equals(store)
        ? null
        : options.value("store", Path::of, Path.of("coordination.store"));
  }

  private LocalCoordination alone(InetSocketAddress address, CoordinationSettings settings)
      throws IOException {
    Durability.Policy policy =
        options.value(
            "fsync", Durability.Policy.class, MemorySettings::policy, Durability.Policy.EACH);
    return LocalCoordination.listen(
        address, directory(), policy, settings, stateLimit(directory()));
  }

  /**
   * The limit in the file {@code state-limit}, which a new directory gets. Directories of release
   * 0.4 and earlier lack it and get no limit: only the operator knows whether their state fits.
   */
  private static String stateLimit(@Nullable Path directory) throws IOException {
    if (directory == null) {
      return "auto";
    }
    Path file = directory.resolve("state-limit");
    if (!Files.exists(file) && !Files.exists(directory.resolve("replica"))) {
      DurableFiles.createPrivateDirectories(directory);
      DurableFiles.replace(file, out -> out.write("auto\n".getBytes(StandardCharsets.UTF_8)));
    }
    String text = Files.exists(file) ? InputFile.read(file, 1024).strip() : "off";
    try {
      var _ = LimitSetting.parse(text);
      return text;
    } catch (IllegalArgumentException e) {
      throw new BadInputException(file + " " + e.getMessage());
    }
  }

  private Group file(Path path) {
    return hosting.read(path, "coordination");
  }

  private MemberStarter member(Path path) throws IOException {
    MemberStarter starter = hosting.member(file(path), Objects.requireNonNull(number));
    data.checkSource(file(path).storeOf(number));
    return data.backup() == null ? starter : starter.forRestore();
  }

  private static LearnerFile learnerIn(Group file, Path path, String name) {
    if (!file.toleratesLies()) {
      throw new BadInputException("--learner: " + path + " has no section 'byzantine'");
    }
    return LearnerFile.read(path, name);
  }

  /** Options take precedence over the group's or the learner's file, and that over a zoo.cfg. */
  private void configure(CoordinationService service) throws IOException {
    service.certificate = options.certificate;
    service.migration = data.migration(group != null, this::say);
    service.admin = admin;
    service.adminByDefault =
        options.find("admin", InetSocketAddress.class, ListenAddress::forClients);
    service.lies = Lies.parse(liars);
  }

  private ServiceHost start(CoordinationService service, CoordinationSettings settings)
      throws IOException {
    if (group == null) {
      configure(service);
      InetSocketAddress address =
          options.value(
              "clients",
              InetSocketAddress.class,
              ListenAddress::forClients,
              ListenAddress.forClients("" + PORT));
      Path directory = directory();
      data.checkSource(directory == null ? null : directory.resolve("replica"));
      return service.start(alone(address, settings), directory);
    }
    Group file = file(group);
    configure(service);
    if (learner == null) {
      MemberStarter member = member(group);
      return service.start(member, member.hostsMemory());
    }
    LearnerFile named = learnerIn(file, group, learner);
    return service.start(
        file,
        clients == null ? named : new LearnerFile(learner, named.client(), clients, named.admin()));
  }

  private int serve() throws IOException {
    CoordinationSettings settings = options.settings();
    CoordinationService service = new CoordinationService(settings, this::say);
    ServiceHost host = start(service, settings);
    // A wait for other members may never end, so it must not keep the command from stopping.
    boolean waits = data.awaits() || learner != null || host.member().isEmpty();
    return hosting.run(spec, host, () -> started(host, service), !waits);
  }

  /**
   * The line of a server; empty until it serves. The admin port is named earlier, once it is open.
   */
  private Optional<String> started(ServiceHost host, CoordinationService service) {
    Optional<Member> serving = host.member().filter(member -> host.isServing());
    Optional<String> port = host.adminAddress().map(StoreClient::authority);
    if (port.isPresent() && !hasNamedAdminPort) {
      hasNamedAdminPort = true;
      say("/health, /metrics and /commands at http://" + port.get());
    }
    return serving.map(member -> started(member, service.address(), port));
  }

  private String started(Member member, InetSocketAddress address, Optional<String> port) {
    String at = StoreClient.authority(address);
    if (json) {
      return JsonText.object(object -> {
        if (learner == null) {
          object.writeNumberProperty("replica", member.number());
        } else {
          object.writeStringProperty("learner", learner);
        }
        object.writeStringProperty("clients", at);
        if (port.isPresent()) {
          object.writeStringProperty("admin", port.get());
        }
      });
    } else if (group != null) {
      return learner == null
          ? Hosting.listens(member, address)
          : "learner " + learner + " accepts clients at " + at;
    }
    Path directory = directory();
    return "coordination service at "
        + at
        + (directory == null ? "" : ", state in " + directory.toAbsolutePath());
  }

  private int export(Export export) throws IOException {
    CoordinationState copy = new CoordinationState();
    Path backup = data.backup();
    if (backup != null) {
      Backup.read(backup, copy);
      say("the export has the data of " + backup + "; for those of the server, remove --restore");
    } else if (group != null) {
      Group file = file(group);
      try (Member member =
          learner == null
              ? member(group).start(new CoordinationState())
              : file.learner(learnerIn(file, group, learner).client())
                  .start(LearnerFile.state(file))) {
        capture(member, copy);
      }
      say("changes that other servers accept from now on are not in the export");
    } else {
      Path directory = directory();
      if (directory == null || !Files.isDirectory(directory.resolve("replica"))) {
        throw new BadInputException("there is nothing to export: name the data with --store DIR");
      }
      try (LocalCoordination service =
          alone(ListenAddress.forClients("0"), CoordinationSettings.DEFAULT)) {
        capture(service.member(), copy);
      }
    }
    List<String> lines = export.write(copy);
    if (json) {
      print(JsonText.object(object -> JsonArrays.strings(object, "exported", lines)));
    } else {
      lines.forEach(this::print);
    }
    return ExitCode.HOLDS;
  }

  /** Copies the state, with everything that any server has acknowledged. */
  private static void capture(Member member, CoordinationState copy) throws IOException {
    try {
      member.awaitReady(CAPTURE_MAX);
      Backups backups = member.log().feature(Backups.class).orElseThrow();
      copy.restore(backups.capture().get(CAPTURE_MAX.toSeconds(), TimeUnit.SECONDS).parts());
    } catch (ExecutionException | TimeoutException | ClosedReplicaException e) {
      throw new IOException(
          "nothing was exported; a quorum of the memories must be running: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("nothing was exported: interrupted", e);
    }
  }
}
