package org.remora.socket.tls;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Seeds;

/** The files are those of {@code openssl/make.sh}. The tests call each check of a watch. */
@Integration
class CredentialWatchTest {
  private static final Path OPENSSL = Path.of("src/test/resources/openssl");
  private static final String PROCESS = "remora:process:1";
  private static final char[] PASSWORD = "remora".toCharArray();

  @TempDir Path directory;
  private final List<String> log = new ArrayList<>();
  private Instant now = Instant.now();
  private Runnable pause = () -> {};

  @BeforeEach
  void copyTheFilesOfProcess1() throws IOException {
    put("process-1.crt", "tls.crt");
    put("process-1.key", "tls.key");
    put("ca.crt", "ca.crt");
  }

  @ParameterizedTest
  @CsvSource({
    "process-1.crt, process-1.key, remora:process:1",
    "process-1.crt, sec1.key, remora:process:1",
    "process-1.crt, encrypted.key, remora:process:1",
    "memory-1.crt, memory-1.key, remora:memory:1"
  })
  void eachFormOfKeyServes(String certificate, String key, String uri) throws Exception {
    put(certificate, "tls.crt");
    put(key, "tls.key");
    assertThat(served(watch(pem(PASSWORD), uri), uri)).isEqualTo(certificate(certificate));
    assertThat(log).isEmpty();
  }

  @Test
  void aKeyStoreOfOpenSslTrustsTheEndOfItsChain() throws Exception {
    assertThat(served(watch(keyStore("certfile.p12", PASSWORD), PROCESS), PROCESS))
        .isEqualTo(certificate("process-1.crt"));
    assertThatThrownBy(() -> watch(keyStore("bare.p12", PASSWORD), PROCESS))
        .hasMessageContaining("bare.p12 has no certificate of its authority");
    assertThatThrownBy(() -> watch(keyStore("certfile.p12", new char[] {'x'}), PROCESS))
        .hasMessageContaining("certfile.p12: the keystore password was incorrect");
    assertThatThrownBy(() -> watch(keyStore("ca.crt", PASSWORD), PROCESS))
        .hasMessageContaining("is not a PKCS #12 file");
  }

  @Test
  void aServerForOutsideClientsReadsOpenSslsStoreAndLogsExpiry() throws Exception {
    Path store = OPENSSL.resolve("certfile.p12");
    CredentialWatch server =
        watch(CredentialFiles.ofServer(store, PASSWORD, store, PASSWORD), null);
    assertThat(served(server, PROCESS)).isEqualTo(certificate("process-1.crt"));
    assertThat(log).isEmpty();

    // A watch refuses to start with an expired certificate, so this client is built without one.
    put("expired.crt", "tls.crt");
    CredentialFiles files = pem(PASSWORD);
    SSLContext expired =
        files.parse(files.read(), null).context("", Certificates.NONE, false, why -> {});
    assertThatThrownBy(() -> shakeHands(expired, server.context("")))
        .isInstanceOf(SSLException.class);
    server.check(certificate("process-1.crt").getNotAfter().toInstant().minusSeconds(60));
    assertThat(log).hasSize(2);
    assertThat(log.get(0)).contains("refuses a connection", "remora:process:1 expired at");
    assertThat(log.get(1)).contains("WARN", "certfile.p12", "expires at");
  }

  @Test
  void oneFileAsWindowsSavesItMayHoldKeyAndCertificate() throws Exception {
    String text = "Bag Attributes\n" + text("sec1.key") + "\n\n" + text("process-1.crt");
    for (String name : List.of("tls.crt", "tls.key")) {
      Files.writeString(directory.resolve(name), "\uFEFF" + text.replace("\n", " \r\n"));
    }
    assertThat(served(watch(), PROCESS)).isEqualTo(certificate("process-1.crt"));
    Files.writeString(directory.resolve("tls.crt"), text, UTF_16);
    assertThatThrownBy(this::watch).hasMessageEndingWith("save it as UTF-8");
  }

  /** A mistake stops a start. In a renewal it leaves the previous files in use. */
  @ParameterizedTest
  @CsvSource({
    "expired.crt, tls.crt, the certificate of remora:process:1 expired at 20",
    "foreign.crt, tls.crt, 'is from CN=other-ca, which is not a trusted authority'",
    "other-ca.crt, ca.crt, 'is from CN=ca, which is not a trusted authority'",
    "process-2.crt, tls.crt, 'must have the URI remora:process:1 among'",
    "server-only.crt, tls.crt, does not permit use for TLS client",
    "process-1.key, tls.crt, tls.crt has no certificate",
    "process-1.crt, tls.key, tls.key has no key",
    "memory-1.key, tls.key, is not the EC key of the certificate",
    "other.key, tls.key, the private key does not belong to this certificate",
    "encrypted.key, tls.key, 'tls.key is encrypted, but no password was given'",
    "legacy.key, tls.key, 'legacy format; convert it with'"
  })
  void aWrongFileIsNamed(String file, String as, String message) throws Exception {
    CredentialWatch running = watch();
    put(file, as);
    assertThatThrownBy(this::watch)
        .isInstanceOf(GeneralSecurityException.class)
        .hasMessageStartingWith(directory.toString())
        .hasMessageContaining(message);

    running.check(now);
    assertThat(log).as("the files may be half replaced").isEmpty();
    running.check(now);
    running.check(now);
    assertThat(log)
        .singleElement()
        .asString()
        .startsWith("WARN remora:process:1 keeps its previous certificate: ")
        .contains(message);
    assertThat(served(running, PROCESS)).isEqualTo(certificate("process-1.crt"));
  }

  @Test
  void aWrongPasswordOfAKeyIsNamed() throws Exception {
    put("encrypted.key", "tls.key");
    assertThatThrownBy(() -> watch(pem(new char[] {'x'}), PROCESS))
        .hasMessageContaining("tls.key cannot be decrypted: the password is wrong");
  }

  @ParameterizedTest
  @ValueSource(strings = {"tls.crt", "tls.key", "ca.crt"})
  void damageIsReportedWithTheFile(String name) throws Exception {
    Path file = directory.resolve(name);
    byte[] whole = Files.readAllBytes(file);
    Random random = new Random(Seeds.SEED);
    for (int i = 0; i < 40; i++) {
      Files.write(file, Arrays.copyOf(whole, random.nextInt(whole.length - 1)));
      assertThatThrownBy(this::watch).hasMessageStartingWith(file.toString());
      byte[] changed = whole.clone();
      changed[random.nextInt(changed.length)] ^= 1;
      Files.write(file, changed);
      // Some bits do not matter, such as those of an authority's own signature.
      Throwable refusal = catchThrowable(this::watch);
      if (refusal != null) {
        assertThat(refusal).hasMessageStartingWith(directory.toString());
      }
    }
  }

  @Test
  void aRenewalIsTakenWhenItIsCompleteAlsoByAClientThatCouldResume() throws Exception {
    CredentialWatch running = watch();
    SSLContext server = running.context("remora:client");
    SSLContext client = client().context(PROCESS);
    assertThat(shakeHands(client, server)).isEqualTo(certificate("process-1.crt"));

    Files.writeString(directory.resolve("tls.crt"), text("renewed.crt").substring(0, 200));
    running.check(now);
    running.check(now);
    Files.delete(directory.resolve("tls.crt"));
    running.check(now);
    running.check(now);
    assertThat(shakeHands(client, server)).isEqualTo(certificate("process-1.crt"));

    put("renewed.crt", "tls.crt");
    running.check(now);
    assertThat(shakeHands(client, server)).isEqualTo(certificate("renewed.crt"));
    assertThat(log)
        .satisfiesExactly(
            line -> assertThat(line).contains("WARN", "tls.crt is cut off"),
            line -> assertThat(line).contains("WARN", "tls.crt: no such file"),
            line -> assertThat(line).startsWith("INFO remora:process:1 uses the renewed "));
  }

  @Test
  void theAuthorityChangesInStepsButNotAtOnce() throws Exception {
    CredentialWatch running = watch();
    put("foreign.crt", "tls.crt");
    put("other-ca.crt", "ca.crt");
    running.check(now);
    running.check(now);
    assertThat(log).singleElement().asString().contains("unrelated to the previous ones");

    Files.writeString(directory.resolve("ca.crt"), text("ca.crt") + text("other-ca.crt"));
    running.check(now);
    put("other-ca.crt", "ca.crt");
    running.check(now);
    assertThat(log.subList(1, log.size())).hasSize(2).allMatch(line -> line.startsWith("INFO"));
  }

  @Test
  void theEndOfACertificateIsAnnouncedEveryHour() throws Exception {
    Instant end = certificate("process-1.crt").getNotAfter().toInstant();
    CredentialWatch running = watch();
    running.check(end.minus(Duration.ofDays(31)));
    assertThat(log).isEmpty();
    now = end.minus(Duration.ofDays(29));
    running.check(now);
    running.check(now.plusSeconds(3_599));
    assertThat(log).singleElement().asString().contains("WARN", "process:1 expires at " + end);
    running.check(now.plusSeconds(3_600));
    watch();
    assertThat(log).hasSize(3).containsOnly(log.get(0));
    running.check(end.plusSeconds(1));
    assertThat(log.get(3)).contains("ERROR", "tls.crt", "process:1 expired at " + end);
  }

  @Test
  void aCertificateOfTheFutureIsNamed() {
    now = Instant.EPOCH;
    assertThatThrownBy(this::watch).hasMessageContaining("is not valid before");
  }

  @ParameterizedTest
  @CsvSource({
    "expired.crt, the certificate of remora:process:1 expired at 20",
    "foreign.crt, 'the certificate of remora:process:1 is from CN=other-ca, which is not'",
    "process-2.crt, 'does not name remora:process:1, but remora:process:2'"
  })
  void aRefusedPeerIsNamedByServersAndClients(String certificate, String message) throws Exception {
    SSLContext own = watch().context(PROCESS);
    put(certificate, "tls.crt");
    CredentialFiles files = pem(PASSWORD);
    SSLContext unchecked =
        files.parse(files.read(), null).context("", Certificates.NONE, false, why -> {});
    assertThatThrownBy(() -> shakeHands(unchecked, own)).hasMessageContaining(message);
    assertThatThrownBy(() -> shakeHands(own, unchecked)).hasMessageContaining(message);
    assertThat(log).singleElement().asString().contains("WARN", "refuses a connection", message);
  }

  @Test
  void aStartWaitsForTheSecondFileOfANewPair() throws Exception {
    put("other.key", "tls.key");
    pause = () -> assertThatNoException().isThrownBy(() -> put("process-1.key", "tls.key"));

    assertThat(served(watch(), PROCESS)).isEqualTo(certificate("process-1.crt"));
    assertThat(log).isEmpty();
  }

  @Test
  void aKindOfPeerAdmitsNoOtherKind() throws Exception {
    SSLContext toProcesses = client().context("remora:process:");
    shakeHands(toProcesses, watch().context("remora:client"));
    put("memory-1.crt", "tls.crt");
    put("memory-1.key", "tls.key");
    SSLContext memory = watch(pem(PASSWORD), null).context("");
    assertThatThrownBy(() -> shakeHands(toProcesses, memory))
        .hasMessageContaining("does not name remora:process:N, but remora:memory:1");
  }

  private void put(String file, String as) throws IOException {
    Files.copy(OPENSSL.resolve(file), directory.resolve(as), REPLACE_EXISTING);
  }

  private static String text(String file) throws IOException {
    return Files.readString(OPENSSL.resolve(file));
  }

  private static X509Certificate certificate(String name) throws Exception {
    Path file = OPENSSL.resolve(name);
    return new Pem(file, Files.readAllBytes(file)).certificates().get(0);
  }

  private static CredentialFiles keyStore(String file, char[] password) {
    return CredentialFiles.keyStore(OPENSSL.resolve(file), password);
  }

  private CredentialFiles pem(char[] password) {
    return CredentialFiles.pem(
        directory.resolve("tls.crt"),
        directory.resolve("tls.key"),
        directory.resolve("ca.crt"),
        password);
  }

  private CredentialWatch watch() throws Exception {
    return watch(pem(new char[0]), PROCESS);
  }

  private CredentialWatch watch(CredentialFiles files, String uri) throws Exception {
    return new CredentialWatch(
        files, uri, now, (level, text) -> log.add(level + " " + text), pause);
  }

  private CredentialWatch client() throws Exception {
    return watch(
        CredentialFiles.pem(
            OPENSSL.resolve("client.crt"),
            OPENSSL.resolve("client.key"),
            OPENSSL.resolve("ca.crt"),
            new char[0]),
        "remora:client");
  }

  /** The certificate that a client gets from this server. */
  private X509Certificate served(CredentialWatch server, String uri) throws Exception {
    return shakeHands(client().context(uri), server.context("remora:client"));
  }

  /** Runs a handshake in memory, with the ticket to resume it. Returns the server's certificate. */
  private static X509Certificate shakeHands(SSLContext ofClient, SSLContext ofServer)
      throws SSLException {
    SSLEngine client = ofClient.createSSLEngine("server", 1);
    client.setUseClientMode(true);
    SSLEngine server = ofServer.createSSLEngine();
    server.setUseClientMode(false);
    server.setNeedClientAuth(true);
    ByteBuffer toServer = ByteBuffer.allocate(1 << 17);
    ByteBuffer toClient = ByteBuffer.allocate(1 << 17);
    for (int step = 0; step < 20; step++) {
      step(client, toClient, toServer);
      step(server, toServer, toClient);
    }
    assertThat(server.getSession().getPeerCertificates()).isNotEmpty();
    return (X509Certificate) client.getSession().getPeerCertificates()[0];
  }

  private static void step(SSLEngine engine, ByteBuffer in, ByteBuffer out) throws SSLException {
    engine.wrap(ByteBuffer.allocate(0), out);
    engine.unwrap(in.flip(), ByteBuffer.allocate(1 << 15));
    in.compact();
    Runnable task = engine.getDelegatedTask();
    if (task != null) {
      task.run();
    }
  }
}
