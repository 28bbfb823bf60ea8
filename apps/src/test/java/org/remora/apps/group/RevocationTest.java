package org.remora.apps.group;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.apps.group.SecuredGroup.PATIENCE;
import static org.remora.apps.group.SecuredGroup.succeeds;
import static org.remora.tests.support.Await.await;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.admin.signed.Follower;
import org.remora.apps.Ran;
import org.remora.apps.group.SecuredGroup.Caller;
import org.remora.group.Group;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.Credentials;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Revocations;
import org.remora.log.LogStatus;
import org.remora.socket.TlsSecurity;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** After each procedure against a stolen credential, that credential is refused. */
@Integration
class RevocationTest {
  @TempDir private Path top;

  @Test
  void aRepeatedChangeKeepsACertificateWhoseKeyWasMovedAway() throws Exception {
    succeeds("init --tls " + top);
    Path file = top.resolve("certificates/process-2.crt");
    String before = Files.readString(file);
    Files.delete(file.resolveSibling("process-2.key"));
    Group group = Group.read(top.resolve("group.yaml"));
    assertThat(new Revocation().issueFor(group, "process-2", "127.0.0.1", false)).isTrue();
    assertThat(file).hasContent(before);
  }

  @ParameterizedTest
  @ValueSource(strings = {"--members 3", "--tls", "--byzantine --members 4"})
  @Slow
  void aReplicaThatWasDownLearnsOfItAndKeepsIt(String options) throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, options, null)) {
      Path stolen = group.issue("shop", "--role writer");
      assertThat(Caller.of(stolen, 3).ask("GET /status")).startsWith("200");
      group.stop(3);
      assertThat(succeeds("revoke " + group.home + " shop --patience 30").out())
          .contains("Revoked: shop.", "replica 3 was not told");
      group.start(3);
      await("the refusal").until(() -> isRefused(stolen, 3));
      await("its file").until(() -> Files.exists(group.folder(3).resolve("group.revoked")));

      // Alone, and as with a read-only folder, it still knows.
      for (int number : List.copyOf(group.members.keySet())) {
        group.stop(number);
      }
      Files.delete(group.folder(3).resolve("group.revoked"));
      group.start(3);
      assertThat(isRefused(stolen, 3)).isTrue();
      assertThat(Caller.of(group.issue("shop", "--role writer"), 3).ask("GET /metrics"))
          .startsWith("200");
    }
  }

  private static boolean isRefused(Path client, int replica) throws InterruptedException {
    return Caller.of(client, replica).ask("GET /metrics").matches("(?s)403 .*revoked.*|no conn.*");
  }

  @Test
  void theSharedTokenCanBeRevokedWithoutANewKey() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--members 1", null)) {
      String admin = "client --group " + group.home.resolve("group.yaml");
      Path old = group.copy("old", List.of("group.yaml"));
      Files.writeString(old.resolveSibling("client.token"), succeeds(admin + " token").out());
      assertThat(Caller.of(old, 1).ask("GET /backup")).startsWith("200");
      succeeds("revoke " + group.home + " client");
      assertThat(isRefused(old, 1)).isTrue();
      succeeds(admin + " put colour red");

      Files.writeString(old.resolveSibling("client.token"), succeeds(admin + " token").out());
      assertThat(Caller.of(old, 1).ask("GET /backup")).startsWith("200");
      succeeds("revoke " + group.home + " client");
      assertThat(isRefused(old, 1)).isTrue();
      succeeds(admin + " put colour blue");
    }
  }

  @Test
  void aRevokedMachineLosesItsOpenConnectionsAndReturnsWithNewKeys() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--tls", null)) {
      String admin = "client --patience 60 --group " + group.home.resolve("group.yaml");
      succeeds("revoke " + group.home + " machine-2 --patience 30");
      succeeds(admin + " put after the-revocation");
      awaitCutOff(group, 2);
      group.stop(2);
      group.start(2);
      succeeds(admin + " put later the-revocation");
      assertThat(group.members.get(2).log().summary().get().health().serves()).isFalse();
      group.stop(2);
      assertThat(hasStored(group.folder(2), "the-revocation")).isFalse();
      assertThat(hasStored(group.folder(1), "the-revocation")).isTrue();

      succeeds("certificates " + group.home + " process-2 memory-2");
      group.install(2);
      group.start(2);
      succeeds(admin + " status --wait-ready");
    }
  }

  @Test
  void aRevokedMachineOfTwoGetsNewKeys() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--tls --members 2", null)) {
      succeeds("revoke " + group.home + " machine-2 --patience 30");
      succeeds("revoke " + group.home + " app --patience 30");
      assertThat(succeeds("certificates " + group.home + " process-2 memory-2").out())
          .contains("process-2.key");
    }
  }

  @Test
  void aMemberIgnoresTheCertificatesOfApplicationsBesideIt() throws Exception {
    succeeds("init --byzantine --members 4 " + top);
    Files.delete(top.resolve("certificates/client.crt"));
    Group group = Group.read(top.resolve("group.yaml"));
    Follower.ofMember(group);
    assertThat(Credentials.of(group).validities()).containsOnlyKeys(Credentials.OF_MEMBERS);
  }

  @Test
  void aSuccessorRefusesWhatItsPredecessorHasRevoked() throws Exception {
    succeeds("init --byzantine --members 4 " + top);
    String id = "ab".repeat(32);
    Files.writeString(top.resolve("group.revoked"), "remora-revoked 1\n" + id + " shop -\n");
    String text =
        Files.readString(top.resolve("group.yaml"))
            .replaceFirst("(?m)^byzantine:.*", "$0\n  succeeds: group.yaml\n  state: final.state");
    Group next = Group.read(Files.writeString(top.resolve("next.yaml"), text));
    ByzantineGroup.of(next);
    assertThat(Credentials.of(next).revocations().test(id)).isTrue();
  }

  private static void awaitCutOff(SecuredGroup group, int number) {
    await("no way to the others")
        .until(
            () -> group.members.get(number).log().summary().get().health(),
            health -> health == LogStatus.Health.CUT_OFF);
  }

  private static boolean hasStored(Path folder, String text) throws Exception {
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (new String(Files.readAllBytes(file), ISO_8859_1).contains(text)) {
          return true;
        }
      }
      return false;
    }
  }

  @Test
  void amongLiarsOnlyTheAdministratorsSignatureRevokes() throws Exception {
    try (SecuredGroup group = new SecuredGroup(top, "--byzantine --members 4", null)) {
      Path victim = group.issue("victim", "--role reader");
      Path other = group.issue("other", "--role reader");
      String id = TlsSecurity.keyHash(Revocation.read(victim.resolveSibling("clients/victim.crt")));
      Caller unsigned = Caller.of(group.issue("admin", "--role administrator"), 1);
      assertThat(unsigned.ask("POST /revoke/victim/" + id)).startsWith("403 only the admin");

      // Replica 4 lies: it passes on a forged entry, together with a true one.
      GroupFile.of(group.members.get(4).group())
          .credentials()
          .revocations()
          .add(new Revocations.Entry(id, "victim", "-"));
      group.stop(1);
      succeeds("revoke " + group.home + " other --patience 30");
      group.stop(2);
      group.stop(3);
      group.start(1);
      await("the true entry").until(() -> isRefused(other, 1));
      assertThat(isRefused(victim, 1)).isFalse();

      Ran machine = Ran.remora("revoke " + group.home + " machine-2");
      assertThat(machine.code()).isEqualTo(2);
      assertThat(machine.err()).contains("machine replace");
    }
  }

  @Test
  void aBadLifetimeLeavesTheRevokedFiles() throws Exception {
    succeeds("init --tls " + top);
    Path old = top.resolve("clients/app.crt");
    Revocations list = new Revocations();
    list.add(new Revocations.Entry(TlsSecurity.keyHash(Revocation.read(old)), "app", "-"));
    list.save(top.resolve("group.revoked"));
    assertThat(Ran.remora("issue " + top + " app --role reader --days 0").err()).contains("--days");
    assertThat(old).exists();
  }

  @Test
  void aNewAuthorityCertifiesNoOldKey() throws Exception {
    Path home = top.resolve("home");
    succeeds("init --tls " + home);
    succeeds("issue " + home + " gone --role reader");
    Ran untold = Ran.remora("revoke " + home + " gone --patience 1");
    assertThat(untold.code()).as("no replica runs").isOne();
    assertThat(home.resolve("group.revoked")).doesNotExist();
    Revocations list = new Revocations();
    String id = TlsSecurity.keyHash(Revocation.read(home.resolve("clients/gone.crt")));
    list.add(new Revocations.Entry(id, "gone", "-"));
    list.save(home.resolve("group.revoked"));
    succeeds("certificates " + home + " members");
    List<Path> files;
    try (Stream<Path> all = Files.walk(home)) {
      files = all.filter(file -> file.toString().matches(".*(?<!/ca|/gone)[.]crt")).toList();
    }
    List<String> old = keys(files);
    succeeds("certificates " + home);
    assertThat(keys(files)).hasSize(10).isEqualTo(old);

    succeeds("init --tls " + top.resolve("other"));
    String gone = Files.readString(home.resolve("clients/gone.crt"));
    Path trusted = home.resolve("certificates/ca.crt");
    String authority = Files.readString(top.resolve("other/authority/ca.crt"));
    Files.writeString(trusted, authority, StandardOpenOption.APPEND);
    succeeds("certificates " + home + " --authority " + top.resolve("other/authority"));
    assertThat(keys(files)).doesNotContainAnyElementsOf(old);
    assertThat(home.resolve("clients/gone.crt")).hasContent(gone);
    Files.writeString(trusted, authority);
    assertThat(GroupFile.read(home.resolve("group.yaml")).tls("process-1")).isPresent();

    Ran add = Ran.remora("client --group " + home.resolve("group.yaml") + " machine add 127.0.0.9");
    assertThat(add.err()).contains("no longer trusts", "--authority");
  }

  private static List<String> keys(List<Path> certificates) {
    return certificates.stream().map(Revocation::read).map(TlsSecurity::keyHash).toList();
  }

  @Test
  void administrativeRequestsAreLoggedWithTheirAuthors() throws Exception {
    PrintStream before = System.err;
    ByteArrayOutputStream logged = new ByteArrayOutputStream();
    System.setErr(new PrintStream(logged, true, UTF_8));
    try (SecuredGroup group = new SecuredGroup(top, "--members 1", null)) {
      Path alice = group.issue("alice", "--role administrator");
      succeeds(
          "client --patience "
              + PATIENCE.toSeconds()
              + " --group "
              + alice
              + " backup "
              + top.resolve("b"));
      Ran bob =
          Ran.remora(
              "client --group "
                  + group.issue("bob", "--role writer")
                  + " backup "
                  + top.resolve("c"));
      assertThat(bob.err()).contains("lacks the role administrator").doesNotContain("is lost");
      assertThat(logged.toString(UTF_8))
          .containsPattern(
              "replica 1: alice \\(administrator, \\w{8}\\) asks for GET /backup from ")
          .containsPattern("refuses a request: bob \\(writer, \\w{8}\\) lacks the role");
    } finally {
      System.setErr(before);
    }
  }

  @Test
  void refusalsAtOneReplicaDoNotSilenceAnotherInTheSameJvm() throws Exception {
    PrintStream before = System.err;
    ByteArrayOutputStream logged = new ByteArrayOutputStream();
    System.setErr(new PrintStream(logged, true, UTF_8));
    try (SecuredGroup group = new SecuredGroup(top, "--members 2", null)) {
      for (int number = 1; number <= 17; number++) {
        Caller caller = Caller.of(group.issue("app-" + number, "--role writer"), 1);
        assertThat(caller.ask("GET /backup")).startsWith("403");
      }
      assertThat(Caller.of(group.issue("bob", "--role writer"), 2).ask("GET /backup"))
          .startsWith("403");
      assertThat(logged.toString(UTF_8))
          .contains("replica 1 refuses a request: app-16 ")
          .doesNotContain("refuses a request: app-17 ")
          .contains("replica 2 refuses a request: bob ");
    } finally {
      System.setErr(before);
    }
  }

  @Test
  void theRemovalOfASigningClientIsLoggedWithItsNumber() throws Exception {
    PrintStream before = System.err;
    ByteArrayOutputStream logged = new ByteArrayOutputStream();
    System.setErr(new PrintStream(logged, true, UTF_8));
    try (SecuredGroup group = new SecuredGroup(top, "--byzantine --clients 2", null)) {
      succeeds(
          "client --patience 60 --group " + group.home.resolve("group.yaml") + " remove-client 2");
      assertThat(logged.toString(UTF_8))
          .contains("asks for the removal of client 2, signed as client 1");
    } finally {
      System.setErr(before);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "issue DIR Shop --role reader|lower-case",
        "issue DIR client --role reader|reserved",
        "issue DIR app --role reader|exists",
        "issue DIR a --role root|monitor, reader, writer or administrator",
        "issue DIR a --role administrator --prefix x|only a reader or a writer",
        "revoke DIR nobody|no such file",
        "revoke DIR machine-9|has no machine-9",
        "revoke DIR client|still in use"
      })
  void aMistakeChangesNothing(String lineAndError) throws Exception {
    String[] parts = lineAndError.split("\\|", -1);
    succeeds("init --tls " + top);
    Ran ran = Ran.remora(parts[0].replace("DIR", top.toString()));
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains(parts[1]).hasLineCount(1);
    assertThat(top.resolve("group.revoked")).doesNotExist();
    assertThat(top.resolve("clients").toFile().list()).hasSize(6);
  }
}
