package org.remora.coordination;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.server.Server;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus.Health;
import org.remora.memory.ProcessContext;

/**
 * Serves ZooKeeper clients on top of one replica of the log. Clients may connect to any server of
 * the group, and move between servers with their sessions.
 *
 * <p>Thread-safe. Closing the server closes the connections, but not the sessions. The program that
 * started the replica must close the replica afterwards.
 */
public final class CoordinationServer implements AutoCloseable {
  private final Server server;

  private CoordinationServer(Server server) {
    this.server = server;
  }

  /**
   * Starts to serve clients.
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
    return start(process, replica, state, log, address, settings, null);
  }

  /**
   * Imports the data of a ZooKeeper server, then starts to serve clients. Blocks until the import
   * is done.
   *
   * @param migration the import; null for none
   * @throws IOException also if {@link Migration#run} fails
   */
  public static CoordinationServer start(
      ProcessContext process,
      Replica replica,
      CoordinationState state,
      LogSettings log,
      InetSocketAddress address,
      CoordinationSettings settings,
      @Nullable Migration migration)
      throws IOException {
    Server server =
        new Server(process, replica, state.replicated(), log, address, settings.forServer());
    if (migration != null) {
      // Import only after listening has succeeded: if ZooKeeper still runs, its address is in use,
      // and its files are not final.
      try {
        migration.run(replica, log);
      } catch (IOException | RuntimeException e) {
        server.closeSockets();
        throw e;
      }
    }
    server.start();
    return new CoordinationServer(server);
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
   * The health of this server: that of its replica, or {@code CUT_OFF} while the log does not
   * answer its appends. Completes on the event loop, so wait with a time limit.
   */
  public CompletableFuture<Health> health() {
    return server.health();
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
