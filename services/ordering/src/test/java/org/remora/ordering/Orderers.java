package org.remora.ordering;

import static org.remora.tests.support.Await.await;

import com.google.common.net.InetAddresses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.hyperledger.fabric.protos.common.Block;
import org.jspecify.annotations.Nullable;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.ordering.OrdererSettings.Port;
import org.remora.ordering.OrdererSettings.Tls;
import org.remora.ordering.network.ChannelProfile;
import org.remora.ordering.network.DevelopmentNetwork;
import org.remora.ordering.network.Enrollment;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Ports;

/** A group of orderers in this JVM, with TLS, stores and a network of its own. */
final class Orderers implements AutoCloseable {
  private static final String HOST = "127.0.0.1";

  final Path directory;
  final DevelopmentNetwork network;
  Group group;
  private final GroupBuilder builder;

  private final Map<Integer, Orderer> running = new TreeMap<>();
  private final List<Client> clients = new ArrayList<>();

  /** Writes the files, and starts nothing. */
  Orderers(Path directory, int size, boolean byzantine) throws IOException {
    this(directory, size, byzantine, Map.of());
  }

  /** The same, with further settings of the group file. */
  Orderers(Path directory, int size, boolean byzantine, Map<String, Object> settings)
      throws IOException {
    this(directory, size, byzantine, settings, null);
  }

  /** A new Byzantine group with the Fabric keys, addresses and blocks of an old one. */
  Orderers(Orderers old, Path backup) throws IOException {
    this(
        old.directory,
        old.group.replicas().size(),
        true,
        Map.of("service", "ordering", "byzantine.backup", backup.toString()),
        old.network);
  }

  private Orderers(
      Path directory,
      int size,
      boolean byzantine,
      Map<String, Object> settings,
      @Nullable DevelopmentNetwork kept)
      throws IOException {
    this.directory = directory;
    Path own = kept == null ? directory : Files.createTempDirectory(directory, "group");
    builder = Group.builder().key(new byte[32]).directory(own.resolve("data"));
    settings.forEach(builder::set);
    List<InetSocketAddress> endpoints = new ArrayList<>();
    for (int number = 1; number <= size; number++) {
      builder.member(Endpoint.tcp(HOST, Ports.reserve()), Endpoint.tcp(HOST, Ports.reserve()));
      builder.admin(number, address(Ports.reserve()));
      builder.set("memories." + number + ".fsync", "none"); // no test cuts the power
      endpoints.add(address(Ports.reserve()));
    }
    group = (byzantine ? builder.byzantineTrial(own.resolve("keys"), 1) : builder).build();
    network = kept == null ? DevelopmentNetwork.generate(endpoints) : kept;
    if (kept == null) {
      network.writeTo(directory);
    }
  }

  static InetSocketAddress address(int port) {
    return new InetSocketAddress(InetAddresses.forString(HOST), port);
  }

  Tls tls(int number, boolean mutual) {
    Path tls = network.orderer(number).tls(directory);
    return new Tls(
        tls.resolve("server.crt"),
        tls.resolve("server.key"),
        List.of(tls.resolve("ca.crt")),
        mutual);
  }

  OrdererSettings settings(int number, boolean mutual) {
    Enrollment own = network.orderer(number);
    Port any = new Port(address(0), tls(number, false));
    return OrdererSettings.of(
            directory.resolve("blocks-" + number),
            own.mspId(),
            own.msp(directory),
            new Port(network.endpoints().get(number - 1), tls(number, mutual)))
        .withParticipation(any)
        .withOperations(any)
        .withReserveBytes(1 << 20);
  }

  /** Changes a setting of the group file, for later starts. */
  void set(String key, Object value) {
    group = builder.set(key, value).build();
  }

  Orderer start(int number, OrdererSettings settings) throws IOException {
    Orderer orderer = Orderer.start(group.member(number), settings);
    running.put(number, orderer);
    return orderer;
  }

  /** Starts all, and waits until their logs serve. */
  Orderers startAll(boolean mutual) throws Exception {
    for (int number = 1; number <= group.replicas().size(); number++) {
      start(number, settings(number, mutual));
    }
    for (Orderer each : running.values()) {
      each.member().awaitReady(Duration.ofMinutes(2));
    }
    return this;
  }

  Orderer get(int number) {
    return running.get(number);
  }

  /** Joins all to a new channel that cuts a block after 10 envelopes or 20 ms. */
  Block join(String name) throws Exception {
    Block genesis = genesis(name);
    for (Orderer each : running.values()) {
      each.join(genesis.toByteArray());
    }
    awaitChannel(name);
    return genesis;
  }

  /**
   * Waits until all serve a channel. It asks as the orderers' administrator, because mutual TLS
   * refuses the user until the orderer has applied the join.
   */
  void awaitChannel(String name) throws Exception {
    for (int number : running.keySet()) {
      Client client = client(number, network.ordererAdmin());
      await("the channel").until(() -> client.newest(name), answer -> !answer.blocks().isEmpty());
    }
  }

  Block genesis(String name) {
    ChannelProfile profile =
        group.toleratesLies() ? ChannelProfile.bft(name) : ChannelProfile.raft(name);
    return network.genesis(
        profile.withBatch(10, 10 << 20, 1 << 20).withTimeout(Duration.ofMillis(20)));
  }

  /** The network's user at an orderer. */
  Client client(int number) throws Exception {
    return client(number, network.user());
  }

  Client client(int number, Enrollment who) throws Exception {
    Client client =
        new Client(
            network.endpoints().get(number - 1), network.ordererOrganization().tlsAuthority(), who);
    clients.add(client);
    return client;
  }

  @Override
  public void close() {
    clients.forEach(Client::close);
    running.values().parallelStream().forEach(Orderer::abort);
  }
}
