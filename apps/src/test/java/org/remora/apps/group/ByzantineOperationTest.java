package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.apps.Ran;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.config.GroupFile;
import org.remora.memory.Host;
import org.remora.memory.Value;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyValueStore;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** The commands and settings for operators of a Byzantine store, whose members are in this JVM. */
class ByzantineOperationTest {
  @TempDir private Path directory;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final List<Host> memories = new ArrayList<>();
  private final List<Member> members = new ArrayList<>();
  private Path file;

  @AfterEach
  void stop() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
    memories.clear();
    members.clear();
  }

  /** Creates a group with further settings, separated by semicolons. */
  private void init(String name, String settings) throws IOException {
    assertThat(Ran.remora("init --byzantine", directory.resolve(name).toString()).code()).isZero();
    file = directory.resolve(name).resolve("group.yaml");
    String part = "byzantine:\n  " + settings.replace("; ", "\n  ") + "\n";
    Files.writeString(file, Files.readString(file).replace("byzantine:\n", part));
  }

  private void start() throws IOException {
    Group group = Group.read(file);
    for (int number = 1; number <= 3; number++) {
      memories.add(group.startMemory(number));
      open.push(memories.get(number - 1));
    }
    for (int number = 1; number <= 3; number++) {
      Member member = group.member(number).withMemory(false).start(KeyValueStore.forClientsOnly());
      members.add(member);
      open.push(member);
      open.push(ByzantineStoreServer.start(member));
    }
  }

  private String client(int code, String line) {
    Ran ran = Ran.remora("client --group " + file + " " + line + " --patience 120");
    assertThat(ran.code()).as(line + ": " + ran.err()).isEqualTo(code);
    return code == 0 ? ran.out() : ran.err();
  }

  /** Asks replica 1 until the status and the body of its answer contain a text. */
  private void awaitPage(String path, String text) throws Exception {
    Group group = Group.read(file);
    var http = Access.ofClient(group).connections(1).get(0);
    URI uri = URI.create("https://" + AdminClient.authority(group.admin(1).orElseThrow()) + path);
    await(text + " at " + path)
        .until(
            () -> {
              HttpResponse<String> answer =
                  http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
              return answer.statusCode() + " " + answer.body();
            },
            answer -> answer.contains(text));
  }

  @Test
  void theGroupFileSetsTimeoutAndSizes() throws Exception {
    init(
        "group",
        "timeout-millis: 900; ring: 8; entry-bytes: 2000; checkpoint-entries: 10;"
            + " checkpoint-bytes: 30000; chunk-bytes: 4000");
    ByzantineLog log = GroupFile.read(file).byzantine().log();
    assertThat(log.patienceNanos()).isEqualTo(Duration.ofMillis(900).toNanos());
    assertThat(List.of(log.ring(), log.entryBytes(), log.checkpointBytes(), log.chunkBytes()))
        .containsExactly(8, 2000, 30000, 4000);
    assertThat(List.of(log.checkpointEvery(), log.entriesMax())).containsExactly(10, 40);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ring: 1 | ring: must be from 2 to 4096, not 1",
        "entry-bytes: 2000000 | entry-bytes: must be from 1024 to 524288",
        "timeout-millis: 1s | timeout-millis must be a number, not 1s"
      })
  void aBadSettingIsNamedWithItsLine(String setting, String message) throws Exception {
    init("group", setting);
    assertThat(client(2, "get colour")).containsPattern("group.yaml:\\d+: " + message);
  }

  @Integration
  @Test
  @Timeout(600)
  @Slow
  void aBackupUnderLoadFillsANewGroupWhoseHealthFollowsItsMemories() throws Exception {
    init("old", "checkpoint-entries: 64");
    start();
    String large = "x".repeat(40_000); // the backup has several blocks and pieces
    for (String key : List.of("one", "two")) {
      client(0, "put " + key + " " + large);
    }
    awaitPage("/backup", "400 one replica of a Byzantine group may lie");
    Path backup = directory.resolve("monday.backup");
    AtomicBoolean busy = new AtomicBoolean(true);
    CompletableFuture<?> load =
        CompletableFuture.runAsync(() -> {
          while (busy.get()) { // The store refuses these commands, but each takes an entry.
            members.get(0).log().append(Value.EMPTY).exceptionally(refused -> null).join();
          }
        });
    try {
      assertThat(client(0, "backup " + backup)).contains("holds 2 keys");
    } finally {
      busy.set(false);
    }
    load.join();
    assertThat(client(2, "restore " + backup)).contains("can only be restored into a new group");
    stop();

    init("small", "entry-bytes: 8192");
    assertThat(client(2, "restore " + backup)).contains("entry-bytes in the group file must be");
    init("new", "ring: 8");
    start();
    assertThat(client(2, "restore " + file)).contains("is not a backup file");
    assertThat(client(0, "restore " + backup)).startsWith("the store was restored");
    client(0, "cas one " + large + " small");
    client(0, "restore " + backup); // changes nothing
    assertThat(client(0, "get one")).isEqualTo("small\n");
    assertThat(client(0, "get two")).isEqualTo(large + "\n");
    assertThat(client(0, "status --wait-ready"))
        .contains(
            "\"countsAsFaulty\":false", "\"liars\":[]},\"trusts\":\"the host of every memory");

    memories.get(2).close();
    awaitPage("/health", "200 DEGRADED");
    String label = GroupFile.read(file).label();
    awaitPage("/metrics", "remora_log_memories_silent{group=\"" + label + "\",process=\"1\"} 1");
    assertThat(Ran.remora("client --patience 1 status --wait-ready --group " + file).err())
        .contains("not ready in 1 s");
    memories.get(1).close();
    awaitPage("/health", "503 CUT_OFF");
  }

  @Integration
  @Test
  @Timeout(600)
  void aBackupFromTheStoresNeedsNoMemory() throws Exception {
    init("old", "ring: 8");
    start();
    client(0, "put colour red");
    Path backup = directory.resolve("rescue.backup");
    String rescue = "backup " + backup + " --force --from-stores";
    assertThat(client(2, rescue)).contains("stop its replica first");
    stop();
    Group group = Group.read(file);
    Files.delete(group.journalOf(1));
    Files.delete(group.journalOf(2));
    assertThat(client(2, rescue + " " + group.storeOf(1) + " " + group.storeOf(1)))
        .contains("only 1 can be used");
    assertThat(backup).doesNotExist();
    assertThat(
            client(
                0,
                rescue
                    + " "
                    + group.storeOf(1)
                    + " "
                    + group.storeOf(2)
                    + " "
                    + directory
                    + " --json"))
        .contains("\"unread\":1", "is not a replica's store");
    assertThat(client(0, rescue)).contains("holds 1 keys", "(replica 3) ends at entry");

    init("new", "ring: 8");
    assertThat(client(2, rescue + " " + group.storeOf(1))).contains("belongs to another log");
    start();
    client(0, "restore " + backup);
    assertThat(client(0, "get colour")).isEqualTo("red\n");
  }
}
