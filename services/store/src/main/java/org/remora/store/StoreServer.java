package org.remora.store;

import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.remora.admin.AdminServer;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.group.Member;
import org.remora.log.Log;
import org.remora.memory.Value;
import org.remora.store.machine.KeyValueStore;

/**
 * The HTTP server through which a replica serves the key-value store to clients. It is an {@link
 * AdminServer} with these further routes:
 *
 * <pre>
 * POST   /sessions                       200 and the number of a new session
 * GET    /keys/KEY                       200 and the value, or 404
 * PUT    /keys/KEY                       200; the request body is the new value
 * DELETE /keys/KEY                       200
 * PUT or DELETE /keys/KEY?expected=V     200 if the key's value is V, else 409 and the value
 * PUT or DELETE /keys/KEY?absent         200 if the key is absent, else 409 and its value
 * GET    /keys?prefix=P&amp;after=K&amp;limit=N    200 and {"keys":[…],"more":false}
 * DELETE /keys?prefix=P&amp;after=K&amp;limit=N    200 and {"deleted":2,"more":false}
 * </pre>
 *
 * <p>The last two take one {@link KeyPage}, and need only {@code prefix}. This deletion is not
 * atomic, and takes no session.
 *
 * <p>A write that would exceed the {@link org.remora.group.StateLimit} gets 507, and changes
 * nothing.
 *
 * <p>A key may contain slashes. A write with any other parameter or condition gets 400. HEAD is
 * answered like GET, but without a body.
 *
 * <p>Three headers make a write safe to repeat. With them, the write takes effect only once, even
 * if the client sends it to several replicas. Remora-Session names the session, and Remora-Sequence
 * numbers the write in that session. Remora-Answered-Below says that the client has the answers to
 * all writes below that number. Status 503 means that the replica could not complete the request in
 * time; the client should send the request again. Status 410 means that the session has ended, so
 * it is unknown whether its pending commands took effect.
 */
public final class StoreServer implements AutoCloseable {
  private static final Future<?> NOT_RESTORED = CompletableFuture.completedFuture(null);

  private final AdminServer server;

  /**
   * Starts the server of a replica whose state machine is a {@link #machine}.
   *
   * @param security how clients and this replica authenticate each other
   * @param figures the metrics for {@code /metrics}
   * @throws IOException if it cannot listen there
   */
  public StoreServer(
      Replica replica, InetSocketAddress listen, StoreSecurity security, MeterBinder figures)
      throws IOException {
    this(replica, listen, security, figures, NOT_RESTORED);
  }

  /**
   * Starts the server of a replica whose store is being restored.
   *
   * @param restored clients cannot access keys here until it is done
   */
  public StoreServer(
      Replica replica,
      InetSocketAddress listen,
      StoreSecurity security,
      MeterBinder figures,
      Future<?> restored)
      throws IOException {
    this(AdminServer.of(replica, listen, security.access()).metrics(figures), replica, restored);
  }

  private StoreServer(AdminServer.Builder admin, Log log, Future<?> restored) throws IOException {
    server = addRoutes(admin, log, restored).start();
  }

  /** Adds the store's routes and status to an admin port. Keys wait until {@code restored}. */
  public static AdminServer.Builder addRoutes(
      AdminServer.Builder admin, Log log, Future<?> restored) {
    new KeyRoutes(log, restored).all().forEach(admin::route);
    return admin
        .status(Value.BOTTOM, summary -> KeyValueStore.Summary.decode(summary).statusFields())
        .waitsFor(() -> restored.isDone() ? Optional.empty() : Optional.of(KeyRoutes.RESTORING))
        .stateWaitsFor(store ->
            Optional.of(KeyRoutes.RESTORING)
                .filter(why -> KeyValueStore.Summary.decode(store).restoring()));
  }

  /**
   * Starts the server of a member whose state machine is a {@link #machine}. It listens at the
   * member's addresses {@code clients} and {@code admin}, with all routes at both.
   *
   * @throws IOException if it cannot listen there
   * @throws IllegalArgumentException if the member has neither address, or if replicas may lie
   */
  public static StoreServer start(Member member) throws IOException {
    return start(member, NOT_RESTORED);
  }

  /**
   * As {@link #start(Member)}, for a store that is being restored.
   *
   * @param restored clients cannot access keys here until it is done
   */
  public static StoreServer start(Member member, Future<?> restored) throws IOException {
    if (member.log().toleratesLies()) {
      throw new IllegalArgumentException(
          "clients of this server trust one replica: a Byzantine group needs ByzantineStoreServer");
    }
    AdminServer.Builder admin = AdminServer.of(member);
    member.group().boundClients(member.number()).ifPresent(admin::listen);
    member.group().boundAdmin(member.number()).ifPresent(admin::alsoListen);
    admin.restore(file -> {
      throw new IOException(
          "a program has started this store, so that program restores it: see the class Restoration");
    });
    return new StoreServer(admin, member.log(), restored);
  }

  /**
   * The smallest {@code entryBytes} of a log for this store. A command must have room for the
   * longest key and two values of one byte, and an entry must be able to list all memories.
   */
  public static int entryBytesMin(LogSettings settings, int memories) {
    int header = settings.entryBytes() - settings.commandBytes();
    int naming = Integer.BYTES + Long.BYTES * memories;
    return header + Math.max(KeyRoutes.KEY_BYTES_MAX + KeyRoutes.HEADER_BYTES + 2, naming);
  }

  /** An empty store. */
  public static org.remora.crash.log.StateMachine machine() {
    return new KeyValueStore();
  }

  /** Where it listens, with the port that the system chose. */
  public InetSocketAddress address() {
    return server.address();
  }

  @Override
  public void close() {
    server.close();
  }
}
