package org.remora.tests.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Outside;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** The import finds all that a real ZooKeeper has written in the test, or refuses. */
@Outside
@Slow
class ImportTest {
  @TempDir private Path directory;
  private Path data;
  private Path log;
  private Path config;
  private final int port = Ports.reserve();

  @BeforeEach
  void configure() throws Exception {
    data = directory.resolve("data");
    log = directory.resolve("datalog");
    config = configure("zoo.cfg", data, log, "clientPortAddress=127.0.0.1\nclientPort=" + port);
  }

  private Path configure(String name, Path dataDir, Path logDir, String more) throws Exception {
    return Files.writeString(
        directory.resolve(name),
        "dataDir=%s\ndataLogDir=%s\nforceSync=no\n%s\n".formatted(dataDir, logDir, more),
        ISO_8859_1);
  }

  /** Lets ZooKeeper write some nodes. Returns its tree. */
  private Map<String, String> write(Path dataDir, Path logDir, int nodes) throws Exception {
    try (RealServer real = new RealServer(dataDir, logDir, 0);
        Client client = new Client(real.port())) {
      client.fill("/node-", nodes);
      return client.tree();
    }
  }

  private static Map<String, String> tree(int at) throws Exception {
    try (Client client = new Client(at)) {
      return client.tree();
    }
  }

  @Test
  void aGroupImportsTheLogThatTheConfigurationNames() throws Exception {
    Map<String, String> expected = write(data, log, 1_032);
    try (Servers group = new Servers(directory.resolve("group"), "none")) {
      Remora waiting = group.start(2, "--await-import");
      Remora first = group.start(1, "--await-import");
      Remora forgetful = group.start(3, "--config " + config);
      assertThat(forgetful.awaitRefusal()).contains("would start empty", "--import");
      group.start(3, "--await-import --config " + config);
      await("the server to ask for the import")
          .until(
              () -> Remora.get(group.admin(2), "/health"),
              seen -> seen.contains("waiting for the import"));
      assertThat(Remora.get(group.admin(2), "/health")).startsWith("HTTP/1.1 503");
      assertThat(Remora.ask(group.port(2), "ruok")).startsWith("imok, waiting for the import");
      assertThat(Remora.ask(group.port(2), "srvr")).contains("not currently serving");
      assertThat(waiting.log()).contains("not serving clients yet: waiting for the import");

      first.stop();
      Remora importing = group.start(1, "--config " + config, "--import " + data).awaitServing();
      assertThat(importing.said()).contains("imported 1036 nodes", "match the digest");
      waiting.awaitServing();
      assertThat(Remora.ask(group.port(2), "ruok")).isEqualTo("imok");
      assertThat(tree(group.port(2))).isEqualTo(expected);

      importing.stop();
      assertThat(group.start(1, "--config " + config).awaitServing().said())
          .contains("were imported before");
    }
  }

  @Test
  void aServerWithNewerFilesThanTheImportedOnesRefuses() throws Exception {
    write(data, log, 9);
    Path older = directory.resolve("older");
    write(older, older, 5);
    assertThat(Remora.run("coordination --explain --config %s", config))
        .contains("ZooKeeper's files end at transaction 0xb\n");
    assertThat(Remora.refusal("--config %s --import %s", config, older))
        .contains("up to transaction 0xb", "up to transaction 0x7");
    try (Servers group = new Servers(directory.resolve("group"), "none")) {
      group.start(1, "--import " + older);
      group.start(2, "--await-import");
      assertThat(group.start(3, "--await-import --config " + config).awaitRefusal())
          .contains("up to transaction 0xb", "up to transaction 0x7");
    }
  }

  @Test
  void aSnapshotWithoutItsLogIsRefused() throws Exception {
    write(data, log, 5);
    String options = "--clients 0 --store none --import " + data;
    assertThat(Remora.refusal(options)).contains("has no log.* file", "--import-log");
    assertThat(Remora.refusal("--clients 0 --store none --import %s --import-log %s", log, data))
        .contains("are they swapped?");
    try (Remora server = Remora.serve(options + " --import-anyway")) {
      assertThat(server.said())
          .contains("imported 4 nodes", "changes after the snapshot are missing");
    }
  }

  @Test
  void aServerOfRelease34HasNoSnapshot() throws Exception {
    String classes =
        Path.of("target", "zookeeper-3.4.14.jar")
            + File.pathSeparator
            + Path.of(
                org.slf4j.Logger.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    Process old =
        Processes.start(
            new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-Dzookeeper.jmx.log4j.disable=true",
                    "-cp",
                    classes,
                    "org.apache.zookeeper.server.ZooKeeperServerMain",
                    config.toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("old.log").toFile()));
    Map<String, String> expected;
    try {
      try (Client client = new Client(port)) {
        client.fill("/node-", 1_032);
        expected = client.tree();
      }
    } finally {
      old.destroyForcibly().waitFor();
    }
    try (Stream<Path> snapshots = Files.list(data.resolve("version-2"))) {
      assertThat(snapshots).isEmpty();
    }
    try (Remora server = Remora.serve("--config %s", config)) {
      assertThat(server.said()).contains("imported 1036 nodes");
      Map<String, String> found = tree(port);
      // It has a further child, config, from release 3.5 on.
      List.of(expected, found).forEach(tree -> tree.remove("/zookeeper"));
      assertThat(found).isEqualTo(expected);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {128, 255})
  void anEphemeralNodeEndsWithItsSessionWhateverTheServerId(int id) throws Exception {
    Client holder;
    try (RealServer real = new RealServer(data, log, port)) {
      real.actAsServer(id);
      holder = new Client(port);
      holder.create("/lock", new byte[0], CreateMode.EPHEMERAL);
      real.takeSnapshot();
    }
    try (holder;
        Remora server = Remora.serve("--config %s", config);
        Client other = new Client(port)) {
      assertThat(server.said()).contains("imported 5 nodes and 1 sessions", "match the digest");
      holder.awaitConnection();
      long owner = other.zk.exists("/lock", false).getEphemeralOwner();
      assertThat(owner).isEqualTo(holder.zk.getSessionId());
      assertThat(owner >>> 56).isEqualTo(id);
      holder.zk.close();
      assertThat(other.zk.exists("/lock", false)).isNull();
    }
  }

  @Test
  void nodesMayBeAsLargeAsTheSettingSays() throws Exception {
    byte[] large = new byte[10 << 20];
    new Random(Seeds.SEED).nextBytes(large);
    try (RealServer real = new RealServer(data, log, 0);
        Client client = new Client(real.port())) {
      client.create("/schema", large, CreateMode.PERSISTENT);
    }
    assertThat(Remora.refusal("--config %s", config))
        .contains("/schema has 10485760 bytes", "--request-bytes-max")
        .doesNotContain("damaged");
    Path raised = configure("raised.cfg", data, log, "jute.maxbuffer=0xafffff");
    for (String path : List.of("/first", "/after-a-restart")) {
      try (Remora server = Remora.serve("--clients 0 --config %s", raised);
          Client client = new Client(server.port())) {
        client.create(path, large, CreateMode.PERSISTENT);
        assertThat(client.zk.getData("/schema", false, null)).isEqualTo(large);
        assertThat(client.zk.getData("/first", false, null)).isEqualTo(large);
      }
    }
    assertThat(Remora.run("coordination --config %s --export %s/out", raised, directory))
        .contains("-Djute.maxbuffer=");
  }

  @Test
  void theConfigurationOfTheContainerImageStarts() throws Exception {
    Map<String, String> expected = write(data, log, 3);
    int admin = Ports.reserve();
    Path image =
        configure(
            "image.cfg",
            data,
            log,
            """
            # geändert von Jürgen
            tickTime=2000
            initLimit=5
            syncLimit=2
            minSessionTimeout=-1
            maxSessionTimeout=-1
            autopurge.snapRetainCount=3
            autopurge.purgeInterval=0
            maxClientCnxns=60
            standaloneEnabled=true
            admin.enableServer=true
            admin.serverAddress=127.0.0.1
            admin.serverPort=%s
            server.1=localhost:2888:3888;%s\
            """
                .formatted(admin, port));
    try (Remora server = Remora.serve("--config %s", image)) {
      assertThat(server.port()).isEqualTo(port);
      assertThat(server.said()).doesNotContain("not supported");
      assertThat(tree(port)).isEqualTo(expected);
      assertThat(Remora.ask(port, "conf"))
          .contains("minSessionTimeout=4000\n", "maxSessionTimeout=40000\n");
      assertThat(Remora.get(admin, "/commands/ruok")).contains("\"error\" : null");
      // The passwords of imported sessions follow from their ids.
      assertThat(Remora.ask(port, "dump")).contains("not in the whitelist");
      assertThat(Remora.get(admin, "/commands/dump")).contains("not in the whitelist");
    }
  }

  @Test
  void aClientThatHasSeenMoreIsLogged() throws Exception {
    Client ahead;
    try (RealServer real = new RealServer(data, log, port)) {
      ahead = new Client(real.port());
      ahead.fill("/node-", 15);
    }
    try (ahead;
        Remora server = Remora.serve("--clients %s --store none", port)) {
      await("the refusal of the client")
          .until(
              () -> server.log(),
              seen -> seen.contains("has seen transaction 0x10, but the last one"));
      assertThat(Remora.ask(port, "srvr")).contains("Zxid: 0x0\n");
    }
  }
}
