package com.example.votes;

import static org.junit.jupiter.api.Assertions.*;

import java.io.IOException;
import java.net.*;
import java.net.http.*;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.*;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.Access;
import org.remora.admin.AdminClient;
import org.remora.group.*;
import org.remora.socket.Endpoint;

/** Runs the packaged jar as three processes. Their logs are in target/member-N.log. */
@Timeout(300)
class VotesTest {
  private final HttpClient http = HttpClient.newHttpClient();
  private final Map<Integer, Process> members = new TreeMap<>();
  private final int[] web = new int[4];
  private int nextPort = 24000;
  @TempDir Path directory;

  @AfterEach
  void kill() throws InterruptedException {
    for (Process member : members.values()) member.destroyForcibly().waitFor();
  }

  @Test
  void threeApplicationsKeepOneCount() throws Exception {
    Group group = writeGroup();
    start(1);
    await(1, "/actuator/health/liveness");
    assertEquals(503, send("GET", 1, "/actuator/health/readiness").statusCode(), "it is alone");
    start(2);
    start(3);
    for (int n = 1; n <= 3; n++) await(n, "/actuator/health/readiness");
    for (int n = 1; n <= 3; n++) assertEquals("" + n, send("POST", n, "/votes/red").body());
    assertEquals("3", send("GET", 1, "/votes/red").body());
    assertContains("remora_log_applied{", send("GET", 1, "/actuator/prometheus").body());

    var admin =
        new AdminClient(group.admins(), 1, Duration.ofMinutes(1), Access.ofClient(group), false);
    assertContains("\"applied\"", admin.status(2).orElseThrow());
    String metrics = admin.send("GET", "/metrics", new byte[0], Map.of(), c -> c == 200).text();
    assertContains("remora_log_applied{", metrics);
    Path backup = directory.resolve("backup");
    admin.backup(backup, bytes -> {});
    try (var copy = TestGroup.of(1, Votes.SERVICE).restoreFrom(backup).start()) {
      assertEquals(3, copy.any().read(new Votes.Count("red")).get());
    }

    for (int n = 3; n >= 1; n--) {
      members.get(n).destroy(); // SIGTERM
      members.get(n).waitFor();
      if (n == 3) assertEquals("4", send("POST", 1, "/votes/red").body());
    }
    for (int n = 1; n <= 3; n++) start(n);
    await(3, "/actuator/health/readiness");
    assertEquals("4", send("GET", 3, "/votes/red").body());
  }

  private Group writeGroup() throws IOException {
    Files.writeString(directory.resolve("group.key"), "0123456789abcdef".repeat(4));
    GroupBuilder group = Group.builder().set("key-file", "group.key").directory(directory);
    for (int n = 1; n <= 3; n++) {
      group.member(Endpoint.tcp("127.0.0.1", freePort()), Endpoint.tcp("127.0.0.1", freePort()));
      group.admin(n, new InetSocketAddress("127.0.0.1", freePort()));
      web[n] = freePort();
    }
    return Group.read(Files.writeString(directory.resolve("group.yaml"), group.toYaml()));
  }

  /** Below the ports of outgoing connections, which could take it before the member listens. */
  private int freePort() throws IOException {
    while (true) {
      try (var socket = new ServerSocket(nextPort++)) {
        return socket.getLocalPort();
      } catch (BindException taken) {
        // the next one
      }
    }
  }

  private void start(int n) throws IOException {
    var command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-Xmx512m",
            "-jar",
            "target/votes.jar",
            "--remora.group=" + directory.resolve("group.yaml"),
            "--remora.member=" + n,
            "--server.address=127.0.0.1",
            "--server.port=" + web[n]);
    var log = ProcessBuilder.Redirect.appendTo(Path.of("target/member-" + n + ".log").toFile());
    members.put(n, command.redirectErrorStream(true).redirectOutput(log).start());
  }

  private void await(int n, String probe) throws Exception {
    while (true) {
      assertFalse(
          members.get(n).waitFor(200, TimeUnit.MILLISECONDS),
          "member " + n + " has ended: see its log in target");
      try {
        if (send("GET", n, probe).statusCode() == 200) return;
      } catch (ConnectException starting) {
        // ask again
      }
    }
  }

  private HttpResponse<String> send(String method, int n, String path) throws Exception {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + web[n] + path));
    return http.send(
        request.method(method, HttpRequest.BodyPublishers.noBody()).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), () -> "no " + part + " in " + text);
  }
}
