package org.remora.tests.faults;

import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Objects;
import org.remora.admin.Access;
import org.remora.checking.adversary.Liar;
import org.remora.group.StateLimit;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.memory.Node;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyValueStore;

/**
 * A process that holds the keys of a replica of a Byzantine store, and lies until its input ends.
 * It keeps nothing on disk, so after a restart it also withholds all that it has signed.
 */
final class LyingReplica {
  private LyingReplica() {}

  /**
   * The arguments are the group file, the number of the replica, and the name of a {@link Liar}.
   */
  public static void main(String[] args) throws Exception {
    GroupFile file = GroupFile.read(Path.of(args[0]));
    int self = Integer.parseInt(args[1]);
    ByzantineGroup group = Objects.requireNonNull(file.byzantine());
    try (Node node = Starts.process(file, self, group.ofReplica(self), false);
        ByzantineStoreServer server =
            new ByzantineStoreServer(
                Liar.valueOf(args[2])
                    .start(
                        group.log(),
                        node,
                        () ->
                            StateLimit.amongLiars(
                                KeyValueStore.forClientsOnly(), file.replicas().size())),
                file.clients().get(self - 1),
                StoreSecurity.of(Access.ofReplica(file, self)),
                2 * group.log().entryBytes())) {
      System.out.println("replica " + self + " at " + server.address() + " is " + args[2]);
      System.in.transferTo(OutputStream.nullOutputStream());
    }
  }
}
