package org.remora.apps.coordination;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.AdminServer;
import org.remora.apps.common.Ending;
import org.remora.apps.group.LearnerFile;
import org.remora.apps.group.ReplicaProcess;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.Migration;
import org.remora.coordination.ServerRights;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.store.byzantine.ByzantineStoreServer;

/** One server of the coordination service as the command runs it: member, server and admin port. */
public final class CoordinationService implements ReplicaProcess.Door {
  private static final Duration POLL = Duration.ofMillis(10);

  private final Member member;
  private final CoordinationServer server;
  private @Nullable AdminServer admin;
  private boolean wasDenied;

  private CoordinationService(Member member, CoordinationServer server) {
    this.member = member;
    this.server = server;
  }

  /** The state machine of a replica or learner of a group. */
  static CoordinationState state(GroupFile file) {
    ByzantineGroup byzantine = file.byzantine();
    if (byzantine == null) {
      return new CoordinationState();
    }
    ByzantineLog log = byzantine.log();
    return new CoordinationState(log.processes(), log.administrator(), log.number());
  }

  /**
   * Starts a replica's server with the default settings, and serves clients.
   *
   * @param starter of a member of this group whose memory runs in this process
   * @throws IOException if an address or a store cannot be used
   */
  public static CoordinationService start(GroupFile file, MemberStarter starter)
      throws IOException {
    CoordinationState state = state(file);
    Member member = starter.callerRuns().start(state);
    CoordinationService service =
        listen(member, state, true, CoordinationSettings.DEFAULT, null, null);
    service.server.serve(null);
    return service;
  }

  /**
   * Starts a learner's server with the default settings, and serves clients. Waits until the
   * learner has the current state.
   *
   * @throws IOException if an address cannot be used, or the learner does not get the state in time
   */
  public static CoordinationService start(GroupFile file, LearnerFile learner, Duration wait)
      throws IOException, InterruptedException {
    CoordinationState state = state(file);
    Member member = file.learner(learner.client()).callerRuns().start(state);
    CoordinationService service = null;
    try {
      member.awaitReady(wait);
      Value all = member.log().read(ServerRights.QUESTION).get(wait.toSeconds(), TimeUnit.SECONDS);
      List<String> rights = ServerRights.parse(all).get(Origin.client(learner.client()));
      service = ofLearner(member, state, learner, CoordinationSettings.DEFAULT);
      service.server.serve(null);
      long since = System.nanoTime();
      service.wasDenied = rights != null && rights.isEmpty();
      while (!service.wasDenied
          && service.server.obstacle().isPresent()
          && System.nanoTime() - since < wait.toNanos()) {
        Thread.sleep(POLL.toMillis()); // The replicas have not appended their clocks yet.
      }
      return service;
    } catch (ExecutionException | TimeoutException | ClosedReplicaException e) {
      throw new IOException("learner " + learner.name() + " cannot start: " + e.getMessage(), e);
    } finally {
      if (service == null) {
        member.close();
      }
    }
  }

  /**
   * Takes the addresses of a learner that has the current state, but serves no clients yet. Its
   * admin port has a key that nobody knows, so only the routes for monitors are open.
   */
  static CoordinationService ofLearner(
      Member member, CoordinationState state, LearnerFile learner, CoordinationSettings settings)
      throws IOException {
    return of(
        member,
        CoordinationServer.listen(member.node(), member.log(), state, learner.clients(), settings),
        learner.admin(),
        null);
  }

  /**
   * Takes the addresses of a member of a group, but serves no clients yet. Closes the member if it
   * fails.
   *
   * @param admin takes precedence over the admin port of the group file
   * @param otherwise the admin port if there is no other
   */
  static CoordinationService listen(
      Member member,
      CoordinationState state,
      boolean withMemory,
      CoordinationSettings settings,
      @Nullable InetSocketAddress admin,
      @Nullable InetSocketAddress otherwise)
      throws IOException {
    CoordinationService service = null;
    try {
      GroupFile file = (GroupFile) member.group();
      int self = member.number();
      // Clients of ZooKeeper expect that server N has memory N. Only then can they change the
      // members.
      boolean reconfigurable = withMemory && file.memories().size() == file.replicas().size();
      CoordinationSettings all =
          (file.toleratesLies() ? settings : settings.withServers(servers(file), reconfigurable))
              .withReportedStores(file.storeOf(self), withMemory ? file.journalOf(self) : null);
      // The replica answers once it has restored its state. Until then clients must not wait here:
      // they should connect to another server.
      member.log().summary().join();
      InetSocketAddress clients = file.clients().get(self - 1);
      service =
          new CoordinationService(
              member, CoordinationServer.listen(member.node(), member.log(), state, clients, all));
      InetSocketAddress at =
          admin != null
              ? admin
              : file.admin(self)
                  .filter(named -> !named.equals(clients) || file.service().isPresent())
                  .orElse(otherwise);
      if (at != null) {
        AdminServer.Builder port = AdminServer.of(member).listen(at);
        if (file.toleratesLies()) {
          ByzantineStoreServer.addSignedRoutes(port, member);
        }
        service.open(port);
      }
      return service;
    } catch (IOException | RuntimeException e) {
      if (service != null) {
        service.close();
      }
      member.close();
      throw e;
    }
  }

  /**
   * The addresses for clients, as {@code /zookeeper/config} names them. Monitors compare those
   * hosts with their connect string, so a wildcard or loopback address gets the name of the
   * replica's host. A loopback address does not get that of an RDMA card, which no client uses.
   */
  private static List<InetSocketAddress> servers(GroupFile file) throws IOException {
    List<InetSocketAddress> servers = new ArrayList<>();
    for (InetSocketAddress at : file.clients()) {
      String host = file.replicas().get(servers.size()).host();
      InetAddress address = at.getAddress();
      boolean isVague =
          address != null
              && (address.isAnyLocalAddress()
                  || (address.isLoopbackAddress() && !file.isOverRdma()));
      servers.add(
          host != null && isVague
              ? new InetSocketAddress(
                  InetAddress.getByAddress(host, address.getAddress()), at.getPort())
              : at);
    }
    return servers;
  }

  /**
   * Takes over a server that is no replica of a group, and opens its admin port.
   *
   * @param admin null for no admin port
   * @param store gets the files with which {@code remora client} reaches that port; null for none
   */
  static CoordinationService of(
      Member member,
      CoordinationServer server,
      @Nullable InetSocketAddress admin,
      @Nullable Path store)
      throws IOException {
    CoordinationService service = new CoordinationService(member, server);
    if (admin == null) {
      return service;
    }
    try {
      byte[] key = new byte[32];
      new SecureRandom().nextBytes(key);
      AdminServer.Builder port = AdminServer.of(service.member.log(), admin, Access.ofKey(key));
      service.member.metrics().ifPresent(port::metrics);
      InetSocketAddress at = service.open(port);
      if (store != null) {
        writeClientFiles(store, key, at);
      }
      return service;
    } catch (IOException | RuntimeException e) {
      service.close();
      throw e;
    }
  }

  private static void writeClientFiles(Path store, byte[] key, InetSocketAddress admin)
      throws IOException {
    Path draft = Files.createTempFile(store, "admin", ".tmp"); // only its owner may read it
    Files.writeString(draft, HexFormat.of().formatHex(key));
    Files.move(draft, store.resolve("admin.key"), StandardCopyOption.ATOMIC_MOVE);
    InetAddress host =
        admin.getAddress().isAnyLocalAddress()
            ? InetAddress.getLoopbackAddress()
            : admin.getAddress();
    Endpoint unused = Endpoint.tcp("127.0.0.1", 0);
    Files.writeString(
        store.resolve("admin.yaml"),
        "# Only for 'remora client --group'. The server writes this file at each start.\n"
            + Group.builder()
                .set("service", "coordination")
                .set("key-file", "admin.key")
                .member(unused, unused)
                .admin(1, new InetSocketAddress(host.getHostAddress(), admin.getPort()))
                .toYaml());
  }

  private InetSocketAddress open(AdminServer.Builder port) throws IOException {
    AdminServer started = CoordinationRoutes.addTo(port, server).start();
    admin = started;
    return started.address();
  }

  /**
   * Serves clients. Returns false if the command must stop first. Closing the service then ends the
   * wait.
   */
  boolean serveUnlessStopped(@Nullable Migration migration, Ending ending) throws IOException {
    FutureTask<Boolean> serving =
        new FutureTask<>(
            () -> {
              server.serve(migration);
              return true;
            });
    new Thread(serving, "remora-await-import").start();
    try {
      while (!serving.isDone()) {
        if (ending.isTold(POLL)) {
          return false;
        }
      }
      return serving.get();
    } catch (ExecutionException e) {
      throw new IOException(e.getCause() instanceof IOException why ? why.getMessage() : "" + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** The member. It is closed with this service. */
  public Member member() {
    return member;
  }

  /** Whether this is a learner that had no right to open sessions when it started. */
  public boolean wasDenied() {
    return wasDenied;
  }

  /** Where clients connect. */
  @Override
  public InetSocketAddress address() {
    return server.address();
  }

  CoordinationServer server() {
    return server;
  }

  /** The address of the admin port; null if there is none. */
  @Nullable InetSocketAddress adminAddress() {
    return admin == null ? null : admin.address();
  }

  /** Stops the member first, so that clients still get the answers to their pending writes. */
  @Override
  public void close() {
    if (admin != null) {
      admin.close();
    }
    member.close();
    server.close();
  }
}
