package org.remora.apps.group;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.ServiceHost;
import org.remora.admin.SignedClient;
import org.remora.admin.signed.Follower;
import org.remora.apps.Ran;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.SignedNote;
import org.remora.group.Group;
import org.remora.group.MemberStarter;
import org.remora.group.Service;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.NoteSignatures;
import org.remora.group.config.Replacement;
import org.remora.group.config.Starts;
import org.remora.group.config.Successions;
import org.remora.memory.Host;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketGuest;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;
import picocli.CommandLine;

/** The keys and certificates of a replaced machine count no more. */
@Integration
@Timeout(240)
@Slow
class ReplacedKeysTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Service<OwnServiceTest.Sum> SUM =
      Service.of(OwnServiceTest.Sum::new, OwnServiceTest.Add.class);

  @TempDir private Path directory;
  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private Path file;

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : parts) {
      part.close();
    }
  }

  private <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  private void init(String options) {
    file = directory.resolve("group/group.yaml");
    Ran ran = Ran.remora("init --byzantine " + options, "" + file.getParent());
    assertThat(ran.code()).as(ran.err()).isZero();
  }

  private static GroupFile edit(Path file, String from, String to) throws IOException {
    assertThat(file).content().contains(from);
    return GroupFile.read(Files.writeString(file, Files.readString(file).replace(from, to)));
  }

  private void startReplicas() throws IOException {
    for (int n = 1; n <= 3; n++) {
      own(ServiceHost.start(Group.read(file).member(n), SUM));
    }
  }

  private String client(int code, String action) {
    Ran ran = Ran.remora("client --patience 60 " + action, "--group", "" + file);
    assertThat(ran.code()).as(ran.err()).isEqualTo(code);
    return ran.out() + ran.err();
  }

  /** Another machine with the present files. */
  private GroupFile copy(String name) throws IOException {
    try (Stream<Path> all = Files.walk(file.getParent())) {
      for (Path each : all.toList()) {
        Files.copy(each, directory.resolve(name).resolve(file.getParent().relativize(each)));
      }
    }
    return GroupFile.read(directory.resolve(name + "/group.yaml"));
  }

  /** Whether a port completes the TLS handshake. */
  private static boolean admits(Endpoint at, SSLContext as) throws IOException {
    try (Socket plain = new Socket(at.host(), at.port());
        Socket socket = as.getSocketFactory().createSocket(plain, at.host(), at.port(), true)) {
      try {
        socket
            .getOutputStream()
            .write(new byte[8]); // an invalid frame, after which the port closes
        socket.getInputStream().readAllBytes();
        return true;
      } catch (SSLException | SocketException refused) {
        return false;
      }
    }
  }

  /** A wrong clock at the start has the same effect as this damaged certificate. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMemberFollowsOnceItsCertificateIsValidAgain(boolean isEmbedded) throws Exception {
    init("--members 4");
    copy("fourth");
    Files.delete(directory.resolve("fourth/certificates/client.crt")); // as on a machine of its own
    Path certificate = directory.resolve("fourth/clients/members.crt");
    String valid = Files.readString(certificate);
    Files.writeString(certificate, "damaged");
    startReplicas();
    MemberStarter starter = Group.read(directory.resolve("fourth/group.yaml")).member(4);
    if (isEmbedded) {
      own(starter.start(SUM));
    } else {
      own(ServiceHost.start(starter, SUM));
    }
    client(0, "status --wait-ready");
    Files.writeString(certificate, valid);

    client(0, "replace-replica 3");
    await("the note at the fourth machine")
        .until(
            () -> !Successions.notes(Group.read(directory.resolve("fourth/group.yaml"))).isEmpty());
    client(0, "status --wait-ready");
  }

  @Test
  void aReplacedMachineIsRefusedAsReplicaAndAsMemory() throws Exception {
    init("--members 3");
    edit(file, "byzantine:", "byzantine:\n  lying-memories: 0");
    edit(file, "\nreplicas:", "\n  - listen: tcp:127.0.0.1:" + Ports.reserve() + "\nreplicas:");
    edit(file, "lying-memories: 0", "lying-memories: 1");
    assertThat(Ran.remora("certificates " + file.getParent()).code()).isZero();
    GroupFile stolen = copy("stolen");
    // With the operator's files, it would go on as the new memory if their renewal came first.
    ServiceHost fourth = own(ServiceHost.start(copy("fourth"), 4, newest -> newest.startMemory(4)));
    startReplicas();
    SSLContext toMemory = stolen.tls("process-3", "memory-1").orElseThrow();
    SSLContext toReplica = stolen.tls("process-3", "process-1").orElseThrow();
    assertThat(admits(stolen.memories().get(0), toMemory)).isTrue();
    assertThat(admits(stolen.replicas().get(0), toReplica)).isTrue();

    assertThat(client(2, "replace-memory 3")).contains("replaces both");
    assertThat(client(0, "replace-replica 3")).contains("process-3.crt", "memory-3.crt");
    client(0, "status --wait-ready");
    Path reused =
        Files.copy(
            file.resolveSibling("keys/process-3.1.pem"),
            file.resolveSibling("keys/process-3.2.pem"));
    assertThat(client(2, "replace-replica 3")).contains("from an earlier replacement");
    Files.delete(reused);
    String move = "replace-memory 4 --listen tcp:127.0.0.1:" + Ports.reserve();
    assertThat(client(0, move)).contains("Memory 4 is replaced", "memory-4.crt");
    Files.createFile(file.resolveSibling("keys/memory-4.2.pem.pending")); // as after a timeout
    assertThat(client(0, move)).contains("has changed nothing");
    fourth.ended().get();
    own(ServiceHost.start(Group.read(file), 4, newest -> newest.startMemory(4)));
    client(0, "status --wait-ready");
    GroupFile now = GroupFile.read(file);
    assertThat(now.revoked()).hasSize(3);
    assertThat(admits(now.memories().get(0), toMemory)).isFalse();
    assertThat(admits(now.replicas().get(0), toReplica)).isFalse();
    assertThat(admits(now.memories().get(0), now.tls("process-3", "memory-1").orElseThrow()))
        .isTrue();

    // The old machines return at their addresses.
    stop();
    own(stolen.startMemory(4));
    own(stolen.member(3).start(SUM));
    Map<String, Endpoint> old =
        Map.of(
            "memory-4",
            stolen.memories().get(3),
            "memory-3",
            stolen.memories().get(2),
            "process-3",
            stolen.replicas().get(2));
    for (Map.Entry<String, Endpoint> each : old.entrySet()) {
      assertThat(admits(each.getValue(), stolen.tls("process-1", each.getKey()).orElseThrow()))
          .isTrue();
      assertThat(admits(each.getValue(), now.tls("process-1", each.getKey()).orElseThrow()))
          .isFalse();
    }
    SocketGuest learner = own(Starts.guest(now, ByzantineGroup.of(now).verifier(), false));
    await("the learner's refusal")
        .until(
            () -> "" + CompletableFuture.supplyAsync(learner::troubles, learner::execute).join(),
            seen -> seen.contains("is revoked"));
  }

  /**
   * In the operator's directory, as with {@code remora up}, a memory may learn of its replacement
   * before the command has written the new certificate. The copy here forces that order.
   */
  @Test
  void aMemoryThatKeepsItsAddressTakesItsNewCertificateLater() throws Exception {
    init("--members 3");
    edit(file, "\nreplicas:", "\n  - listen: tcp:127.0.0.1:" + Ports.reserve() + "\nreplicas:");
    edit(file, "byzantine:", "byzantine:\n  lying-memories: 1");
    assertThat(Ran.remora("certificates " + file.getParent()).code()).isZero();
    CompletableFuture<Host> successor = new CompletableFuture<>();
    ServiceHost fourth =
        own(
            ServiceHost.start(
                copy("fourth"),
                4,
                newest -> {
                  Host memory = newest.startMemory(4);
                  Successions.predecessor(newest).ifPresent(_ -> successor.complete(memory));
                  return memory;
                }));
    startReplicas();

    client(0, "replace-memory 4");
    CompletableFuture.anyOf(successor, fourth.ended()).get();
    assertThat(fourth.ended()).isNotDone();
    Endpoint at = Group.read(file).memories().get(3);
    assertThat(admits(at, GroupFile.read(file).tls("process-1", "memory-4").orElseThrow()))
        .as("a replica accepts the revoked certificate")
        .isFalse();

    for (String name : List.of("certificates/memory-4.key", "certificates/memory-4.crt")) {
      Files.copy(file.resolveSibling(name), directory.resolve("fourth/" + name), REPLACE_EXISTING);
    }
    client(0, "status --wait-ready");
  }

  /** A member that starts meanwhile must find files, and a failed run must lose none. */
  @Test
  void aRevokedCertificateStaysUntilItsSuccessorIsWritten() throws Exception {
    init("--members 4");
    copy("before");
    own(ServiceHost.start(Group.read(file).member(4), SUM));
    startReplicas();
    client(0, "replace-replica 3");
    stop();
    List<String> names = List.of("certificates/process-3.key", "certificates/process-3.crt");
    for (String name : names) {
      Files.copy(directory.resolve("before/" + name), file.resolveSibling(name), REPLACE_EXISTING);
    }
    Path obstacle =
        Files.createDirectories(file.resolveSibling("certificates/process-3.crt.new/obstacle"));
    String certify = "certificates " + file.getParent() + " process-3";

    assertThat(Ran.remora(certify).code()).isEqualTo(2);
    for (String name : names) {
      assertThat(file.resolveSibling(name))
          .hasSameBinaryContentAs(directory.resolve("before/" + name));
    }

    Files.delete(obstacle);
    assertThat(Ran.remora(certify).code()).isZero();
    assertThat(Successions.hasRevokedCertificate(Group.read(file), "process-3")).isFalse();
    assertThat(Group.read(file).tls("process-3")).isPresent();
  }

  @Test
  void allPortsMoveWithTheMachine() {
    init("--hosts 127.0.0.1,127.0.0.2,127.0.0.3,127.0.0.4");
    Group group = Group.read(file);
    ReplaceReplica action =
        CommandLine.populateCommand(new ReplaceReplica(), "3", "--listen", "tcp:127.0.0.7:7200");
    Group next =
        Successions.after(
            group, action.describe(group, name -> PrivateKey.generate().publicKey(), Set.of()));
    assertThat(
            List.of(
                next.memories().get(2).host(),
                next.clients(3).orElseThrow().getHostString(),
                next.admin(3).orElseThrow().getHostString()))
        .containsOnly("127.0.0.7");
  }

  /** The replicas' keys alone can make exactly the note that release 0.3 has stored. */
  @Test
  void aNoteNeedsTheAdministratorUnlessItIsStoredAlready() throws Exception {
    init("--members 3");
    GroupFile strict = copy("strict");
    GroupFile group = GroupFile.read(file);
    startReplicas();
    Replacement forged = new Replacement(3, PrivateKey.generate().publicKey(), Map.of());
    ByzantineGroup next = ByzantineGroup.of(Successions.after(group, forged));
    Value note =
        own(SignedClient.of(group, 1, WAIT))
            .beginHandOver(next.log(), next.verifier().group(), forged.note())
            .thenCompose(SignedNote::from)
            .get();
    assertThat(Successions.accept(strict, note)).isEmpty();
    assertThat(Follower.ofClient(strict).poll()).isFalse();

    Successions.cacheNote(strict, note);
    assertThat(Successions.replacement(GroupFile.read(strict.file()))).contains(forged);
  }

  @Test
  void aClientWithOnlyTheGroupFileFollowsAnAdministratorWithNewKeys() throws Exception {
    init("--clients 2");
    GroupFile early = copy("early");
    startReplicas();
    client(0, "rekey-client 1");
    client(0, "rekey-client 1");
    Path chain = file.resolveSibling("keys/administrator.chain");
    Path lost = Files.move(chain, directory.resolve("lost"));
    assertThat(client(2, "replace-replica 3")).contains("administrator.chain", "restart them");
    Files.move(lost, chain);
    assertThat(client(2, "replace-replica 3 --revoke " + file)).contains("is no certificate");
    assertThat(
            client(
                2,
                "replace-replica 3 --revoke " + file.resolveSibling("certificates/process-2.crt")))
        .contains("is neither a certificate of the replaced machine");
    assertThat(client(2, "replace-memory 4")).contains("1..3");
    Path safe = Files.move(file.resolveSibling("authority"), directory.resolve("safe"));
    assertThat(client(2, "replace-memory 3")).contains("cannot be revoked without --revoke");
    client(0, "replace-replica 3 --authority " + safe);
    Follower follower = Follower.ofClient(early);
    await("the client to follow").until(follower::poll);

    // That note has also ended the administrator's first key.
    Replacement again = new Replacement(2, PrivateKey.generate().publicKey(), Map.of());
    assertThatThrownBy(() -> NoteSignatures.sign(follower.group(), again))
        .hasMessageContaining("cannot check the administrator");
  }

  @Test
  void aHandOverBringsNoFormerKeyBack() throws Exception {
    init("--clients 2");
    startReplicas();
    Path next = Files.copy(file, file.resolveSibling("next.yaml"));
    edit(next, "byzantine:", "byzantine:\n  succeeds: group.yaml\n  state: final.state");
    edit(next, "administrator: 1", "administrator: 2");
    client(0, "rekey-client 2");
    assertThat(client(2, "hand-over " + next)).contains("present key of its administrator");
    client(0, "replace-replica 3");
    assertThat(client(2, "hand-over " + next)).contains("replaced key for replica 3");
  }
}
