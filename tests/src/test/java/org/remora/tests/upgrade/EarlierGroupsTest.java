package org.remora.tests.upgrade;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.disk.StateFile;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.tests.support.Integration;
import org.remora.tests.upgrade.Jvms.Jvm;

/** Today's commands continue groups that commit {@code 7143f597} ran, with their group files. */
@Integration
class EarlierGroupsTest {
  private static final String MEMORY = "memory --group group.yaml --number 1";

  @TempDir private Path directory;
  private Jvms jvms;

  @BeforeEach
  void begin() {
    jvms = new Jvms(directory);
  }

  @AfterEach
  void end() {
    jvms.close();
  }

  /** Release 0.1 has kept only the journals of the memories. */
  @Test
  void aLogContinuesFromItsJournals() throws Exception {
    Records.unpack("log-0.1", directory);
    String words = IntStream.rangeClosed(1, 30).mapToObj(i -> " " + i).collect(joining());
    assertThat(jvms.start(Records.programs(), "LogOnDisk", ".").awaitExit(0))
        .isEqualTo("words:" + words);
    assertThat(jvms.start(Records.programs(), "LogOnDisk", ".", "more").awaitExit(0))
        .isEqualTo("words:" + words + " more");
  }

  /** The replica needs its snapshot and its records: the memory has only the last 16 entries. */
  @Test
  void theKeyValueStoreHasAllKeysAndTakesMore() throws Exception {
    unpackWithOneReplica("store");
    jvms.remora(MEMORY).readLine();
    Jvm replica = jvms.remora("replica --group group.yaml --number 2");
    StoreClient client = clientOf(replica);
    Records.Store store = contents(client, "before");
    assertThat(store.keys()).isEqualTo(Records.keys(directory.resolve("keys.txt")));
    assertThat(store).isEqualTo(Records.Store.ofBackup(directory.resolve("store.backup")));

    assertThat(client.setIf("snapshot/2", "swapped", "again").done()).isTrue();
    Records.Store changed = contents(client, "changed");
    assertThat(changed.keys()).containsEntry("snapshot/2", "again");
    replica.stop();
    client = clientOf(jvms.remora("replica --group group.yaml --number 2"));
    assertThat(contents(client, "restarted")).isEqualTo(changed);

    // The log gets no identity while a member may know another one.
    Path kept = directory.resolve("replica-2.store");
    assertThat(IdentityFile.read(kept)).isEmpty();
    assertThat(client.change("remove-replica", 1)).isTrue();
    assertThat(client.setIf("snapshot/2", "again", "named").done()).isTrue();
    assertThat(contents(client, "named").keys()).containsEntry("snapshot/2", "named");
    assertThat(IdentityFile.read(kept)).contains(StateFile.open(directory.resolve("named")).log());
  }

  /** Only one of the two replicas was recorded. It may go on alone with the setting for that. */
  private void unpackWithOneReplica(String service) throws Exception {
    Records.unpack("files-7143f597/" + service, directory);
    Files.writeString(
        directory.resolve("group.yaml"), "kept-by: leader\n", StandardOpenOption.APPEND);
  }

  private StoreClient clientOf(Jvm replica) throws Exception {
    byte[] key = HexFormat.of().parseHex(Files.readString(directory.resolve("group.key")).strip());
    return new StoreClient(
        List.of(replica.awaitClientAddress()),
        0,
        Duration.ofMinutes(1),
        StoreSecurity.ofGroup(key));
  }

  private Records.Store contents(StoreClient client, String name) throws Exception {
    client.backup(directory.resolve(name), bytes -> {});
    return Records.Store.ofBackup(directory.resolve(name));
  }

  @Test
  void theCoordinationServiceHasAllNodesAndSessionsAndTakesMore() throws Exception {
    unpackWithOneReplica("coordination");
    List<String> sessions = Files.readAllLines(directory.resolve("sessions.txt"));
    assertThat(sessions).as("one in the snapshot, one in the records").hasSize(2);
    jvms.remora(MEMORY).readLine();
    String command = "coordination --group group.yaml --number 2 --session-millis-max 3600000";
    Jvm server = jvms.remora(command);
    InetSocketAddress address = server.awaitClientAddress();
    List<String> changed;
    try (ZooClient first = ZooClient.await(address, sessions.get(0));
        ZooClient second = ZooClient.await(address, sessions.get(1))) {
      second.login("user:secret");
      assertThat(second.dump("/"))
          .containsExactlyElementsOf(Files.readAllLines(directory.resolve("nodes.txt")));

      for (String top : List.of("/snapshot", "/records")) {
        assertThat(second.create(top + "/queue/item-", "", ZooClient.SEQUENTIAL))
            .isEqualTo(top + "/queue/item-0000000012");
      }
      first.call(ZooClient.CLOSE_SESSION);
      second.call(ZooClient.SET_DATA, "/snapshot", "more", 20);
      changed = second.dump("/");
      assertThat(changed)
          .noneMatch(node -> node.startsWith("/snapshot/ephemeral"))
          .anyMatch(node -> node.startsWith("/records/ephemeral"));
    }
    server.stop();
    address = jvms.remora(command).awaitClientAddress();
    try (ZooClient second = ZooClient.await(address, sessions.get(1))) {
      second.login("user:secret");
      assertThat(second.dump("/")).isEqualTo(changed);
    }
  }

  @Test
  void aByzantineStoreContinuesWithTheFinalStateOfItsPredecessor() throws Exception {
    unpackByzantineGroup();
    Jvm memory = jvms.remora("memory --group next.yaml --number 1");
    // The recorded sessions are those of client 1. Their numbers come from another clock.
    ByzantineStore store = ByzantineStore.start(jvms, directory.resolve("next.yaml"), 2);
    memory.readLine();
    for (Map.Entry<String, String> key : Records.keys(directory.resolve("keys.txt")).entrySet()) {
      assertThat(store.run("get", key.getKey())).isEqualTo(key.getValue());
    }
    store.run(1, "get", "deleted");
    store.run("cas", "colour", "blue", "green");
    assertThat(store.run("get", "colour")).isEqualTo("green");
  }

  /** Also without its journal, because it would then begin an empty log. */
  @Test
  void aMemoryOfAByzantineStoreIsRefusedWithTheRemedy() throws Exception {
    unpackByzantineGroup();
    Path journal = directory.resolve("memory-1.store");
    byte[] recorded = Files.readAllBytes(journal);
    Jvm memory = jvms.remora(MEMORY);
    memory.awaitExit(2);
    assertThat(memory.errors()).contains("release 0.2", "hand-over");
    assertThat(journal).hasBinaryContent(recorded);

    Files.delete(journal);
    jvms.remora(MEMORY).awaitExit(2);
    assertThat(journal).doesNotExist();
  }

  private void unpackByzantineGroup() throws Exception {
    Records.unpack("files-7143f597/byzantine", directory);
    Records.unpack("/tls", directory.resolve("certificates"));
  }
}
