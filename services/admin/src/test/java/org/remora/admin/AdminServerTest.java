package org.remora.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.text.LossJson;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.StateMachine;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.LocalMachine;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

/** The admin port of a service that is not the key-value store. */
class AdminServerTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final Access KEY = Access.ofKey(new byte[32]);

  @TempDir private Path folder;
  private final Deque<AutoCloseable> open = new ArrayDeque<>();

  private static class Counter implements StateMachine {
    long count;

    @Override
    public Value apply(long index, Value command) {
      return Value.ofWord(++count);
    }

    @Override
    public Value query(Value question) {
      return snapshot();
    }

    @Override
    public Value snapshot() {
      return Value.ofWord(count);
    }

    @Override
    public void restore(Value snapshot) {
      count = snapshot.word();
    }
  }

  @AfterEach
  void end() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }

  private <T extends AutoCloseable> T kept(T resource) {
    open.push(resource);
    return resource;
  }

  private static InetSocketAddress local(int port) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
  }

  private Group group(int members) {
    GroupBuilder group = Group.builder().key(new byte[32]).directory(folder.resolve("data"));
    for (int number = 1; number <= members; number++) {
      group
          .member(
              Endpoint.tcp("127.0.0.1", Ports.reserve()),
              Endpoint.tcp("127.0.0.1", Ports.reserve()))
          .admin(number, local(Ports.reserve()));
    }
    return group.build();
  }

  private static String ask(InetSocketAddress at, String request, boolean withToken)
      throws IOException {
    String token = withToken ? "Authorization: Bearer " + KEY.token().orElseThrow() + "\r\n" : "";
    try (RawClient client = new RawClient(at)) {
      return client.send(request + " HTTP/1.1\r\n" + token + "\r\n").answer();
    }
  }

  @Test
  void oneLineGivesAnyStateMachineAllOperations() throws Exception {
    Group group = group(3);
    List<Member> members = new ArrayList<>();
    List<InetSocketAddress> ports = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      Member member = kept(group.member(number).start(new Counter()));
      members.add(member);
      ports.add(kept(AdminServer.start(member)).address());
    }
    // Compose permits a name that java.net.URI does not.
    InetAddress named = InetAddress.getByAddress("my_host", ports.get(1).getAddress().getAddress());
    ports.set(1, new InetSocketAddress(named, ports.get(1).getPort()));
    AdminClient client = new AdminClient(ports, 2, LONG, Access.ofClient(group), false);
    members.get(0).log().append(Value.EMPTY).get(60, SECONDS);
    members.get(2).log().append(Value.EMPTY).get(60, SECONDS);

    client.awaitReady();
    assertThat(client.statuses()).allMatch(status -> status.orElseThrow().contains("\"sessions\""));
    assertThat(ask(ports.get(1), "GET /metrics", true)).contains("remora_log_applied{");
    assertThat(LossJson.parse(client.loss(1).orElseThrow()).loss()).isEqualTo(LossReport.Loss.NONE);
    assertThat(client.acceptLoss(0)).isEmpty();
    assertThat(client.resize(Map.of("ring", 2048))).isTrue();

    Path file = folder.resolve("backup");
    client.backup(file, bytes -> {});
    Counter copy = new Counter();
    assertThat(Backup.read(file, copy)).isPositive();
    assertThat(copy.count).isEqualTo(2);
    byte[] bytes = Files.readAllBytes(file);
    AdminClient stranger = new AdminClient(ports, 2, LONG, Access.ofToken("wrong"), false);
    assertThatThrownBy(() -> stranger.backup(file, none -> {})).isInstanceOf(AdminException.class);
    assertThat(file).hasBinaryContent(bytes);
    Files.writeString(file, "an older backup");
    client.backup(file, none -> {});
    assertThat(Backup.read(file, copy)).isPositive();
    bytes[bytes.length - 9] ^= 1;
    Files.write(file, bytes);
    assertThatThrownBy(() -> Backup.read(file, copy)).hasMessageContaining("is damaged");
    assertThat(copy.count).isEqualTo(2);

    client.change("remove-replica", 3);
    assertThat(client.status(2).orElseThrow()).contains("\"replicas\":[1,2]");
  }

  @Test
  void aReplicaThatDiffersStillHasAStatus() throws Exception {
    Group group = group(3);
    kept(group.startMemory(3));
    Member member = kept(group.member(1).start(new Counter()));
    kept(
        group
            .member(2)
            .start(
                new Counter() {
                  @Override
                  public Value apply(long index, Value command) {
                    throw new IllegalStateException("only here");
                  }
                }));
    InetSocketAddress at =
        kept(AdminServer.of(member).status(Value.EMPTY, n -> Map.of("count", n.word())).start())
            .address();
    member.log().append(Value.EMPTY).get(60, SECONDS);

    await("the dispute")
        .until(() -> ask(at, "GET /status", true), text -> text.contains("differs"));

    assertThat(ask(at, "GET /status", true))
        .startsWith("200")
        .contains("CUT_OFF", "no majority agrees")
        .doesNotContain("\"count\"");
  }

  @Test
  void aServiceAddsRoutesFieldsMetricsAndAVeto() throws Exception {
    Member member = kept(group(1).member(1).start(new Counter()));
    AtomicReference<Optional<String>> veto = new AtomicReference<>(Optional.of("an import"));
    InetSocketAddress at =
        kept(AdminServer.of(member)
                .route(
                    Route.of("GET", "/say/*", r -> completedFuture(Response.text(200, r.rest()))))
                .open("/say/*", "/metrics")
                .metricsText(() -> completedFuture("own 1\n"))
                .status(Value.EMPTY, count -> Map.of("count", count.word()))
                .waitsFor(veto::get)
                .start())
            .address();
    member.awaitReady(LONG);

    assertThat(ask(at, "GET /say/a/b", false)).isEqualTo("200 a/b");
    assertThat(ask(at, "GET /metrics", false)).startsWith("200 own 1\n# HELP");
    assertThat(ask(at, "GET /health", false)).startsWith("401");
    assertThat(ask(at, "GET /ready", false)).isEqualTo("503 WAITING: an import");
    assertThat(ask(at, "GET /status", true))
        .contains("\"health\":\"WAITING\"", "\"count\":0", "\"detail\":\"an import\"");
    assertThat(ask(at, "POST /members/remove-replica/1?dry-run", true)).startsWith("400 unknown");
    veto.set(Optional.empty());
    assertThat(ask(at, "GET /ready", false)).isEqualTo("200 UP");
    member.close();
    assertThat(ask(at, "GET /ready", false)).startsWith("503");
  }

  @Integration
  @Test
  void aScrapeAnswersWhileTheEventLoopAndTheServiceHang() throws Exception {
    Member member = kept(group(1).member(1).start(new Counter()));
    CompletableFuture<String> disk = new CompletableFuture<>();
    AtomicInteger asked = new AtomicInteger();
    InetSocketAddress at =
        kept(AdminServer.of(member)
                .metricsOfFiles("own", folder.resolve("own"))
                .metricsText(() -> {
                  asked.incrementAndGet();
                  return completedFuture(disk.join());
                })
                .start())
            .address();
    member.log().append(Value.EMPTY).get(60, SECONDS);
    kept(() -> disk.complete(""));
    member.node().execute(disk::join);

    for (int scrape = 0; scrape < 3; scrape++) {
      assertThat(ask(at, "GET /metrics", true))
          .startsWith("200")
          .contains(
              "\"NO_ANSWER\"} 1",
              "\"service\"} 1",
              "\"log\"} 1",
              "\"disk\"} 1",
              "\nremora_disk_force_pending_seconds{")
          .containsPattern("remora_healthy\\{.*} 0\n")
          .containsPattern("remora_log_command_seconds_count\\{.*} 1\n");
    }
    assertThat(asked).hasValue(1);

    disk.complete("own 1\n");
    Files.write(folder.resolve("own"), new byte[123]);
    String page =
        await("the health")
            .until(
                () -> ask(at, "GET /metrics", true),
                all -> all.startsWith("200 own 1") && all.contains("\"UP\"} 1"));
    assertThat(page).contains("files=\"own\"} 123\n").doesNotContainPattern("part=.*} 1");
  }

  @Integration
  @Test
  void aClientGoesOnAfterAReplicaWithAnotherKey() throws Exception {
    Member member = kept(group(1).member(1).start(new Counter()));
    Access other = Access.ofToken("other");
    InetSocketAddress refusing =
        kept(AdminServer.of(member.log(), local(0), other).start()).address();
    InetSocketAddress taking = kept(AdminServer.start(member)).address();

    AdminClient client = new AdminClient(List.of(refusing, taking), 1, LONG, KEY, false);
    assertThat(
            client.send("POST", "/sessions", new byte[0], Map.of(), code -> code == 200).replica())
        .isEqualTo(2);
    assertThat(client.statuses()).map(Optional::isPresent).containsExactly(false, true);
    assertThat(client.silence(1)).contains("the token is missing or wrong");
    AdminClient refused = new AdminClient(List.of(refusing, refusing), 1, LONG, KEY, false);
    assertThatThrownBy(() -> refused.change("add-replica", 1))
        .hasMessageStartingWith("replica 2 refuses: the token");
  }

  @Test
  void theByzantineLogHasStatusAndRefusesWhatItLacks() throws Exception {
    List<PrivateKey> keys = Stream.generate(PrivateKey::generate).limit(3).toList();
    Membership all = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    LocalMachine machine =
        kept(
            LocalMachine.of(3, 3)
                .signers(p -> new Ed25519Signer(Ed25519.bouncyCastle(), p, keys.get(p - 1), all))
                .build());
    List<ByzantineReplica> replicas =
        ByzantineLog.of(0, 3)
            .install(machine, List.of(new Counter(), new Counter(), new Counter()));
    List<InetSocketAddress> ports = new ArrayList<>();
    for (ByzantineReplica replica : replicas) {
      ports.add(kept(AdminServer.of(replica.asLog(), local(0), KEY).start()).address());
    }
    replicas.get(0).append(Value.EMPTY).get(60, SECONDS);
    AdminClient client = new AdminClient(ports, 1, LONG, KEY, true);

    client.awaitReady();
    assertThat(AdminClient.Confirmed.by(client.statuses()).orElseThrow().applied()).isPositive();
    assertThat(ask(ports.get(2), "GET /metrics", true))
        .contains("remora_log_applied{process=\"3\"}");
    for (String request :
        List.of(
            "POST /members/add-replica/4",
            "POST /log?ring=8",
            "GET /accept-loss",
            "POST /accept-loss?entry=1")) {
      assertThat(ask(ports.get(0), request, true)).startsWith("501 the Byzantine log cannot ");
    }
    assertThat(ask(ports.get(0), "GET /backup", true)).startsWith("400 one replica");
    assertThat(ask(ports.get(0), "GET /backup?entry=0", true)).startsWith("409 it has passed");
    client.backup(folder.resolve("backup"), bytes -> {});
    Counter restored = new Counter();
    Backup.read(folder.resolve("backup"), restored);
    assertThat(restored.count).isOne();
    assertThatThrownBy(() -> client.change("add-replica", 4))
        .isInstanceOf(UnsupportedOperationException.class);

    // Replica 3 answers without an end, and the others still count.
    Value endless = Value.of(new byte[2 << 20]);
    Route lie =
        Route.of("GET", "/status", request -> completedFuture(Response.bytes(200, endless)));
    ports.set(2, kept(HttpPort.start("liar", List.of(local(0)), KEY, List.of(lie))).address());
    AdminClient lied = new AdminClient(ports, 3, LONG, KEY, true);
    assertThat(lied.statuses()).map(Optional::isPresent).containsExactly(true, true, false);
    assertThat(lied.silence(3).orElseThrow()).contains("more than");
  }
}
