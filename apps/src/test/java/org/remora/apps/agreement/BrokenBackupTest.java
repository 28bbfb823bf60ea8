package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;
import org.remora.tests.support.Integration;

/** If a replica ends in the middle of a backup, the client leaves no partial file behind. */
class BrokenBackupTest {
  @TempDir private Path directory;
  private HttpServer server;
  private byte[] half = {};

  @BeforeEach
  void start() throws IOException {
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    StateFile.write(whole, 7, List.of(Value.of("0123456789abcdef")).iterator());
    half = Arrays.copyOf(whole.toByteArray(), whole.size() / 2);
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
    Files.writeString(directory.resolve("group.key"), "00".repeat(16));
    Files.writeString(
        directory.resolve("group.yaml"),
        "key-file: group.key\nmemories: [{listen: unix:m1}]\nreplicas: [{listen: unix:p1, clients: "
            + server.getAddress().getPort()
            + "}]\n");
  }

  @AfterEach
  void end() {
    server.stop(0);
  }

  /** Sends half of a backup, of which it has announced so many bytes; 0: it does not say. */
  private Ran backup(int patience, long announced) {
    server.createContext(
        "/backup",
        exchange -> {
          exchange.sendResponseHeaders(200, announced);
          exchange.getResponseBody().write(half);
          exchange.getResponseBody().flush();
          exchange.close();
        });
    return Ran.remora(
        "client backup --force --patience "
            + patience
            + " --group "
            + directory.resolve("group.yaml"),
        directory.resolve("backup").toString());
  }

  private void assertNothingChanged() throws IOException {
    assertThat(directory.resolve("backup")).hasContent("older");
    try (var files = Files.list(directory)) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .containsExactlyInAnyOrder("backup", "group.key", "group.yaml");
    }
  }

  @Integration
  @Test
  void aConnectionThatBreaks() throws IOException {
    Files.writeString(directory.resolve("backup"), "older");
    Ran ran = backup(1, 1000);
    assertThat(ran.code()).isEqualTo(1);
    assertThat(ran.err())
        .startsWith("remora client: no answer in 1 s; last error: ")
        .hasLineCount(1);
    assertNothingChanged();
  }

  @Test
  void anAnswerThatEndsEarly() throws IOException {
    Files.writeString(directory.resolve("backup"), "older");
    Ran ran = backup(60, 0);
    assertThat(ran.code()).isEqualTo(1);
    assertThat(ran.err())
        .startsWith("remora client: the replica sent an unusable backup: ")
        .hasLineCount(1);
    assertNothingChanged();
  }
}
