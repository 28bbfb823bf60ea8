package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.WireClient;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Expiry, failover and servers that are cut off, in simulated time. No client tries twice. */
class TimingTest {
  private static final String GONE = "error " + Errors.NO_NODE;
  private static final int TIMEOUT = 10_000;
  private static final CoordinationSettings QUICK =
      CoordinationSettings.DEFAULT
          .withTickMillis(50)
          .withSessionMillis(0, 60_000)
          .withSweepMillis(50);

  private static Ensemble start(int size, boolean byzantine) throws Exception {
    return start(size, byzantine, CoordinationSettings.DEFAULT);
  }

  private static Ensemble start(int size, boolean byzantine, CoordinationSettings settings)
      throws Exception {
    return new Ensemble(Seeds.SEED, size, byzantine, settings);
  }

  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "3, true"})
  void aSilentClientLosesItsSession(int size, boolean byzantine) throws Exception {
    try (Ensemble ensemble = start(size, byzantine, QUICK)) {
      WireClient client = ensemble.open(1);
      client.create("/busy", "", 0);
      WireClient owner = ensemble.open(size);
      assertThat(owner.create("/silent", "", WireClient.EPHEMERAL).error()).isZero();
      long since = ensemble.millis();
      WireClient silent = owner.again(ensemble.socket(size), 1);
      assertThat(silent.timeoutMillis).isEqualTo(100);
      do { // This client's requests are its signs of life, and keep the log busy.
        client.set("/busy", "x", -1);
        assertThat(ensemble.millis() - since).isLessThan(300);
      } while (client.get("/silent").isEmpty());
      assertThat(ensemble.millis() - since).isGreaterThan(100);
      assertThat(silent.again(ensemble.socket(size), TIMEOUT).session).isZero();
      assertThat(client.create("/still", "", 0).error()).isZero();
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "3, true"})
  void containersAndNodesWithATimeToLiveGoByThemselves(int size, boolean byzantine)
      throws Exception {
    try (Ensemble ensemble = start(size, byzantine, QUICK.withTickMillis(200))) {
      WireClient client = ensemble.open(size);
      RecordWriter container = WireClient.creation("/box", "", 4, Access.OPEN);
      assertThat(client.call(Ops.CREATE_CONTAINER, container).error()).isZero();
      RecordWriter brief = WireClient.creation("/brief", "", 5, Access.OPEN).putLong(200);
      assertThat(client.call(Ops.CREATE_TTL, brief).error()).isZero();
      ensemble.runFor(150);
      assertThat(client.get("/brief")).isEmpty();
      ensemble.runFor(250);
      assertThat(client.get("/brief")).isEqualTo(GONE);
      assertThat(client.get("/box")).isEmpty(); // waits for its first child
      client.create("/box/child", "", 0);
      client.delete("/box/child", -1);
      ensemble.runFor(150);
      assertThat(client.get("/box")).isEqualTo(GONE);
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNodeHasTheTimeOfItsServersMachineOnlyAmongLiars(boolean byzantine) throws Exception {
    try (Ensemble ensemble = start(3, byzantine)) {
      ensemble.runFor(1_600);
      ensemble.machine(2).clockError(Duration.ofSeconds(5));
      WireClient client = ensemble.open(2);
      long now = ensemble.machine(byzantine ? 2 : 1).wallClock().toEpochMilli();
      client.create("/a", "", 0);
      ValueReader stat = client.read(Ops.EXISTS, "/a", false).record();
      stat.takeLong(); // czxid
      stat.takeLong(); // mzxid
      assertThat(stat.takeLong()).isBetween(byzantine ? now : now - 20, now + 100);
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServerWithoutClientsNoticesThatItIsCutOff(boolean byzantine) throws Exception {
    try (Ensemble ensemble = start(3, byzantine)) {
      CoordinationServer server = ensemble.server(2);
      assertThat(ensemble.get(server.health()).serves()).isTrue();
      ensemble.group.isolate(2);
      ensemble.runFor(4_100);
      assertThat(ensemble.get(server.health()).serves()).isFalse();
      assertThat(server.obstacle().orElseThrow()).startsWith("CUT_OFF");
      assertThat(ensemble.get(server.figures())).containsEntry("num_alive_connections", 0);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServerWithoutTheLogLetsThoseReadWhoAskForThat(boolean byzantine) throws Exception {
    try (Ensemble ensemble = start(3, byzantine)) {
      WireClient client = ensemble.open(1);
      client.create("/kept", "x", 0);
      ensemble.machine(2).powerCut();
      ensemble.machine(3).powerCut();
      assertThat(client.isClosed()).isTrue();
      WireClient reader = client.againReadOnly(ensemble.socket(1));
      assertThat(reader.readOnly).isTrue();
      assertThat(reader.session).isEqualTo(client.session);
      assertThat(reader.get("/kept")).isEqualTo("x");
      assertThat(reader.create("/new", "", 0).error()).isEqualTo(Errors.NOT_READ_ONLY);
      assertThat(reader.get("/new")).isEqualTo(GONE);
    }
  }

  /** The server is cut off just before a ping, so a third of the time-out has passed already. */
  @Search
  @ParameterizedTest
  @CsvSource({"4000, false", "6000, false", "4000, true"})
  void aClientOfAnIsolatedServerIsDisconnectedBeforeItsSessionEnds(int timeout, boolean byzantine)
      throws Exception {
    try (Ensemble ensemble = start(3, byzantine)) {
      WireClient other = ensemble.open(1);
      WireClient holder = ensemble.open(3).again(ensemble.localSocket(3), timeout);
      long since = ensemble.millis();
      holder.create("/lock", "", WireClient.EPHEMERAL);
      ensemble.runFor(timeout / 3);
      ensemble.group.isolate(3);
      assertThat(holder.isClosed()).isTrue();
      assertThat(ensemble.millis() - since).isLessThan(timeout);
      assertThat(other.get("/lock")).isEmpty();
      ensemble.runFor(3_000);
      assertThat(other.get("/lock")).isEqualTo(GONE);
    }
  }

  /** For example while its replica installs a large snapshot. */
  @Test
  void aServerWithABusyReplicaLetsNoClientWait() throws Exception {
    try (Ensemble ensemble = start(3, false)) {
      WireClient client = ensemble.open(1);
      long free = ensemble.millis() + 6_000;
      ensemble.group.member(1).node().execute(() -> ensemble.cluster.spend(Duration.ofSeconds(6)));
      ensemble.runFor(5);
      assertThatThrownBy(() -> client.again(ensemble.socket(1), TIMEOUT))
          .isInstanceOf(EOFException.class);
      WireClient next = client.again(ensemble.socket(2), TIMEOUT);
      assertThat(next.session).isEqualTo(client.session);
      assertThat(ensemble.millis()).isLessThan(free);
      ensemble.runFor(free + 2_000 - ensemble.millis());
      assertThat(ensemble.open(1).session).isPositive();
      assertThat(next.create("/a", "", 0).error())
          .as("server 1 has not taken the session")
          .isZero();
    }
  }

  @Test
  void aSessionOutlivesTheServersOfItsConnections() throws Exception {
    try (Ensemble ensemble = start(5, false)) {
      WireClient client = ensemble.open(1);
      client.create("/live", "", WireClient.EPHEMERAL);
      for (int next = 2; next <= 3; next++) {
        client.set("/live", "by " + next, -1);
        ensemble.machine(next - 1).powerCut();
        client = client.again(ensemble.socket(next), TIMEOUT);
        assertThat(client.session).isPositive();
        assertThat(client.get("/live")).isEqualTo("by " + next);
      }
    }
  }

  /** A pause keeps the detector's time-out at 2.08 s, and puts a round just before its end. */
  @Test
  void theSlowestLeaderChangeClosesNoConnection() throws Exception {
    try (Ensemble ensemble = start(3, false)) {
      WireClient client = ensemble.open(2);
      ensemble.runFor(200);
      assertThat(ensemble.group.leader().number()).isEqualTo(1);
      long since = ensemble.millis();
      ensemble.machine(1).powerCut();
      client.ask(Ops.CREATE, WireClient.creation("/a", "", 0, Access.OPEN));
      ensemble.runFor(15);
      ensemble.machine(2).pause(Duration.ofMillis(1_520));
      ensemble.machine(3).pause(Duration.ofMillis(1_520));
      assertThat(client.next().error()).isZero();
      assertThat(ensemble.millis() - since).isBetween(2_050L, 2_500L);
    }
  }

  private static void createBrief(Ensemble ensemble, int server) throws Exception {
    RecordWriter brief = WireClient.creation("/" + server, "", 5, Access.OPEN).putLong(3_000);
    assertThat(ensemble.open(server).call(Ops.CREATE_TTL, brief).error()).isZero();
  }

  private static void assertLifetime(Ensemble ensemble, String... paths) throws Exception {
    WireClient reader = ensemble.open(3);
    ensemble.runFor(2_000);
    for (String path : paths) {
      assertThat(reader.get(path)).as(path).isEmpty();
    }
    ensemble.runFor(1_400);
    for (String path : paths) {
      assertThat(reader.get(path)).as(path).isEqualTo(GONE);
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({"3, -600, false", "3, 40, false", "1, 600, false", "1, -600, false", "3, -600, true"})
  void oneWrongClockChangesNoLifetime(int wrong, int seconds, boolean byzantine) throws Exception {
    try (Ensemble ensemble = start(3, byzantine, QUICK.withTickMillis(400))) {
      ensemble.runFor(400);
      ensemble.machine(wrong).clockError(Duration.ofSeconds(seconds));
      createBrief(ensemble, 1);
      createBrief(ensemble, 3);

      assertLifetime(ensemble, "/1", "/3");
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(ints = {-600, 40, 600})
  void aServerStartsWithAWrongClockAndThenLeads(int seconds) throws Exception {
    try (Ensemble ensemble = start(3, false, QUICK.withTickMillis(400))) {
      ensemble.runFor(400);
      ensemble.machine(2).kill();
      ensemble.machine(2).clockError(Duration.ofSeconds(seconds));
      ensemble.restart(2);
      ensemble.group.await("the start", () -> ensemble.server(2).obstacle().isEmpty());
      createBrief(ensemble, 2);
      createBrief(ensemble, 3);
      ensemble.group.stop(1);

      assertLifetime(ensemble, "/2", "/3");
      assertThat(ensemble.group.leader().number()).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, false", "3, false", "3, true"})
  void aServerDoesNotTakeItsOwnPauseForASilentLog(int server, boolean byzantine) throws Exception {
    try (Ensemble ensemble = start(3, byzantine)) {
      WireClient client = ensemble.open(server).again(ensemble.socket(server), 30_000);
      client.create("/first", "", 0);
      ensemble.runFor(50);
      client.ask(Ops.CREATE, WireClient.creation("/a", "", 0, Access.OPEN));
      ensemble.cluster.runFor(Duration.ofNanos(300_000));
      for (int number = 1; number <= 3; number++) {
        ensemble.machine(number).pause(Duration.ofMillis(3_500));
      }

      assertThat(client.next().error()).isZero();
      ensemble.runFor(1_000);
      assertThat(client.get("/a")).isEmpty();
    }
  }

  /** Late fragments of the server's previous run displace the first batch. */
  @Test
  void aWriteHasNoEffectAfterALostOneOfItsSession() throws Exception {
    try (var ensemble = start(3, false)) {
      WireClient client = ensemble.open(1);
      client.ask(Ops.CREATE, WireClient.creation("/data", "x".repeat(900_000), 0, Access.OPEN));
      client.ask(Ops.CREATE, WireClient.creation("/ready", "", 0, Access.OPEN));
      for (int i = 0; i < 100; i++) {
        ensemble.group.member(1).log().append(new Fragment(1, -1, 0, 1, Value.EMPTY).encode());
        ensemble.runFor(1);
      }
      WireClient reader = ensemble.open(2);
      assertThat(reader.get("/data")).isEqualTo(GONE);
      assertThat(reader.get("/ready")).isEqualTo(GONE);
    }
  }
}
