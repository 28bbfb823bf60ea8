package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.StoreServer;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.store.byzantine.server.ByzantineStoreServer;
import org.remora.store.machine.KeyValueStore;
import org.remora.store.machine.RestoreCommand;
import org.remora.tests.support.Integration;

/** A full store, as clients and operators see it. */
class FullStoreTest {
  @Integration
  @Test
  @SuppressWarnings("try") // The server only has to be open.
  void aHalfRestoredStoreDoesNotReplaceABackup(@TempDir Path folder) throws Exception {
    assertThat(Ran.remora("init --members 1", folder.toString()).code()).isZero();
    Path file = folder.resolve("group.yaml");
    try (Member member = Group.read(file).member(1).start(new KeyValueStore());
        StoreServer server = StoreServer.start(member)) {
      member.log().append(new RestoreCommand(1, Value.of("id"), false, Value.EMPTY).encode()).get();
      assertThat(Ran.remora("client --group", file.toString(), "status").out()).contains("WAITING");
      Path good = Files.writeString(folder.resolve("backup"), "good");
      Ran ran = Ran.remora("client --group", file.toString(), "backup", "--force", good.toString());
      assertThat(ran.err()).contains("still being restored");
      assertThat(good).hasContent("good");
    }
  }

  @Integration
  @Test
  void clientsAreRefusedAndOperatorsSeeWhy(@TempDir Path folder) throws Exception {
    assertThat(Ran.remora("init --members 1", folder.toString()).code()).isZero();
    Path file = folder.resolve("group.yaml");
    Group group = Group.read(file);
    String value = "x".repeat(30_000);
    try (Member member = group.member(1).heapBytes(54 << 20).start(new KeyValueStore());
        StoreServer server = StoreServer.start(member)) {
      Duration patience = Duration.ofSeconds(60);
      StoreClient store =
          new StoreClient(group.clients(), 0, patience, StoreSecurity.of(Access.ofClient(group)));
      for (int key = 10; key < 44; key++) {
        store.set("k" + key, value);
      }
      assertThatThrownBy(() -> store.setIf("more", null, value))
          .isInstanceOf(StoreClient.FullException.class)
          .hasMessageContainingAll("1025644 bytes", "limit of 1048576");
      Ran put = Ran.remora("client --group", file.toString(), "put", "more", value);
      assertThat(put.code()).isEqualTo(1);
      assertThat(put.err()).startsWith("remora client: the state is full").hasLineCount(1);

      AdminClient admin =
          new AdminClient(List.of(server.address()), 1, patience, Access.ofClient(group), false);
      assertThat(
              admin
                  .send("PUT", "/keys/more", new byte[30_000], Map.of(), code -> code != 503)
                  .code())
          .isEqualTo(507);
      assertThat(admin.status(1).orElseThrow())
          .contains("\"stateBytes\":1025644", "\"stateLimitBytes\":1048576");
      assertThat(admin.send("GET", "/metrics", new byte[0], Map.of(), code -> code == 200).text())
          .containsPattern("remora_state_bytes\\S* 1025644")
          .containsPattern("remora_state_limit_bytes\\S* 1048576");

      assertThat(store.get("k10")).contains(value);
      store.set("k10", null);
      assertThat(store.setIf("more", null, value).done()).isTrue();
    }
  }

  @Integration
  @ParameterizedTest
  @ValueSource(strings = {"--members 1", "--byzantine"})
  void theCommandsThatARefusalNamesMakeRoom(String options, @TempDir Path folder) throws Exception {
    assertThat(Ran.remora("init " + options, folder.toString()).code()).isZero();
    Path file = folder.resolve("group.yaml");
    Group group = Group.read(file);
    String client = "client --patience 60 --group " + file;
    String value = "x".repeat(10_000);
    Deque<AutoCloseable> running = new ArrayDeque<>();
    try {
      for (int number = 1; number <= group.replicas().size(); number++) {
        Member member =
            group.member(number).heapBytes(54 << 20).start(StoreService.machineOf(group));
        running.push(member);
        running.push(
            group.toleratesLies() ? ByzantineStoreServer.start(member) : StoreServer.start(member));
      }
      KeyValueClient store;
      Duration patience = Duration.ofSeconds(60);
      if (group.toleratesLies()) {
        ByzantineStoreClient signed = ByzantineStoreClient.of(group, 1, patience);
        running.push(signed);
        store = signed;
      } else {
        store =
            new StoreClient(group.clients(), 0, patience, StoreSecurity.of(Access.ofClient(group)));
      }
      store.set("kept", "");
      AtomicInteger stored = new AtomicInteger();
      assertThatThrownBy(
              () -> {
                for (; stored.get() < 900; stored.incrementAndGet()) {
                  store.set("ä/" + (100 + stored.get()), value);
                }
              })
          .isInstanceOf(StoreClient.FullException.class)
          .hasMessageContainingAll("remora client list", "remora client delete --prefix");

      assertThat(Ran.remora(client + " list").out().lines()).hasSize(stored.get() + 1);
      Ran some = Ran.remora(client + " list ä/ --after ä/100 --limit 2");
      assertThat(some.out().lines()).containsExactly("ä/101", "ä/102");
      assertThat(some.err()).contains("More keys follow");
      assertThat(Ran.remora(client + " list ä/ --after b").code()).isEqualTo(2);
      assertThat(Ran.remora(client + " delete --prefix", "").code()).isEqualTo(2);
      assertThat(Ran.remora(client + " delete --prefix ä/ --json").out().strip())
          .isEqualTo("{\"deleted\":" + stored + "}");
      assertThat(Ran.remora(client + " list --json").out().strip())
          .isEqualTo("{\"keys\":[\"kept\"],\"more\":false}");
      assertThat(store.set("more", value).done()).isTrue();
    } finally {
      for (AutoCloseable each : running) {
        each.close();
      }
    }
  }
}
