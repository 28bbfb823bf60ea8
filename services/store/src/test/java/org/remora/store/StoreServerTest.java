package org.remora.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.AdminClient;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaMetrics;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.socket.LocalMachine;
import org.remora.store.backup.Restoration;
import org.remora.store.machine.StoreCommand;

class StoreServerTest {
  private static final LogSettings LOG = LogSettings.of(1).withEntryBytes(4096);

  private static final StoreSecurity SECURITY = StoreSecurity.ofGroup(new byte[16]);

  private final LocalMachine machine = LocalMachine.of(3, 3).build();
  private List<Replica> replicas = List.of();
  private final List<StoreServer> servers = new ArrayList<>();
  private final List<InetSocketAddress> addresses = new ArrayList<>();

  @BeforeEach
  void start() throws IOException {
    replicas =
        ReplicatedLog.install(
            machine,
            HeartbeatOmega.install(machine, HeartbeatOmega.Settings.DEFAULT),
            p -> StoreServer.machine(),
            LOG);
    for (Replica replica : replicas) {
      StoreServer server =
          new StoreServer(
              replica,
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              SECURITY,
              new ReplicaMetrics(replica.process(), 3, 3));
      servers.add(server);
      addresses.add(server.address());
    }
  }

  @AfterEach
  void end() {
    servers.forEach(StoreServer::close);
    machine.close();
  }

  private StoreClient client(int first) {
    return new StoreClient(addresses, first, Duration.ofSeconds(20), SECURITY);
  }

  @Test
  void whatOneReplicaTookAllOthersTell() throws Exception {
    assertThat(client(0).set("a key", "ein Wörtchen").done()).isTrue();

    assertThat(client(1).get("a key")).contains("ein Wörtchen");
    assertThat(client(2).get("another")).isEmpty();
    assertThat(client(2).setIf("a key", "x", "y"))
        .isEqualTo(new StoreClient.Changed(false, "ein Wörtchen"));
    assertThat(client(1).setIf("new", null, "y").done()).isTrue();
    assertThat(client(1).set("new", null).done()).isTrue();
    assertThat(client(0).get("new")).isEmpty();
  }

  @Test
  void aPrefixIsListedAndDeletedInPagesOverHttp() throws Exception {
    for (String key : List.of("", "a", "a ä/1", "a ä/\"2", "a ä/3", "b")) {
      client(0).set(key, "v");
    }
    String path = "/keys?prefix=a+%C3%A4/";

    assertThat(send("GET", 1, path + "&limit=2", "").body())
        .isEqualToIgnoringNewLines("{\"keys\":[\"a ä/\\\"2\",\"a ä/1\"],\"more\":true}");
    assertThat(client(2).list("a ä/", "a ä/1", 2)).isEqualTo(new KeyPage(List.of("a ä/3"), false));
    assertThat(send("DELETE", 1, path + "&limit=2", "").body())
        .isEqualToIgnoringNewLines("{\"deleted\":2,\"more\":true}");
    assertThat(send("DELETE", 2, path, "").body())
        .isEqualToIgnoringNewLines("{\"deleted\":1,\"more\":false}");
    assertThat(client(0).list("", null, 9).keys()).containsExactly("", "a", "b");
    assertThat(send("GET", 0, "/keys/", "").body()).isEqualTo("v");
  }

  @Test
  void aPrefixOfSeveralPagesIsDeleted() throws Exception {
    for (String prefix : List.of("http/", "java/")) {
      List<CompletableFuture<Value>> puts = new ArrayList<>();
      for (int key = 0; key < 1100; key++) {
        Value put = StoreCommand.set(prefix + key, Value.EMPTY).encode();
        puts.add(replicas.get(0).append(put, TimeUnit.MINUTES.toNanos(1)));
      }
      puts.forEach(CompletableFuture::join);
    }
    assertThat(send("DELETE", 1, "/keys?prefix=http/", "").body()).contains(":1000,", "true");
    assertThat(client(2).deletePrefix("java/")).isEqualTo(1100);

    assertThat(client(0).list("", null, 1000).keys()).hasSize(100).allMatch(k -> k.contains("tp/"));
  }

  @Test
  void aRequestWithAPrefixThatIsNotUnderstoodDeletesNothing() throws Exception {
    client(0).set("a", "v");
    for (String query :
        List.of(
            "",
            "?prefix=%FF",
            "?prefix=a&prefix=b",
            "?prefix=a&limit=0",
            "?prefix=a&limit=1001",
            "?prefix=a&limit=x",
            "?prefix=a&after=b",
            "?prefix=a&expected=v")) {
      assertThat(send("GET", 0, "/keys" + query, "").statusCode()).as(query).isEqualTo(400);
      assertThat(send("DELETE", 0, "/keys" + query, "").statusCode()).as(query).isEqualTo(400);
    }
    assertThat(send("DELETE", 0, "/keys?prefix=", "").body()).contains("would delete all keys");
    assertThat(send("DELETE", 0, "/keys?prefix=a", "v").body()).contains("takes no body");
    for (String header : List.of("Remora-Session", "If-Match")) {
      HttpRequest delete = request(0, "/keys?prefix=a").header(header, "1").DELETE().build();
      assertThat(HTTP.send(delete, BodyHandlers.ofString()).body()).contains(header);
    }
    assertThatThrownBy(() -> client(0).deletePrefix("")).hasMessageContaining("is empty");

    assertThat(client(0).get("a")).contains("v");
  }

  @Test
  void aFailedDeletionOfAKeyEndsThatOfThePrefix() throws Exception {
    // The route for single keys refuses to delete this one.
    Value put = StoreCommand.set("a".repeat(KeyRoutes.KEY_BYTES_MAX + 1), Value.EMPTY).encode();
    replicas.get(0).append(put).join();

    assertThatThrownBy(() -> client(0).deletePrefix("a"))
        .isInstanceOf(StoreClient.NoAnswerException.class)
        .hasMessageContaining("a key may have at most");

    String path = "/keys/" + "a".repeat(KeyRoutes.KEY_BYTES_MAX + 1);
    assertThat(send("GET", 1, path, "").statusCode()).isEqualTo(200);
    assertThat(send("DELETE", 1, "/keys?prefix=a", "").statusCode()).isEqualTo(200);
    assertThat(send("GET", 1, path, "").statusCode()).isEqualTo(404);
  }

  @Test
  void aClientNeedsOnlyTheToken() throws Exception {
    StoreClient.withToken(addresses, SECURITY.token() + "\n").set("k", "v");

    assertThat(client(1).get("k")).contains("v");
    assertThatThrownBy(() -> StoreClient.withToken(addresses, "wrong").get("k"))
        .isInstanceOf(StoreClient.NoAnswerException.class);
  }

  @Test
  void aClientNeedsOnlyItsCertificate() throws Exception {
    Path keys = Path.of("../../tests/src/test/resources/tls");
    char[] password = "remora".toCharArray();
    StoreServer server =
        new StoreServer(
            replicas.get(0),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            StoreSecurity.ofKeyStore(keys.resolve("process-1.p12"), password),
            new ReplicaMetrics(1, 3, 3));
    servers.add(server);

    StoreClient.withCertificate(List.of(server.address()), keys.resolve("client.p12"), password)
        .set("k", "v");

    assertThat(client(1).get("k")).contains("v");
  }

  @Test
  void goesOnWhenTheLeaderIsGone() throws Exception {
    StoreClient client = client(0);
    client.set("k", "1");

    machine.crashProcess(1);
    servers.get(0).close();

    assertThat(client.setIf("k", "1", "2").done()).isTrue();
    assertThat(client(2).get("k")).contains("2");
    assertThat(client(1).status(1).orElseThrow()).contains("\"replica\":2");
    assertThat(client(1).status(0)).isEmpty();
  }

  @Test
  void aChangeSentTwiceToDifferentReplicasIsMadeOnce() throws Exception {
    String session = send("POST", 0, "/sessions", "").body();
    assertThat(inSession(0, session, 1, "/keys/k?absent", "v")).isEqualTo(200);
    // Once more it would be refused: the key has a value now.
    assertThat(inSession(2, session, 1, "/keys/k?absent", "v")).isEqualTo(200);
    assertThat(inSession(2, session, 2, "/keys/k?absent", "v")).isEqualTo(409);
    // The client has confirmed no answer, so the replica that opened the session must not either.
    assertThat(inSession(0, session, 3, "/keys/other", "v")).isEqualTo(200);
    assertThat(inSession(0, session, 1, "/keys/k?absent", "v")).isEqualTo(200);
  }

  /** A restored log numbers its sessions from 1 again, while clients of the old one may go on. */
  @Test
  void aSessionOfAnEarlierLogIsNotTakenForANewOne(@TempDir Path folder) throws Exception {
    String old = send("POST", 0, "/sessions", "").body();
    Path backup = folder.resolve("backup");
    client(1).backup(backup, bytes -> {});
    new Restoration(backup, LOG).start(replicas.get(0)).get(60, TimeUnit.SECONDS);

    assertThat(inSession(0, old, 1, "/keys/k", "v")).isEqualTo(410);
    assertThat(inSession(1, old, 1, "/keys/k", "v")).isEqualTo(410);
    String session = send("POST", 1, "/sessions", "").body();
    assertThat(inSession(2, session, 1, "/keys/k?absent", "v")).isEqualTo(200);
    assertThat(inSession(0, session, 1, "/keys/k?absent", "v")).isEqualTo(200);
    assertThat(client(0).set("k", "w")).isEqualTo(new StoreClient.Changed(true, "v"));
  }

  @Test
  void aKeyMayContainSlashes() throws Exception {
    client(0).set("app/db/url", "x");
    assertThat(send("GET", 1, "/keys/app/db/url", "").body()).isEqualTo("x");
    assertThat(send("PUT", 1, "/keys//a//b/", "y").statusCode()).isEqualTo(200);
    assertThat(client(2).get("/a//b/")).contains("y");
  }

  @Test
  void aWriteWithAConditionThatIsNotUnderstoodChangesNothing() throws Exception {
    client(0).set("lock", "mine");
    for (String query :
        List.of(
            "expect=other",
            "Expected=other",
            "prevValue=other",
            "prevExist=false",
            "expected=mine&ttl=5",
            "expected=other&expected=mine",
            "expected=mine&absent",
            "absent=false")) {
      for (String method : List.of("PUT", "DELETE")) {
        assertThat(send(method, 0, "/keys/lock?" + query, "").statusCode())
            .as(query)
            .isEqualTo(400);
      }
    }
    HttpRequest ifMatch = request(0, "/keys/lock").header("If-Match", "other").DELETE().build();
    assertThat(HTTP.send(ifMatch, BodyHandlers.ofString()).statusCode()).isEqualTo(400);
    assertThat(client(1).get("lock")).contains("mine");
  }

  @Test
  void aWriteThatWouldBeMisreadChangesNothing() throws Exception {
    client(0).set("k", "0123456789");
    assertThat(putWith("Content-Range", "bytes 6-9/10")).isEqualTo(400);
    assertThat(putWith("Content-Encoding", "gzip")).isEqualTo(415);
    assertThat(putWith("Remora-Sequence", "1")).isEqualTo(400);
    assertThat(send("DELETE", 0, "/keys/k", "expected=other").statusCode()).isEqualTo(400);
    assertThat(client(1).get("k")).contains("0123456789");
    assertThat(putWith("Content-Encoding", "identity")).isEqualTo(200);
  }

  private int putWith(String header, String value) throws Exception {
    HttpRequest put =
        request(0, "/keys/k")
            .header(header, value)
            .PUT(HttpRequest.BodyPublishers.ofString("6789"))
            .build();
    return HTTP.send(put, BodyHandlers.discarding()).statusCode();
  }

  /** The answer comes while the client is still sending. */
  @Test
  void aValueFarBeyondTheLimitIsRefusedWithTheLimit() {
    assertThatThrownBy(() -> client(0).set("k", "x".repeat(5_000_000)))
        .hasMessageContaining("refuses: a value may have at most");
  }

  @Test
  void aCertificateOfAnotherMemberIsRefusedAndNamed() throws Exception {
    Path keys = Path.of("../../tests/src/test/resources/tls");
    char[] password = "remora".toCharArray();
    StoreSecurity second = StoreSecurity.ofKeyStore(keys.resolve("process-2.p12"), password);
    StoreSecurity client = StoreSecurity.ofKeyStore(keys.resolve("client.p12"), password);
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    StoreServer server = new StoreServer(replicas.get(1), any, second, new ReplicaMetrics(2, 3, 3));
    servers.add(server);
    List<InetSocketAddress> both = List.of(server.address(), server.address());
    Duration patience = Duration.ofSeconds(20);

    AdminClient asClient = new AdminClient(both, 1, patience, client.access(), false);
    assertThat(asClient.status(1)).isEmpty();
    assertThat(asClient.silence(1).orElseThrow()).contains("TLS", "remora:process:1");
    assertThat(asClient.status(2)).isPresent();
    AdminClient asReplica = new AdminClient(both, 1, patience, second.access(), false);
    assertThat(asReplica.status(2)).isEmpty();
    assertThat(asReplica.silence(2).orElseThrow()).contains("certificate");
  }

  @Test
  void aPlusInAPathIsAPlus() throws Exception {
    assertThat(send("PUT", 0, "/keys/a+b", "plus").statusCode()).isEqualTo(200);
    client(0).set("a b", "blank");
    assertThat(client(0).get("a+b")).contains("plus");
    assertThat(client(0).get("a b")).contains("blank");
  }

  /** Two keys that are no text must not be taken for the same one; values may be any bytes. */
  @Test
  void escapesStandForBytes() throws Exception {
    assertThat(send("PUT", 0, "/keys/%FF", "v").statusCode()).isEqualTo(400);
    assertThat(send("PUT", 0, "/keys/%C3%BC", "v").statusCode()).isEqualTo(200);
    assertThat(client(0).get("ü")).contains("v");

    HttpRequest binary =
        request(0, "/keys/k").PUT(BodyPublishers.ofByteArray(new byte[] {(byte) 0xff, 0})).build();
    assertThat(HTTP.send(binary, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    assertThat(send("PUT", 0, "/keys/k?expected=%FE%00", "w").statusCode()).isEqualTo(409);
    assertThat(send("PUT", 0, "/keys/k?expected=%FF%00", "w").statusCode()).isEqualTo(200);
  }

  @Test
  void theLogGetsLargerEntriesWhileItRuns() throws Exception {
    String value = "x".repeat(LOG.commandBytes());
    assertThatThrownBy(() -> client(0).set("k", value)).hasMessageContaining("at most");

    assertThat(client(0).resize(Map.of("entry-bytes", 4 * LOG.entryBytes()))).isTrue();

    assertThat(client(1).set("k", value).done()).isTrue();
    assertThat(client(2).get("k")).contains(value);
    assertThat(client(2).resize(Map.of("entry-bytes", 4 * LOG.entryBytes()))).isFalse();
    assertThatThrownBy(() -> client(1).resize(Map.of("entry-bytes", LOG.entryBytes())))
        .hasMessageContaining("size limit of an entry cannot decrease");
    assertThatThrownBy(() -> client(1).resize(Map.of("ring", 0)))
        .hasMessageContaining("window <= ring");
    assertThatThrownBy(() -> client(1).resize(Map.of("colour", 1)))
        .hasMessageContaining("unknown setting colour; known: [ring, window, entry-bytes]");
  }

  @Test
  void badRequestsAreTheClientsMistake() throws Exception {
    assertThat(send("GET", 0, "/nowhere", "").statusCode()).isEqualTo(404);
    assertThat(send("POST", 0, "/keys/k", "v").statusCode()).isEqualTo(405);
    assertThat(send("PUT", 0, "/keys/k", "v".repeat(4096)).statusCode()).isEqualTo(413);
    assertThat(send("PUT", 0, "/keys/" + "k".repeat(2000), "v").statusCode()).isEqualTo(413);
    assertThat(send("POST", 0, "/members/paint/1", "").statusCode()).isEqualTo(400);
    assertThat(inSession(0, "x", 1, "/keys/k", "v")).isEqualTo(400);
    assertThatThrownBy(() -> client(0).change("paint", 1))
        .isInstanceOf(StoreClient.NoAnswerException.class)
        .hasMessageContaining("invalid membership change in the request");
  }

  @Test
  void withoutTheTokenNothingIsAnswered() throws Exception {
    client(0).set("k", "1");
    List<String> wrong = List.of("", "Bearer", "Bearer ", "Bearer x", "Basic " + SECURITY.token());
    for (String authorization : wrong) {
      for (String path : List.of("/keys/k", "/status", "/health", "/nowhere")) {
        HttpRequest.Builder request =
            HttpRequest.newBuilder(
                URI.create("http://localhost:" + addresses.get(0).getPort() + path));
        if (!authorization.isEmpty()) {
          request.header("Authorization", authorization);
        }
        assertThat(HTTP.send(request.build(), BodyHandlers.ofString()).statusCode())
            .as("%s with %s", path, authorization)
            .isEqualTo(401);
      }
    }
    StoreClient other =
        new StoreClient(
            addresses,
            0,
            Duration.ofSeconds(20),
            StoreSecurity.ofGroup("another secret ..".getBytes(StandardCharsets.UTF_8)));
    assertThatThrownBy(() -> other.set("k", "2"))
        .isInstanceOf(StoreClient.NoAnswerException.class)
        .hasMessageContaining("the token is missing or wrong");
    assertThatThrownBy(() -> other.status(0)).isInstanceOf(StoreClient.NoAnswerException.class);
    assertThat(client(0).get("k")).contains("1");
  }

  @Test
  void healthIsACodeAndAWord() throws Exception {
    client(1).set("k", "1");
    // A replica that has led for a moment knows no leader until its successor reports.
    var health =
        await("a leader")
            .until(
                () -> send("GET", 1, "/health", ""), answer -> !answer.body().equals("NO_LEADER"));
    assertThat(health.statusCode()).isEqualTo(200);
    assertThat(health.body()).isEqualTo("UP");
  }

  /** Many monitors send HEAD. */
  @Test
  void headIsAnsweredLikeGet() throws Exception {
    client(0).set("k", "1");
    for (String path : List.of("/health", "/keys/k", "/backup", "/backup")) {
      assertThat(send("HEAD", 0, path, "").statusCode()).as(path).isEqualTo(200);
    }
    assertThat(send("HEAD", 0, "/keys/none", "").statusCode()).isEqualTo(404);
  }

  @Test
  void metricsAreInTheFormatOfPrometheus() throws Exception {
    client(1).set("k", "1");
    var metrics = send("GET", 1, "/metrics", "");
    assertThat(metrics.statusCode()).isEqualTo(200);
    assertThat(metrics.headers().firstValue("Content-Type"))
        .hasValue("text/plain; version=0.0.4; charset=utf-8");
    assertThat(metrics.body())
        .contains("# TYPE remora_log_applied gauge")
        .containsPattern("(?m)^remora_log_applied\\{process=\"2\"} ");
  }

  private static final HttpClient HTTP = HttpClient.newHttpClient();

  private java.net.http.HttpResponse<String> send(
      String method, int replica, String path, String body) throws Exception {
    return HTTP.send(
        request(replica, path).method(method, BodyPublishers.ofString(body)).build(),
        BodyHandlers.ofString());
  }

  private int inSession(int replica, String session, long sequence, String path, String body)
      throws Exception {
    return HTTP.send(
            request(replica, path)
                .header("Remora-Session", session)
                .header("Remora-Sequence", Long.toString(sequence))
                .header("Remora-Answered-Below", "1")
                .PUT(BodyPublishers.ofString(body))
                .build(),
            BodyHandlers.ofString())
        .statusCode();
  }

  private HttpRequest.Builder request(int replica, String path) {
    InetSocketAddress address = addresses.get(replica);
    return HttpRequest.newBuilder(
            URI.create("http://" + address.getHostString() + ":" + address.getPort() + path))
        .header("Authorization", "Bearer " + SECURITY.token());
  }
}
