package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;
import static org.remora.tests.upgrade.GroupDirectory.remora;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.ServiceHost;
import org.remora.group.Divergence;
import org.remora.group.Group;
import org.remora.group.Service;
import org.remora.group.StateLimit;
import org.remora.group.config.StoreReport;
import org.remora.memory.disk.StateFile;
import org.remora.socket.Endpoint;
import org.remora.tests.fabric.DemoChannel;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.upgrade.Jvms.Jvm;

/** Today's code continues every service that releases 0.3 to 0.5 ran, on both logs. */
@Integration
class EarlierServicesTest {
  private static final String OF_03 = "45a2114b";
  private static final String OF_04 = "8c2d4b42";
  private static final String OF_05 = "c777e780e";
  private static final String OF_05_KILLED = "c777e780e-killed";

  /** Records whose log holds addresses have ports below this one, which must stay. */
  private static final int FIXED_PORTS_END = 10_000;

  private static final Map<String, String> KEYS = Map.of("snapshot", "größer", "records", "größer");
  private static final Pattern PORT = Pattern.compile("(?<=127\\.0\\.0\\.1:|clients: \")\\d+");

  @TempDir private Path directory;
  private final List<Up> started = new ArrayList<>();
  private Jvms jvms;
  private GroupDirectory group;

  @BeforeEach
  void begin() {
    jvms = new Jvms(directory);
    group = new GroupDirectory(directory);
  }

  @AfterEach
  void end() throws Exception {
    jvms.close();
    for (Up up : started) {
      up.stop();
    }
  }

  static Stream<Arguments> since03() {
    return onBothLogs(OF_03, OF_04, OF_05, OF_05_KILLED);
  }

  static Stream<Arguments> since04() {
    return onBothLogs(OF_04, OF_05, OF_05_KILLED);
  }

  static Stream<Arguments> since05() {
    return onBothLogs(OF_05, OF_05_KILLED);
  }

  /** For the records whose subject does not depend on how the members have ended. */
  static Stream<Arguments> stoppedSince03() {
    return onBothLogs(OF_03, OF_04, OF_05);
  }

  static Stream<Arguments> stoppedSince04() {
    return onBothLogs(OF_04, OF_05);
  }

  private static Stream<Arguments> onBothLogs(String... releases) {
    return Stream.of(releases)
        .flatMap(release -> Stream.of("crash", "byzantine").map(log -> Arguments.of(release, log)));
  }

  @ParameterizedTest
  @MethodSource("since03")
  void theStoreHasItsKeysAndTakesMore(String release, String log) throws Exception {
    unpack(release, "store-" + log);
    List<String> stores = intactStores(2);
    Up up = up();
    Records.Store store = Records.Store.ofBackup(group.backup("today.backup"));
    assertThat(store.keys()).isEqualTo(KEYS);
    assertThat(store).isEqualTo(Records.Store.ofBackup(directory.resolve("recorded.backup")));
    group.client("cas", "snapshot", "größer", "again");
    assertThat(group.client("get", "snapshot")).isEqualTo("again");
    up.stop();
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  @ParameterizedTest
  @MethodSource("since03")
  void theCoordinationServiceHasItsNodesAndSessionAndTakesMore(String release, String log)
      throws Exception {
    unpack(release, "coordination-" + log);
    List<String> stores = intactStores(2);
    Up up = up();
    continueSession(up.clientAddress());
    up.stop();
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  @ParameterizedTest
  @MethodSource("stoppedSince03")
  void aBackupFillsANewCoordinationService(String release, String log) throws Exception {
    unpack(release, "coordination-" + log);
    remora("init", directory.resolve("new").toString(), "--service=coordination", "--members=1");
    jvms.remora(
            "coordination --group new/group.yaml --number 1 --with-memory"
                + " --restore recorded.backup")
        .readLine();
    continueSession(Group.read(directory.resolve("new/group.yaml")).clients(1).orElseThrow());
  }

  private void continueSession(InetSocketAddress server) throws IOException {
    String session = Files.readString(directory.resolve("session.txt"));
    try (ZooClient client = ZooClient.await(server, session)) {
      client.login("user:secret");
      assertThat(Stream.concat(client.dump("/snapshot").stream(), client.dump("/records").stream()))
          .containsExactlyElementsOf(Files.readAllLines(directory.resolve("nodes.txt")));
      for (String top : List.of("/snapshot", "/records")) {
        assertThat(client.create(top + "/queue/item-", "", ZooClient.SEQUENTIAL))
            .isEqualTo(top + "/queue/item-0000000012");
      }
    }
  }

  @ParameterizedTest
  @MethodSource("since03")
  void theOrderingServiceExtendsItsChain(String release, String log) throws Exception {
    unpack(release, "ordering-" + log);
    List<String> stores = intactStores(3);
    List<String> recorded = Files.readAllLines(directory.resolve("blocks.txt"));
    Up up = up();
    assertThat(DemoChannel.extend(directory, group.clientPorts(), 3))
        .startsWith(recorded.toArray(String[]::new))
        .hasSizeGreaterThan(recorded.size());
    up.stop();
    assertThat(intactStores(3)).isEqualTo(stores);
  }

  /** Each run ends as in a crash. The second one reads files that both releases have written. */
  @ParameterizedTest
  @MethodSource("since03")
  void aTypedServiceHasItsStateAndTakesMore(String release, String log) throws Exception {
    unpack(release, "typed-" + log);
    List<String> stores = intactStores(2);
    assertThat(run("Shop", "group.yaml", "tea", "20"))
        .isEqualTo(Collections.nCopies(3, "3 orders [tea, coffee] [2, 1] [60, 3]"));
    assertThat(run("Shop", "group.yaml", "milk", "1"))
        .isEqualTo(Collections.nCopies(3, "4 orders [tea, milk, coffee] [2, 2] [60, 3, 1]"));
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  /** One of the four replicas has never run, so the snapshots have format 3. */
  @Test
  void aTypedServiceWithOnlyTheFeatureLimitsHasItsState() throws Exception {
    unpack(OF_05_KILLED, "limited-byzantine");
    jvms.remora("memory --group group.yaml --number 4").readLine();
    assertThat(run("Shop", "group.yaml", "tea", "20"))
        .isEqualTo(Collections.nCopies(3, "3 orders [tea, coffee] [2, 1] [60, 3]"));
  }

  /** The first timer was pending when the record ended, and is due now. The second one is not. */
  @ParameterizedTest
  @MethodSource("since04")
  void aServiceKeepsItsVersionTimersAndEventsAndIsUpgraded(String release, String log)
      throws Exception {
    unpack(release, "versioned-" + log);
    List<String> stores = intactStores(2);
    List<String> events =
        List.of(
            "1 Opened[name=ann, version=1]",
            "2 Opened[name=bob, version=2]",
            "3 Released[name=ann]",
            "4 Opened[name=cy, version=3]");
    assertThat(run("Bank", "group.yaml", "2", "ann", "1"))
        .containsExactlyElementsOf(
            concat(
                atEachMember("{ann=200, bob=100} holds [bob, ann] migrations [2] since 2025"),
                events.subList(0, 3)));
    assertThat(run("Bank", "group.yaml", "3", "cy", "1"))
        .containsExactlyElementsOf(
            concat(
                atEachMember(
                    "{ann=200, bob=100, cy=100} holds [bob, ann, cy] migrations [2, 3] since 2025"),
                events));
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  /** The record has the ids and the proposers of a and d. */
  @ParameterizedTest
  @MethodSource("since04")
  void decisionsStandUnlessTheyWereForgotten(String release, String log) throws Exception {
    unpack(release, "decisions-" + log);
    List<String> stores = intactStores(2);
    List<String> decided =
        run("Owners", "group.yaml", "stop", "blue", "a", "d", "c", "forgotten", "new");
    assertThat(decided)
        .startsWith(Files.readAllLines(directory.resolve("decisions.txt")).toArray(String[]::new))
        .map(line -> line.split(" ", 2)[0])
        .containsExactly("a=red", "d=green", "c=red", "forgotten=blue", "new=blue");
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  /** Member 2 has lost its database, and so needs the recorded snapshot. */
  @ParameterizedTest
  @MethodSource("since04")
  void aDatabaseContinuesAtItsPosition(String release, String log) throws Exception {
    unpack(release, "database-" + log);
    List<String> stores = intactStores(2);
    Files.delete(directory.resolve("stock-2.txt"));
    assertThat(run("Stock", "group.yaml", "tea", "20"))
        .containsExactlyElementsOf(
            concat(List.of("SoldOut"), atEachMember("{coffee=3, tea=60} at 66")));
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  /** The timer for tea was pending when the record ended, and is due now. */
  @ParameterizedTest
  @MethodSource("since05")
  void aDatabaseKeepsItsVersionTimersAndEvents(String release, String log) throws Exception {
    unpack(release, "alarms-" + log);
    List<String> stores = intactStores(2);
    assertThat(run("Alarms", "group.yaml", "3", "milk", "1"))
        .containsExactlyElementsOf(
            concat(
                List.of("1 ordered tea", "2 ordered coffee", "3 delivered tea", "4 ordered milk"),
                atEachMember(
                    "{coffee-ordered=1, migrations=1, milk-ordered=1, tea=1, tea-ordered=1, visits=60}")));
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  /** The credentials are tokens on the crash log, and certificates on the Byzantine log. */
  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void credentialsKeepTheirRightsOrStayRevoked(String log) throws Exception {
    unpack(OF_05, "access-" + log);
    up();
    assertThat(clientWith("kept", "get kept/colour").awaitExit(0)).isEqualTo("red");
    for (Map.Entry<String, Jvm> refused :
        Map.of(
                "revoked", clientWith("revoked", "get kept/colour"),
                "kept/", clientWith("kept", "get other"))
            .entrySet()) {
      assertThat(refused.getValue().process().waitFor()).isNotZero();
      assertThat(refused.getValue().errors()).contains(refused.getKey());
    }
  }

  /** Runs an action on a machine that has only one credential. */
  private Jvm clientWith(String name, String action) throws IOException {
    Path machine = Files.createTempDirectory(directory, "machine");
    for (String file :
        List.of(
            "group.yaml",
            "members",
            "certificates/ca.crt",
            "keys/client-1.pem",
            "clients/" + name + ".token",
            "clients/" + name + ".crt",
            "clients/" + name + ".key")) {
      if (Files.exists(directory.resolve(file))) {
        Files.createDirectories(machine.resolve(file).getParent());
        Files.copy(directory.resolve(file), machine.resolve(file));
      }
    }
    String patience = name.equals("kept") && action.contains("kept/") ? "120" : "10";
    return jvms.remora(
        "client --group "
            + machine.getFileName()
            + "/group.yaml --patience "
            + patience
            + " "
            + action);
  }

  @ParameterizedTest
  @MethodSource("stoppedSince04")
  void aReplicaThatDifferedStaysBarredUntilItFollows(String release, String log) throws Exception {
    unpack(release, "diverged-" + log);
    Path store = directory.resolve("data/member-3/replica");
    assertThat(StoreReport.of(store).state()).isEqualTo(StoreReport.State.BARRED);
    // The first choice only shows that the saved state is readable.
    remora("resolve", store.toString(), "--take", Divergence.savedState(store).toString());
    remora("resolve", store.toString(), "--follow");
    assertThat(run("Dice", "group.yaml", "fair")).isEqualTo(atEachMember("80"));
  }

  @ParameterizedTest
  @MethodSource("stoppedSince04")
  void theVotesOfABackupGiveALimit(String release, String log) throws Exception {
    unpack(release, "store-" + log);
    StateLimit limit = new StateLimit();
    try (StateFile.Parts parts = StateFile.open(directory.resolve("recorded.backup")).parts()) {
      limit.restore(parts.next());
    }
    assertThat(limit.bytes()).isPresent();
  }

  @Test
  void aGroupThatHasLostItsDataKnowsThatItWasFounded() throws Exception {
    unpack(OF_04, "store-crash");
    Files.move(directory.resolve("data"), directory.resolve("lost"));
    Jvm up = jvms.remora("up .");
    await("a warning").until(up::errors, errors -> errors.contains("was founded before"));
  }

  @Test
  void killedMembersContinueWithJournalsOfFormat5() throws Exception {
    unpack(OF_04, "killed-crash");
    for (int member = 1; member <= 3; member++) {
      Path journal = directory.resolve("data/member-" + member + "/memory");
      assertThat(ByteBuffer.wrap(Files.readAllBytes(journal)).getInt(8)).isEqualTo(5);
    }
    List<String> stores = intactStores(2);
    Up up = up();
    assertThat(Records.Store.ofBackup(group.backup("today.backup")).keys()).isEqualTo(KEYS);
    group.client("cas", "records", "größer", "again");
    up.stop();
    assertThat(intactStores(2)).isEqualTo(stores);
  }

  /** One machine was added, machine 3 was moved, and machine 2 was removed. */
  @ParameterizedTest
  @MethodSource("stoppedSince04")
  void aGroupKeepsItsChangedMachines(String release, String log) throws Exception {
    unpack(release, "machines-" + log);
    remora("inspect", directory.resolve("data").toString());
    up();
    group.client("status", "--wait-ready");
    assertThat(group.client("machine", "list"))
        .isEqualTo(Files.readString(directory.resolve("machines.txt")));
    assertThat(Records.Store.ofBackup(group.backup("today.backup")).keys()).isEqualTo(KEYS);
    group.client("cas", "records", "größer", "again");
  }

  private List<String> atEachMember(String line) {
    return Collections.nCopies(Group.read(group.file()).replicas().size(), line);
  }

  private static List<String> concat(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }

  /** The second move has a predecessor and replaced members to carry along. */
  @Test
  void theStoreMovesToFourMachines() throws Exception {
    unpack(OF_03, "store-byzantine");
    Up up = up();
    move(up::stop);
    up = up();
    group.client("cas", "snapshot", "größer", "again");
    assertThat(group.client("status", "--wait-ready", "--json"))
        .contains("\"trusts\":\"no single member", "\"lyingMemories\":1");
    group.client("replace-replica", "3", "--listen=tcp:127.0.0.1:" + Ports.reserve());
    group.client("status", "--wait-ready");
    group.client("replace-memory", "4");
    List<Endpoint> replicas = Group.read(group.file()).replicas();
    move(up::stop);
    up();
    assertThat(Group.read(group.file()).replicas()).isEqualTo(replicas);
    assertThat(group.client("get", "snapshot")).isEqualTo("again");
    group.client("replace-replica", "2");
    assertThat(group.client("get", "records")).isEqualTo("größer");
  }

  @Test
  void theCoordinationServiceMovesToFourMachines() throws Exception {
    unpack(OF_03, "coordination-byzantine");
    move(up()::stop);
    continueSession(up().clientAddress());
  }

  @Test
  void theOrderingServiceMovesToFourMachines() throws Exception {
    unpack(OF_03, "ordering-byzantine");
    List<String> recorded = Files.readAllLines(directory.resolve("blocks.txt"));
    move(up()::stop);
    up();
    assertThat(DemoChannel.extend(directory, group.clientPorts(), 3))
        .startsWith(recorded.toArray(String[]::new))
        .hasSizeGreaterThan(recorded.size());
  }

  /** The hand-over needs admin ports, which a host opens. The program itself runs on unchanged. */
  @Test
  void aTypedServiceMovesToFourMachines() throws Exception {
    unpack(OF_03, "typed-byzantine");
    Jvm hosts = jvms.start(Records.programs(), HostedShop.class.getName());
    hosts.readLine();
    move(hosts::stop);
    jvms.remora("memory --group group.yaml --number 4").readLine();
    assertThat(run("Shop", "group.yaml", "tea", "20"))
        .isEqualTo(Collections.nCopies(3, "3 orders [tea, coffee] [2, 1] [60, 3]"));
  }

  static final class HostedShop {
    public static void main(String[] args) throws Exception {
      Field service = Class.forName("Shop").getDeclaredField("SERVICE");
      service.setAccessible(true);
      for (int number = 1; number <= 3; number++) {
        ServiceHost.start(
            Group.read(Path.of("group.yaml")).member(number), (Service<?>) service.get(null));
      }
      System.out.println("started");
    }
  }

  private Up up() {
    Up up = new Up(directory);
    started.add(up);
    return up.awaitReady();
  }

  /** Takes the steps that {@code init --succeeds} prints. */
  private void move(AutoCloseable running) throws Exception {
    GroupDirectory next = new GroupDirectory(Files.createTempDirectory(directory, "next"));
    remora("init", next.path().toString(), "--succeeds=" + group.file());
    group.client("hand-over", next.file().toString());
    running.close();
    next.copyTo(directory);
    assertThat(Group.read(group.file()).lyingMemories()).isOne();
  }

  @ParameterizedTest
  @ValueSource(strings = {OF_03, OF_04, OF_05})
  void sparseNodesKeepTheirDecisionAndMakeAnother(String release) throws Exception {
    unpack(release, "sparse");
    assertThat(run("Nodes", "plan.json", "green", "blue"))
        .containsExactly("[red, red, red, red]", "[blue, blue, blue, blue]");
  }

  @Test
  void aSparseClusterKeepsTheDecisionsThatItHasInherited() throws Exception {
    unpack(OF_05, "inherited");
    assertThat(run("Sequence", "plan.json", "blue"))
        .hasSize(5)
        .containsOnly("generation 0", "[red, green, blue]");
  }

  @ParameterizedTest
  @ValueSource(strings = {OF_04, OF_05})
  void aSparseClusterContinuesItsSequenceUnderItsSecondPlan(String release) throws Exception {
    unpack(release, "sequence");
    assertThat(run("Sequence", "plan.json", "blue"))
        .hasSize(6)
        .containsOnly("generation 1", "[red, a plan, green, blue]");

    // Only its file in plan.started shows that this node has run, because no other one runs.
    Files.move(directory.resolve("plan.data/node-5"), directory.resolve("lost"));
    Jvm node = jvms.remora("node --plan plan.json --number 5");
    node.awaitExit(2);
    assertThat(node.errors()).contains("has run before");
  }

  @ParameterizedTest
  @ValueSource(strings = {OF_03, OF_04, OF_05})
  void theAuthorityRenewsTheCertificates(String release) throws Exception {
    unpack(release, "store-crash");
    Path certificate = directory.resolve("certificates/client.crt");
    String recorded = Files.readString(certificate);
    up();
    remora("certificates", directory.toString(), "client");
    assertThat(Files.readString(certificate)).isNotEqualTo(recorded);
    assertThat(group.client("get", "records")).isEqualTo("größer");
  }

  private List<String> run(String main, String... arguments) throws Exception {
    Jvm program = jvms.start(Records.programs(), main, arguments);
    return program.awaitExit(0).lines().toList();
  }

  /**
   * The path and the log of each store. A member that cannot read its files sets them aside and
   * recovers from the others, which a client would not notice.
   */
  private List<String> intactStores(int perMachine) throws IOException {
    remora("inspect", directory.resolve("data").toString());
    List<StoreReport> reports =
        StoreReport.find(directory.resolve("data")).stream().map(StoreReport::of).toList();
    assertThat(reports)
        .hasSize(perMachine * Group.read(group.file()).replicas().size())
        .allMatch(store -> store.keptAside().isEmpty());
    return reports.stream().map(store -> store.path() + " " + store.log()).toList();
  }

  /** Unpacks a record, and gives it free ports. */
  private void unpack(String release, String name) throws Exception {
    Records.untar("files-" + release + "/" + name, directory);
    // Orderers reach each other at the ports in the channel's signed blocks, so those stay.
    List<Integer> fixed = name.startsWith("ordering") ? group.clientPorts() : List.of();
    try (Stream<Path> files = Files.walk(directory, 2)) {
      for (Path file : files.filter(f -> f.toString().matches(".*\\.(yaml|csv)")).toList()) {
        Files.writeString(file, withFreePorts(Files.readString(file), fixed));
      }
    }
  }

  private static String withFreePorts(String text, List<Integer> fixed) {
    return PORT.matcher(text)
        .replaceAll(match -> {
          int port = Integer.parseInt(match.group());
          boolean stays = port < FIXED_PORTS_END || fixed.contains(port);
          return Integer.toString(stays ? port : Ports.reserve());
        });
  }
}
