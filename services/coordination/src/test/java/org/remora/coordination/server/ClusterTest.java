package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.state.ConfigVersion;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.coordination.wire.WireClient.Reply;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Omega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.socket.LocalMachine;
import org.remora.tests.support.Integration;

/** A coordination service with three servers. */
@Integration
class ClusterTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private static final List<InetSocketAddress> SERVERS =
      IntStream.rangeClosed(1, 3)
          .mapToObj(server -> InetSocketAddress.createUnresolved("s" + server, 2181))
          .toList();

  private LocalMachine machine;
  private final List<CoordinationServer> servers = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    machine = LocalMachine.of(3, 3).build();
    LogSettings log = LogSettings.of(1).withRing(64, 16).withTiming(LogSettings.Timing.NETWORK);
    List<Omega> omegas = HeartbeatOmega.install(machine, HeartbeatOmega.Settings.NETWORK);
    List<CoordinationState> states = new ArrayList<>();
    for (int p = 1; p <= 3; p++) {
      states.add(new CoordinationState());
    }
    List<Replica> replicas = ReplicatedLog.install(machine, omegas, p -> states.get(p - 1), log);
    for (int p = 1; p <= 3; p++) {
      servers.add(
          CoordinationServer.start(
              machine.process(p),
              replicas.get(p - 1),
              states.get(p - 1),
              log,
              ANY_PORT,
              CoordinationSettings.DEFAULT
                  .withSuperDigest(Credentials.digest("root:secret"))
                  .withServers(SERVERS)));
    }
  }

  @AfterEach
  void end() {
    servers.forEach(CoordinationServer::close);
    machine.close();
  }

  private InetSocketAddress server(int number) {
    return servers.get(number - 1).address();
  }

  @Test
  void aWriteAtOneServerIsSeenAtAnother() throws IOException {
    try (WireClient one = WireClient.open(server(1));
        WireClient two = WireClient.open(server(2))) {
      two.read(Ops.EXISTS, "/a", true);
      long zxid = one.create("/a", "x", 0).zxid();
      two.sync();
      assertThat(two.events()).containsExactly(new WireClient.Event(1, "/a", zxid));
      assertThat(two.get("/a")).isEqualTo("x");
    }
  }

  private static Reply reconfigure(
      WireClient client, @Nullable String joining, @Nullable String leaving, long version)
      throws IOException {
    return client.call(
        Ops.RECONFIG,
        new RecordWriter().putText(joining).putText(leaving).putText(null).putLong(version));
  }

  @Test
  void aClientThatMayDoAllChangesTheMembers() throws IOException {
    String three = "server.3=s3:2888:3888:participant;2181";
    try (WireClient root = superUser();
        WireClient other = WireClient.open(server(2))) {
      assertThat(reconfigure(other, null, "3", -1).error()).isEqualTo(Errors.NO_AUTH);
      assertThat(reconfigure(root, "some thing", null, -1).error()).isEqualTo(Errors.BAD_ARGUMENTS);
      assertThat(reconfigure(root, null, "1,2,3", -1).error()).isEqualTo(Errors.BAD_ARGUMENTS);
      assertThat(reconfigure(root, "server.4=a:1:2;3", null, -1).error())
          .isEqualTo(Errors.BAD_ARGUMENTS);
      await("server 3 in the configuration")
          .until(
              () -> {
                other.sync();
                return other.get(Paths.CONFIG);
              },
              config -> config.contains("server.3"));
      other.read(Ops.GET_DATA, Paths.CONFIG, true);
      // What is sent at the same time is answered in order.
      root.ask(Ops.CREATE, WireClient.creation("/before", "", 0, Access.OPEN));
      root.ask(
          Ops.RECONFIG, new RecordWriter().putText(null).putText("3").putText(null).putLong(-1));
      root.ask(Ops.CREATE, WireClient.creation("/after", "", 0, Access.OPEN));
      assertThat(root.next().error()).isZero();
      String left = root.next().record().takeValue().asText();
      assertThat(root.next().error()).isZero();
      assertThat(left)
          .startsWith("server.1=s1:2888:3888:participant;s1:2181\nserver.2=s2:")
          .doesNotContain("server.3");
      assertThat(root.get(Paths.CONFIG)).isEqualTo(left);
      other.sync();
      assertThat(other.events()).extracting(WireClient.Event::path).containsExactly(Paths.CONFIG);
      assertThat(other.get(Paths.CONFIG)).isEqualTo(left);
      long version = Long.parseLong(left.substring(left.lastIndexOf('=') + 1), 16);
      assertThat(reconfigure(root, three, null, version + 1).error()).isEqualTo(Errors.BAD_VERSION);
      Reply joined = reconfigure(root, three, null, version);
      assertThat(joined.record().takeValue().asText()).contains("server.3=s3:");
      other.sync();
      assertThat(other.get("/after")).isEmpty();
    }
  }

  private WireClient superUser() throws IOException {
    WireClient root = WireClient.open(server(1));
    root.ask(
        Ops.AUTH, new RecordWriter().putInt(0).putText("digest").putValue(Value.of("root:secret")));
    assertThat(root.next().error()).isZero();
    return root;
  }

  private static Value listed(Reply reply) {
    assertThat(reply.error()).isZero();
    return reply.record().takeValue();
  }

  @Test
  void observersServeClientsAndCountInNoMajority() throws IOException {
    String observer = "server.%d=s:1:2:observer;3";
    try (WireClient root = superUser();
        WireClient other = WireClient.open(server(3))) {
      listed(reconfigure(root, observer.formatted(3), null, -1));
      assertThat(listed(reconfigure(root, "server.3=s:1:2;3", null, -1)).asText())
          .doesNotContain("observer");
      listed(reconfigure(root, observer.formatted(3), null, -1));
      assertThat(listed(reconfigure(root, observer.formatted(2), null, -1)).asText())
          .contains(
              "s1:2888:3888:participant;", "s2:2888:3888:observer;", "s3:2888:3888:observer;");
      assertThat(reconfigure(root, observer.formatted(1), null, -1).error())
          .isEqualTo(Errors.BAD_ARGUMENTS);
      machine.crashMemory(2);
      machine.crashMemory(3);
      assertThat(other.create("/a", "x", 0).error()).isZero();
      root.sync();
      assertThat(root.get("/a")).isEqualTo("x");
    }
  }

  @Test
  void anObserverOutsideTheGroupStaysListedUntilItIsRemoved() throws IOException {
    String line = "server.100=elsewhere:1:2:observer;elsewhere:3";
    try (WireClient root = superUser()) {
      Value added = listed(reconfigure(root, line, null, -1));
      assertThat(added.asText().lines()).contains(line);
      Value smaller = listed(reconfigure(root, null, "3", ConfigVersion.of(added)));
      assertThat(smaller.asText()).contains(line).doesNotContain("server.3");
      Value removed = listed(reconfigure(root, null, "100", ConfigVersion.of(smaller)));
      assertThat(removed.asText()).doesNotContain(line);
      assertThat(reconfigure(root, line, null, ConfigVersion.of(smaller)).error())
          .isEqualTo(Errors.BAD_VERSION);
    }
  }

  @Test
  void aServerWithoutTheLogDoesNotCollectWritesWithoutBound() throws IOException {
    Value data = Value.of("x".repeat(1_000_000));
    int taken = 0;
    try (WireClient client = WireClient.open(server(1))) {
      client.create("/a", "", 0);
      machine.crashMemory(1);
      machine.crashMemory(2);
      while (taken < 200) {
        client.ask(Ops.SET_DATA, new RecordWriter().putText("/a").putValue(data).putInt(-1));
        taken++;
      }
    } catch (SocketException closed) {
      // The server has noticed that the log does not answer.
    }

    assertThat(taken).isLessThan(100);
  }
}
