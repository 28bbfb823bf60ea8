package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.crash.log.LoggingListener;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaMetrics;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Archive;
import org.remora.memory.Node;
import org.remora.memory.Signer;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketProcess;
import org.remora.verbs.VerbsNode;
import picocli.CommandLine.Model.CommandSpec;

/** Runs a replica of a group, and the server for its clients, until the process is shut down. */
public final class ReplicaProcess {
  private static final long CLOSE_SECONDS_MAX = 5;

  /** The server for the clients of a replica. */
  public interface Door extends AutoCloseable {
    /** The address at which it listens. */
    InetSocketAddress address();

    /**
     * The reason why the replica must stop, if it cannot serve what was asked for; null if it can.
     */
    default @Nullable String refusal() {
      return null;
    }

    @Override
    void close();
  }

  /** Creates the server for the clients of a replica. */
  public interface Opener {
    /** Checks whether the server can start, before anything is started. */
    default void prepare(Archive archive) throws IOException {}

    /** Starts the server of a replica that has just been started. */
    Door open(Node process, Replica replica, ReplicaMetrics metrics) throws IOException;
  }

  private final CommandSpec spec;
  private final Path group;
  private final GroupFile file;
  private final int self;

  /**
   * Prepares a replica.
   *
   * @param group the path of {@code file}, for messages
   * @param self the number of the replica, which must be in the file
   */
  public ReplicaProcess(CommandSpec spec, Path group, GroupFile file, int self) {
    this.spec = spec;
    this.group = group;
    this.file = file;
    this.self = self;
  }

  /**
   * Runs the replica.
   *
   * @param started creates the line to print at the start, from the address for clients
   * @return the exit code
   */
  public int run(
      StateMachine machine,
      Opener opener,
      Function<InetSocketAddress, String> started,
      boolean untilInputEnds) {
    PrintWriter err = spec.commandLine().getErr();
    try (Ending ending = new Ending(spec);
        Archive archive = archive();
        Node process = start(opener, archive)) {
      ReplicaMetrics metrics = new ReplicaMetrics(self, process.processes(), process.memories());
      Leaving leaving = new Leaving();
      Replica replica =
          ReplicatedLog.starter(process, machine, file.log())
              .heartbeats(file.heartbeats())
              .members(file.members())
              .archive(archive)
              .rehearseTakeovers()
              .listener(metrics.and(new LoggingListener(self)).and(leaving))
              .start();
      metrics.observe(replica, ReplicaMetrics.PERIOD_NANOS);
      try (Door door = opener.open(process, replica, metrics)) {
        say(spec.commandLine().getOut(), started.apply(door.address()));
        ending.await(untilInputEnds);
        while (!ending.isTold()) {
          if (process.failure().isPresent()) {
            say(err, "replica " + self + ": " + process.failure().get());
            return ExitCode.FAILS;
          }
          if (!leaving.why.isEmpty()) {
            say(err, "replica " + self + " has stopped: " + leaving.why);
            return ExitCode.FAILS;
          }
          String refusal = door.refusal();
          if (refusal != null) {
            replica.close().get(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
            throw new BadInputException(refusal);
          }
        }
        replica.close().get(CLOSE_SECONDS_MAX, TimeUnit.SECONDS);
        return ExitCode.HOLDS;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return ExitCode.FAILS;
      } catch (ExecutionException | TimeoutException e) {
        say(err, "replica " + self + " did not stop cleanly: " + e);
        return ExitCode.FAILS;
      }
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private Node start(Opener opener, Archive archive) throws IOException {
    opener.prepare(archive);
    return connect(null);
  }

  /** Starts the process of this replica, over the transport of the group. */
  Node connect(@Nullable Signer signer) throws IOException {
    if (file.transport() != Transport.RDMA) {
      SocketProcess.Settings settings = SocketProcess.of(self, file.group(), file.ofReplica(self));
      if (signer == null) {
        return settings.callerRuns().start();
      }
      return settings
          .signer(signer)
          .messageBytesMax(ByzantineGroup.MESSAGE_BYTES_MAX)
          .linkBytesMax(ByzantineGroup.LINK_BYTES_MAX)
          .start();
    }
    VerbsNode.Group members =
        new VerbsNode.Group(
            addresses(file.group().processes()), addresses(file.group().memories()));
    try {
      VerbsNode.Settings settings =
          VerbsNode.of(self, members)
              .authentication(file.ofMember(self))
              .hostsAfter(file.firstReplicas());
      return (signer == null ? settings : settings.signer(signer)).start();
    } catch (IOException e) {
      throw new IOException(
          "cannot start a replica on the RDMA card at "
              + endpoint().host()
              + ": "
              + e.getMessage()
              + "; see remora devices",
          e);
    }
  }

  private static List<InetSocketAddress> addresses(List<Endpoint> endpoints) throws IOException {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
      if (address.isUnresolved()) {
        throw new IOException("cannot resolve the address " + endpoint);
      }
      addresses.add(address);
    }
    return addresses;
  }

  /** The line that announces the running replica. */
  public String listens(InetSocketAddress clients) {
    return "replica " + self + " at " + endpoint() + " accepts clients at " + clients;
  }

  /** The address of the replica for the other members. */
  Endpoint endpoint() {
    return file.group().processes().get(self - 1);
  }

  private Archive archive() throws IOException {
    Path store = file.storeOf(self);
    if (store == null) {
      return Archive.NONE;
    }
    try {
      return FileArchive.open(store, file.forcesStores());
    } catch (IOException e) {
      if (file.namesStore(self) || Files.exists(store)) {
        throw e;
      }
      say(
          spec.commandLine().getErr(),
          "replica "
              + self
              + " cannot use its store directory, so it does not save its state to disk: "
              + e.getMessage()
              + ". Set another store directory for it in "
              + group);
      return Archive.NONE;
    }
  }

  /** Remembers why the replica has stopped by itself. */
  private static final class Leaving implements ReplicaListener {
    private volatile String why = "";

    @Override
    public void ended(String reason) {
      why = reason;
    }
  }

  /** Prints a line and flushes it. */
  public static void say(PrintWriter to, String line) {
    synchronized (to) {
      to.println(line);
      to.flush();
    }
  }
}
