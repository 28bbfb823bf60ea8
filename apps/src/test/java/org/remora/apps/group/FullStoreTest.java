package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.store.KeyValueStore;
import org.remora.store.StoreClient;
import org.remora.store.StoreServer;
import org.remora.tests.support.Integration;

/** A full store, as clients and operators see it. */
class FullStoreTest {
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
          new StoreClient(group.clients(), 0, patience, ClientCommand.security(group));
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
}
