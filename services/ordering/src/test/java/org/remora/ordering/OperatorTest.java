package org.remora.ordering;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Grpc;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.hyperledger.fabric.protos.common.Block;
import org.hyperledger.fabric.protos.common.ConfigGroup;
import org.hyperledger.fabric.protos.common.Envelope;
import org.hyperledger.fabric.protos.common.SignaturePolicyEnvelope;
import org.hyperledger.fabric.protos.common.Status;
import org.hyperledger.fabric.protos.orderer.BatchTimeout;
import org.hyperledger.fabric.protos.orderer.ConsensusType;
import org.hyperledger.fabric.protos.orderer.etcdraft.ConfigMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.Access;
import org.remora.log.LeadershipListener;
import org.remora.ordering.OrdererSettings.Port;
import org.remora.ordering.config.ChannelConfig;
import org.remora.ordering.network.Enrollment;
import org.remora.ordering.network.Organization.Role;
import org.remora.socket.TlsSecurity;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;
import org.slf4j.LoggerFactory;

/** The HTTP ports, and what an operator sees there when something goes wrong. */
@Integration
@Slow
class OperatorTest {
  private static final String CHANNELS = "/participation/v1/channels";
  private static final ByteString END = ByteString.copyFromUtf8("\r\n--b--\r\n");

  @TempDir private Path directory;
  private Orderers orderers;
  private HttpClient admin;

  private void start(int size) throws Exception {
    start(size, false);
  }

  private void start(int size, boolean byzantine) throws Exception {
    orderers = new Orderers(directory, size, byzantine).startAll(false);
    Path tls = orderers.network.ordererAdmin().tls(directory);
    admin =
        https(
            TlsSecurity.ofPem(
                    tls.resolve("client.crt"),
                    tls.resolve("client.key"),
                    tls.resolve("ca.crt"),
                    new char[0])
                .context());
  }

  private static HttpClient https(SSLContext context) {
    return HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(context).build();
  }

  private HttpClient withoutCertificate() throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setCertificateEntry(
        "ca", Client.certificate(orderers.network.ordererOrganization().tlsAuthority()));
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLSv1.2");
    context.init(null, trust.getTrustManagers(), null);
    return https(context);
  }

  @AfterEach
  void stop() {
    orderers.close();
  }

  private HttpRequest.Builder to(int number, String path) {
    Orderer orderer = orderers.get(number);
    InetSocketAddress address =
        (path.startsWith("/participation")
                ? orderer.participationAddress()
                : orderer.operationsAddress())
            .orElseThrow();
    return HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + address.getPort() + path));
  }

  private static String ask(HttpClient who, HttpRequest.Builder request) throws Exception {
    HttpResponse<String> answer = who.send(request.build(), HttpResponse.BodyHandlers.ofString());
    return answer.statusCode()
        + answer.headers().firstValue("Location").map(url -> " " + url).orElse("")
        + " "
        + answer.body().strip();
  }

  private String get(String path) throws Exception {
    return ask(admin, to(1, path));
  }

  private HttpRequest.Builder form(String part, ByteString content) {
    String head =
        "--b\r\nContent-Disposition: form-data; name=\"%s\"; filename=\"c.block\"\r\nContent-Type: application/octet-stream\r\n\r\n"
            .formatted(part);
    byte[] body = ByteString.copyFromUtf8(head).concat(content).concat(END).toByteArray();
    return to(1, CHANNELS)
        .header("Content-Type", "multipart/form-data; boundary=b")
        .POST(HttpRequest.BodyPublishers.ofByteArray(body));
  }

  private String join(ByteString block) throws Exception {
    return ask(admin, form("config-block", block));
  }

  /** Asks Remora's admin port. */
  private String remora(String path) throws Exception {
    return ask(
        admin,
        HttpRequest.newBuilder(
                URI.create(
                    "http://127.0.0.1:" + orderers.group.admin(1).orElseThrow().getPort() + path))
            .header(
                "Authorization",
                "Bearer " + Access.ofClient(orderers.group).token().orElseThrow()));
  }

  @Test
  void aChannelIsJoinedRemovedAndCreatedAgainUnderItsName() throws Exception {
    start(1);
    await("an empty list of channels")
        .until(() -> get(CHANNELS), "200 {\"systemChannel\":null,\"channels\":null}"::equals);
    ByteString first = orderers.genesis("c").toByteString();
    String named = "\"name\":\"c\",\"url\":\"" + CHANNELS + "/c\"";
    String info =
        "{" + named + ",\"consensusRelation\":\"consenter\",\"status\":\"active\",\"height\":1}";
    assertThat(join(first)).isEqualTo("201 " + CHANNELS + "/c " + info);
    assertThat(get(CHANNELS + "/c")).isEqualTo("200 " + info);
    assertThat(get(CHANNELS)).contains("\"channels\":[{" + named + "}]");
    assertThat(join(first)).startsWith("405 {\"error\":\"cannot join: ");
    Client client = orderers.client(1);
    var peer = client.follow("c", 1);
    assertThat(client.order(client.messages("c", 3, 10))).isEqualTo(Client.take(peer, 3));

    assertThat(ask(admin, to(1, CHANNELS + "/c").DELETE())).isEqualTo("204 ");
    assertThat(get(CHANNELS + "/c")).isEqualTo("404 {\"error\":\"channel does not exist\"}");
    assertThat(ask(admin, to(1, CHANNELS + "/c").DELETE())).startsWith("404 {\"error\":");
    assertThat(client.send("c").getStatus()).isEqualTo(Status.BAD_REQUEST);
    Block second = orderers.genesis("c");
    assertThat(join(second.toByteString())).endsWith(info);
    Client.Delivery old = Client.rest(peer);
    assertThat(old.blocks()).isEmpty();
    assertThat(old.status()).isEqualTo(Status.NOT_FOUND);
    assertThat(old.cause()).contains("was removed");

    // The restart applies both joins and the removal again.
    List<ByteString> sent = client.order(client.messages("c", 1, 10));
    orderers.get(1).abort();
    orderers.startAll(false).awaitChannel("c");
    Client again = orderers.client(1);
    await("height 2")
        .until(() -> get(CHANNELS + "/c"), text -> text.endsWith("\"active\",\"height\":2}"));
    Client.Delivery all = again.deliver("c", Client.seek(Client.at(0), Client.NEWEST));
    assertThat(all.envelopes()).containsExactly(second.getData().getData(0), sent.get(0));
  }

  private String update(Envelope envelope) throws Exception {
    HttpRequest.Builder request = form("config-update-envelope", envelope.toByteString());
    return ask(admin, request.PUT(request.build().bodyPublisher().orElseThrow()));
  }

  private Block fetch(String id) throws Exception {
    var answer =
        admin.send(
            to(1, CHANNELS + "/c/blocks/" + id).build(), HttpResponse.BodyHandlers.ofByteArray());
    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("Content-Type")).contains("application/octet-stream");
    return Block.parseFrom(answer.body());
  }

  @Test
  void osnadminUpdatesAChannelAndFetchesItsBlocks() throws Exception {
    start(1);
    Block genesis = orderers.join("c");
    Client owner = orderers.client(1, orderers.network.ordererAdmin());
    Client user = orderers.client(1);
    List<String> path = List.of("Orderer");
    ByteString timeout = BatchTimeout.newBuilder().setTimeout("30ms").build().toByteString();
    assertThat(update(user.update(genesis, path, "BatchTimeout", old -> timeout)))
        .startsWith("400 {\"error\":\"cannot update: ");
    assertThat(update(user.messages("c", 1, 10).get(0))).startsWith("400").contains("no CONFIG_UP");
    assertThat(update(owner.update(orderers.genesis("d"), path, "BatchTimeout", old -> timeout)))
        .isEqualTo("405 {\"error\":\"cannot update: channel does not exist\"}");
    assertThat(update(owner.update(genesis, path, "BatchTimeout", old -> timeout)))
        .startsWith("201 " + CHANNELS + "/c {\"name\":\"c\"");
    user.order(user.messages("c", 1, 10));

    List<Block> all = user.deliver("c", Client.seek(Client.at(0), Client.at(1))).blocks();
    assertThat(fetch("oldest")).isEqualTo(all.get(0));
    assertThat(user.follow("c", 2).expect().getBlock()).isEqualTo(fetch("newest"));
    assertThat(fetch("config")).isEqualTo(all.get(1)).isEqualTo(fetch("1"));
    assertThat(get(CHANNELS + "/c/blocks/3")).startsWith("404").contains("the height is 3");
    assertThat(get(CHANNELS + "/c/blocks/-1")).startsWith("404");
    assertThat(get(CHANNELS + "/d/blocks/0")).startsWith("404");
    assertThat(get(CHANNELS + "/c/blocks/last")).startsWith("400").contains("invalid block ID");
    assertThat(ask(admin, to(1, CHANNELS + "/c/blocks/0").DELETE())).startsWith("405");
    assertThat(ask(withoutCertificate(), to(1, CHANNELS + "/c/blocks/0"))).startsWith("401");
  }

  @Test
  void wrongRequestsGetAnErrorInJson() throws Exception {
    start(1);
    ByteString block = orderers.genesis("c").toByteString();
    assertThat(ask(withoutCertificate(), form("config-block", block)))
        .startsWith("401 {\"error\":\"this request needs https and a client certificate");
    assertThat(ask(admin, form("block", block))).startsWith("400").contains("config-block");
    assertThat(ask(admin, form("config-block", block).setHeader("Content-Type", "text/plain")))
        .isEqualTo("400 {\"error\":\"the content type must be multipart/form-data\"}");
    assertThat(join(block.substring(0, 100))).startsWith("400 {\"error\":\"cannot join: ");
    // Fabric's own limit is 1 MB.
    assertThat(join(ByteString.copyFrom(new byte[5 << 20])))
        .startsWith("400 {\"error\":\"cannot join: ");
    assertThat(get(CHANNELS + "/No%22")).startsWith("400 {\"error\":\"invalid channel ID");
    assertThat(get("/participation/v2")).startsWith("404 {\"error\":");
    assertThat(ask(admin, to(1, CHANNELS).DELETE())).startsWith("405 {\"error\":");
    await("the removal of the channel")
        .until(() -> get(CHANNELS), text -> text.contains("\"channels\":null"));
  }

  @Test
  void theListOfChannelsIsRefusedUntilTheOrdererHasCaughtUp() throws Exception {
    start(3);
    orderers.join("c");
    for (int number = 1; number <= 3; number++) {
      orderers.get(number).abort();
    }
    orderers.start(1, orderers.settings(1, false));
    assertThat(get(CHANNELS)).startsWith("503").contains("has not reached the others");
    orderers.start(2, orderers.settings(2, false));
    orderers.start(3, orderers.settings(3, false));
    await("the channel in the list")
        .until(
            () -> get(CHANNELS), text -> text.startsWith("200") && text.contains("\"name\":\"c\""));
  }

  @Test
  void theOperationsPortHasFabricsRoutes() throws Exception {
    start(1);
    orderers.join("c");
    Client client = orderers.client(1);
    client.order(client.messages("c", 3, 10));
    Client.take(client.follow("c", 1), 3);
    client.send("invented");
    // The event loop counts a cut after it has passed the block to the ledger.
    await("the metrics of a block")
        .until(
            () -> get("/metrics"), text -> text.contains("blockcutter_block_fill_duration_count"));
    HttpClient monitor = withoutCertificate();
    await("health")
        .until(
            () -> ask(monitor, to(1, "/healthz")),
            text -> text.startsWith("200 {\"status\":\"OK\""));
    assertThat(ask(monitor, to(1, "/version"))).startsWith("200 {\"Version\":\"remora-");
    assertThat(ask(monitor, to(1, "/metrics"))).startsWith("401");
    assertThat(ask(monitor, to(1, "/logspec"))).startsWith("401");
    for (String page : List.of(get("/metrics"), remora("/metrics"))) {
      assertThat(page)
          .contains(
              "broadcast_processed_count{channel=\"c\",status=\"SUCCESS\",type=\"MESSAGE\"} 3\n",
              "broadcast_processed_count{channel=\"unknown\",status=\"BAD_REQUEST\"",
              "deliver_blocks_sent{channel=\"c\",data_type=\"block\",filtered=\"false\"} ",
              "blockcutter_block_fill_duration_bucket{channel=\"c\",le=\"+Inf\"} ",
              "participation_status{channel=\"c\"} 1\n")
          .containsPattern("(?m)^remora_certificate_warnings(\\{group=.*})? 0$")
          .doesNotContain("invented");
    }
    await("health").until(() -> remora("/health"), "200 UP"::equals);
    assertThat(remora("/status")).contains("\"leads\":true");

    var made = LoggerFactory.getLogger("org.remora.chatty.Made");
    assertThat(setLevels("{\"spec\":\"org.remora.chatty=debug:error\"}")).isEqualTo("204 ");
    assertThat(made.isDebugEnabled()).isTrue();
    assertThat(LoggerFactory.getLogger("org.remora.chatty.Later").isDebugEnabled()).isTrue();
    assertThat(LoggerFactory.getLogger("org.remora.chattyNot").isWarnEnabled()).isFalse();
    assertThat(setLevels("{\"spec\":\"loud\"}")).startsWith("400").contains("the levels are");
    assertThat(setLevels("debug")).startsWith("400").contains("not valid JSON");
    assertThat(get("/logspec")).isEqualTo("200 {\"spec\":\"org.remora.chatty=debug:error\"}");
    assertThat(setLevels("{\"spec\":\"warn\"}")).isEqualTo("204 ");
    assertThat(made.isInfoEnabled()).isFalse();
  }

  @Test
  void theHealthCheckFailsWhileTheLogDoesNotAnswer() throws Exception {
    start(1);
    await("health").until(() -> get("/healthz"), text -> text.startsWith("200"));
    CompletableFuture<Boolean> released = new CompletableFuture<>();
    LeadershipListener blocking =
        new LeadershipListener() {
          @Override
          public void began(long term) {
            released.join(); // on the event loop
          }

          @Override
          public void ended(long term, LeadershipListener.Reason why) {}
        };
    try {
      orderers.get(1).member().log().watchLeadership(blocking);
      assertThat(
              await("the report of a silent log")
                  .until(() -> get("/healthz"), text -> text.contains("its log does not answer")))
          .startsWith("503");
    } finally {
      released.complete(true);
    }
  }

  private String setLevels(String body) throws Exception {
    return ask(admin, to(1, "/logspec").PUT(HttpRequest.BodyPublishers.ofString(body)));
  }

  /** Replaces both certificates of orderer 1, and their keys. */
  private Enrollment renew(Instant until) throws IOException {
    Enrollment next =
        orderers
            .network
            .ordererOrganization()
            .enroll(
                "o1", Role.ORDERER, List.of("127.0.0.1"), Instant.now().minusSeconds(60), until);
    Files.writeString(next.msp(directory).resolve("keystore/priv_sk"), next.key());
    Files.writeString(
        next.msp(directory).resolve("signcerts/o1.orderer.test-cert.pem"), next.certificate());
    Files.writeString(next.tls(directory).resolve("server.key"), next.tlsKey());
    Files.writeString(next.tls(directory).resolve("server.crt"), next.tlsCertificate());
    return next;
  }

  @Test
  void certificatesAreRenewedWithoutARestartAndWarnBeforeTheyExpire() throws Exception {
    start(1);
    orderers.join("c");
    Client connected = orderers.client(1);
    var peer = connected.follow("c", 1);
    Enrollment brief = renew(Instant.now().plus(Duration.ofDays(29)));
    String health =
        await("the warnings about certificates")
            .until(
                () -> get("/healthz"),
                text ->
                    text.startsWith("200")
                        && text.contains("signcerts")
                        && text.contains("server.crt"));
    assertThat(health).contains("\"warnings\":[", "expires at");
    assertThat(get("/metrics")).contains("remora_certificate_warnings 2");

    // The channel still lists the first TLS certificate.
    Client fresh = orderers.client(1);
    assertThat(fresh.order(fresh.messages("c", 1, 10))).isEqualTo(Client.take(peer, 1));
    assertThat(get(CHANNELS + "/c")).contains("\"consensusRelation\":\"consenter\"");
    var call = fresh.follow("c", 1);
    assertThat(call.expect().getBlock().getMetadata().getMetadata(0).toString(UTF_8))
        .contains(brief.certificate());
    assertThat(
            call.grpc.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION).getPeerCertificates()[0])
        .isEqualTo(Client.certificate(brief.tlsCertificate()));

    renew(Instant.now().plus(Duration.ofDays(31)));
    await("the end of the warnings")
        .until(() -> get("/healthz"), text -> text.startsWith("200") && !text.contains("warnings"));
  }

  @Test
  void anExpiredCertificateIsNamedAndCanBeReplaced() throws Exception {
    start(1);
    orderers.join("c");
    // A loaded machine may need longer to take the files than they are valid.
    for (int seconds = 3; !remora("/health").contains("expired at"); seconds *= 2) {
      Instant until = Instant.now().plusSeconds(seconds);
      renew(until);
      await("the expiry of the certificate")
          .until(
              () -> remora("/health"),
              text -> text.contains("expired at") || Instant.now().isAfter(until.plusSeconds(3)));
    }
    await("the state WAITING")
        .until(() -> remora("/health"), text -> text.startsWith("503 WAITING"));
    assertThatThrownBy(() -> Orderer.start(orderers.group.member(1), orderers.settings(1, false)))
        .hasMessageContaining("signcerts: the signing certificate expired at");

    renew(Instant.now().plus(Duration.ofDays(90)));
    await("health").until(() -> remora("/health"), "200 UP"::equals);
    assertThat(orderers.client(1).send("c").getStatus()).isEqualTo(Status.SUCCESS);
  }

  @Test
  void aFullDiskRefusesEnvelopesAndKeepsServingBlocks() throws Exception {
    start(1);
    orderers.join("c");
    Client client = orderers.client(1);
    List<ByteString> sent = client.order(client.messages("c", 1, 10));
    Client.take(client.follow("c", 1), 1);
    orderers.get(1).close();
    // With this reserve, any disk is full. The ledger's own tests fill one while it runs.
    Port plain = new Port(Orderers.address(0), null);
    Orderer full =
        orderers.start(
            1, orderers.settings(1, false).withReserveBytes(1L << 60).withOperations(plain));

    Client again = orderers.client(1);
    await("the envelopes").until(() -> again.newest("c").envelopes(), sent::equals);
    var answer = again.send("c");
    assertThat(answer.getStatus()).isEqualTo(Status.SERVICE_UNAVAILABLE);
    assertThat(answer.getInfo()).contains("blocks-1 is nearly full");
    Client.Delivery peer = Client.rest(again.follow("c", 0));
    assertThat(peer.blocks()).hasSize(2);
    assertThat(peer.status()).isEqualTo(Status.SERVICE_UNAVAILABLE);
    assertThat(peer.cause()).contains("blocks-1 is nearly full");
    URI health =
        URI.create(
            "http://127.0.0.1:" + full.operationsAddress().orElseThrow().getPort() + "/healthz");
    assertThat(ask(admin, HttpRequest.newBuilder(health)))
        .startsWith("503")
        .contains("{\"component\":\"ledger\",\"reason\":\"the disk of ");
    await("the report of a full disk")
        .until(() -> remora("/health"), text -> text.startsWith("503 WAITING: the disk of "));
  }

  @Test
  void aConfigurationThatRemovesAnOrdererMakesItAFollower() throws Exception {
    start(2);
    Block genesis = orderers.join("c");
    Client owner = orderers.client(2, orderers.network.ordererAdmin());
    owner.order(
        List.of(
            owner.update(
                genesis, List.of("Orderer"), "ConsensusType", OperatorTest::withoutFirst)));
    String cause =
        "not a consenter of channel c: configuration 1 does not list its TLS certificate";
    assertThat(
            await("the state of a follower")
                .until(() -> get(CHANNELS + "/c"), text -> text.contains("follower")))
        .contains(cause);
    Client removed = orderers.client(1);
    var answer = removed.send("c");
    assertThat(answer.getStatus()).isEqualTo(Status.SERVICE_UNAVAILABLE);
    assertThat(answer.getInfo()).contains(cause);
    assertThat(get("/metrics")).contains("participation_consensus_relation{channel=\"c\"} 2");

    Client kept = orderers.client(2);
    List<ByteString> sent = kept.order(kept.messages("c", 1, 10));
    await("the envelopes").until(() -> removed.newest("c").envelopes(), sent::equals);
  }

  @Test
  void aByzantineGroupRemovesAnOrdererAndCreatesTheChannelAgain() throws Exception {
    start(3, true);
    ChannelConfig config = ChannelConfig.ofBlock(orderers.join("c"));
    Client owner = orderers.client(2, orderers.network.ordererAdmin());
    owner.order(List.of(owner.update(config, List.of("Orderer"), withoutThird(config))));
    String cause = "configuration 1 does not list its signing certificate";
    assertThat(
            await("the state of a follower")
                .until(() -> ask(admin, to(3, CHANNELS + "/c")), text -> text.contains("follower")))
        .contains(cause);
    Client removed = orderers.client(3);
    assertThat(removed.send("c").getInfo()).contains(cause);
    Client kept = orderers.client(2);
    List<ByteString> sent = kept.order(kept.messages("c", 1, 10));
    await("the envelopes").until(() -> removed.newest("c").envelopes(), sent::equals);

    Block second = orderers.genesis("c");
    assertThat(ask(admin, to(1, CHANNELS + "/c").DELETE())).isEqualTo("204 ");
    assertThat(join(second.toByteString())).startsWith("405").contains("remove it there first");
    // Orderer 3 keeps the old channel, as a liar would.
    assertThat(ask(admin, to(2, CHANNELS + "/c").DELETE())).isEqualTo("204 ");
    assertThat(join(second.toByteString())).contains("begins when 2 orderers have joined");
    orderers.get(2).join(second.toByteArray());
    List<ByteString> anew = kept.order(kept.messages("c", 1, 10));
    assertThat(Client.take(kept.follow("c", 0), 2))
        .containsExactly(second.getData().getData(0), anew.get(0));
  }

  private static ConfigGroup withoutThird(ChannelConfig config) throws IOException {
    ConfigGroup old = config.proto().getChannelGroup().getGroupsOrThrow("Orderer");
    var value = old.getValuesOrThrow("Orderers").toBuilder().setVersion(1);
    var mapping = org.hyperledger.fabric.protos.common.Orderers.parseFrom(value.getValue());
    value.setValue(mapping.toBuilder().removeConsenterMapping(2).build().toByteString());
    var policy = old.getPoliciesOrThrow("BlockValidation").toBuilder().setVersion(1);
    var rule = SignaturePolicyEnvelope.parseFrom(policy.getPolicy().getValue()).toBuilder();
    rule.removeIdentities(2).getRuleBuilder().getNOutOfBuilder().removeRules(2);
    policy.getPolicyBuilder().setValue(rule.build().toByteString());
    return ConfigGroup.newBuilder()
        .putValues("Orderers", value.build())
        .putPolicies("BlockValidation", policy.build())
        .build();
  }

  private static ByteString withoutFirst(ByteString consensus) {
    try {
      ConsensusType type = ConsensusType.parseFrom(consensus);
      ConfigMetadata rest =
          ConfigMetadata.parseFrom(type.getMetadata()).toBuilder().removeConsenters(0).build();
      return type.toBuilder().setMetadata(rest.toByteString()).build().toByteString();
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }
}
