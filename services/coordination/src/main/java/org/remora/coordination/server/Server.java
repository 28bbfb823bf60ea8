package org.remora.coordination.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Session;
import org.remora.coordination.state.StateObserver;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;

/** Creates and connects the parts of one coordination server. Thread-safe. */
public final class Server {
  /** Operators configure the logger of all parts by the name of the public class. */
  static final String LOGGER = "org.remora.coordination.CoordinationServer";

  private static final String CUT_OFF = "CUT_OFF, the log does not answer this server";

  private final ProcessContext process;
  private final ReplicatedState state;
  private final Clients clients;
  private final SessionTracker tracker;
  private final Log log;
  private final Figures figures;
  private final AdminCommands adminCommands;
  private final SocketLoop sockets;

  /** Listens at the address. Nobody gets an answer before {@link #await} or {@link #start}. */
  public Server(
      ProcessContext process,
      Log log,
      ReplicatedState state,
      InetSocketAddress address,
      ServerSettings settings)
      throws IOException {
    if (log.toleratesLies() != state.trust().toleratesLies()) {
      throw new IllegalArgumentException(
          log.toleratesLies()
              ? "on the Byzantine log, the CoordinationState needs the number of replicas"
              : "on the crash log, the CoordinationState must be created without arguments");
    }
    this.process = process;
    this.state = state;
    this.log = log;
    Platform platform = Platform.current();
    long run = platform.random().nextLong();
    Batches batches = new Batches(process, log, run, platform::currentTimeMillis);
    clients = new Clients(log, state, batches, settings);
    tracker = SessionTracker.of(process, log, clients);
    figures = new Figures(process, log, clients, tracker);
    FourLetterCommands fourLetterCommands =
        new FourLetterCommands(process, clients, tracker, figures, () -> address().getPort());
    adminCommands = new AdminCommands(clients, tracker, figures, fourLetterCommands);
    clients.waitFor("starting");
    sockets = new SocketLoop(process, clients, address, fourLetterCommands);
  }

  /** Answers the four-letter commands, but accepts no sessions until {@link #start}. */
  public void await(String reason) {
    clients.waitFor(reason);
    sockets.start();
  }

  /** Starts to serve clients. */
  public void start() {
    process.execute(() -> {
      state.observe(clients);
      clients.waitFor("");
      tracker.start();
      clients.audit.server("serverStart", "success");
    });
    sockets.start();
  }

  /** Appends the commands of a lie in every round from now on. Call it after {@link #start}. */
  public void lie(Function<Forger, List<Value>> lie) {
    tracker.lie(lie);
  }

  /** Where clients connect, with the port that the system chose. */
  public InetSocketAddress address() {
    return sockets.address();
  }

  /** Where clients connect over TLS, with the port that the system chose; null if they cannot. */
  public @Nullable InetSocketAddress tlsAddress() {
    return sockets.tlsAddress();
  }

  /** Why this server accepts no sessions, whatever its replica's health is; empty if it does. */
  public Optional<String> obstacle() {
    String waitsFor = clients.waitsFor();
    return Optional.of(waitsFor.isEmpty() && clients.isCutOff() ? CUT_OFF : waitsFor)
        .filter(reason -> !reason.isEmpty());
  }

  /**
   * The replica's health, but {@code BEHIND} while this server waits for an import, and {@code
   * CUT_OFF} while the log does not answer this server.
   */
  public CompletableFuture<Health> health() {
    return log.summary()
        .thenApply(LogStatus::health)
        .thenCompose(health ->
            health.serves()
                ? CompletableFuture.supplyAsync(() -> forClients(health), process::execute)
                : CompletableFuture.completedFuture(health));
  }

  private Health forClients(Health health) {
    if (!clients.waitsFor().isEmpty()) {
      return Health.BEHIND;
    }
    return tracker.serves() ? health : Health.CUT_OFF;
  }

  /** The figures of the command {@code mntr}. Completes on the event loop. */
  public CompletableFuture<Map<String, Object>> figures() {
    return figures.collect();
  }

  /** The full names of the commands of ZooKeeper's admin server that {@link #command} knows. */
  public static List<String> commands() {
    return AdminCommands.NAMES.stream().map(names -> names.get(0)).toList();
  }

  /** The answer to a command of ZooKeeper's admin server. */
  public CompletableFuture<Map<String, @Nullable Object>> command(String name) {
    return CompletableFuture.completedFuture(name)
        .thenComposeAsync(adminCommands::answer, process::execute);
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
    clients.batches.add(
        new Command.Expire(id, session.heard), answer -> process.execute(() -> expire(id, gone)));
    clients.batches.flush();
  }

  /** Closes all connections. The sessions continue at other servers, or time out. */
  public void close() {
    sockets.close();
    if (clients.waitsFor().isEmpty()) {
      clients.audit.server("serverStop", "invoked");
    }
    process.execute(() -> {
      tracker.end();
      state.observe(StateObserver.NONE);
    });
  }

  /** Replaces the client addresses of all servers. */
  public void setServers(List<InetSocketAddress> servers) {
    process.execute(() -> clients.setServers(servers));
  }
}
