package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.AdminException;
import org.remora.admin.SignedClient;
import org.remora.apps.Ran;
import org.remora.group.config.GroupFile;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import org.remora.socket.TlsSecurity;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** The key-value store on the Byzantine log: three memories and three replicas, a JVM each. */
@Integration
@Slow
class ByzantineStoreTest {
  @TempDir private Path directory;
  private ByzantineStoreGroup group;

  @BeforeEach
  void start() throws Exception {
    group = new ByzantineStoreGroup(directory);
  }

  @AfterEach
  void end() {
    group.close();
  }

  private String client(int code, String line) {
    Ran ran = Ran.remora("client --byzantine --patience 60 --group " + group.file() + " " + line);
    assertThat(ran.code()).as(line + ": " + ran.err()).isEqualTo(code);
    return ran.out();
  }

  @Test
  void nothingIsLostAndNoLieIsBelieved() throws Exception {
    client(0, "put colour red");
    assertThat(client(0, "get colour")).isEqualTo("red\n");
    client(0, "cas colour red blue");
    assertThat(client(1, "cas colour red green")).contains("its value is blue");
    client(1, "get size");
    assertThat(client(0, "status --wait-ready"))
        .hasLineCount(4)
        .contains("\"commands\":3", "{\"confirmed\":{\"leader\":");
    assertThat(client(2, "members remove-replica 1")).isEmpty();

    // The leader is killed, and somebody with its certificate answers clients in its place.
    group.replica(1).destroyForcibly().waitFor();
    HttpsServer liar =
        HttpsServer.create(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), group.door(1)), 0);
    liar.setHttpsConfigurator(
        new HttpsConfigurator(
            TlsSecurity.ofKeyStore(
                    ByzantineStoreGroup.certificate("process-1"), "remora".toCharArray())
                .context()));
    List<String> asked = new ArrayList<>();
    liar.createContext(
        "/",
        exchange -> {
          try (exchange) {
            asked.add(exchange.getRequestMethod());
            exchange.getRequestBody().readAllBytes();
            byte[] lie = lie().toBytes();
            exchange.sendResponseHeaders(200, lie.length);
            exchange.getResponseBody().write(lie);
          }
        });
    liar.start();
    try {
      assertThat(client(0, "get colour")).isEqualTo("blue\n");
      client(0, "put size large");
      assertThat(client(0, "get size")).isEqualTo("large\n");
      client(0, "delete colour");
      client(1, "get colour");
      assertThat(asked).isNotEmpty();
      assertThat(client(0, "status --json")).contains("is not a status", "\"confirmed\"");
      assertThat(
              Ran.remora("client --patience 1 status --wait-ready --group " + group.file()).err())
          .contains("not ready in 1 s: replica 1 does not answer");
    } finally {
      liar.stop(0);
    }

    // Replica 1 starts after the loss. The emptied memory must count again before the next one
    // goes.
    group.emptyMemory(1);
    group.restart(1);
    client(0, "status --wait-ready");
    group.memory(2).destroyForcibly().waitFor();
    assertThat(client(0, "get size")).isEqualTo("large\n");
  }

  @Test
  void aSuccessorWithOtherKeysContinuesTheStore() throws Exception {
    String large = "x".repeat(60_000); // the state has several chunks
    for (int i = 1; i <= 3; i++) {
      client(0, "put key" + i + " " + large);
    }
    group.replica(1).destroyForcibly().waitFor();
    Path folder = Files.createDirectory(directory.resolve("next"));
    Path state = folder.resolve("final.state");
    try (ByzantineStoreGroup next =
        new ByzantineStoreGroup(folder, "  succeeds: ../group.yaml\n  state: final.state\n")) {
      String old = "client --patience 60 --group " + group.file();
      String replica = "replica --number 1 --group " + next.file();
      assertThat(Ran.remora(replica).err()).contains("final.state", "hand-over");
      assertThat(Ran.remora(old + " hand-over " + group.file()).err())
          .contains("is not configured as the successor of the running group");

      // The check of the clients times out, because it asks a group that is not running. The log
      // must not end, although the administrator reaches it.
      GroupFile running = GroupFile.read(group.file());
      GroupFile silent = GroupFile.read(next.file());
      HandOver handOver = HandOver.of(running, next.file());
      try (var administrator = SignedClient.of(running, 1, Duration.ofSeconds(60))) {
        assertThatThrownBy(() -> handOver.run(silent, administrator, Duration.ofMillis(1)))
            .isInstanceOf(AdminException.class)
            .hasMessageContaining("has changed nothing: too few replicas");
      }
      client(0, "put colour red");

      client(0, "hand-over " + next.file());
      assertThat(Ran.remora(old + " put colour blue").err())
          .contains("has handed the store over to group.yaml");
      assertThat(Ran.remora(old + " get colour").err()).contains("has handed the store over");
      assertThat(Ran.remora(old + " hand-over " + next.file()).err()).contains("exists already");

      // A damaged state is refused, and can be fetched again.
      byte[] bytes = Files.readAllBytes(state);
      bytes[bytes.length / 2] ^= 1;
      Files.write(state, bytes);
      assertThat(Ran.remora(replica).code()).isEqualTo(2);
      Files.delete(state);
      client(0, "hand-over " + next.file());

      group.close();
      group = next;
      next.startAll();
      assertThat(client(0, "get key3")).isEqualTo(large + "\n");
      client(0, "cas colour red green");
    }
  }

  /** The answer to a question for a key: the value {@code lie}. */
  private static Value lie() {
    Value text = Value.of("lie");
    Value found = new ValueWriter(ValueWriter.sizeOf(text)).putValue(text).toValue();
    return new ValueWriter(1 + ValueWriter.sizeOf(found)).putByte(1).putValue(found).toValue();
  }
}
