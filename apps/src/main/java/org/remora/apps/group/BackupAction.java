package org.remora.apps.group;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.admin.AdminClient;
import org.remora.admin.AdminException;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.JsonArrays;
import org.remora.apps.common.OrderingLoader;
import org.remora.apps.common.OutputFile;
import org.remora.apps.common.Terminal;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.GroupException;
import org.remora.group.OfflineBackup;
import org.remora.group.config.Credentials;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.socket.ClientIdentity;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.StoreBackup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/** The action {@code backup} of {@code remora client}. */
@Command(
    name = "backup",
    description =
        "Writes a consistent snapshot of the service's whole state to a file. The action 'restore'"
            + " fills a new group from it.",
    footer = {"", "Examples:", "  remora client --group demo/group.yaml backup monday.backup"})
final class BackupAction implements Callable<Integer> {
  @ParentCommand private ClientCommand parent;

  @Parameters(paramLabel = "FILE")
  private Path file = Path.of("");

  @Option(names = "--force", description = "Overwrites FILE if it exists.")
  private boolean force;

  @Option(
      names = "--from-stores",
      arity = "0..*",
      paramLabel = "DIR",
      description =
          "Reads the stores of stopped replicas, by default those that the group file names. One is"
              + " enough. In a Byzantine group the backup has the entries that f+1 of them share.")
  private @Nullable List<Path> stores;

  @Option(
      names = "--from-survivor",
      description =
          "For a group without a majority: copies the state of the running replica that has most."
              + " Later changes may be missing.")
  private boolean fromSurvivor;

  /** The report on the stores; null for a backup of a running group. */
  private @Nullable OfflineBackup offline;

  private interface Source {
    void copyTo(Path unfinished) throws IOException, AdminException, InterruptedException;
  }

  @Override
  public Integer call() {
    Procedures.of(parent.group()).checkBackup(stores != null, fromSurvivor);
    if (fromSurvivor && stores != null) {
      throw new BadInputException("give either --from-survivor or --from-stores");
    }
    Path target = new OutputFile("FILE", file).path();
    refuseToReplace(target);
    Group group = stores == null ? parent.newest() : parent.group();
    List<Path> named = stores;
    return named == null
        ? parent.ask(group, client -> backup(to -> download(group, client, to), target))
        : parent.answered(() -> backup(to -> rebuild(group, named, to), target));
  }

  private void download(Group group, AdminClient client, Path to)
      throws IOException, AdminException, InterruptedException {
    PrintWriter err = parent.err();
    LongConsumer progress = bytes -> Terminal.progress(err, "%,d MB", bytes / 1_000_000);
    try {
      if (fromSurvivor) {
        client.backupOfSurvivor(to, progress);
      } else {
        client.backup(to, progress);
      }
    } catch (AdminException e) {
      if (Credentials.of(group).clientRole() != ClientIdentity.Role.ADMINISTRATOR) {
        throw e; // Nothing is lost.
      }
      throw new AdminException(
          e.getMessage()
              + GroupStatus.closedPorts(group)
              + Procedures.of(group).otherBackups(fromSurvivor));
    }
    Terminal.clear(err);
  }

  private void rebuild(Group group, List<Path> named, Path to) throws IOException {
    if (OrderingLimits.appliesTo(group)) {
      offline = OrderingLoader.load().backUp(group, named, to);
      return;
    }
    StateMachine machine;
    if (isStore()) {
      machine = StoreService.machineOf(group);
    } else if (group.service().orElse("").equals("coordination")) {
      machine = LearnerFile.state(group);
    } else {
      throw new BadInputException(
          "--from-stores needs 'service: store' or 'service: coordination' in the group file."
              + " For another service, call OfflineBackup.write with its state machine");
    }
    try (OutputStream out = Files.newOutputStream(to)) {
      offline = OfflineBackup.write(group, machine, named, out);
    } catch (GroupException e) {
      throw isStore()
          ? new BadInputException(
              e.getMessage()
                  + ". These must be stores of the key-value store: for a program of your own, call OfflineBackup.write")
          : e;
    }
    // The store skips the commands of another program, so its state would be empty. Such a
    // program has stores without an admin port too.
    if (isStore() && KeyValueStore.Summary.decode(machine.query(Value.BOTTOM)).isNew()) {
      throw new BadInputException(
          "--from-stores: the stores have no command of the key-value store. For a program of your own, call OfflineBackup.write with its state machine");
    }
  }

  private void refuseToReplace(Path target) {
    if (Files.exists(target) && !force) {
      throw new BadInputException(target + " exists; --force replaces it");
    }
  }

  /**
   * Writes a temporary file next to the target, checks it and renames it. So there is a complete
   * backup or none.
   */
  private int backup(Source source, Path target) throws AdminException, InterruptedException {
    try {
      Path unfinished =
          Files.createTempFile(
              target.toAbsolutePath().getParent(), target.getFileName() + ".", ".part");
      unfinished.toFile().deleteOnExit(); // also if a signal ends the command
      try {
        source.copyTo(unfinished);
        return finish(unfinished, target);
      } finally {
        Files.deleteIfExists(unfinished);
      }
    } catch (IOException e) {
      throw OutputFile.notWritable("FILE", file, OutputFile.reason(e));
    }
  }

  private int finish(Path unfinished, Path target) throws IOException, AdminException {
    StateFile backup;
    Optional<Long> keys;
    try {
      backup = StateFile.open(unfinished);
      keys = check(backup);
    } catch (IOException e) {
      throw new AdminException(
          (offline == null ? "the replica sent" : "the stores gave")
              + " an unusable backup: "
              + e.getMessage());
    }
    refuseToReplace(target); // it may have been created meanwhile
    backup.moveTo(target);
    OfflineBackup report = offline;
    List<String> lines = new ArrayList<>(report == null ? List.of() : report.notes());
    lines.add(
        0,
        "%s holds %s (%,d bytes), and includes all changes up to log entry %,d"
            .formatted(
                target,
                keys.map("%,d keys"::formatted).orElse("the whole state"),
                backup.bytes(),
                backup.number()));
    if (fromSurvivor) {
      lines.add("Later entries may have existed, so answered commands may be missing.");
    }
    boolean mayLackLater =
        fromSurvivor || (report != null && Procedures.of(parent.group()).mayLackLater(report));
    return parent.print(
        object -> {
          object.writeStringProperty("file", target.toString());
          object.writeStringProperty("log", backup.log());
          object.writeNumberProperty("entry", backup.number());
          if (keys.isPresent()) {
            object.writeNumberProperty("keys", keys.get());
          }
          object.writeNumberProperty("bytes", backup.bytes());
          object.writeBooleanProperty("mayLackLater", mayLackLater);
          if (report != null) {
            object.writeBooleanProperty("hasMore", report.hasMore());
            object.writeNumberProperty("unread", report.unread());
            JsonArrays.strings(object, "notes", report.notes());
          }
        },
        String.join(System.lineSeparator(), lines));
  }

  /** Reads the whole backup. Returns the number of its keys if the group runs the store. */
  private Optional<Long> check(StateFile backup) throws IOException {
    if (isStore()) {
      try {
        return Optional.of(StoreBackup.open(backup.path()).check().keys());
      } catch (IOException notOfStore) {
        // An incomplete store must not pass for another program, and replace a good backup.
        if (!mayBeOwnProgram(parent.group())
            || !(notOfStore.getCause() instanceof MalformedValueException)) {
          throw notOfStore;
        }
      }
    }
    backup.check();
    return Optional.empty();
  }

  private boolean isStore() {
    return isStore(parent.group());
  }

  /** Whether the group may run a program of its user, although its file names the store. */
  static boolean mayBeOwnProgram(Group group) {
    return isStore(group) && group.opensAdmin();
  }

  static boolean isStore(Group group) {
    // Without 'service', only the store has its admin port at the address for clients.
    return group.service().map("store"::equals).orElse(group.admin(1).equals(group.clients(1)));
  }
}
