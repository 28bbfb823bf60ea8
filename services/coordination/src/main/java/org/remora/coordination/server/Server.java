package org.remora.coordination.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.ReplicaStatus.Health;
import org.remora.memory.ProcessContext;

/** Creates and connects the parts of one coordination server. Thread-safe. */
public final class Server {
  /** Operators configure the logger of all parts by the name of the public class. */
  static final String LOGGER = "org.remora.coordination.CoordinationServer";

  private final ProcessContext process;
  private final ReplicatedState state;
  private final Clients clients;
  private final SessionTracker tracker;
  private final Replica replica;
  private final FourLetterCommands fourLetterCommands;
  private final SocketLoop sockets;

  /** Listens at the address. Clients are served only after {@link #start}. */
  public Server(
      ProcessContext process,
      Replica replica,
      ReplicatedState state,
      LogSettings log,
      InetSocketAddress address,
      ServerSettings settings)
      throws IOException {
    this.process = process;
    this.state = state;
    this.replica = replica;
    long run = ThreadLocalRandom.current().nextLong();
    Batches batches = new Batches(process, replica, log.commandBytes(), run);
    clients =
        new Clients(
            state, batches, settings, new Reconfiguration(replica, settings, state, batches));
    batches.onLost(
        () -> clients.closeAll("it is unknown whether the clients' pending requests took effect"));
    tracker = new SessionTracker(process, replica, clients);
    batches.onRoom(
        () -> {
          tracker.batchEnded();
          clients.proceedWithWrites();
        });
    fourLetterCommands =
        new FourLetterCommands(process, clients, tracker, () -> address().getPort());
    sockets = new SocketLoop(process, clients, address, batches::flush, fourLetterCommands);
  }

  /** Starts to serve clients. */
  public void start() {
    process.execute(
        () -> {
          state.observe(clients);
          tracker.start();
        });
    sockets.start();
  }

  /** Frees the addresses of a server that was never started. */
  public void closeSockets() {
    sockets.close();
  }

  /** Where clients connect, with the port that the system chose. */
  public InetSocketAddress address() {
    return sockets.address();
  }

  /** Where clients connect over TLS, with the port that the system chose; null if they cannot. */
  public @Nullable InetSocketAddress tlsAddress() {
    return sockets.tlsAddress();
  }

  /** The replica's health, or {@code CUT_OFF} while the log does not answer this server. */
  public CompletableFuture<Health> health() {
    return replica
        .status()
        .thenApply(ReplicaStatus::health)
        .thenCompose(
            health ->
                health.serves()
                    ? CompletableFuture.supplyAsync(
                        () -> tracker.serves() ? health : Health.CUT_OFF, process::execute)
                    : CompletableFuture.completedFuture(health));
  }

  /** The figures of the command {@code mntr}. Completes on the event loop. */
  public CompletableFuture<Map<String, Object>> figures() {
    return CompletableFuture.supplyAsync(fourLetterCommands::figures, process::execute);
  }

  /** Expires a session as if its client had timed out. Completes when the session is gone. */
  public CompletableFuture<@Nullable Void> expire(long session) {
    CompletableFuture<@Nullable Void> gone = new CompletableFuture<>();
    process.execute(() -> expire(session, gone));
    return gone;
  }

  private void expire(long id, CompletableFuture<@Nullable Void> gone) {
    Session session = state.session(id);
    if (session == null) {
      gone.complete(null);
      return;
    }
    // If the client is heard from meanwhile, the session stays, so try again.
    clients
        .batches()
        .add(
            new Command.Expire(id, session.heard),
            answer -> process.execute(() -> expire(id, gone)));
    clients.batches().flush();
  }

  /** Closes all connections. The sessions continue at other servers, or time out. */
  public void close() {
    sockets.close();
    process.execute(
        () -> {
          tracker.end();
          state.observe(null);
        });
  }
}
