package org.remora.apps.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Ran;
import org.remora.apps.group.LearnerFile;
import org.remora.group.Group;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Transport;
import org.remora.socket.Endpoint;
import org.remora.store.machine.KeyValueStore;
import org.remora.tests.support.Integration;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/** {@code remora init} and {@code remora certificates}. No member is started. */
class InitCommandTest {
  private static final String HOSTS = "--hosts 127.0.0.1,127.0.0.2,127.0.0.3";
  private static final String FOUR = HOSTS + ",127.0.0.4 --byzantine";
  private static final String RDMA = "--transport rdma --cards 127.0.1.1,127.0.1.2,127.0.1.3";

  @TempDir Path parent;
  private Path directory;

  @BeforeEach
  void nameTheDirectory() {
    directory = parent.resolve("new/my group");
  }

  @Test
  void aGroupOnThisMachineHasAKeyAndPortsThatTheSystemDoesNotAssign() throws IOException {
    Ran ran = init("--members 5");
    assertThat(ran.out()).contains("5 replicas. 2 of them may fail", "up '" + directory + "'");
    Group group = Group.read(directory.resolve("group.yaml"));
    assertThat(group.service()).contains("store");
    assertThat(group.key().orElseThrow()).hasSize(32);
    assertThat(mode("group.key")).isEqualTo("rw-------");
    assertThat(Stream.concat(group.replicas().stream(), group.memories().stream()))
        .hasSize(10)
        .doesNotHaveDuplicates()
        .allMatch(at -> at.host().equals("127.0.0.1") && at.port() < 32_768);
  }

  @Test
  void hostsAndTheDataDirectoryMayBeWrittenInAnyUsualWay() {
    String data = "/srv/a: \"b\" #c\\d";
    Ran ran =
        Ran.of(
            "init",
            directory.toString(),
            "--service=coordination",
            "--hosts= LocalHost, [::1] ,127.0.0.2",
            "--data=" + data);
    assertThat(ran.out()).contains("coordination --group group.yaml --number 2 --with-memory");
    GroupFile group = GroupFile.read(directory.resolve("group.yaml"));
    assertThat(group.replicas())
        .map(Endpoint::toString)
        .containsExactly("tcp:localhost:7200", "tcp:[::1]:7200", "tcp:127.0.0.2:7200");
    assertThat(group.clients(3).orElseThrow().getPort()).isEqualTo(2181);
    assertThat(group.storeOf(1)).startsWithRaw(Path.of(data));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--service ordering --byzantine --clients 2 | not for the ordering service",
        "--service shop | must be store, coordination or ordering",
        "--members 0 | --members must be in 1..63",
        "--members 3 --hosts a,b,c | either --members or --hosts",
        "--members 2 --byzantine | at least 3 replicas",
        "--hosts a,b,A | names a twice",
        "--hosts a,,b | must list host names",
        "--hosts a:7100 | without ports",
        "--hosts 10.0.0.300 | must list host names",
        "--hosts 0.0.0.0 | cannot connect to 0.0.0.0",
        "--hosts a,b,c --byzantine | needs --memory-hosts",
        "--hosts a,b,c --memory-hosts c,d,e --byzantine | c is in both",
        "--memory-hosts d | needs --hosts",
        "--replicas 3 | need --byzantine",
        "--byzantine --members 4 --replicas 5 | must be in 1..4",
        "--byzantine --members 6 --lying-memories 2 | must be in 0..1",
        "--byzantine --hosts a,b,c,d --lying-memories 0 | needs --memory-hosts",
        "--byzantine --members 16 | at most 15 replicas",
        "--byzantine --service ordering --members 7 --replicas 5 | from 4 of 5 orderers",
        "--transport unix | must be tcp or rdma",
        "--transport rdma | needs --cards",
        "--cards a | needs --transport rdma",
        "--profile fast | needs --transport rdma",
        "--transport rdma --cards a:7100 | --cards must list host names",
        "--transport rdma --cards x --hosts a,b,c | one card for each of the 3 --hosts, not 1",
        "--transport rdma --cards x,y --members 2 | either --members or several --cards",
        "--transport rdma --cards ::1 | needs an IPv4 address",
        "--transport rdma --hosts a --memory-hosts ::1 | needs an IPv4 address",
        "--transport rdma --cards x,y,z --byzantine | needs --memory-hosts",
        "--transport rdma --hosts a --cards x --memory-hosts x | x is in both --cards",
        "--clients 2 | needs --byzantine",
        "--days 5 | needs --tls",
        "--aliases shop | needs --tls",
        "--tls --aliases shop:443 | --aliases must list host names",
        "--tls --days 0 | --days must be in 1.."
      })
  void aMistakeGetsOneLineAndNoFile(String options, String message) {
    assertRefused(Ran.remora("init " + options, directory.toString()), message);
    assertThat(parent).isEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--cards 127.0.1.1 --members 2                           | 127.0.1.1 | 127.0.0.1",
        "--cards 127.0.1.1,127.0.1.2                             | 127.0.1.2 | 127.0.1.2",
        "--hosts 127.0.0.1,127.0.0.2                             | 127.0.0.2 | 127.0.0.2",
        "--hosts 127.0.0.1,127.0.0.2 --cards 127.0.1.1,127.0.1.2 | 127.0.1.2 | 127.0.0.2"
      })
  void overRdmaMembersUseTheCardsAndClientsTheHosts(String options, String card, String host) {
    init("--transport rdma " + options);
    GroupFile group = GroupFile.read(directory.resolve("group.yaml"));
    assertThat(group.isOverRdma()).isTrue();
    assertThat(group.replicas().get(1).host()).isEqualTo(card);
    assertThat(group.memories().get(1).host()).isEqualTo(card);
    assertThat(group.clients(2).orElseThrow().getHostString()).isEqualTo(host);
  }

  @Test
  void theProfileFastAnswersFromRam() {
    init(RDMA + " --profile fast");
    assertThat(GroupFile.read(directory.resolve("group.yaml")).lossAtRestart(1)).isPresent();
  }

  @Test
  void overRdmaClientsGetTlsAndOnlyMembersTheKey() throws Exception {
    assertThat(init(HOSTS + " " + RDMA + " --tls").out())
        .contains("members.key group.key\n", "--number 2 --with-memory", "client.key\n");
    Path file = directory.resolve("group.yaml");
    assertThat(Group.read(file).key()).isPresent();
    assertThat(GroupFile.read(file, Transport.TCP).tls("memory-2")).isPresent();
    assertThat(certificate("process-2").getSubjectAlternativeNames())
        .contains(List.of(7, "127.0.0.2"));
    assertThat(Ran.of("certificates", directory.toString(), "process-2").code()).isZero();
    assertThat(certificate("process-2").getSubjectAlternativeNames())
        .contains(List.of(7, "127.0.0.2"));
    assertThatThrownBy(() -> without("transport")).hasMessageContaining("replaces the shared key");
  }

  @Test
  void aByzantineGroupOverRdmaSaysWhichSettingItLacks() {
    init("--transport rdma --cards 127.0.1.1 --byzantine");
    assertThatThrownBy(() -> without("  memories").byzantine().ofMember(1))
        .hasMessageContaining("in the section 'byzantine', add 'memories: FILE'");
    assertThatThrownBy(() -> without("    learners").learner(1).start(new KeyValueStore()))
        .hasMessageContaining("add 'learners: tcp:HOST:PORT' to each replica");
    assertThatThrownBy(() -> without("transport")).hasMessageContaining("learners: only for a");
  }

  /** The group without the lines of a key. */
  private GroupFile without(String key) throws IOException {
    String text =
        Files.readString(directory.resolve("group.yaml")).replaceAll("(?m)^" + key + ":.*", "");
    return GroupFile.read(Files.writeString(directory.resolve("edited.yaml"), text));
  }

  @Test
  void aKeyHasItsPublicPointForGnuTls() throws Exception {
    init("--tls --members 1");
    String key = contents().get("certificates/client.key").replaceAll("-.*-", "");
    byte[] certified = certificate("client").getPublicKey().getEncoded();
    assertThat(Base64.getMimeDecoder().decode(key))
        .endsWith(Arrays.copyOfRange(certified, certified.length - 65, certified.length));
  }

  @Test
  void aliasesStayInRenewedCertificatesUntilTheyAreReplaced() throws Exception {
    init("--tls --hosts 127.0.0.2 --aliases shop.test,127.0.0.9");
    assertThat(hostsOf("process-1")).containsExactly("127.0.0.2", "shop.test", "127.0.0.9");
    assertThat(hostsOf("memory-1")).containsExactly("127.0.0.2");
    assertThat(renewed("")).containsExactly("127.0.0.2", "shop.test", "127.0.0.9");
    assertThat(renewed("--aliases=other.test")).containsExactly("127.0.0.2", "other.test");
    assertThat(renewed("")).containsExactly("127.0.0.2", "other.test");
    assertThat(renewed("--aliases=")).containsExactly("127.0.0.2");
  }

  private List<String> renewed(String options) throws Exception {
    assertThat(Ran.remora("certificates " + options, directory.toString()).err()).isEmpty();
    return hostsOf("process-1");
  }

  private List<String> hostsOf(String holder) throws Exception {
    return certificate(holder).getSubjectAlternativeNames().stream()
        .skip(1)
        .map(name -> name.get(1).toString())
        .toList();
  }

  @Test
  void nothingIsOverwritten() throws IOException {
    init("--members 1");
    Map<String, String> before = contents();
    assertRefused(Ran.of("init", directory.toString(), "--tls"), "group.yaml exists already");
    Files.move(directory.resolve("group.yaml"), parent.resolve("group.yaml"));
    assertRefused(Ran.of("init", directory.toString()), "group.key exists already");
    Files.move(parent.resolve("group.yaml"), directory.resolve("group.yaml"));
    assertThat(contents()).isEqualTo(before);
    assertRefused(Ran.of("init", directory + "/group.key/inner"), "is not a directory");
  }

  @Integration
  @ParameterizedTest
  @ValueSource(
      strings = {
        "--tls",
        RDMA + " --service coordination --byzantine --memory-hosts 127.0.1.4",
        "--byzantine --clients 2 --memory-hosts 127.0.0.4",
        FOUR + " --replicas 3",
        FOUR + " --service coordination " + RDMA + ",127.0.1.4",
        "--service coordination --byzantine --memory-hosts 127.0.0.4"
      })
  void eachMachineGetsWhatItNeedsAndNoSecretOfAnother(String options) throws IOException {
    Map<?, ?> report =
        (Map<?, ?>)
            new Load(LoadSettings.builder().build())
                .loadFromString(
                    init((options.startsWith(FOUR) ? "" : HOSTS + " ") + options + " --json")
                        .out());
    assertThat((List<?>) report.get("files"))
        .map(String::valueOf)
        .containsExactlyInAnyOrderElementsOf(contents().keySet());
    Map<String, String> secrets = contents();
    secrets.values().removeIf(text -> !text.contains("PRIVATE KEY"));
    for (String name : secrets.keySet()) {
      assertThat(mode(name)).as(name).isEqualTo("rw-------");
    }
    List<Object> machines = new ArrayList<>((List<?>) report.get("machines"));
    machines.addAll((List<?>) report.get("clientMachines"));
    for (Object each : machines) {
      Map<?, ?> machine = (Map<?, ?>) each;
      Path there = parent.resolve(machine.get("name").toString());
      for (Object file : (List<?>) machine.get("files")) {
        String name = file.toString();
        Files.createDirectories(there.resolve(name).getParent());
        Files.copy(directory.resolve(name), there.resolve(name));
        if (name.matches(".*\\.(key|pem)") && !name.equals("clients/members.key")) {
          assertThat(secrets.remove(name)).as(name + " is on one machine only").isNotNull();
        }
      }
      loadCredentials(GroupFile.read(there.resolve("group.yaml")), machine.get("command") + " ");
    }
    assertThat(secrets).containsOnlyKeys("authority/ca.key", "clients/members.key");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--byzantine | the host of every memory: 1 of 3 replicas",
        FOUR + " | no single machine: 1 of 4 replicas and 1 of 4 memories",
        "--byzantine --members 6 | no single member: 2 of 6 replicas and 1 of 6 memories",
        "--byzantine --members 7 --replicas 5 | no single member: 2 of 5 replicas and 2 of 7 memories",
        "--byzantine --members 5 --lying-memories 0 | the host of every memory: 2 of 5 replicas",
        HOSTS + " --byzantine --memory-hosts d,e,f,g | the host of every memory"
      })
  void saysWhomTheGroupTrusts(String options, String trusts) {
    assertThat(init(options).out()).contains("\nIt trusts " + trusts);
    assertThat(Group.read(directory.resolve("group.yaml")).trusts()).startsWith(trusts);
  }

  @Test
  void theFilesOfASuccessorSufficeOnANewMachine() throws IOException {
    Path old = parent.resolve("old/group.yaml");
    Ran.remora("init --byzantine --memory-hosts 127.0.0.4 " + HOSTS, old.getParent().toString());
    Files.writeString(old, Files.readString(old).replace("run: first", "run: 1.10"));
    String succeeds = " --succeeds " + old;
    assertRefused(Ran.remora("init" + succeeds, "" + directory), "must begin with 127.0.0.1,");
    assertRefused(Ran.remora("init " + HOSTS + succeeds, "" + directory), "at least 4 machines");
    assertRefused(Ran.remora("init --data x" + succeeds, "" + directory), "--data cannot be");
    List<String> lines = init(FOUR + succeeds).lines();
    Path there = parent.resolve("fourth");
    for (String name :
        lines.get(lines.indexOf("127.0.0.4") + 1).replace("  copy: ", "").split(" ", -1)) {
      assertThat(name).doesNotContain("process", "authority", ".pem");
      Files.createDirectories(there.resolve(name).getParent());
      Files.copy(directory.resolve(name), there.resolve(name));
    }
    GroupFile next = GroupFile.read(there.resolve("group.yaml"));
    assertThat(next.byzantine().succeeds(GroupFile.read(old).byzantine())).isTrue();
    assertThat(next.trusts()).startsWith("no single machine");
    loadCredentials(next, "remora memory --number 4 ");
  }

  /** Reads all that this command would read. */
  private static void loadCredentials(GroupFile group, String command) {
    String number = command.replaceAll(".*--(?:number|client) (\\d+) .*", "$1");
    boolean isReplica = command.matches("remora (replica|coordination) .* --number .*");
    if (command.startsWith("remora memory") || command.contains("--with-memory")) {
      assertThat(group.tls("memory-" + number)).isPresent();
    }
    if (group.isOverRdma() && command.contains("--number")) {
      int before = isReplica ? 0 : group.replicas().size();
      group.byzantine().ofMember(before + Integer.parseInt(number));
      if (command.contains("--with-memory")) {
        group.byzantine().ofMember(group.replicas().size() + Integer.parseInt(number));
      }
    }
    if (!command.startsWith("remora memory")) {
      assertThat(group.tls(isReplica ? "process-" + number : "client")).isPresent();
      if (group.toleratesLies() && isReplica) {
        group.byzantine().ofReplica(Integer.parseInt(number));
      } else if (command.contains("--learner app")) {
        group.byzantine().ofLearner(LearnerFile.read(Path.of("" + group), "app").client());
      } else if (group.toleratesLies() && !Path.of("" + group).getParent().endsWith("Prometheus")) {
        group.byzantine().ofClient(command.contains("--client") ? Integer.parseInt(number) : 1);
      }
    }
  }

  @Integration
  @Test
  void aRenewalKeepsTheKeysAndANewMemberGetsOne() throws Exception {
    init(HOSTS + " --tls --days 1");
    X509Certificate old = certificate("process-2");
    assertThat(old.getSubjectAlternativeNames())
        .containsExactly(List.of(6, "remora:process:2"), List.of(7, "127.0.0.2"));
    Files.move(directory.resolve("authority"), parent.resolve("safe"));
    Files.move(directory.resolve("certificates/process-2.key"), parent.resolve("key"));
    Path file = directory.resolve("group.yaml");
    Files.writeString(
        file, Files.readString(file) + "  - listen: tcp:127.0.0.4:7200\n    added: true\n");

    Ran ran = Ran.of("certificates", directory.toString(), "--authority", parent + "/safe");
    assertThat(ran.out())
        .as(ran.err())
        .contains("127.0.0.2: certificates/process-2.crt\n")
        .contains("127.0.0.4: certificates/process-4.crt certificates/process-4.key\n");
    assertThat(certificate("process-2").getNotAfter().toInstant())
        .isAfter(Instant.now().plus(Duration.ofDays(729)));
    assertThat(mode("certificates/process-4.key")).isEqualTo("rw-------");
    Files.move(parent.resolve("key"), directory.resolve("certificates/process-2.key"));
    assertThat(Group.read(file).tls("process-2")).isPresent();
    assertThat(Group.read(file).tls("process-4")).isPresent();
  }

  @Integration
  @Test
  void aRenewalThatFailsChangesNothing() throws IOException {
    init("--tls");
    String other = parent.resolve("other").toString();
    assertThat(Ran.of("init", other, "--tls").code()).isZero();
    Files.delete(directory.resolve("certificates/client.crt"));
    Files.delete(directory.resolve("certificates/memory-1.crt"));
    Files.delete(directory.resolve("certificates/memory-1.key"));
    Map<String, String> before = contents();
    String dir = directory.toString();
    assertRefused(Ran.of("certificates", dir), "client.crt is missing, but its key exists");
    assertRefused(Ran.of("certificates", dir, "process-4"), "has no process-4; known: process-1");
    assertRefused(Ran.of("certificates", dir, "--authority", other), "ca.key: no such file");
    Path authority = Path.of(other, "authority");
    assertRefused(
        Ran.of("certificates", dir, "--authority", authority.toString()), "is not among those");
    Files.writeString(authority.resolve("ca.crt"), before.get("authority/ca.crt"));
    assertRefused(
        Ran.of("certificates", dir, "--authority", authority.toString()), "does not belong");
    assertThat(contents()).isEqualTo(before);

    Path first = directory.resolve("certificates/process-1.crt");
    for (Path wrong :
        List.of(
            first.resolveSibling("process-2.crt"), Path.of(other, "certificates/process-1.crt"))) {
      Files.writeString(first, Files.readString(wrong));
      assertRefused(Ran.of("certificates", dir, "process-1"), "is not this group's certificate of");
    }
  }

  @Test
  void aDataDirectoryNamedNoneKeepsData() {
    init("--data none");
    assertThat(GroupFile.read(directory.resolve("group.yaml")).storeOf(1)).isNotNull();
  }

  private Ran init(String options) {
    Ran ran = Ran.remora("init " + options, directory.toString());
    assertThat(ran.code()).as(ran.err()).isZero();
    return ran;
  }

  static void assertRefused(Ran ran, String message) {
    assertThat(ran.err().lines()).singleElement().asString().contains(message);
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.out()).isEmpty();
  }

  private String mode(String name) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve(name)));
  }

  private Map<String, String> contents() throws IOException {
    Map<String, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(directory.relativize(file).toString(), Files.readString(file));
      }
    }
    return contents;
  }

  private X509Certificate certificate(String name) throws Exception {
    try (InputStream in =
        Files.newInputStream(directory.resolve("certificates/" + name + ".crt"))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }
}
