package org.remora.apps.coordination;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.apps.Ran;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

/** The TLS port with a site's own files: JKS, a separate trust store, and two authorities. */
@Integration
class ClientCertificatesTest {
  private static final char[] PASSWORD = "secret".toCharArray();

  @TempDir private Path directory;

  private record Holder(String name, PrivateKey key, Certificate certificate) {}

  @Test
  void theKeyStoreIsCheckedAndRenewed() throws Exception {
    Holder servers = issue("servers", null, 9);
    Holder clients = issue("clients", null, 9);
    Holder first = issue("first", servers, 9);
    Path store = directory.resolve("server.jks");
    Path trust = directory.resolve("trust.p12");
    save(trusting(clients), trust, "other".toCharArray());
    int port = Ports.reserve();
    Path config =
        Files.writeString(
            directory.resolve("zoo.cfg"),
            """
            secureClientPort=%s
            secureClientPortAddress=127.0.0.1
            ssl.keyStore.location=%s
            ssl.keyStore.password=secret
            ssl.trustStore.location=%s
            ssl.trustStore.password=other
            ssl.clientAuth=want
            """
                .formatted(port, store, trust));
    String line = "coordination --store none --config " + config;

    save(keys(issue("old", servers, -1)), store, PASSWORD);
    assertRefused(line, "server.jks: the certificate of CN=old expired at");
    save(keys(new Holder("mixed", clients.key(), first.certificate())), store, PASSWORD);
    assertRefused(line, "server.jks: the private key does not belong to this certificate");

    save(keys(first), store, PASSWORD);
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    Thread thread =
        new Thread(() -> Main.run(new PrintWriter(out), new PrintWriter(err), line.split(" ")));
    thread.start();
    try {
      await("the start")
          .showing(() -> err)
          .until(() -> !out.toString().isEmpty() || !thread.isAlive());
      assertThat(thread.isAlive()).as(err.toString()).isTrue();
      Holder client = issue("client", clients, 9);
      assertThat(served(port, client, servers)).isEqualTo(first.certificate());
      assertThat(served(port, issue("unrelated", servers, 9), servers))
          .as("a client withholds a certificate whose authority the server does not name")
          .isEqualTo(first.certificate());
      Holder expired = issue("expired", clients, -1);
      assertThatThrownBy(() -> served(port, expired, servers)).isInstanceOf(IOException.class);

      Holder second = issue("second", servers, 20);
      save(keys(first, second), store, PASSWORD);
      await("the new certificate")
          .until(() -> served(port, client, servers), second.certificate()::equals);
    } finally {
      thread.interrupt();
      thread.join();
    }
  }

  private static void assertRefused(String line, String message) {
    Ran ran = Ran.remora(line);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains(message);
  }

  /** The certificate of the server, after it has answered this client. */
  private static Certificate served(int port, Holder client, Holder authority) throws Exception {
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(keys(client), PASSWORD);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusting(authority));
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    try (SSLSocket socket =
        (SSLSocket)
            context.getSocketFactory().createSocket(InetAddress.getLoopbackAddress(), port)) {
      socket.getOutputStream().write("ruok".getBytes(US_ASCII));
      if (!new String(socket.getInputStream().readNBytes(4), US_ASCII).equals("imok")) {
        throw new IOException("the server closed the connection");
      }
      return socket.getSession().getPeerCertificates()[0];
    }
  }

  /** A new key and its certificate, which is self-signed if there is no authority. */
  private static Holder issue(String name, Holder authority, int daysLeft) throws Exception {
    KeyPair pair = KeyPairGenerator.getInstance("EC").generateKeyPair();
    Instant now = Instant.now();
    var certificate =
        new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + (authority == null ? name : authority.name())),
                BigInteger.ONE,
                Date.from(now.minus(Duration.ofDays(2))),
                Date.from(now.plus(Duration.ofDays(daysLeft))),
                new X500Name("CN=" + name),
                pair.getPublic())
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(authority == null))
            .build(
                new JcaContentSignerBuilder("SHA256withECDSA")
                    .build(authority == null ? pair.getPrivate() : authority.key()));
    return new Holder(
        name, pair.getPrivate(), new JcaX509CertificateConverter().getCertificate(certificate));
  }

  private static KeyStore keys(Holder... holders) throws Exception {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    for (Holder each : holders) {
      store.setKeyEntry(each.name(), each.key(), PASSWORD, new Certificate[] {each.certificate()});
    }
    return store;
  }

  private static KeyStore trusting(Holder authority) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setCertificateEntry("authority", authority.certificate());
    return store;
  }

  private static void save(KeyStore store, Path file, char[] password) throws Exception {
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, password);
    }
  }
}
