package org.remora.coordination.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.ServerRights;
import org.remora.coordination.TestSettings;
import org.remora.coordination.migrate.Export;
import org.remora.coordination.migrate.Migration;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.state.Trust;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.log.Origin;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;
import org.remora.socket.LocalMachine;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** What clients and the administrator see among liars: real sockets, on a {@link ModelLog}. */
@Integration
class RightsTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final CoordinationSettings SETTINGS =
      CoordinationSettings.DEFAULT
          .withTickMillis(60_000) // so that a pause of the JVM cuts no server off
          .withSessionMillis(800, 600_000) // a round takes an eighth of the shortest time-out
          .withSuperDigest(Credentials.digest("root:secret"));
  private static final Origin LEARNER = Origin.client(2);
  private static final Origin REPLICA = Origin.replica(1);

  private final List<Server> servers = new ArrayList<>();
  private LocalMachine machine;
  private ProcessContext process;
  private Referee referee;
  private ModelLog log;
  private ModelLog.Port administrator;

  @BeforeEach
  void start() {
    machine = LocalMachine.of(1, 1).build();
    process = machine.process(1);
    referee = new Referee(process.clock(), new Trust(3, 1, 0, null));
    log = new ModelLog(process, new Random(Seeds.SEED), referee);
    administrator = port(Origin.client(1));
  }

  @AfterEach
  void end() {
    servers.forEach(Server::close);
    machine.close();
  }

  private <T> T onLoop(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, process::execute).join();
  }

  private ModelLog.Port port(Origin origin) {
    return onLoop(() -> log.open(origin, false));
  }

  private Server serve(Origin origin) throws IOException {
    ModelLog.Port port = port(origin);
    Server server = new Server(process, port, port.state, ANY_PORT, TestSettings.of(SETTINGS));
    servers.add(server);
    server.start();
    onLoop(() -> "started");
    return server;
  }

  /** Starts enough replicas for the agreed time, and returns the first. */
  private Server replicas() throws IOException {
    serve(Origin.replica(2));
    return serve(REPLICA);
  }

  private void allow(Origin server, String... identities) {
    Value result = administrator.append(ServerRights.command(server, List.of(identities))).join();
    assertThat(ServerRights.isAccepted(result)).isTrue();
  }

  /** Connects as soon as the server accepts clients. */
  private static WireClient connect(Server server) throws IOException {
    // It closes connections until it has applied the clocks and its rights.
    return await("a session")
        .ignoring(EOFException.class)
        .ignoring(SocketException.class)
        .untilReturns(() -> WireClient.open(server.address(), 600_000));
  }

  private static int logIn(WireClient client, String credentials) throws IOException {
    return client
        .call(Ops.AUTH, new RecordWriter().putInt(0).putText("digest").putText(credentials))
        .error();
  }

  @Test
  void aLearnerWaitsForTheClocksAndAReplicaForItsRights() throws IOException {
    Server learner = serve(LEARNER);
    assertThat(learner.obstacle().orElse("")).startsWith("too few replicas report their clocks");
    Server replica = replicas();
    connect(learner).close();
    assertThat(replica.obstacle()).isEmpty();
    assertThatThrownBy(() -> WireClient.open(replica.address())).isInstanceOf(IOException.class);
    allow(REPLICA, "world:anyone");
    try (WireClient client = connect(replica)) {
      assertThat(client.create("/a", "", 0).error()).isZero();
      RecordWriter leave = new RecordWriter().putText(null).putText("3").putText(null).putLong(-1);
      assertThat(client.call(Ops.RECONFIG, leave).error()).isEqualTo(Errors.RECONFIG_DISABLED);
      allow(REPLICA);
      assertThat(client.isClosed()).isTrue();
    }
  }

  @Test
  void aReplicaWithoutRightsAnswersAMonitorThatTakesSeveralRounds() throws Exception {
    InetSocketAddress replica = replicas().address();
    try (Socket monitor = new Socket(replica.getAddress(), replica.getPort())) {
      long connected = onLoop(referee.state::step);
      await("ten more steps")
          .until(() -> onLoop(referee.state::step), step -> step >= connected + 10);
      monitor.getOutputStream().write("ruok".getBytes(UTF_8));
      assertThat(new String(monitor.getInputStream().readAllBytes(), UTF_8)).isEqualTo("imok");
    }
  }

  @Test
  void aServerAssertsOnlyWhatTheAdministratorAllows() throws IOException {
    replicas();
    Server learner = serve(LEARNER);
    List<Access> local = List.of(new Access(Access.ALL, new Identity("ip", "127.0.0.1")));
    try (WireClient client = connect(learner)) {
      client.create("/local", "", 0, local);
      assertThat(client.set("/local", "x", -1).error()).isEqualTo(Errors.NO_AUTH);
      assertThat(logIn(client, "alice:secret")).isEqualTo(Errors.AUTH_FAILED);
    }
    allow(LEARNER, "digest:alice:*", "digest:root:*", "ip:127.*");
    assertThat(ServerRights.parse(administrator.read(ServerRights.QUESTION).join()))
        .isEqualTo(Map.of(LEARNER, List.of("digest:alice:*", "digest:root:*", "ip:127.*")));
    try (WireClient client = connect(learner)) {
      assertThat(client.set("/local", "x", -1).error()).isZero();
      assertThat(logIn(client, "alice:secret")).isZero();
      assertThat(logIn(client, "root:secret")).as("it is super").isEqualTo(Errors.AUTH_FAILED);
    }
    allow(LEARNER, "digest:*", "super");
    try (WireClient client = connect(learner)) {
      assertThat(logIn(client, "root:secret")).isZero();
      assertThat(client.set("/local", "y", -1).error()).isZero();
    }
    Value seizure = ServerRights.command(REPLICA, List.of("super"));
    assertThat(ServerRights.isAccepted(port(LEARNER).append(seizure).join())).isFalse();
  }

  @Test
  void aPrefixDoesNotCoverTheSaslSuperUser() {
    allow(LEARNER, "sasl:s*");
    assertThat(onLoop(() -> referee.state.rights().permits(LEARNER, new Identity("sasl", "sam"))))
        .isTrue();
    assertThat(onLoop(() -> referee.state.rights().permits(LEARNER, new Identity("sasl", "super"))))
        .isFalse();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "*", "alice", "digest:", "digest:alice", "ip:10.0.0.0/8", "auth:x"})
  void aMistakenIdentityIsNamed(String identity) {
    assertThatThrownBy(() -> ServerRights.command(LEARNER, List.of(identity)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("'" + identity + "' ");
  }

  @Test
  void aSessionStaysWithItsServerAlsoOverItsRestart() throws IOException {
    replicas();
    Server learner = serve(LEARNER);
    Server other = serve(Origin.client(3));
    connect(other).close();
    try (WireClient client = connect(learner)) {
      client.create("/lock", "", WireClient.EPHEMERAL);
      learner.close();
      assertThatThrownBy(() -> client.again(other.address())).isInstanceOf(IOException.class);
      Server restarted = serve(LEARNER);
      try (WireClient thief = client.again(restarted.address(), Value.of(new byte[16]));
          WireClient back = client.again(restarted.address())) {
        assertThat(thief.session).isZero();
        assertThat(back.session).isEqualTo(client.session);
        assertThat(back.get("/lock")).isEmpty();
      }
    }
  }

  @Test
  void anImportNeedsSuperAndItsDataCanBeExported(@TempDir Path directory) throws IOException {
    Path files = Path.of("src/test/resources/zookeeper-3.9.5/plain");
    Migration migration = new Migration(files, files);
    ModelLog.Port learner = port(LEARNER);
    assertThatThrownBy(() -> migration.run(learner, SETTINGS)).hasMessageContaining("'super'");
    allow(LEARNER, "super");
    migration.run(learner, SETTINGS);
    assertThat(onLoop(() -> referee.state.sessions().stream().map(each -> each.owner).toList()))
        .containsOnly(LEARNER);
    CoordinationState copy = new CoordinationState();
    copy.restore(onLoop(referee.state::capture));
    assertThat(new Export(directory).write(copy))
        .as("ZooKeeper accepts the passwords of its own sessions")
        .noneMatch(line -> line.contains("passwords"));
    assertThat(Migration.lastTransaction(directory, directory))
        .isEqualTo(Migration.lastTransaction(files, files));
  }

  @Test
  void aStateForTheCrashLogIsRefused() {
    assertThatThrownBy(() ->
            new Server(
                process, administrator, new ReplicatedState(), ANY_PORT, TestSettings.of(SETTINGS)))
        .isInstanceOf(IllegalArgumentException.class);
  }
}
