package org.remora.coordination;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.migrate.Migration;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.log.LogStatus;
import org.remora.memory.files.OperatingSystem;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordination service with a single server in this JVM, for development and tests:
 *
 * <pre>{@code
 * try (LocalCoordination service = LocalCoordination.start(0)) {
 *   new ZooKeeper("localhost:" + service.address().getPort(), 10_000, event -> {});
 * }
 * }</pre>
 */
public final class LocalCoordination implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(LocalCoordination.class);

  private static final String LOOPBACK = "127.0.0.1";

  /** Entries in the ring of the log. It can be small, since a single replica never lags behind. */
  private static final int RING = 256;

  private static final long LOSS_CHECK_NANOS = 200_000_000;

  private final Member member;
  private final CoordinationServer server;

  private LocalCoordination(Member member, CoordinationServer server) {
    this.member = member;
    this.server = server;
  }

  /**
   * Starts the member and takes the address. Clients get answers once {@link
   * CoordinationServer#serve} is called on the {@link #server}. The parameters are those of {@link
   * #start(InetSocketAddress, Path, Durability.Policy, CoordinationSettings)}.
   *
   * @throws IOException if the address or the directory is in use, or cannot be used
   */
  public static LocalCoordination listen(
      InetSocketAddress address,
      @Nullable Path store,
      Durability.Policy policy,
      CoordinationSettings settings)
      throws IOException {
    return listen(address, store, policy, settings, "off");
  }

  /**
   * As above, with a limit.
   *
   * @param stateLimit as the setting {@code state-limit} of a group file
   * @throws org.remora.group.GroupException if that is invalid
   */
  public static LocalCoordination listen(
      InetSocketAddress address,
      @Nullable Path store,
      Durability.Policy policy,
      CoordinationSettings settings,
      String stateLimit)
      throws IOException {
    // The key never leaves this process, so no other process can access its memory.
    byte[] secret = new byte[32];
    new SecureRandom().nextBytes(secret);
    GroupBuilder group =
        Group.builder()
            .key(secret)
            .member(Endpoint.tcp(LOOPBACK, 0), Endpoint.tcp(LOOPBACK, 0))
            .set("directory", "none")
            .set("state-limit", stateLimit)
            .set("log.ring", RING)
            .set("log.window", 64);
    CoordinationSettings all = settings;
    if (store != null) {
      group.set("replicas.1.store", store.resolve("replica").toAbsolutePath());
      // Windows has no journals. There the replica's store alone keeps the state.
      if (policy != Durability.Policy.NONE || !OperatingSystem.isWindows()) {
        group
            .set("memories.1.store", store.resolve("memory").toAbsolutePath())
            .set("memories.1.fsync", policy.name().toLowerCase(Locale.ROOT));
      }
      all = settings.withReportedStores(store.resolve("replica"), store.resolve("memory"));
    }
    CoordinationState state = new CoordinationState();
    Member member = group.build().member(1).callerRuns().start(state);
    try {
      if (store != null && policy != Durability.Policy.EACH) {
        member.node().execute(() -> acceptLossLater(member));
      }
      return new LocalCoordination(
          member, CoordinationServer.listen(member.node(), member.log(), state, address, all));
    } catch (IOException | RuntimeException e) {
      member.close();
      throw e;
    }
  }

  /**
   * Continues after a failure of the machine, which has cost the memory its contents. The operator
   * has accepted such a loss by choosing the policy, and no other server could have newer data.
   */
  private static void acceptLossLater(Member member) {
    member
        .node()
        .clock()
        .after(
            LOSS_CHECK_NANOS,
            () -> {
              var _ = member.log().summary().thenAccept(status -> acceptLoss(member, status));
            });
  }

  private static void acceptLoss(Member member, LogStatus status) {
    if (status.leads() || status.health() == LogStatus.Health.ENDED) {
      return;
    }
    LossRecovery recovery = member.log().feature(LossRecovery.class).orElseThrow();
    var _ =
        recovery
            .loss()
            .thenAccept(report -> {
              if (report.loss() != LossReport.Loss.MEMORIES) {
                acceptLossLater(member);
                return;
              }
              LOG.warn(
                  "the last run ended without writing everything to the disk. Continuing"
                      + " after entry {} of the log; later changes are lost. Only --fsync each"
                      + " prevents this",
                  report.newest());
              recovery.acceptLoss(report.newest());
            });
  }

  /**
   * Starts a service that keeps its state in memory only.
   *
   * @param port of the loopback address; 0 for one that the system chooses
   * @throws IOException if the port is in use
   */
  public static LocalCoordination start(int port) throws IOException {
    return start(
        new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
        null,
        Durability.Policy.NONE,
        CoordinationSettings.DEFAULT);
  }

  /**
   * Starts a service that keeps its state on disk, and continues with the state that is there.
   *
   * @param address where clients connect
   * @param store a directory, which is created if it is missing; null to keep the state in memory
   *     only
   * @param policy when acknowledged changes are forced to disk. With any but {@code EACH}, the
   *     service continues after a failure of the machine without the last changes, and logs that
   * @throws IOException if the address or the directory is in use, or cannot be used
   */
  public static LocalCoordination start(
      InetSocketAddress address,
      @Nullable Path store,
      Durability.Policy policy,
      CoordinationSettings settings)
      throws IOException {
    return start(address, store, policy, settings, null);
  }

  /**
   * Starts a service that keeps its state on disk. A new service first imports the data of a
   * ZooKeeper server.
   *
   * @param migration the import; null for none
   * @throws IOException also if the import fails
   */
  @SuppressWarnings("exports") // only our tests import through it
  public static LocalCoordination start(
      InetSocketAddress address,
      @Nullable Path store,
      Durability.Policy policy,
      CoordinationSettings settings,
      @Nullable Migration migration)
      throws IOException {
    LocalCoordination service = listen(address, store, policy, settings);
    try {
      service.server.serve(migration);
      return service;
    } catch (IOException | RuntimeException e) {
      service.close();
      throw e;
    }
  }

  /** The only member of the service's group. It is closed with this service. */
  public Member member() {
    return member;
  }

  /** Where clients connect. */
  public InetSocketAddress address() {
    return server.address();
  }

  /** Where clients connect over TLS; null if they cannot. */
  public @Nullable InetSocketAddress tlsAddress() {
    return server.tlsAddress();
  }

  /** The server, for its health and its figures. It is closed with this service. */
  public CoordinationServer server() {
    return server;
  }

  /** The reason why the service has stopped by itself; empty while it works. */
  public String failure() {
    return member.failure().orElse("");
  }

  /** Closes the connections, writes pending state to disk, and stops the service. */
  @Override
  public void close() {
    server.close();
    member.close();
  }
}
