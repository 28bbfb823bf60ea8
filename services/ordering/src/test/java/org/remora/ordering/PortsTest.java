package org.remora.ordering;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.math.BigInteger;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.ordering.OrdererSettings.Port;
import org.remora.ordering.OrdererSettings.Tls;
import org.remora.ordering.network.ChannelProfile;
import org.remora.socket.tls.CredentialFiles;
import org.remora.socket.tls.CredentialWatch;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** The kinds of key and the number of connections that the ports take. */
@Integration
@Slow
class PortsTest {
  @TempDir Path directory;

  /** Orderer 1 has Ed25519 keys. Each block needs the signatures of all, read over TLS. */
  @ParameterizedTest(name = "with mutual TLS: {0}")
  @ValueSource(booleans = {false, true})
  void ed25519KeysWorkOnAllPortsAndBetweenOrderers(boolean mutual) throws Exception {
    try (Orderers group = new Orderers(directory, 2, false)) {
      Tls usual = group.tls(2, mutual);
      List<Path> trusted = List.of(usual.clientAuthorities().get(0), directory.resolve("ed.crt"));
      Tls edwards = new Tls(trusted.get(1), directory.resolve("ed.key"), trusted, mutual);
      writeEd25519(edwards);
      for (int number = 1; number <= 2; number++) {
        OrdererSettings old = group.settings(number, mutual);
        Tls tls =
            number == 1 ? edwards : new Tls(usual.certificate(), usual.key(), trusted, mutual);
        Port any = new Port(Orderers.address(0), tls);
        group.start(
            number,
            OrdererSettings.of(
                    old.directory(), old.mspId(), old.msp(), new Port(old.clients().listen(), tls))
                .withParticipation(any)
                .withOperations(any)
                .withReserveBytes(1 << 20));
      }
      byte[] genesis =
          group.network.genesis(ChannelProfile.bft("c").withSignatures(2)).toByteArray();
      for (int number = 1; number <= 2; number++) {
        group.get(number).member().awaitReady(Duration.ofMinutes(2));
        group.get(number).join(genesis);
      }
      Client user = group.client(2);
      assertThat(user.order(user.messages("c", 1, 10)))
          .isEqualTo(Client.take(user.follow("c", 1), 1));

      CredentialWatch client =
          CredentialWatch.start(
              CredentialFiles.ofPemServer(edwards.certificate(), edwards.key(), trusted), null);
      HttpClient https = HttpClient.newBuilder().sslContext(client.context("")).build();
      Orderer first = group.get(1);
      for (String url :
          List.of(
              first.participationAddress().orElseThrow().getPort() + "/participation/v1/channels/c",
              first.operationsAddress().orElseThrow().getPort() + "/logspec")) {
        var request = HttpRequest.newBuilder(URI.create("https://127.0.0.1:" + url)).build();
        assertThat(https.send(request, HttpResponse.BodyHandlers.ofString()).statusCode())
            .isEqualTo(200);
      }
    }
  }

  private static void writeEd25519(Tls files) throws Exception {
    KeyPair keys = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
    X500Name name = new X500Name("CN=edwards");
    Instant now = Instant.now();
    var certificate =
        new JcaX509v3CertificateBuilder(
                name,
                BigInteger.ONE,
                Date.from(now.minusSeconds(60)),
                Date.from(now.plus(Duration.ofDays(90))),
                name,
                keys.getPublic())
            .addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")))
            .build(new JcaContentSignerBuilder("Ed25519").build(keys.getPrivate()));
    write(files.certificate(), "CERTIFICATE", certificate.getEncoded());
    write(files.key(), "PRIVATE KEY", keys.getPrivate().getEncoded());
  }

  private static void write(Path file, String label, byte[] der) throws IOException {
    String text = Base64.getMimeEncoder().encodeToString(der);
    Files.writeString(
        file, "-----BEGIN %s-----\n%s\n-----END %s-----\n".formatted(label, text, label));
  }

  @Test
  void silentConnectionsAreLimitedAndKeepNobodyOut() throws Exception {
    long limit = Math.min(4096, Runtime.getRuntime().maxMemory() >> 19);
    List<Socket> silent = new ArrayList<>();
    try (Orderers group = new Orderers(directory, 1, false).startAll(false)) {
      group.join("c");
      var peer = group.client(1).follow("c", 0);
      peer.expect();
      var address = group.get(1).address();
      while (silent.size() <= limit) {
        silent.add(new Socket(address.getAddress(), address.getPort()));
      }
      silent.get(0).setSoTimeout(5000); // less than the timeout of a handshake
      assertThat(silent.get(0).getInputStream().read()).isEqualTo(-1);
      Client newcomer = group.client(1);
      assertThat(newcomer.order(newcomer.messages("c", 1, 10))).isEqualTo(Client.take(peer, 1));
    } finally {
      for (Socket each : silent) {
        each.close();
      }
    }
  }
}
