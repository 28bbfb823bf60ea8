package org.remora.coordination;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.migrate.Migration;
import org.remora.coordination.server.Server;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.log.Log;
import org.remora.log.LogStatus.Health;
import org.remora.memory.ProcessContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves ZooKeeper clients on top of one replica or learner of a log. On the crash log, clients may
 * move between servers with their sessions.
 *
 * <p>On the Byzantine log, a session stays with the server that has opened it, and a server needs
 * {@link ServerRights}. Every replica must run a server, even if it has no clients: the replicas'
 * servers advance the time, and end the sessions of a server that has failed.
 *
 * <p>Thread-safe. Closing the server closes the connections, but not the sessions. The program that
 * started the replica must close the replica afterwards.
 */
public final class CoordinationServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CoordinationServer.class);

  private final Server server;
  private final Log log;
  private final CoordinationSettings settings;

  private CoordinationServer(Server server, Log log, CoordinationSettings settings) {
    this.server = server;
    this.log = log;
    this.settings = settings;
  }

  /**
   * Takes the addresses for clients. Clients get answers once {@link #serve} is called.
   *
   * @param process the process that runs the replica
   * @param log a replica of a log whose state machine is {@code state}
   * @param address where clients connect; port 0 for one that the system chooses
   * @throws IOException if the server cannot listen at the address
   * @throws IllegalArgumentException if the state was created for the other kind of log
   */
  public static CoordinationServer listen(
      ProcessContext process,
      Log log,
      CoordinationState state,
      InetSocketAddress address,
      CoordinationSettings settings)
      throws IOException {
    return new CoordinationServer(
        new Server(process, log, state.replicated(), address, settings.forServer()), log, settings);
  }

  /**
   * Starts to serve clients. With an import, it blocks until that is done, and the server answers
   * only the four-letter commands meanwhile. To be called once, and not on the event loop.
   *
   * @param migration the import; null for none
   * @throws IOException if the import fails. The server is closed then
   */
  @SuppressWarnings("exports") // only the command imports
  public void serve(@Nullable Migration migration) throws IOException {
    if (migration != null) {
      // Import only after listening has succeeded: if ZooKeeper still runs, its address is in use,
      // and its files are not final.
      LOG.info("not serving clients yet: {}", migration.purpose());
      server.await(migration.purpose());
      try {
        migration.run(log, settings);
      } catch (IOException | RuntimeException e) {
        server.close();
        throw e;
      }
    }
    server.start();
  }

  /**
   * Calls {@link #listen} and {@link #serve}.
   *
   * @param process the process that runs the replica
   * @param replica of a log whose state machine is {@code state}
   * @param log the settings of that log
   * @param address where clients connect; port 0 for one that the system chooses
   * @throws IOException if the server cannot listen at the address
   */
  public static CoordinationServer start(
      ProcessContext process,
      Replica replica,
      CoordinationState state,
      LogSettings log,
      InetSocketAddress address,
      CoordinationSettings settings)
      throws IOException {
    CoordinationServer server = listen(process, replica, state, address, settings);
    server.serve(null);
    return server;
  }

  /**
   * Makes this server attack the others from now on, for tests. It then counts as a liar. Call it
   * after {@link #serve}, once for each kind of lie.
   *
   * @throws IllegalStateException on the crash log
   */
  public void lie(CoordinationLiar liar) {
    server.lie(liar::forge);
  }

  /**
   * Replaces the addresses of {@link CoordinationSettings#withServers}, after machines have
   * changed.
   */
  public void setServers(List<InetSocketAddress> servers) {
    server.setServers(List.copyOf(servers));
  }

  /** Where clients connect, with the port that the system chose. */
  public InetSocketAddress address() {
    return server.address();
  }

  /** Where clients connect over TLS, with the port that the system chose; null if they cannot. */
  public @Nullable InetSocketAddress tlsAddress() {
    return server.tlsAddress();
  }

  /**
   * The health of this server: that of its replica, but {@code BEHIND} while the server waits for
   * an import or the replicas' clocks, and {@code CUT_OFF} while the log does not answer its
   * appends. Completes on the event loop, so wait with a time limit.
   */
  public CompletableFuture<Health> health() {
    return server.health();
  }

  /** Why this server accepts no sessions now, for people; empty if it does. Does not block. */
  public Optional<String> obstacle() {
    return server.obstacle();
  }

  /** The full names of the commands that {@link #command} knows. */
  public static List<String> commands() {
    return Server.commands();
  }

  /**
   * Executes a command of ZooKeeper's admin server, such as {@code monitor} or {@code mntr}.
   * Commands that show sessions, paths or system properties, or reset statistics, must be listed in
   * {@link CoordinationSettings#withCommands}. Completes on the event loop, so wait with a time
   * limit.
   *
   * @return the fields of the JSON object: numbers, texts, booleans, collections and maps. The
   *     field {@code error} is null if the command was executed, and {@code command} is null if it
   *     is unknown
   */
  public CompletableFuture<Map<String, @Nullable Object>> command(String name) {
    return server.command(name);
  }

  /**
   * The figures of the command {@code mntr}, by their names without {@code zk_}. Each is a {@link
   * Number} or a text. Completes on the event loop, so wait with a time limit.
   */
  public CompletableFuture<Map<String, Object>> figures() {
    return server.figures();
  }

  /** Expires a session as if its client had timed out. Completes when the session is gone. */
  CompletableFuture<@Nullable Void> expire(long session) {
    return server.expire(session);
  }

  /** Closes all connections. The sessions continue at other servers, or time out. */
  @Override
  public void close() {
    server.close();
  }
}
