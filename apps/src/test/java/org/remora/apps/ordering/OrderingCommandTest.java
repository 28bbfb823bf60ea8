package org.remora.apps.ordering;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.Main;
import org.remora.apps.Ran;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** The ordering service through {@code ordering}, {@code init}, {@code up} and {@code inspect}. */
class OrderingCommandTest {
  /** A Byzantine group that never runs. */
  @TempDir static Path shared;

  private static Map<?, ?> report;

  @TempDir Path directory;
  private Cluster processes;
  private Process process;

  @BeforeAll
  static void create() {
    report = init(shared, "--byzantine --hosts a,b,c --memory-hosts d,e,f");
  }

  @BeforeEach
  void begin() {
    processes = new Cluster(directory);
  }

  @AfterEach
  void stop() {
    processes.close();
  }

  @Test
  void eachMachineGetsItsOwnOrdererAndNoOther() {
    Map<?, ?> second = (Map<?, ?>) ((List<?>) report.get("machines")).get(1);
    assertThat(second.get("command"))
        .isEqualTo("remora ordering --group group.yaml --number 2 --join demo.block");
    assertThat((List<?>) second.get("files"))
        .map(String::valueOf)
        .allSatisfy(file -> assertThat(shared.resolve(file)).exists())
        .filteredOn(file -> file.startsWith("crypto"))
        .singleElement()
        .asString()
        .endsWith("/o2.orderer.test");
    assertThat(orderer(report, 2).get("clients")).isEqualTo("b:7050");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ordering --number 4                     | allows only 1..3
          ordering --number 1 --config none.yaml  | none.yaml: no such file
          ordering --number 1 --fetch-from 7050   | --fetch-from must be HOST:PORT, not 7050
          ordering --number 1 --check-move none   | none: no such file
          ordering --number 1 --check-move a --explain | cannot be combined
          replica --number 1                      | this group is started with 'remora ordering'
          client backup file                      | has no backup and restore
          client restore file                     | has no backup and restore
          client hand-over next.yaml              | next.yaml
          client members add-replica 1            | changes its orderers one at a time
          client get colour                       | need the key-value store
          """)
  void aMistakeGetsOneLine(String command, String message) {
    assertRefused(Ran.remora(command, "--group", shared + "/group.yaml"), message);
  }

  @Test
  void aSuccessorMustHaveTheSameOrderers() {
    Ran.remora("init --byzantine --members 4", directory.toString());
    assertRefused(
        Ran.remora(
            "client hand-over", directory + "/group.yaml", "--group", shared + "/group.yaml"),
        "changes its orderers one at a time");
  }

  @Test
  void settingsAndBlocksAreCheckedBeforeAnythingStarts() throws IOException {
    init(directory, "--members 1");
    String start = "ordering --number 1 --with-memory --group " + directory + "/group.yaml";
    Ran explained = Ran.remora(start + " --explain");
    assertThat(explained.code()).isZero();
    assertThat(explained.lines().stream().skip(1)).isNotEmpty().allMatch(l -> l.endsWith(": used"));

    Path config = directory.resolve("orderer-1.yaml");
    assertRefused(Ran.remora(start + " --join " + config), "cannot join a channel with " + config);
    Files.writeString(config, Files.readString(config) + "Metrics: {Provder: statsd}\n");
    assertRefused(Ran.remora(start), "Metrics.Provder is refused");
    assertRefused(Ran.of("up", directory.toString()), "Metrics.Provder is refused");
    assertThat(Ran.remora(start + " --explain --json").out())
        .contains("{\"name\":\"Metrics.Provder\",\"use\":\"refused\",\"reason\":", ",\"source\":");
    assertThat(directory.resolve("data")).doesNotExist();
  }

  @Integration
  @Test
  @Slow
  void aByzantineGroupHasItsChannelAgainAfterKill9() throws Exception {
    Map<?, ?> made = init(directory, "--byzantine");
    assertThat(start("up", directory.toString())).startsWith("ready: ").endsWith("demo.block");
    awaitChannel(made, 3);
    process.destroyForcibly().waitFor();
    Files.delete(directory.resolve("demo.block"));
    assertThat(start("up", directory.toString())).startsWith("ready: ").endsWith("status");
    awaitChannel(made, 3);
    Ran status =
        Ran.remora("client status --wait-ready --patience 120 --group", directory + "/group.yaml");
    assertThat(status.code()).as(status.err()).isZero();
  }

  @Integration
  @Test
  void anOrdererJoinsAndStopsAndItsBlocksAreInspected() throws Exception {
    Map<?, ?> made = init(directory, "--members 1");
    String line =
        "ordering --number 1 --with-memory --json --group DIR/group.yaml --join DIR/demo.block";
    String[] command = line.replace("DIR", directory.toString()).split(" ", -1);
    int port = URI.create("//" + orderer(made, 1).get("participation")).getPort();
    try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      assertRefused(Ran.of(command), Integer.toString(taken.getLocalPort()));
    }
    assertThat(Ran.flat(start(command)))
        .containsEntry("replica", 1L)
        .containsEntry("clients", orderer(made, 1).get("clients"));
    awaitChannel(made, 1);
    String check =
        "ordering --number 1 --group DIR/group.yaml --check-move DIR/demo.block"
            .replace("DIR", directory.toString());
    Ran movable = Ran.remora(check);
    assertThat(movable.out()).startsWith("channel demo: can be moved; blocks: 1 ");
    assertThat(movable.code()).isZero();
    Path config = directory.resolve("orderer-1.yaml");
    Path peer = directory.resolve("crypto/peerOrganizations/org.test/peers/peer0.org.test/msp");
    Path other =
        Files.writeString(
            directory.resolve("other.yaml"),
            Files.readString(config)
                .replace("OrdererMSP", "OrgMSP")
                .replaceFirst("LocalMSPDir:.*", "LocalMSPDir: " + peer));
    Ran asPeer = Ran.remora(check + " --json --config " + other);
    assertThat(asPeer.out())
        .startsWith("{\"movable\":false,\"channels\":[{\"channel\":\"demo\",\"height\":1,")
        .containsSubsequence("\"configurations\":", "\"bytes\":", "\"problems\":[", "\"notes\":[")
        .contains("cannot sign", "could fetch no block", "could order no update");
    assertThat(asPeer.code()).isEqualTo(1);
    Path blocks = directory.resolve("data/member-1/replica.blocks");
    assertThat(Ran.of("inspect", blocks.toString()).err()).contains("stop its orderer first");
    process.getOutputStream().close();
    assertThat(process.waitFor()).isZero();
    assertThat(Ran.remora(check).out()).contains("no orderer delivers a valid block 0");

    Ran intact = Ran.of("inspect", directory.toString());
    assertThat(intact.out()).contains("intact; blocks\n  channel demo, height 1\n");
    assertThat(intact.code()).isZero();
    try (Stream<Path> files = Files.walk(blocks)) {
      for (Path file : files.filter(each -> each.toFile().length() > 5_000).toList()) {
        byte[] bytes = Files.readAllBytes(file);
        bytes[4_000] ^= 1;
        Files.write(file, bytes);
      }
    }
    Ran damaged = Ran.of("inspect", directory.toString());
    assertThat(damaged.out()).contains("DAMAGED; blocks");
    assertThat(damaged.code()).isEqualTo(1);
  }

  private static Map<?, ?> init(Path at, String options) {
    Ran ran = Ran.remora("init --service ordering --json " + options, at.toString());
    assertThat(ran.err()).isEmpty();
    return (Map<?, ?>) new Load(LoadSettings.builder().build()).loadFromString(ran.out());
  }

  private static Map<?, ?> orderer(Map<?, ?> made, int number) {
    return (Map<?, ?>) ((List<?>) made.get("orderers")).get(number - 1);
  }

  private static void awaitChannel(Map<?, ?> made, int number) throws Exception {
    URI metrics = URI.create("http://" + orderer(made, number).get("operations") + "/metrics");
    await("the channel at orderer " + number)
        .until(
            () -> {
              try (var page = metrics.toURL().openStream()) {
                return new String(page.readAllBytes(), UTF_8);
              }
            },
            page -> page.contains("ledger_blockchain_height{channel=\"demo\"} 1"));
  }

  /** Starts the command in a process, and returns its first line. */
  private String start(String... arguments) throws IOException {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.add("--until-input-ends");
    process = processes.start("remora", Processes.java(List.of(), Main.class.getName(), words));
    return processes.awaitReady("remora");
  }

  private static void assertRefused(Ran ran, String message) {
    assertThat(ran.err().lines()).singleElement().asString().contains(message);
    assertThat(ran.code()).isEqualTo(2);
  }
}
