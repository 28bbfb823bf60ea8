package org.remora.tests.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.upgrade.GroupDirectory.remora;

import java.io.IOException;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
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
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.ServiceHost;
import org.remora.group.Group;
import org.remora.group.Service;
import org.remora.group.StoreReport;
import org.remora.socket.Endpoint;
import org.remora.tests.fabric.DemoChannel;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.upgrade.Jvms.Jvm;

/** Today's code continues every service that commit {@code 45a2114b} ran, on both logs. */
@Integration
class EarlierServicesTest {
  private static final Map<String, String> KEYS = Map.of("snapshot", "größer", "records", "größer");
  private static final Pattern PORT = Pattern.compile("(?<=127\\.0\\.0\\.1:|clients: \")\\d+");

  @TempDir private Path directory;
  private Jvms jvms;
  private GroupDirectory group;

  @BeforeEach
  void begin() {
    jvms = new Jvms(directory);
    group = new GroupDirectory(directory);
  }

  @AfterEach
  void end() {
    jvms.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void theStoreHasItsKeysAndTakesMore(String log) throws Exception {
    unpack("store-" + log);
    List<String> stores = intactStores(6);
    Jvm up = jvms.remora("up .");
    up.readLine();
    Records.Store store = Records.Store.ofBackup(group.backup("today.backup"));
    assertThat(store.keys()).isEqualTo(KEYS);
    assertThat(store).isEqualTo(Records.Store.ofBackup(directory.resolve("recorded.backup")));
    group.client("cas", "snapshot", "größer", "again");
    assertThat(group.client("get", "snapshot")).isEqualTo("again");
    up.stop();
    assertThat(intactStores(6)).isEqualTo(stores);
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void theCoordinationServiceHasItsNodesAndSessionAndTakesMore(String log) throws Exception {
    unpack("coordination-" + log);
    List<String> stores = intactStores(6);
    Jvm up = jvms.remora("up .");
    continueSession(up.awaitClientAddress());
    up.stop();
    assertThat(intactStores(6)).isEqualTo(stores);
  }

  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void aBackupFillsANewCoordinationService(String log) throws Exception {
    unpack("coordination-" + log);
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
  @ValueSource(strings = {"crash", "byzantine"})
  void theOrderingServiceExtendsItsChain(String log) throws Exception {
    unpack("ordering-" + log);
    List<String> stores = intactStores(9);
    List<String> recorded = Files.readAllLines(directory.resolve("blocks.txt"));
    Jvm up = jvms.remora("up .");
    up.readLine();
    assertThat(DemoChannel.extend(directory, group.clientPorts(), 3))
        .startsWith(recorded.toArray(String[]::new))
        .hasSizeGreaterThan(recorded.size());
    up.stop();
    assertThat(intactStores(9)).isEqualTo(stores);
  }

  /** Each run ends as in a crash. The second one reads files that both releases have written. */
  @ParameterizedTest
  @ValueSource(strings = {"crash", "byzantine"})
  void aTypedServiceHasItsStateAndTakesMore(String log) throws Exception {
    unpack("typed-" + log);
    List<String> stores = intactStores(6);
    assertThat(run("Shop", "group.yaml", "tea", "20"))
        .isEqualTo(Collections.nCopies(3, "3 orders [tea, coffee] [2, 1] [60, 3]"));
    assertThat(run("Shop", "group.yaml", "milk", "1"))
        .isEqualTo(Collections.nCopies(3, "4 orders [tea, milk, coffee] [2, 2] [60, 3, 1]"));
    assertThat(intactStores(6)).isEqualTo(stores);
  }

  /** The second move has a predecessor and replaced members to carry along. */
  @Test
  void theStoreMovesToFourMachines() throws Exception {
    unpack("store-byzantine");
    Jvm up = up();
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
    unpack("coordination-byzantine");
    move(up()::stop);
    continueSession(jvms.remora("up .").awaitClientAddress());
  }

  @Test
  void theOrderingServiceMovesToFourMachines() throws Exception {
    unpack("ordering-byzantine");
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
    unpack("typed-byzantine");
    Jvm hosts = jvms.start(Records.path("programs-45a2114b"), HostedShop.class.getName());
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

  private Jvm up() throws IOException {
    Jvm up = jvms.remora("up .");
    up.readLine();
    return up;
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

  @Test
  void sparseNodesKeepTheirDecisionAndMakeAnother() throws Exception {
    unpack("sparse");
    assertThat(run("Nodes", "plan.json", "green", "blue"))
        .containsExactly("[red, red, red, red]", "[blue, blue, blue, blue]");
  }

  @Test
  void theAuthorityRenewsTheCertificates() throws Exception {
    unpack("store-crash");
    Path certificate = directory.resolve("certificates/client.crt");
    String recorded = Files.readString(certificate);
    jvms.remora("up .").readLine();
    remora("certificates", directory.toString(), "client");
    assertThat(Files.readString(certificate)).isNotEqualTo(recorded);
    assertThat(group.client("get", "records")).isEqualTo("größer");
  }

  private List<String> run(String main, String... arguments) throws Exception {
    Jvm program = jvms.start(Records.path("programs-45a2114b"), main, arguments);
    return program.awaitExit(0).lines().toList();
  }

  /**
   * The path and the log of each store. A member that cannot read its files sets them aside and
   * recovers from the others, which a client would not notice.
   */
  private List<String> intactStores(int count) throws IOException {
    remora("inspect", directory.resolve("data").toString());
    List<StoreReport> reports =
        StoreReport.find(directory.resolve("data")).stream().map(StoreReport::of).toList();
    assertThat(reports).hasSize(count).allMatch(store -> store.keptAside().isEmpty());
    return reports.stream().map(store -> store.path() + " " + store.log()).toList();
  }

  /** Unpacks a record, and gives it free ports. */
  private void unpack(String name) throws Exception {
    Path archive = Records.path("files-45a2114b/" + name + ".tar.gz");
    Process tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "-C", directory.toString())
            .redirectErrorStream(true)
            .start();
    String printed = new String(tar.getInputStream().readAllBytes(), UTF_8);
    assertThat(tar.waitFor()).as(printed).isZero();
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
        .replaceAll(
            match -> {
              int port = Integer.parseInt(match.group());
              return Integer.toString(fixed.contains(port) ? port : Ports.reserve());
            });
  }
}
