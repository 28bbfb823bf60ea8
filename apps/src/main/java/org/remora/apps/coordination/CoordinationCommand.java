package org.remora.apps.coordination;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Backup;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.apps.common.JsonText;
import org.remora.apps.common.Version;
import org.remora.apps.group.Converters;
import org.remora.apps.group.ReplicaProcess;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.Export;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.Migration;
import org.remora.crash.log.Backups;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MemorySettings;
import org.remora.group.config.SettingSource;
import org.remora.socket.Durability;
import org.remora.store.StoreClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code remora coordination} command: a coordination service for clients of ZooKeeper. */
@Command(
    name = "coordination",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = "Serves clients of ZooKeeper until it is stopped.",
    sortOptions = false,
    sortSynopsis = false,
    usageHelpWidth = 100,
    footer = {
      "",
      "Without --group, this process is the whole service. With --group, it is one server of",
      "several: start one for each replica in the group file.",
      "Runs until it receives a termination signal. With --until-input-ends, it also stops when"
          + " standard input ends.",
      "Exit code: 0 after a requested stop, 1 if it failed, 2 for bad usage or bad input.",
      "",
      "Examples:",
      "  remora coordination",
      "  remora coordination --group group.yaml --number 1 --with-memory"
    })
public final class CoordinationCommand implements Callable<Integer> {
  private static final String NO_STORE = "none";
  private static final int PORT = 2181;
  private static final Duration CAPTURE_MAX = Duration.ofMinutes(5);

  @Spec private CommandSpec spec;

  @Option(
      names = "--clients",
      paramLabel = "PORT",
      description =
          "The address for clients: PORT for clients on this machine only, or tcp:HOST:PORT; 2181"
              + " by default. With --group, set it in the group file.",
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
              + " group file.",
      converter = Converters.ToPolicy.class)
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
      names = "--with-memory",
      description =
          "Also hosts the memory that has this replica's number, so you need not start 'remora"
              + " memory' for it.")
  private boolean withMemory;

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
      names = "--until-input-ends",
      description =
          "Stops the server when standard input ends, so that the server does not outlive its"
              + " parent process.")
  private boolean untilInputEnds;

  @Option(
      names = "--json",
      description =
          "Once the server listens, prints its replica number and addresses as one JSON object."
              + " With --explain, prints the report as JSON.")
  private boolean json;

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
      check();
      Path export = data.export();
      return export == null ? serve(config) : export(new Export(export));
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private void check() {
    if (group == null && (number != null || withMemory)) {
      throw new BadInputException("--number and --with-memory need --group");
    }
    if (group != null && (clients != null || store != null || fsync != null)) {
      throw new BadInputException(
          "--clients, --store and --fsync cannot be combined with --group: set them in the group"
              + " file");
    }
    data.check(group != null);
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
    ReplicaProcess.say(spec.commandLine().getOut(), line);
  }

  private void say(String line) {
    ReplicaProcess.say(spec.commandLine().getErr(), line);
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
    return LocalCoordination.listen(address, directory(), policy, settings);
  }

  private MemberStarter member(Path path) {
    if (number == null) {
      throw new BadInputException("--number is needed");
    }
    GroupFile file = GroupFile.read(path);
    file.requireService("coordination");
    file.requireCrashFaults();
    int self = file.number("--number", number, file.replicas().size());
    if (withMemory) {
      file.number(
          "with --with-memory, --number also selects the memory to host; that number",
          self,
          file.memories().size());
    }
    MemberStarter starter = file.member(self).withMemory(withMemory);
    return data.backup() == null ? starter : starter.forRestore();
  }

  private CoordinationService listen(CoordinationSettings settings) throws IOException {
    InetSocketAddress ofConfig = options.find("admin", InetSocketAddress.class, GroupFile::door);
    if (group != null) {
      return CoordinationService.listen(member(group), withMemory, settings, admin, ofConfig);
    }
    InetSocketAddress address =
        options.value(
            "clients", InetSocketAddress.class, GroupFile::door, GroupFile.door("" + PORT));
    return CoordinationService.of(
        alone(address, settings), admin == null ? ofConfig : admin, directory());
  }

  private int serve(@Nullable ZooConfig config) throws IOException {
    CoordinationSettings settings = options.settings();
    Migration migration = data.migration(config, group != null, this::say);
    try (Ending ending = new Ending(spec);
        CoordinationService service = listen(settings)) {
      InetSocketAddress port = service.adminAddress();
      if (port != null) {
        say("/health, /metrics and /commands at http://" + StoreClient.authority(port));
      }
      if (data.awaits()) {
        // This wait may never end, so it must not keep the command from stopping.
        ending.await(untilInputEnds);
        if (!serveUnlessStopped(service, migration, ending)) {
          return ExitCode.HOLDS;
        }
      } else {
        service.server().serve(migration);
        ending.await(untilInputEnds);
      }
      if (migration != null) {
        say(migration.outcome());
      }
      print(started(service));
      while (!ending.isTold()) {
        Optional<String> failure = service.member().failure();
        if (failure.isPresent()) {
          String name = group == null ? "the service" : "replica " + number;
          say(name + " has stopped: " + failure.get());
          return ExitCode.FAILS;
        }
      }
      return ExitCode.HOLDS;
    }
  }

  /** Returns false if the command must stop first. Closing the service then ends the wait. */
  private static boolean serveUnlessStopped(
      CoordinationService service, @Nullable Migration migration, Ending ending)
      throws IOException {
    FutureTask<Boolean> serving =
        new FutureTask<>(
            () -> {
              service.server().serve(migration);
              return true;
            });
    new Thread(serving, "remora-await-import").start();
    try {
      while (!serving.isDone()) {
        if (ending.isTold()) {
          return false;
        }
      }
      return serving.get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause() instanceof IOException why ? why.getMessage() : "" + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private String started(CoordinationService service) {
    Member member = service.member();
    InetSocketAddress port = service.adminAddress();
    if (json) {
      return JsonText.object(
          object -> {
            object.writeNumberField("replica", member.number());
            object.writeStringField("clients", StoreClient.authority(service.address()));
            if (port != null) {
              object.writeStringField("admin", StoreClient.authority(port));
            }
          });
    }
    if (member.group() instanceof GroupFile file && group != null) {
      return new ReplicaProcess(spec, file, member.number()).listens(service.address());
    }
    Path directory = directory();
    return "coordination service at "
        + StoreClient.authority(service.address())
        + (directory == null ? "" : ", state in " + directory.toAbsolutePath());
  }

  private int export(Export export) throws IOException {
    CoordinationState copy = new CoordinationState();
    Path backup = data.backup();
    if (backup != null) {
      Backup.read(backup, copy);
    } else if (group != null) {
      try (Member member = member(group).start(new CoordinationState())) {
        capture(member, copy);
      }
      say("changes that other servers accept from now on are not in the export");
    } else {
      Path directory = directory();
      if (directory == null || !Files.isDirectory(directory.resolve("replica"))) {
        throw new BadInputException("there is nothing to export: name the data with --store DIR");
      }
      try (LocalCoordination service = alone(GroupFile.door("0"), CoordinationSettings.DEFAULT)) {
        capture(service.member(), copy);
      }
    }
    List<String> lines = export.write(copy);
    if (json) {
      print(
          JsonText.object(
              object -> {
                object.writeFieldName("exported");
                object.writeArray(lines.toArray(String[]::new), 0, lines.size());
              }));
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
          "nothing was exported; a majority of the memories must be running: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("nothing was exported: interrupted", e);
    }
  }
}
