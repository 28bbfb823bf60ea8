package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.AdminServer;
import org.remora.admin.HostedService;
import org.remora.apps.common.BadInputException;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.memory.disk.StoreCheck;
import org.remora.store.StoreServer;
import org.remora.store.backup.Restoration;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyValueStore;

/** The key-value store at one member, on either log. It can be restored from a backup first. */
public final class StoreService implements HostedService {
  private final int self;
  private final @Nullable Restoration restoration;
  private final PrintWriter err;
  private CompletableFuture<?> restored = CompletableFuture.completedFuture("");

  /**
   * Prepares the store, before the member starts.
   *
   * @param backup to restore; null for none
   * @param err gets the outcome of the restoration
   */
  public StoreService(Group file, int self, @Nullable Path backup, PrintWriter err) {
    this.self = self;
    this.err = err;
    file.clients(); // a missing address is an error before anything starts
    restoration = backup == null ? null : new Restoration(backup, file.settings());
    try {
      // Without state of its own, check the backup before joining the group: a bad one must stop
      // the command.
      if (restoration != null && !hasState(file.storeOf(self))) {
        restoration.check();
      }
    } catch (IOException e) {
      throw new BadInputException(String.valueOf(e.getMessage()));
    }
  }

  /** Whether a replica has kept anything in this store; null stands for no store. */
  public static boolean hasState(@Nullable Path store) throws IOException {
    // Only reads. Opening the archive would set a damaged snapshot aside, even the only copy.
    return store != null && Files.isDirectory(store) && StoreCheck.of(store).last() > 0;
  }

  @Override
  public List<InetSocketAddress> adminAddresses(Group group, int replica) {
    return Stream.concat(group.boundClients(replica).stream(), group.boundAdmin(replica).stream())
        .distinct()
        .toList();
  }

  @Override
  public StateMachine machine(Group group) {
    return machineOf(group);
  }

  static StateMachine machineOf(Group group) {
    return group.toleratesLies() ? KeyValueStore.forClientsOnly() : StoreServer.machine();
  }

  @Override
  public void open(Member member, AdminServer.Builder port) {
    if (member.log().toleratesLies()) {
      ByzantineStoreServer.addRoutes(port, member.log(), Access.ofReplica(member.group(), self));
      return;
    }
    if (restoration != null) {
      restored =
          restoration
              .start(member.log())
              .thenAccept(how -> Hosting.say(err, "replica " + self + ": " + how));
    }
    StoreServer.addRoutes(port, member.log(), restored)
        .restore(file -> Restoration.restore(file, member.log()));
  }

  @Override
  public void prepare() throws IOException, InterruptedException {
    try {
      restored.get();
    } catch (ExecutionException e) {
      Throwable why = Objects.requireNonNullElse(e.getCause(), e);
      if (why instanceof ClosedReplicaException stopped) {
        throw stopped;
      }
      throw new IOException("--restore: " + why.getMessage(), why);
    }
  }

  @Override
  public void report(String line) {
    Hosting.say(err, line);
  }
}
