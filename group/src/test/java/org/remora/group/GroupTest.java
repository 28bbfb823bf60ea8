package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.crash.log.LogSettings.KeptBy;
import org.remora.group.config.GroupFile;
import org.remora.group.config.LimitSetting;
import org.remora.socket.Endpoint;

class GroupTest {
  private static final String FILE =
      """
      key-file: group.key
      memories:
        - listen: tcp:a:7100 # memory
        - listen: tcp:c:7100
      replicas:
        - listen: tcp:A:7200 # replica
        - listen: tcp:b:7200
        - listen: tcp:c:7200
      """;

  @TempDir private Path folder;

  private GroupFile read(String text) throws IOException {
    return (GroupFile) Group.read(Files.writeString(folder.resolve("group.yaml"), text));
  }

  private static GroupBuilder one() {
    return Group.builder().member(Endpoint.tcp("a", 7200), Endpoint.tcp("a", 7100));
  }

  @Test
  void isDurableByDefault() throws IOException {
    GroupFile group = read(FILE);
    assertThat(group.journalOf(2)).isEqualTo(folder.resolve("data/member-2/memory"));
    assertThat(group.storeOf(2)).isEqualTo(folder.resolve("data/member-2/replica"));
    assertThat(group.forcesStores()).isTrue();
    assertThat(group.lossAtRestart(1)).isEmpty();
  }

  @Test
  void forTheCommandAFileWithoutStoresKeepsItsMeaning() throws IOException {
    GroupFile group = GroupFile.read(Files.writeString(folder.resolve("group.yaml"), FILE));
    assertThat(group.journalOf(1)).isNull();
    assertThat(group.storeOf(1)).isNull();
    assertThat(group.lossAtRestart(1).orElseThrow()).contains("loses all data", "'directory'");
  }

  @Test
  void isDurableOverRdmaUnlessItAnswersFromRam() throws IOException {
    String rdma = FILE + "transport: rdma\n";
    assertThat(read(rdma).journalOf(2)).isEqualTo(folder.resolve("data/member-2/memory"));
    assertThat(read(rdma).lossAtRestart(1)).isEmpty();
    assertThat(read(rdma + "rdma: {answer-from: RAM}").lossAtRestart(1).orElseThrow())
        .contains("can lose the last acknowledged commands");
    assertThat(read(rdma + "rdma: {profile: Fast}").lossAtRestart(1)).isPresent();
    assertThat(read(rdma + "rdma: {profile: fast, answer-from: disk}").lossAtRestart(1)).isEmpty();
    assertThatThrownBy(() -> read(rdma + "rdma: {profile: slow}"))
        .hasMessageContaining("profile: must be fast, or left out, not slow");
    assertThatThrownBy(() -> read(rdma + "rdma: {answer-from: tape}"))
        .hasMessageContaining("answer-from: must be disk or ram, not tape");
    assertThatThrownBy(() -> read(rdma + "rdma: {traffic-class: 256}"))
        .hasMessageContaining("traffic-class: must be a number from 0 to 255");
  }

  @Test
  void noDirectoryIsNoMistake() throws IOException {
    GroupFile group = read(FILE + "directory: none\n");
    assertThat(group.journalOf(1)).isNull();
    assertThat(group.storeOf(1)).isNull();
    assertThat(group.lossAtRestart(1)).isEmpty();
  }

  @Test
  void namesEachMixThatLosesData() throws IOException {
    assertThat(
            read(FILE.replace("# replica", "\n    store: none") + "directory: d").lossAtRestart(1))
        .hasValueSatisfying(loss -> assertThat(loss).contains("this replica has none"));
    assertThat(read(FILE.replace("# replica", "\n    store: r")).lossAtRestart(1))
        .hasValueSatisfying(loss -> assertThat(loss).contains("not all memories have"));
  }

  @Test
  void aDirectoryThatIsAddedLaterLeavesNoStateBehind() throws IOException {
    Files.createDirectory(folder.resolve("replica-1.store"));
    GroupFile group = read(FILE.replace("# memory", "\n    store: m") + "directory: d\n");
    assertThat(group.journalOf(1)).isEqualTo(folder.resolve("m"));
    assertThat(group.storeOf(1)).isEqualTo(folder.resolve("replica-1.store"));
    assertThat(group.storeOf(2)).isEqualTo(folder.resolve("d/member-2/replica"));
  }

  @Test
  void aMemberHostsTheMemoryOnItsHost() throws IOException {
    GroupFile group = read(FILE);
    assertThat(group.hasMemoryBeside(1)).isTrue();
    assertThat(group.hasMemoryBeside(2)).isFalse();
    assertThat(group.hasMemoryBeside(3)).isFalse();
    assertThatThrownBy(() -> group.member(3).withMemory(true)).hasMessageContaining("only 1..2");
    assertThatThrownBy(() -> group.member(0)).hasMessageContaining("only 1..3");
  }

  @ParameterizedTest
  @CsvSource({
    "a b c, a b c, '', MAJORITY",
    "a b c, d e f, '', MAJORITY",
    "a b, a b c, '', MAJORITY",
    "a b c, a b c, 'kept-by: leader', LEADER",
  })
  void everyLayoutKeepsEntriesByAMajority(
      String replicas, String memories, String setting, KeptBy expected) throws IOException {
    String text =
        "key-file: group.key\nreplicas:\n%smemories:\n%s%s\n"
            .formatted(entries(replicas, 7200), entries(memories, 7100), setting);
    assertThat(read(text).settings().keptBy()).isEqualTo(expected);
  }

  @Test
  void aMissingKeyMeansWhatInitWrites() throws IOException {
    String text =
        "key-file: group.key\nmemories: [{listen: 'unix:m'}]\nreplicas: [{listen: 'unix:p'%s}]\n";
    assertThat(read(text.formatted("")).stateLimit()).isEqualTo(LimitSetting.parse("auto"));
    assertThat(read(text.formatted("")).opensAdmin()).as("without an address").isFalse();
    assertThat(read(text.formatted(", admin: 7400")).opensAdmin()).isTrue();
    assertThat(read(text.formatted(", admin: 7400") + "open-admin: false").opensAdmin()).isFalse();
  }

  private static String entries(String hosts, int firstPort) {
    StringBuilder text = new StringBuilder();
    int port = firstPort;
    for (String host : hosts.split(" ", -1)) {
      text.append("  - listen: tcp:" + host + ".invalid:" + port++ + "\n");
    }
    return text.toString();
  }

  @Test
  void anUnknownRuleForKeepingEntriesIsRefused() {
    assertThatThrownBy(() -> read(FILE + "kept-by: all\n"))
        .hasMessageContaining("must be majority or leader, not all");
  }

  @Test
  void onlyTheStoreSharesItsPortWithTheAdminPort() throws IOException {
    String text = FILE.replace("# replica", "\n    clients: 7300");
    assertThat(read(text).admin(1)).isPresent().isEqualTo(read(text).clients(1));
    assertThat(read(text).admin(2)).isEmpty();
    GroupFile coordination = read(text + "service: coordination\n");
    assertThat(coordination.admin(1)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "# no section                   | 10 | 50",
        "log: {window: 8}               | 10 | 50",
        "log: {heartbeat-micros: 20000} | 20 | 20",
      })
  void aServiceSetsOnlyTheDefaultOfHeartbeats(String log, long millis, long withDefault)
      throws IOException {
    GroupFile group = read(FILE + "directory: d\n" + log + "\n");
    assertThat(group.heartbeats().periodNanos()).isEqualTo(millis * 1_000_000);
    assertThat(group.heartbeats(50_000_000).periodNanos()).isEqualTo(withDefault * 1_000_000);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "service: Mail | group.yaml:9: service: must be lower-case letters, digits and hyphens, not Mail",
        "directory:    | group.yaml:9: directory: must be a path, or none",
      })
  void namesTheLineOfAMistake(String line, String message) {
    assertThatThrownBy(() -> read(FILE + line))
        .isInstanceOf(GroupException.class)
        .hasMessageEndingWith(message);
  }

  @Test
  void readsAFileThatWindowsSaved() throws IOException {
    Path file = folder.resolve("group.yaml");
    Files.writeString(file, "\uFEFF" + FILE + "# größer\r\n");
    assertThat(Group.read(file).replicas()).hasSize(3);
  }

  @Test
  void aGroupInCodeEqualsItsFile() throws IOException {
    GroupBuilder builder =
        one()
            .directory(folder.resolve("a: #b 'c'"))
            .admin(1, new InetSocketAddress(InetAddress.getLoopbackAddress(), 7400))
            .set("log.ring", 128)
            .set("memories.1.fsync", "none")
            .set("key-file", "group.key");
    for (Group built : new Group[] {builder.build(), read(builder.toYaml())}) {
      GroupFile group = (GroupFile) built;
      assertThat(group.storeOf(1)).isEqualTo(folder.resolve("a: #b 'c'/member-1/replica"));
      assertThat(group.admin(1))
          .contains(new InetSocketAddress(InetAddress.getLoopbackAddress(), 7400));
      assertThat(group.settings().ring()).isEqualTo(128);
      assertThat(group.forcesStores()).isFalse();
    }
  }

  @Test
  void theBuilderChecksAsTheFileDoes() {
    assertThatThrownBy(() -> one().build()).hasMessage("the group: either a key or tls is needed");
    assertThatThrownBy(() -> one().key(new byte[2]).build()).hasMessageContaining("key of 2 bytes");
    assertThatThrownBy(() -> one().key(new byte[16]).set("log.rings", 1).build())
        .hasMessageStartingWith("the group: unknown key rings");
    assertThatThrownBy(() -> one().set("replicas.2.spare", true))
        .isInstanceOf(GroupException.class)
        .hasMessageContaining("one that was added before");
  }
}
