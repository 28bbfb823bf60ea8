package org.remora.apps.init;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.apps.init.InitCommandTest.assertRefused;
import static org.remora.tests.support.Await.await;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x509.SubjectPublicKeyInfo;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.AdminClient;
import org.remora.apps.Main;
import org.remora.apps.Ran;
import org.remora.apps.group.LearnerFile;
import org.remora.group.Group;
import org.remora.group.config.MachineList;
import org.remora.group.config.MachineListFiles;
import org.remora.tests.support.Cluster;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** {@code remora up}, and what operators see of certificates. ArchiveTest has the first steps. */
class UpCommandTest {
  private final Instant yesterday = Instant.now().minus(Duration.ofDays(1));

  @TempDir Path directory;
  private Process up;
  private Cluster processes;
  private int runs;

  @BeforeEach
  void begin() {
    processes = new Cluster(directory);
  }

  @AfterEach
  void stop() {
    processes.close();
  }

  @Test
  void aDirectoryWithoutAGroupNamesInit() {
    assertRefused(remora("up"), "create a group with: remora init " + directory);
  }

  @Test
  void aGroupOfOtherHostsIsRefused() {
    // Addresses for documentation. The command only compares them with those of this machine.
    remora("init --hosts 192.0.2.1,192.0.2.2,192.0.2.3");
    assertRefused(remora("up"), "192.0.2.1 is not this machine");
  }

  @Test
  void thePortOfARemovedMemberMayBeInUse() throws IOException {
    remora("init");
    MachineList list = MachineList.of(group());
    MachineListFiles.save(
        list.with(list.seats(group()).get(0).removed()),
        MachineListFiles.beside(group()).orElseThrow());
    InetSocketAddress removed = group().clients(1).orElseThrow();
    InetSocketAddress last = group().clients(3).orElseThrow();
    try (ServerSocket reused = new ServerSocket(removed.getPort(), 1, removed.getAddress());
        ServerSocket taken = new ServerSocket(last.getPort(), 1, last.getAddress())) {
      assertThat(remora("up").err())
          .contains("port " + taken.getLocalPort())
          .doesNotContain("port " + reused.getLocalPort());
    }
  }

  @Test
  void aPortInUseIsNamedBeforeAnyDataIsWritten() throws IOException {
    remora("init");
    InetSocketAddress last = group().clients(3).orElseThrow();
    try (ServerSocket taken = new ServerSocket(last.getPort(), 1, last.getAddress())) {
      assertRefused(remora("up"), "cannot listen on port " + taken.getLocalPort());
    }
    assertThat(directory.resolve("data")).doesNotExist();
  }

  @Integration
  @Test
  void theCoordinationServiceSaysWhereItListens() throws Exception {
    remora("init --service coordination");
    InetSocketAddress first = group().clients(1).orElseThrow();
    assertThat(start())
        .startsWith("ready: connect ZooKeeper clients to 127.0.0.1:" + first.getPort());
    assertThat(awaitStatus(first)).contains("Mode: ");
    assertThat(client("status --wait-ready --patience 60").code()).isZero();
    up.getOutputStream().close();
    assertThat(up.waitFor()).isZero();
  }

  @Integration
  @Test
  @Slow
  void aByzantineCoordinationServiceHasALearnerThatMayAssertLogins() throws Exception {
    remora("init --service coordination --byzantine");
    InetSocketAddress at = LearnerFile.read(directory.resolve("group.yaml"), "app").clients();
    assertThat(start())
        .startsWith("ready: connect ZooKeeper clients to 127.0.0.1:" + at.getPort() + " (learner");
    assertThat(awaitStatus(at)).contains("observer");
    assertThat(client("servers --patience 60").out()).contains("app may assert digest:*");
    assertRefused(client("allow client-3 super --patience 60"), "the group has no client 3");
    assertThat(client("deny app --patience 60").out()).isEqualTo("app may open no session\n");
    up.getOutputStream().close();
    assertThat(up.waitFor()).isZero();

    assertThat(start()).startsWith("ready");
    assertThat(log()).contains("learner app may open no session");
  }

  @Integration
  @Test
  @Slow
  void aSuccessorCannotGiveALearnersRightsToAnotherKey() throws Exception {
    remora("init --service coordination --byzantine");
    start();
    // There, client 2 is no learner.
    Ran.remora("init --service coordination --byzantine --clients 2", directory + "/next");
    Path next = directory.resolve("next/group.yaml");
    String succession = "byzantine:\n  succeeds: ../group.yaml\n  state: final.state\n";
    String text = Files.readString(next).replace("byzantine:\n", succession);
    Files.writeString(next, text.replace("service: coordination", "service: store"));
    assertRefused(client("hand-over " + next), "needs 'service: coordination'");
    Files.writeString(next, text);
    assertRefused(
        client("hand-over " + next + " --patience 60"),
        "a new key for client 2, which would inherit the right to assert digest:*");
    assertThat(client("servers --patience 60").out()).contains("app may assert digest:*");
  }

  @Integration
  @Test
  void anExpiredCertificateStopsAByzantineGroupBeforeItHasData() throws Exception {
    remora("init --byzantine");
    replace("process-3", yesterday, Duration.ofHours(1));
    assertRefused(remora("up"), "process-3.crt: the certificate of remora:process:3 expired at");
    assertThat(directory.resolve("data")).doesNotExist();
  }

  @Integration
  @Test
  @Slow
  void aByzantineStoreOutlivesKill9AndKeepsItsDataFromOtherSettings() throws Exception {
    remora("init --byzantine");
    start();
    assertThat(client("put colour red --patience 60").code()).isZero();
    up.destroyForcibly().waitFor();
    assertThat(log()).doesNotContain("on disk");

    Path file = directory.resolve("group.yaml");
    String yaml = Files.readString(file);
    Files.writeString(file, yaml.replace("byzantine:\n", "byzantine:\n  ring: 32\n"));
    assertRefused(remora("up"), "byzantine-log-");
    assertRefused(Ran.remora("replica --number 1 --group " + file), "or a size was changed");

    Files.writeString(file, yaml);
    start();
    assertThat(client("get colour --patience 60").out()).isEqualTo("red\n");
    assertThat(client("status --wait-ready --patience 60").err()).isEmpty();
  }

  @Integration
  @Test
  @Slow
  void certificatesExpireAndAreRenewedWhileTheStoreRuns() throws Exception {
    remora("init --tls --members 1");
    start();
    assertThat(client("put colour red --patience 60").code()).isZero();

    KeyPair pair = Authority.newKey();
    X509CertificateHolder old = expired("client", Authority.publicKey(pair));
    assertThatThrownBy(() -> connectWith(pair, old)).isInstanceOf(IOException.class);
    awaitLog("refuses a connection: the certificate of remora:client expired at");

    // A loaded machine may read the file only after its end. The member then refuses it.
    for (int seconds = 3; !log().contains("process:1 expires"); seconds *= 2) {
      Instant end = Instant.now().plusSeconds(seconds);
      replace("process-1", Instant.now(), Duration.ofSeconds(seconds));
      await("the warning, or the end of the certificate")
          .until(this::log, log -> log.contains("process:1 expires") || Instant.now().isAfter(end));
    }
    awaitLog("so new connections are refused");
    assertThat(ready()).startsWith("WAITING").contains("process:1 expired at");
    assertThat(client("get colour --patience 3").err())
        .contains("the certificate of remora:process:1 expired at");

    replace("client", yesterday, Duration.ofHours(1));
    assertRefused(client("get colour"), "client.crt: the certificate of remora:client expired at");

    assertThat(remora("certificates").code()).isZero();
    assertThat(client("get colour --patience 60").out()).isEqualTo("red\n");
    await("a healthy member").until(this::ready, "UP"::equals);
  }

  @Test
  void healthAndMetricsWarnBeforeACertificateEnds() throws Exception {
    remora("init --tls --members 1");
    Instant begin = Instant.now().minus(Duration.ofDays(99)).truncatedTo(ChronoUnit.SECONDS);
    replace("memory-1", begin, Duration.ofDays(100));
    start();
    await("the warning").until(this::ready, "DEGRADED"::equals);
    assertThat(client("status").out()).contains("remora:memory:1 expires at");
    Group group = Group.read(directory.resolve("group.yaml"));
    String metrics =
        AdminClient.of(group, group.admins(), 1, Duration.ofMinutes(1))
            .send("GET", "/metrics", new byte[0], Map.of(), code -> code == 200)
            .text();
    assertThat(metrics)
        .containsPattern(
            "remora_tls_certificate_expiry_seconds\\{[^}]*memory-1[^}]*} "
                + begin.plus(Duration.ofDays(100)).getEpochSecond());
  }

  /** The answer of the open route for probes. */
  private String ready() throws IOException, InterruptedException {
    int port = Group.read(directory.resolve("group.yaml")).admins().get(0).getPort();
    return HttpClient.newHttpClient()
        .send(
            HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/ready")).build(),
            HttpResponse.BodyHandlers.ofString())
        .body()
        .strip();
  }

  private Ran remora(String line) {
    return Ran.remora(line, directory.toString());
  }

  private Ran client(String request) {
    return Ran.remora("client --group " + directory.resolve("group.yaml") + " " + request);
  }

  private Group group() {
    return Group.read(directory.resolve("group.yaml"));
  }

  /** Starts {@code up} in another JVM, for its log. Returns its first line. */
  private String start() throws IOException {
    List<String> words = List.of("up", directory.toString(), "--until-input-ends");
    up = processes.start("up-" + ++runs, Processes.java(List.of(), Main.class.getName(), words));
    return processes.awaitReady("up-" + runs);
  }

  /** The answer to {@code srvr}. A ready server refuses it while a batch has waited for a tick. */
  private static String awaitStatus(InetSocketAddress server) throws Exception {
    assertThat(ask(server, "ruok")).isEqualTo("imok");
    return await("a status")
        .until(() -> ask(server, "srvr"), status -> !status.contains("not currently serving"));
  }

  private static String ask(InetSocketAddress server, String word) throws IOException {
    try (Socket socket = new Socket(server.getAddress(), server.getPort())) {
      socket.getOutputStream().write(word.getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private String log() throws IOException {
    return processes.log("up-" + runs);
  }

  private void awaitLog(String text) {
    await(text).until(this::log, log -> log.contains(text));
  }

  private X509CertificateHolder expired(String name, SubjectPublicKeyInfo key) throws IOException {
    return authority().issue(new Holder(name, List.of()), key, yesterday, Duration.ofHours(1));
  }

  private Authority authority() throws IOException {
    return Authority.read(directory.resolve("authority"));
  }

  /** Gives a certificate other dates. */
  private void replace(String name, Instant from, Duration lifetime) throws IOException {
    Path file = directory.resolve("certificates/" + name + ".crt");
    SubjectPublicKeyInfo key = Authority.certificates(file).get(0).getSubjectPublicKeyInfo();
    Files.writeString(
        file, Authority.text(authority().issue(new Holder(name, List.of()), key, from, lifetime)));
  }

  /** Connects as a client that does not check its own certificate, such as curl. */
  private void connectWith(KeyPair pair, X509CertificateHolder own) throws Exception {
    JcaX509CertificateConverter converter = new JcaX509CertificateConverter();
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setCertificateEntry("authority", converter.getCertificate(authority().certificate()));
    store.setKeyEntry(
        "own", pair.getPrivate(), new char[0], new Certificate[] {converter.getCertificate(own)});
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[0]);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    InetSocketAddress server = group().clients(1).orElseThrow();
    try (Socket socket =
        context.getSocketFactory().createSocket(server.getAddress(), server.getPort())) {
      socket.getOutputStream().write("GET /health HTTP/1.0\r\n\r\n".getBytes(UTF_8));
      if (socket.getInputStream().read() < 0) {
        throw new EOFException();
      }
    }
  }
}
