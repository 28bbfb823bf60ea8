package org.remora.apps.group;

import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.apps.common.BadInputException;
import org.remora.byzantine.log.Liar;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.crash.log.StateMachine;
import org.remora.group.Member;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.memory.Node;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.SocketGuest;
import org.remora.store.KeyValueStore;
import org.remora.store.StoreSecurity;
import org.remora.store.StoreServer;
import org.remora.store.backup.Restoration;
import org.remora.store.byzantine.ByzantineStoreServer;

/** The key-value store at one member, on either log. It can be restored from a backup first. */
public final class StoreService implements ReplicaProcess.Opener {
  /** The numbers, signature and header of a Byzantine request, in addition to its command. */
  private static final int REQUEST_BYTES = 256;

  private final int self;
  private final @Nullable Restoration restoration;
  private final PrintWriter err;

  /**
   * Prepares the store, before the member starts.
   *
   * @param backup to restore; null for none
   * @param err gets the outcome of the restoration
   */
  public StoreService(GroupFile file, int self, @Nullable Path backup, PrintWriter err) {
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

  private static boolean hasState(@Nullable Path store) throws IOException {
    if (store == null || !Files.exists(store)) {
      return false;
    }
    try (FileArchive kept = FileArchive.open(store, true)) {
      return !kept.isEmpty();
    }
  }

  @Override
  public boolean restores() {
    return restoration != null;
  }

  @Override
  public StateMachine machine(GroupFile group) {
    return group.toleratesLies() ? KeyValueStore.forClientsOnly() : StoreServer.machine();
  }

  @Override
  public ReplicaProcess.Door open(Member member) throws IOException {
    if (member.log().toleratesLies()) {
      ByzantineStoreServer server = ByzantineStoreServer.start(member);
      return new Server(server.address(), server::close, () -> null);
    }
    CompletableFuture<?> restored =
        restoration == null
            ? CompletableFuture.completedFuture("")
            : restoration
                .start(member.log())
                .thenAccept(how -> ReplicaProcess.say(err, "replica " + self + ": " + how));
    StoreServer server = StoreServer.start(member, restored);
    return new Server(server.address(), server::close, () -> refusal(restored));
  }

  /** Starts a Byzantine replica that lies, and its server. It has no admin routes. */
  static ReplicaProcess.Door lying(Liar liar, GroupFile file, int self, Node node)
      throws IOException {
    ByzantineGroup byzantine = Objects.requireNonNull(file.byzantine());
    var answers = liar.start(byzantine.log(), node, KeyValueStore::forClientsOnly);
    byzantine.serveLearners(node, answers);
    ByzantineStoreServer server =
        new ByzantineStoreServer(
            answers,
            file.clients().get(self - 1),
            StoreSecurity.of(Access.ofReplica(file, self)),
            byzantine.log().entryBytes() + REQUEST_BYTES);
    try {
      SocketGuest.Port learners = Starts.learnerPort(file, node, answers);
      Runnable stop =
          () -> {
            server.close();
            if (learners != null) {
              learners.close();
            }
          };
      return new Server(server.address(), stop, () -> null);
    } catch (IOException e) {
      server.close();
      throw e;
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
      return why instanceof ClosedReplicaException ? null : "--restore: " + why.getMessage();
    }
  }

  private record Server(InetSocketAddress address, Runnable stop, Supplier<@Nullable String> why)
      implements ReplicaProcess.Door {
    @Override
    public @Nullable String refusal() {
      return why.get();
    }

    @Override
    public void close() {
      stop.run();
    }
  }
}
