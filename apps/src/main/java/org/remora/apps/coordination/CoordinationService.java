package org.remora.apps.coordination;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.admin.Access;
import org.remora.admin.AdminServer;
import org.remora.admin.Backup;
import org.remora.admin.HostedService;
import org.remora.admin.ServiceHost;
import org.remora.apps.group.LearnerFile;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.migrate.Migration;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.memory.internal.Names;
import org.remora.socket.Endpoint;
import org.remora.socket.TlsSecurity;
import org.remora.socket.tls.CredentialWatch;
import org.remora.store.StoreClient;

/** One server of the coordination service in a host: on a replica, on a learner, or alone. */
public final class CoordinationService implements HostedService {
  private final CoordinationSettings settings;
  private final Consumer<String> say;
  private CoordinationState state = new CoordinationState();
  private @Nullable Opener opener;
  private volatile @Nullable CoordinationServer server;

  /** The import that precedes the first clients; null for none, and once it is done. */
  volatile @Nullable Migration migration;

  /** Takes precedence over the admin port of the group's or the learner's file. */
  @Nullable InetSocketAddress admin;

  /** The admin port if there is no other. */
  @Nullable InetSocketAddress adminByDefault;

  /** The certificate of the clients' port; null without TLS. */
  @Nullable CredentialWatch certificate;

  Lies lies = Lies.parse(List.of());

  /** Takes the addresses of a server, which serves no clients yet. */
  private interface Opener {
    CoordinationServer listen(Member member, AdminServer.Builder port) throws IOException;
  }

  /** For one start. {@code say} gets lines for the operator. */
  public CoordinationService(CoordinationSettings settings, Consumer<String> say) {
    this.settings = settings.withSessionsHidden(true);
    this.say = say;
  }

  /** The state machine of the newest start. */
  public CoordinationState newestState() {
    return state;
  }

  /** Starts a replica. {@code withMemory} says whether its memory runs in this process. */
  public ServiceHost start(MemberStarter starter, boolean withMemory) throws IOException {
    if (lies.inTheLog() != null) {
      starter.liar(Names.of(lies.inTheLog()), LearnerFile::state);
    }
    opener = (member, port) -> ofReplica(member, withMemory);
    return ServiceHost.start(starter.callerRuns(), this);
  }

  /** Starts a learner. Sessions are part of the state, so they outlast the move to a successor. */
  public ServiceHost start(Group group, LearnerFile learner) throws IOException {
    // A start stops any running learner with this key. If that one still had the port afterwards,
    // this one would fail too, and none would be left.
    Optional<String> refusal = refusalOf(learner.clients());
    if (refusal.isPresent()) {
      throw new IOException(
          refusal.get() + "; if learner " + learner.name() + " runs already, stop it first");
    }
    opener =
        (member, port) -> {
          adminOr(learner.admin()).ifPresent(port::listen);
          return CoordinationServer.listen(
              member.node(), member.log(), state, learner.clients(), settings);
        };
    return ServiceHost.start(group.learner(learner.client()).callerRuns(), learner.name(), this);
  }

  /** Takes over a single server. A {@code store} gets the files for {@code remora client}. */
  ServiceHost start(LocalCoordination local, @Nullable Path store) throws IOException {
    byte[] key = new byte[32];
    new SecureRandom().nextBytes(key);
    opener =
        (member, port) -> {
          adminOr(null).ifPresent(port.access(Access.ofKey(key))::listen);
          return local.server();
        };
    ServiceHost host = ServiceHost.adopt(local.member(), this);
    try {
      if (store != null && host.adminAddress().isPresent()) {
        writeClientFiles(store, key, host.adminAddress().get());
      }
      return host;
    } catch (IOException | RuntimeException e) {
      host.close();
      throw e;
    }
  }

  private Optional<InetSocketAddress> adminOr(@Nullable InetSocketAddress ofFile) {
    return Optional.ofNullable(admin != null ? admin : ofFile != null ? ofFile : adminByDefault);
  }

  @Override
  public List<InetSocketAddress> adminAddresses(Group group, int replica) {
    boolean isOfStore =
        group.service().isEmpty() && group.admin(replica).equals(group.clients(replica));
    InetSocketAddress called = isOfStore ? null : group.boundAdmin(replica).orElse(null);
    if (group.toleratesLies() && admin != null && called != null && !covers(admin, called)) {
      // The administrator and the other members know only the address in the group file.
      Optional<String> refusal = refusalOf(called);
      if (refusal.isEmpty()) {
        return List.of(admin, called);
      }
      say.accept(
          "warning: --admin is %s, but 'remora client' calls the address in the group file, and this"
                  .formatted(StoreClient.authority(admin))
              + " replica "
              + refusal.get()
              + ". Forward that address, or change 'admin' in that file");
    }
    return adminOr(called).stream().toList();
  }

  /** Whether a port at one address would exclude a port at the other. */
  private static boolean covers(InetSocketAddress one, InetSocketAddress other) {
    return one.equals(other)
        || (one.getPort() == other.getPort()
            && Stream.of(one, other)
                .anyMatch(at -> !at.isUnresolved() && at.getAddress().isAnyLocalAddress()));
  }

  /** The reason why this process cannot listen at an address; empty if it can. */
  private static Optional<String> refusalOf(InetSocketAddress address) {
    try (ServerSocketChannel probe = ServerSocketChannel.open()) {
      probe.socket().setReuseAddress(true);
      probe.socket().bind(address);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of(
          "cannot listen on " + StoreClient.authority(address) + ": " + e.getMessage());
    }
  }

  @Override
  public StateMachine machine(Group group) {
    state = LearnerFile.state(group);
    return state;
  }

  @Override
  public void open(Member member, AdminServer.Builder port) throws IOException {
    CoordinationServer opened = Objects.requireNonNull(opener).listen(member, port);
    server = opened;
    CredentialWatch watch = certificate;
    if (watch != null) {
      port.certificate(
          "zookeeper",
          () ->
              new TlsSecurity.Validity(
                  watch.certificate(), watch.expiry(), watch.warning().orElse("")));
    }
    CoordinationRoutes.addTo(port, opened)
        .restore(file -> {
          Migration restore = Migration.ofBackup(file, Backup::read);
          restore.run(member.log(), settings);
          return restore.outcome();
        });
  }

  private CoordinationServer ofReplica(Member member, boolean withMemory) throws IOException {
    Group file = member.group();
    int self = member.number();
    CoordinationSettings own =
        settings.withReportedStores(file.storeOf(self), withMemory ? file.journalOf(self) : null);
    if (file.toleratesLies()) {
      return listen(member, file, own);
    }
    // Clients of ZooKeeper expect that server N has memory N. Only then can they change the
    // members.
    boolean reconfigurable = withMemory && file.memories().size() == file.replicas().size();
    CoordinationServer listening =
        listen(member, file, own.withServers(servers(file), reconfigurable));
    member
        .machines()
        .watch(newest -> {
          try {
            listening.setServers(servers(newest));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
    return listening;
  }

  private CoordinationServer listen(Member member, Group file, CoordinationSettings all)
      throws IOException {
    // The replica answers once it has restored its state. Until then clients must not wait here:
    // they should connect to another server.
    member.log().summary().join();
    int self = member.number();
    InetSocketAddress address = file.boundClients(self).orElse(file.clients().get(self - 1));
    return CoordinationServer.listen(member.node(), member.log(), state, address, all);
  }

  /**
   * The addresses for clients, as {@code /zookeeper/config} names them. Monitors compare those
   * hosts with their connect string, so a wildcard or loopback address gets the name of the
   * replica's host. A loopback address does not get that of an RDMA card, which no client uses.
   */
  private static List<InetSocketAddress> servers(Group file) throws IOException {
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

  @Override
  public void prepare() throws IOException {
    CoordinationServer opened = Objects.requireNonNull(server);
    opened.serve(migration);
    Optional.ofNullable(migration).map(Migration::outcome).ifPresent(say);
    migration = null;
    lies.inTheService().forEach(opened::lie);
  }

  @Override
  public Optional<String> obstacle() {
    return Objects.requireNonNull(server).obstacle();
  }

  /** Where clients connect, once the service has been open. */
  public InetSocketAddress address() {
    return Objects.requireNonNull(server).address();
  }

  @Override
  public void close() {
    Optional.ofNullable(server).ifPresent(CoordinationServer::close);
  }

  @Override
  public void report(String line) {
    say.accept(line);
  }
}
