package org.remora.apps.group;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.apps.common.BadInputException;
import org.remora.apps.common.Ending;
import org.remora.apps.common.ExitCode;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.byzantine.log.FinalState;
import org.remora.byzantine.log.Liar;
import org.remora.memory.Node;
import org.remora.store.StoreServer;
import org.remora.store.byzantine.ByzantineStoreServer;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Runs one replica of the Byzantine fault-tolerant key-value store, together with the server that
 * its clients connect to. Both run until the process is asked to shut down.
 */
final class ByzantineReplicaProcess {
  /** The numbers, signature and header of a request, in addition to its command. */
  private static final int REQUEST_BYTES = 256;

  private ByzantineReplicaProcess() {}

  /**
   * Runs the replica.
   *
   * @param liar the behaviour of this replica in a drill; null for a correct replica
   * @param started creates the line to print at the start, from the address for clients
   * @return the exit code
   */
  static int run(
      CommandSpec spec,
      GroupFile file,
      ByzantineGroup group,
      int self,
      ReplicaProcess member,
      @Nullable Liar liar,
      Function<InetSocketAddress, String> started,
      boolean untilInputEnds) {
    FinalState beginning = group.beginning();
    if (liar != null && beginning != null) {
      throw new BadInputException(
          "--liar cannot be used in a group that continues from another group's state (the group"
              + " file has the setting 'succeeds')");
    }
    try (Ending ending = new Ending(spec);
        Node process = member.connect(group.ofReplica(self))) {
      InetSocketAddress listen = file.clients().get(self - 1);
      int bytesMax = group.log().entryBytes() + REQUEST_BYTES;
      ByzantineStoreServer server;
      Supplier<Optional<Throwable>> failure = Optional::empty;
      if (liar != null) {
        var answers = liar.start(group.log(), process, StoreServer::machine);
        server = new ByzantineStoreServer(answers, listen, file.doorOf(self), bytesMax);
      } else {
        ByzantineReplica replica = join(group, process, beginning);
        server = new ByzantineStoreServer(replica, listen, file.doorOf(self), bytesMax);
        failure = replica::failure;
      }
      try (server) {
        ReplicaProcess.say(spec.commandLine().getOut(), started.apply(server.address()));
        ending.await(untilInputEnds);
        while (!ending.isTold()) {
          Optional<Throwable> why = process.failure().or(failure);
          if (why.isPresent()) {
            ReplicaProcess.say(
                spec.commandLine().getErr(), "replica " + self + " has stopped: " + why.get());
            return ExitCode.FAILS;
          }
        }
        return ExitCode.HOLDS;
      }
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  private static ByzantineReplica join(
      ByzantineGroup group, Node process, @Nullable FinalState beginning) {
    if (beginning == null) {
      return group.log().join(process, StoreServer.machine());
    }
    try {
      return group.log().join(process, StoreServer.machine(), beginning);
    } catch (IllegalArgumentException e) {
      throw new BadInputException(
          group.stateFile()
              + ": "
              + e.getMessage()
              + "; check that this group's settings 'members', 'run' and 'administrator' are the"
              + " same as when 'remora client hand-over' wrote this state file");
    }
  }
}
