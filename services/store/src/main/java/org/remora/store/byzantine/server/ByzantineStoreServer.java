package org.remora.store.byzantine.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.remora.admin.Access;
import org.remora.admin.AdminServer;
import org.remora.admin.HttpPort;
import org.remora.admin.Route;
import org.remora.admin.signed.SignedRoutes;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.group.Member;
import org.remora.log.Log;
import org.remora.log.internal.SignedRequests;
import org.remora.memory.Value;
import org.remora.socket.ClientIdentity;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.store.machine.KeyValueStore;

/**
 * The HTTP server through which a replica of the Byzantine log serves {@link
 * ByzantineStoreClient}s. It is an {@link AdminServer} with further routes, which need a
 * certificate if the group uses TLS, but never a token:
 *
 * <pre>
 * POST /requests  takes a signed request; returns 200 with this replica's answer
 * GET  /summary   returns 200 with this replica's {@link KeyValueStore.Summary}
 * GET  /successions/…  the ends of earlier logs; only at a {@link Member}
 * </pre>
 *
 * <p>Status 503 means that the replica had no answer in time; the client should send the request
 * again.
 */
public final class ByzantineStoreServer implements AutoCloseable {
  /** The path of a replica's summary. */
  public static final String SUMMARY_PATH = "/summary";

  private final InetSocketAddress address;
  private final Runnable stop;

  /**
   * Starts the server of a replica.
   *
   * @param security how clients and this replica authenticate each other
   * @param requestBytesMax the size of the largest request
   * @throws IOException if it cannot listen there
   */
  public ByzantineStoreServer(
      ByzantineReplica replica,
      InetSocketAddress listen,
      StoreSecurity security,
      int requestBytesMax)
      throws IOException {
    this(
        AdminServer.of(replica.asLog(), listen, security.access())
            .route(
                requests(
                    replica.asLog().feature(SignedRequests.class).orElseThrow()::answer,
                    security,
                    requestBytesMax)),
        replica.asLog(),
        security.access());
  }

  /**
   * As above, with a function in place of {@link ByzantineReplica#answer}, such as that of a liar.
   * This server has no other route.
   */
  public ByzantineStoreServer(
      Function<Value, CompletableFuture<Value>> replica,
      InetSocketAddress listen,
      StoreSecurity security,
      int requestBytesMax)
      throws IOException {
    this(
        HttpPort.start(
            "the replica",
            List.of(listen),
            security.access(),
            List.of(
                requests(replica, security, requestBytesMax),
                SignedRoutes.KEYS,
                SignedRoutes.PREFIXES)));
  }

  private ByzantineStoreServer(HttpPort port) {
    address = port.address();
    stop = port::close;
  }

  private ByzantineStoreServer(AdminServer.Builder admin, Log log, Access access)
      throws IOException {
    AdminServer server = addRoutes(admin, log, access).start();
    address = server.address();
    stop = server::close;
  }

  /**
   * Adds the store's routes and status to the admin port of a member, which has these credentials.
   */
  public static AdminServer.Builder addRoutes(AdminServer.Builder admin, Log log, Access access) {
    if (log.feature(SignedRequests.class).isEmpty()) {
      throw new IllegalArgumentException("this log takes no signed requests");
    }
    Route summary =
        Route.of("GET", SUMMARY_PATH, request -> SignedRoutes.answer(log.readStale(Value.BOTTOM)))
            .needs(ClientIdentity.Role.MONITOR);
    return admin
        .route(SignedRoutes.withoutToken(summary, access))
        .route(SignedRoutes.KEYS)
        .route(SignedRoutes.PREFIXES)
        .status(Value.BOTTOM, store -> KeyValueStore.Summary.decode(store).statusFields())
        .stateWaitsFor(store ->
            Optional.of("the store is being restored from a backup")
                .filter(why -> KeyValueStore.Summary.decode(store).restoring()));
  }

  /**
   * Starts the server of a member whose state machine is {@link KeyValueStore#forClientsOnly}. It
   * listens at the member's addresses {@code clients} and {@code admin}, with all routes at both.
   *
   * @throws IOException if it cannot listen there
   * @throws IllegalArgumentException if the member has neither address, or runs another log
   */
  public static ByzantineStoreServer start(Member member) throws IOException {
    AdminServer.Builder admin = AdminServer.of(member);
    member.group().boundClients(member.number()).ifPresent(admin::listen);
    member.group().boundAdmin(member.number()).ifPresent(admin::alsoListen);
    Access access = Access.ofReplica(member.group(), member.number());
    return new ByzantineStoreServer(admin, member.log(), access);
  }

  private static Route requests(
      Function<Value, CompletableFuture<Value>> replica, StoreSecurity security, int bytesMax) {
    return SignedRoutes.requests(
        request -> SignedRoutes.answer(replica.apply(request.body())), security.access(), bytesMax);
  }

  /** Where it listens, with the port that the system chose. */
  public InetSocketAddress address() {
    return address;
  }

  @Override
  public void close() {
    stop.run();
  }
}
