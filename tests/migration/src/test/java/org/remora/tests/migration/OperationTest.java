package org.remora.tests.migration;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Outside;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** What operators and their monitors do with a running service. */
@Outside
@Slow
class OperationTest {
  /** The place of the machine's boot id in the journal of a memory. */
  private static final int BOOT_ID_AT = 24;

  @TempDir private Path directory;

  /**
   * Reads a server as Solr's status page does, which reports each line that it cannot split as an
   * error.
   */
  private static Map<String, String> readLikeSolr(int port) {
    assertThat(Remora.ask(port, "ruok")).isEqualTo("imok");
    Map<String, String> values = new HashMap<>();
    for (String word : List.of("mntr", "conf")) {
      for (String line : Remora.ask(port, word).lines().toList()) {
        if (!line.startsWith("membership:")) {
          String[] parts = line.split(word.equals("mntr") ? "\t" : "=", 2);
          assertThat(parts).as(line).hasSize(2).doesNotContain("");
          values.put(parts[0], parts[1]);
        }
      }
    }
    return values;
  }

  /** The number of a server whose {@code mntr} has a line; 0 if there is none. */
  private static int reporting(Servers group, String line) {
    return Servers.NUMBERS.stream()
        .filter(server -> Remora.ask(group.port(server), "mntr").contains(line + "\n"))
        .findAny()
        .orElse(0);
  }

  @Test
  void monitorsSeeTheFollowersOfTheLeader() throws Exception {
    try (Servers group = new Servers(directory, "none")) {
      List<Remora> running = group.startAll();
      await("two followers").until(() -> reporting(group, "zk_synced_followers\t2") > 0);
      await("server 3 in the configuration")
          .until(() -> Remora.ask(group.port(1), "conf"), seen -> seen.contains("server.3="));
      List<String> states = new ArrayList<>();
      for (int server : Servers.NUMBERS) {
        Map<String, String> values = readLikeSolr(group.port(server));
        states.add(values.get("zk_server_state") + ", " + values.get("zk_peer_state"));
        assertThat(values).containsEntry("zk_quorum_size", "3");
        assertThat(Long.parseLong(values.get("zk_open_file_descriptor_count")))
            .isBetween(10L, Long.parseLong(values.get("zk_max_file_descriptor_count")));
      }
      assertThat(states)
          .containsExactlyInAnyOrder(
              "leader, leading - broadcast",
              "follower, following - broadcast",
              "follower, following - broadcast");
      // Solr's page turns yellow if this host is not in its connect string.
      assertThat(readLikeSolr(group.port(1)))
          .containsEntry("server.2", "127.0.0.1:2888:3888:participant");
      int leader = reporting(group, "zk_server_state\tleader");
      assertThat(Remora.get(group.admin(leader), "/metrics"))
          .contains("\nsynced_followers 2\n", "\nlearners 2\n", "\nupdatelatency_count 0\n")
          .contains("\nremora_log_applied{");
      assertThat(Remora.get(group.admin(leader), "/commands/monitor"))
          .contains("\"synced_followers\" : 2,", "\"command\" : \"monitor\"", "\"error\" : null");
      assertThat(Remora.get(group.admin(leader), "/commands/lead"))
          .contains("\"is_leader\" : true");
      assertThat(Remora.get(group.admin(leader), "/commands/zabstate"))
          .contains("\"myid\" : " + leader, "\"is_leader\" : true", "\"voting\" : true")
          .contains("\"zabstate\" : \"broadcast\"", "\"last_zxid\" : \"0x");
      assertThat(Remora.get(group.admin(leader), "/commands/voting_view"))
          .contains("\"current_config\"", "\"1\" : {", "\"2\" : {", "\"3\" : {")
          .contains("\"client_address\" : \"127.0.0.1:" + group.port(2) + "\"")
          .contains("\"learner_type\" : \"participant\"");
      assertThat(Remora.get(group.admin(leader), "/commands/system_properties"))
          .contains("not in the whitelist")
          .doesNotContain("java.version");
      assertThat(Remora.get(group.admin(leader), "/commands/nothing")).startsWith("HTTP/1.1 404");
      assertThat(Remora.get(group.admin(leader), "/backup")).startsWith("HTTP/1.1 401");

      running.get(leader % 3).stop();
      await("one follower").until(() -> reporting(group, "zk_synced_followers\t1") > 0);
    }
  }

  @Test
  void aRollingRestartKeepsSessionsAndABackupFillsANewGroup() throws Exception {
    Path backup = directory.resolve("monday.backup");
    Map<String, String> tree;
    try (Servers group = new Servers(directory.resolve("old"), "none")) {
      List<Remora> running = group.startAll();
      try (Client client = new Client(group.port(1))) {
        client.create("/lock", new byte[0], CreateMode.EPHEMERAL);
        for (int server : Servers.NUMBERS) {
          client.fill("/before-" + server + "-", 20);
          running.get(server - 1).stop();
          group.start(server).awaitServing();
          Remora.run("client --group %s status --wait-ready", group.file);
          client.awaitConnection();
        }
        // The new group starts with a lower version of its members than this one has.
        Remora.run("client --group %s members remove-replica 3", group.file);
        await("the removal of server 3")
            .until(() -> !Remora.ask(group.port(1), "conf").contains("server.3="));
        tree = client.tree();
        Remora.run("client --group %s backup %s", group.file, backup);
      }
      assertThat(tree).containsKey("/lock").hasSize(64);
      group.stopAll();
      try (Remora memory = Remora.start("memory --group %s --number 2", group.file)) {
        assertThat(
                Remora.run(
                    "coordination --group %s --number 1 --with-memory --export %s/out",
                    group.file, directory))
            .as(memory.said())
            .contains("exported 64 nodes and 0 sessions");
      }
    }
    try (Servers group = new Servers(directory.resolve("new"), "none")) {
      group.start(1, "--restore " + backup);
      group.start(2, "--await-import");
      group.start(3, "--await-import").awaitServing();
      try (Client client = new Client(group.port(3))) {
        assertThat(client.tree()).isEqualTo(tree);
      }
      await("server 3 in the configuration")
          .until(() -> Remora.ask(group.port(3), "conf"), seen -> seen.contains("server.3="));
    }
    Path back = directory.resolve("back");
    assertThat(Remora.run("coordination --restore %s --export %s", backup, back))
        .contains("1 sessions have passwords that ZooKeeper does not accept");
    try (RealServer real = new RealServer(back, back, 0);
        Client client = new Client(real.port())) {
      assertThat(client.tree()).isEqualTo(tree);
    }
  }

  @Test
  void aSingleServerHasBackupsToo() throws Exception {
    Path store = directory.resolve("store");
    try (Remora server = Remora.serve("--clients 0 --admin 0 --fsync none --store %s", store);
        Client client = new Client(server.port())) {
      for (String day : List.of("monday", "tuesday")) {
        client.fill("/" + day, 1);
        Remora.run("client --group %s/admin.yaml backup %s/%s", store, directory, day);
      }
    }
    String restore = "--clients 0 --fsync none --store %s --restore %s";
    Path monday = directory.resolve("monday");
    Path other = directory.resolve("other");
    assertThat(Remora.refusal(restore, store, monday)).contains("already has data");
    assertThat(Remora.refusal(restore, other, store.resolve("admin.yaml"))).contains("admin.yaml");
    for (String outcome : List.of("imported 5 nodes", "were imported before")) {
      try (Remora server = Remora.serve(restore, other, monday)) {
        assertThat(server.said()).contains(outcome);
      }
    }
    assertThat(Remora.refusal(restore, other, directory.resolve("tuesday")))
        .contains("already has data");
  }

  /** Copies the files of running servers, and makes them look as they would after a reboot. */
  private static void copyAfterPowerFailure(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      // A note that is copied after its journal could be ahead of it, which no power failure
      // causes.
      for (Path file :
          files.filter(f -> !f.endsWith("memory.forced") && !f.endsWith(".memory")).toList()) {
        Path copy = Files.copy(file, to.resolve(from.relativize(file)));
        if (copy.endsWith("memory")) {
          try (RandomAccessFile journal = new RandomAccessFile(copy.toFile(), "rw")) {
            journal.seek(BOOT_ID_AT);
            journal.writeLong(1);
          }
        }
      }
    }
  }

  /** Writes nodes, and waits until the replica's store in a directory has the last one. */
  private static void writeUntilStored(int port, Path replica) throws Exception {
    try (Client client = new Client(port)) {
      client.fill("/kept-", 50);
    }
    await("the data in the store")
        .until(() -> {
          try (Stream<Path> files = Files.list(replica)) {
            for (Path file : files.toList()) {
              if (Files.readString(file, ISO_8859_1).contains("/kept-49")) {
                return true;
              }
            }
            return false;
          }
        });
  }

  @ParameterizedTest
  @ValueSource(strings = {"interval", "none"})
  void aSingleServerComesBackAfterAPowerFailure(String fsync) throws Exception {
    Path before = directory.resolve("before");
    Path after = directory.resolve("after");
    String options = "--fsync " + fsync + " --clients %s --store %s";
    int port = Ports.reserve();
    try (Remora server = Remora.serve(options, port, before)) {
      writeUntilStored(server.port(), before.resolve("replica"));
      copyAfterPowerFailure(before, after);
    }
    try (Remora server = Remora.serve(options, port, after);
        Client client = new Client(port)) {
      assertThat(client.tree()).containsKeys("/kept-0", "/kept-49");
      client.fill("/new-", 1);
      assertThat(server.log()).contains("later changes are lost").doesNotContain("accept-loss");
    }
  }

  @Test
  void aGroupComesBackAfterAPowerFailureOnceTheLossIsAccepted() throws Exception {
    try (Servers group = new Servers(directory, "interval")) {
      group.startAll();
      Path data = directory.resolve("data");
      writeUntilStored(group.port(1), data.resolve("member-1/replica"));
      copyAfterPowerFailure(data, directory.resolve("after"));
      group.stopAll();
      Files.move(data, directory.resolve("before"));
      Files.move(directory.resolve("after"), data);
      Remora first = group.start(1);
      group.start(2).awaitServing();
      group.start(3).awaitServing();
      await("the report of the loss")
          .until(() -> first.log(), seen -> seen.contains("accept-loss"));
      assertThat(Remora.get(group.admin(2), "/health")).startsWith("HTTP/1.1 503");
      Remora.run("client --group %s accept-loss --yes", group.file);
      try (Client client = new Client(group.port(2))) {
        assertThat(client.tree()).containsKeys("/kept-0", "/kept-49");
        client.fill("/new-", 1);
      }
    }
  }
}
