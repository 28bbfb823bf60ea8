package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.remora.coordination.ClientTls;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.LocalCoordination;
import org.remora.coordination.wire.Access;
import org.remora.coordination.wire.Errors;
import org.remora.coordination.wire.Identity;
import org.remora.coordination.wire.Ops;
import org.remora.coordination.wire.RecordWriter;
import org.remora.coordination.wire.Records;
import org.remora.coordination.wire.WireClient;
import org.remora.coordination.wire.WireClient.Reply;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.socket.Durability;
import org.remora.tests.support.Integration;

/** Clients that connect over TLS. */
@Integration
class TlsTest {
  private static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private LocalCoordination service;

  @BeforeEach
  void start() throws IOException, GeneralSecurityException {
    service =
        LocalCoordination.start(
            ANY_PORT,
            null,
            Durability.Policy.NONE,
            CoordinationSettings.DEFAULT.withTls(
                new ClientTls(ANY_PORT, context("server"), true, List.of(), List.of())));
  }

  @AfterEach
  void end() {
    service.close();
  }

  private static SSLContext context(String name) throws IOException, GeneralSecurityException {
    char[] password = "remora".toCharArray();
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream in = TlsTest.class.getResourceAsStream("/client-tls/" + name + ".p12")) {
      store.load(in, password);
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, password);
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  private Socket connect(String name) throws IOException, GeneralSecurityException {
    InetSocketAddress at = Objects.requireNonNull(service.tlsAddress());
    return context(name).getSocketFactory().createSocket(at.getAddress(), at.getPort());
  }

  @Test
  void aCertificateSaysWhoAClientIs() throws IOException, GeneralSecurityException {
    try (WireClient client = WireClient.open(connect("client"));
        WireClient plain = WireClient.open(service.address())) {
      List<Access> mine = List.of(new Access(Access.ALL, new Identity("auth", "")));
      assertThat(client.create("/mine", "x", 0, mine).error()).isZero();
      ValueReader list = client.call(Ops.GET_ACL, new RecordWriter().putText("/mine")).record();
      assertThat(Records.takeAccess(list))
          .containsExactly(new Access(Access.ALL, new Identity("x509", "CN=client")));
      assertThat(client.get("/mine")).isEqualTo("x");
      assertThat(plain.get("/mine")).isEqualTo("error " + Errors.NO_AUTH);
    }
  }

  @Test
  void onlyAClientWithACertificateMayNameItsScheme() throws IOException, GeneralSecurityException {
    RecordWriter x509 = new RecordWriter().putInt(0).putText("x509").putText("");
    try (WireClient client = WireClient.open(connect("client"));
        WireClient plain = WireClient.open(service.address())) {
      assertThat(client.call(Ops.AUTH, x509).error()).isZero();
      assertThat(plain.call(Ops.AUTH, x509).error()).isEqualTo(Errors.AUTH_FAILED);
    }
  }

  @Test
  void onlyTheListedProtocolsAreAccepted() throws IOException, GeneralSecurityException {
    service.close();
    ClientTls tls = new ClientTls(ANY_PORT, context("server"), true, List.of("TLSv1.3"), List.of());
    service =
        LocalCoordination.start(
            ANY_PORT, null, Durability.Policy.NONE, CoordinationSettings.DEFAULT.withTls(tls));
    WireClient.open(connect("client")).close();
    try (SSLSocket older = (SSLSocket) connect("client")) {
      older.setEnabledProtocols(new String[] {"TLSv1.2"});
      assertThatThrownBy(older::startHandshake).isInstanceOf(IOException.class);
    }
  }

  @Test
  void muchGoesBothWaysAtOnce() throws IOException, GeneralSecurityException {
    String large = "x".repeat(1_000_000);
    try (WireClient client = WireClient.open(connect("client"))) {
      client.create("/large", large, 0);
      RecordWriter get = new RecordWriter().putText("/large").putBoolean(false);
      for (int round = 0; round < 5; round++) {
        for (int i = 0; i < 2; i++) {
          client.ask(Ops.GET_DATA, get);
          client.ask(
              Ops.SET_DATA,
              new RecordWriter().putText("/large").putValue(Value.of(large)).putInt(-1));
        }
        for (int i = 0; i < 2; i++) {
          Reply read = client.next();
          assertThat(read.record().takeValue().length()).isEqualTo(large.length());
          assertThat(client.next().error()).isZero();
        }
      }
    }
  }

  @Test
  void aStrangerIsTurnedAway() throws IOException, GeneralSecurityException {
    assertThatThrownBy(() -> WireClient.open(connect("stranger")).close())
        .isInstanceOfAny(SSLException.class, IOException.class);
    try (Socket plain = new Socket()) {
      plain.connect(service.tlsAddress());
      plain.getOutputStream().write("ruok, not over TLS".getBytes(StandardCharsets.US_ASCII));
      byte[] answer = plain.getInputStream().readAllBytes();
      assertThat(new String(answer, StandardCharsets.ISO_8859_1)).doesNotContain("imok");
    }
    try (Socket known = connect("client")) {
      known.getOutputStream().write("ruok".getBytes(StandardCharsets.US_ASCII));
      assertThat(known.getInputStream().readNBytes(4)).asString().isEqualTo("imok");
    }
  }
}
