package org.remora.apps.group;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.BadValueException;
import org.remora.apps.common.JsonText;
import org.remora.apps.common.LiarConverter;
import org.remora.apps.common.Version;
import org.remora.byzantine.log.Liar;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaMetrics;
import org.remora.memory.Archive;
import org.remora.memory.Names;
import org.remora.memory.Node;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Endpoint;
import org.remora.store.StoreClient;
import org.remora.store.StoreServer;
import org.remora.store.backup.Restoration;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code remora replica} command: a replica of a key-value store on the replicated log. */
@Command(
    name = "replica",
    mixinStandardHelpOptions = true,
    versionProvider = Version.class,
    description = "Runs a replica of a key-value store until it is stopped.",
    sortOptions = false,
    sortSynopsis = false,
    usageHelpWidth = 100,
    footer = {
      "",
      "Runs until it receives a termination signal. With --until-input-ends, it also stops when"
          + " standard input ends. A leader hands over its leadership before it stops.",
      "Exit code: 0 after a requested stop, 1 if it failed, 2 for bad usage or bad input, such as a"
          + " --restore into a log that has data."
    })
public final class ReplicaCommand implements Callable<Integer> {
  @Spec private CommandSpec spec;

  @Option(
      names = "--group",
      required = true,
      paramLabel = "FILE.yaml",
      description = "The group file, with all members and their addresses.")
  private Path group = Path.of("group.yaml");

  @Option(
      names = "--number",
      required = true,
      paramLabel = "P",
      description = "The number of this replica in the group file, from 1.")
  private int number;

  @Option(
      names = "--faults",
      paramLabel = "KIND",
      description = {
        "The faults to tolerate: crash or byzantine. Must match the group file, which sets the"
            + " default."
      },
      converter = FaultsConverter.class)
  private @Nullable Faults faults;

  @Option(
      names = "--liar",
      paramLabel = "NAME",
      description =
          "Gives this replica the named Byzantine behaviour, such as 'equivocates' or"
              + " 'lies-to-clients', to test a Byzantine group. The replica counts as one of the f"
              + " faulty "
              + "ones.",
      converter = LiarConverter.class)
  private @Nullable Liar liar;

  @Option(
      names = "--transport",
      paramLabel = "NAME",
      description =
          "The transport between the members: tcp, unix or rdma; by default what the group file"
              + " says. Clients use TCP.",
      converter = Transport.Converter.class)
  private @Nullable Transport transport;

  @Option(
      names = "--restore",
      paramLabel = "FILE",
      description = {
        "Restores a backup (see 'remora client backup') into the store of a new group. Does"
            + " nothing if the backup is already restored. Fails if the group holds other data."
      })
  private @Nullable Path restore;

  @Option(
      names = "--until-input-ends",
      description =
          "Stops the replica when standard input ends, so that the replica does not outlive its"
              + " parent process.")
  private boolean untilInputEnds;

  @Option(
      names = "--json",
      description = "At start-up, prints the replica's number and addresses as a JSON object.")
  private boolean json;

  ReplicaCommand() {}

  @Override
  public Integer call() {
    GroupFile file = GroupFile.read(group, transport);
    int self = file.number("--number", number, file.group().processes().size());
    ReplicaProcess process = new ReplicaProcess(spec, group, file, self);
    ByzantineGroup byzantine = file.byzantine();
    checkFaults(byzantine != null);
    if (byzantine != null) {
      return ByzantineReplicaProcess.run(
          spec,
          file,
          byzantine,
          self,
          process,
          liar,
          clients -> json ? started(self, process.endpoint(), clients) : process.listens(clients),
          untilInputEnds);
    }
    return process.run(
        StoreServer.machine(),
        new Store(file, self),
        clients -> json ? started(self, process.endpoint(), clients) : process.listens(clients),
        untilInputEnds);
  }

  private void checkFaults(boolean byzantine) {
    if (faults != null && (faults == Faults.BYZANTINE) != byzantine) {
      throw new BadInputException(
          "--faults "
              + Names.of(faults)
              + ": "
              + group
              + (byzantine ? " has a" : " has no")
              + " section 'byzantine'");
    } else if (!byzantine && liar != null) {
      throw new BadInputException("--liar: " + group + " has no section 'byzantine'");
    } else if (byzantine && restore != null) {
      throw new BadInputException("--restore does not support Byzantine groups");
    }
  }

  /** The key-value store, which can be restored from a backup first. */
  private final class Store implements ReplicaProcess.Opener {
    private final GroupFile file;
    private final int self;
    private final @Nullable Restoration restoration;

    Store(GroupFile file, int self) {
      this.file = file;
      this.self = self;
      restoration = restore == null ? null : new Restoration(restore, file.log());
    }

    @Override
    public void prepare(Archive archive) throws IOException {
      // Without state of its own, check the backup before joining the group: a bad one must stop
      // the command.
      if (restoration != null && !(archive instanceof FileArchive kept && !kept.isEmpty())) {
        restoration.check();
      }
    }

    @Override
    public ReplicaProcess.Door open(Node process, Replica replica, ReplicaMetrics metrics)
        throws IOException {
      CompletableFuture<?> restored =
          restoration == null
              ? CompletableFuture.completedFuture("")
              : restoration
                  .start(replica)
                  .thenAccept(
                      how ->
                          ReplicaProcess.say(
                              spec.commandLine().getErr(), "replica " + self + ": " + how));
      StoreServer server =
          new StoreServer(
              replica, file.clients().get(self - 1), file.doorOf(self), metrics, restored);
      return new ReplicaProcess.Door() {
        @Override
        public InetSocketAddress address() {
          return server.address();
        }

        @Override
        public @Nullable String refusal() {
          String why = ReplicaCommand.refusal(restored);
          return why == null ? null : "--restore: " + why;
        }

        @Override
        public void close() {
          server.close();
        }
      };
    }
  }

  /**
   * The reason why the store was not restored; null if it was, may still be, or the replica has
   * stopped.
   */
  private static @Nullable String refusal(CompletableFuture<?> restored) {
    try {
      if (restored.isDone()) {
        restored.join();
      }
      return null;
    } catch (CompletionException e) {
      Throwable why = Objects.requireNonNullElse(e.getCause(), e);
      return why instanceof ClosedReplicaException ? null : String.valueOf(why.getMessage());
    }
  }

  private static String started(int self, Endpoint listens, InetSocketAddress clients) {
    return JsonText.object(
        object -> {
          object.writeNumberField("replica", self);
          object.writeStringField("listen", listens.toString());
          object.writeStringField("clients", StoreClient.authority(clients));
        });
  }

  private enum Faults {
    CRASH,
    BYZANTINE
  }

  static final class FaultsConverter implements ITypeConverter<Faults> {
    @Override
    public Faults convert(String text) {
      if (!Names.all(Faults.class).contains(text)) {
        throw new BadValueException("crash or byzantine", text);
      }
      return Names.constant(Faults.class, text);
    }
  }
}
