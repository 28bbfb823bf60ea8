package org.remora.apps.node;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.Ran;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.Value;
import org.remora.socket.HostCounts;
import org.remora.socket.MemoryHost;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;

/** {@code remora plan deploy}, {@code remora node} and their library, on a ring of five nodes. */
class NodeCommandTest {
  @TempDir private Path folder;
  private Deployment files;

  @BeforeEach
  void deploy() throws IOException {
    files =
        new Deployment(
            Files.writeString(
                folder.resolve("ring.csv"), "node_a,node_b\na,b\nb,c\nc,d\nd,e\ne,a\n"));
    Ran ran = deploy("unix:" + folder);
    assertThat(ran.code()).as(ran.toString()).isZero();
  }

  private Ran deploy(String pattern) {
    return Ran.remora("plan deploy", files.plan().toString(), "--listen", pattern);
  }

  private Ran node(String options) {
    return Ran.remora("node " + options + " --plan", files.plan().toString());
  }

  private SparseNode.Settings settings(int number) {
    return files.read().node(number, files.directory());
  }

  @Integration
  @Test
  void threeMachinesOfFiveDecide() {
    Ran ran = node("--number 1-2,4 --propose red --linger 0");
    assertThat(ran.code()).as(ran.toString()).isZero();
    assertThat(ran.lines())
        .contains(
            "node 1 listens: process at unix:" + folder + "/p1, memory at unix:" + folder + "/m1",
            "node 1 decided: red",
            "node 2 decided: red",
            "node 4 decided: red");
  }

  @Integration
  @Test
  void aDecisionSurvivesTheRestartOfAllAndTheNextInstanceIsFree() {
    assertThat(node("--number 1-3 --propose red --linger 0").code()).isZero();
    assertThat(node("--number 3-4 --propose blue --linger 0 --json").lines())
        .contains(
            "{\"node\":3,\"instance\":1,\"decision\":\"red\"}",
            "{\"node\":4,\"instance\":1,\"decision\":\"red\"}");
    assertThat(node("--number 1-3 --propose blue --linger 0 --instance 2").lines())
        .contains("node 2 decided: blue");
  }

  @Integration
  @Test
  void aRestartedProcessVotesAgainWithItsFirstProposal() {
    Ran few = node("--number 1-2 --propose red --timeout 1");
    assertThat(few.code()).isEqualTo(1);
    assertThat(few.err())
        .contains(
            "node 1 has no decision after",
            " of 5 processes",
            "in numbered instance 1",
            "'remora cluster' do not count");
    assertThat(node("--number 1-2 --propose blue --timeout 1").code()).isEqualTo(1);
    assertThat(node("--number 1-3 --linger 0").lines()).contains("node 3 decided: red");
  }

  /** A socket that accepts no connection stands for an unreachable machine. */
  @Integration
  @Test
  @Timeout(120)
  void theTimeoutEndsTheWaitOfAFirstStart() throws IOException {
    try (var second = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        var third = ServerSocketChannel.open(StandardProtocolFamily.UNIX);
        var fourth = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      second.bind(UnixDomainSocketAddress.of(folder.resolve("p2")));
      third.bind(UnixDomainSocketAddress.of(folder.resolve("p3")));
      fourth.bind(UnixDomainSocketAddress.of(folder.resolve("p4")));
      Ran ran = node("--number 1 --timeout 1");
      assertThat(ran.code()).isEqualTo(1);
      assertThat(ran.err()).contains("reaches too few machines");
      assertThat(files.directory().resolve("node-1")).doesNotExist();
    }
  }

  @Integration
  @Test
  void aNodeThatHasWaitedProposesAfterItsRestart() throws IOException {
    try (SparseNode second = settings(2).start();
        SparseNode third = settings(3).start()) {
      var _ = List.of(second.join(1), third.join(1));
      assertThat(node("--number 1 --timeout 1").code()).isEqualTo(1);
      assertThat(node("--number 1 --propose red --linger 0").lines())
          .contains("node 1 decided: red");
    }
  }

  @Integration
  @Test
  void aRunningNodeWritesItsLostDirectoryAgain() throws Exception {
    Path directory = files.directory().resolve("node-1");
    try (SparseNode first = settings(1).start();
        SparseNode second = settings(2).start();
        SparseNode fourth = settings(4).start()) {
      var _ = List.of(second.join(1), fourth.join(1));
      first.join(1).propose(Value.of("blue")).get(100, SECONDS);
      first.propose(Value.of("red")).get(100, SECONDS);
      Path moved = Files.move(directory, folder.resolve("moved"));
      for (String name : List.of("owner", "decisions", "memory.journal", "instance-1.proposed")) {
        Await.await(name).until(() -> Files.exists(directory.resolve(name)));
      }
      assertThat(directory.resolve("memory.incarnation"))
          .hasSameBinaryContentAs(moved.resolve("memory.incarnation"));
    }
    try (SparseNode alone = settings(1).start()) {
      assertThat(alone.decision(1).get(100, SECONDS).value()).isEqualTo(Value.of("red"));
    }
  }

  @Integration
  @Test
  void aNodeAnswersForEveryDecisionInItsDirectory() throws Exception {
    assertThat(node("--number 1-3 --propose red --instance 7 --linger 0").code()).isZero();
    try (SparseNode third = settings(3).start();
        SparseNode fifth = settings(5).start()) {
      assertThat(fifth.join(7).decision().get(100, SECONDS)).isEqualTo(Value.of("red"));
      assertThat(third.failure()).isEmpty();
    }
  }

  @Integration
  @Test
  void twoDecisionsThatMeetStopTheNodes() throws IOException {
    assertThat(node("--number 1-3 --propose red --linger 0").code()).isZero();
    Files.move(files.directory().resolve("node-3"), folder.resolve("lost"));
    assertRefused(
        node("--number 3-5 --propose blue --linger 0"), "node 3 has run before", "--replace 3");
    // Both witnesses are gone: the file beside the plan, and the nodes that have met node 3.
    Files.move(folder.resolve("ring.started"), folder.resolve("forgotten"));
    assertThat(node("--number 3-5 --propose blue --linger 0").lines())
        .contains("node 4 decided: blue");
    // Node 3 stays away, because its witnesses could stop it before the two values meet.
    Ran all = node("--number 1-2,4-5 --linger 100");
    assertThat(all.code()).isEqualTo(1);
    assertThat(all.err()).contains("instance 1 has two values");
    assertThat(all.lines()).doesNotContain("node 1 decided: blue", "node 4 decided: red");
  }

  @Integration
  @Test
  void oneProcessDecidesWithTheMemoriesOfItsNeighboursAndConnectsToNoOthers() throws Exception {
    try (SparseNode first = settings(1).start();
        SparseNode second = settings(2).onlyMemory().start();
        SparseNode far = settings(3).onlyMemory().start();
        SparseNode fifth = settings(5).start()) {
      fifth.stopProcess();
      assertThat(first.join(1).propose(Value.of("red")).get(100, SECONDS))
          .isEqualTo(Value.of("red"));
      assertThat(first.reach().get().memories()).isEqualTo(3);
      assertThat(counts(second).admitted()).isPositive();
      assertThat(counts(far).accepted()).isZero();
      assertThatThrownBy(() -> fifth.reach().get()).hasMessageContaining("closed or crashed");
      assertThatThrownBy(() -> far.join(1)).hasMessage("node 3 was started without its process");
    }
  }

  /** The first run of node 4 receives all messages of the instance, but does not join it. */
  @Integration
  @Test
  void aNodeThatRestartsIntoAnInstanceLearnsItsDecision() throws Exception {
    try (SparseNode first = settings(1).start();
        SparseNode second = settings(2).start()) {
      try (SparseNode fourth = settings(4).start();
          SparseNode fifth = settings(5).start()) {
        for (SparseNode node : List.of(first, second)) {
          await("four processes in reach")
              .until(() -> node.reach().get(), reach -> reach.processes() >= 4);
        }
        var _ = second.join(2).propose(Value.of("red"));
        assertThat(first.join(2).decision().get(100, SECONDS)).isEqualTo(Value.of("red"));
        assertThat(fifth.join(2).decision().get(100, SECONDS)).isEqualTo(Value.of("red"));
        assertThat(fourth.failure()).isEmpty();
      }
      assertThat(node("--number 4 --instance 2 --linger 0 --timeout 100").lines())
          .contains("node 4 decided: red");
    }
  }

  private static HostCounts counts(SparseNode node) {
    return ((MemoryHost) node.memory().orElseThrow()).counts();
  }

  @Test
  void aMemoryThatHasLostItsContentsStaysStopped() throws IOException {
    settings(1).onlyMemory().start().close();
    settings(1).onlyMemory().start().close();
    Path journal = files.directory().resolve("node-1/memory.journal");
    Files.delete(journal);
    assertRefused(node("--number 1"), "the memory of node 1 has run before", "--only process");
    assertThat(journal).doesNotExist();
    Files.move(folder.resolve("ring.started"), folder.resolve("forgotten"));
    files.read().node(1, folder.resolve("other")).onlyMemory().start().close();
    Files.copy(folder.resolve("other/node-1/memory.journal"), journal);
    assertRefused(node("--number 1"), "memory 1 has lost its contents");
    settings(1).onlyProcess().start().close();
  }

  @Test
  void foreignOrDamagedStateIsRefusedAndKept() throws IOException {
    settings(1).onlyProcess().start().close();
    Path decided = files.directory().resolve("node-1/instance-1.decided");
    Files.writeString(decided, "00000000:726564\n");
    assertRefused(node("--number 1"), "instance-1.decided is damaged");
    Files.move(files.directory().resolve("node-1"), files.directory().resolve("node-2"));
    assertRefused(node("--number 2"), "node-2 belongs to another node");
    settings(3).onlyProcess().start().close();
    Files.writeString(files.plan(), "node_a,node_b\na,b\nb,c\nc,d\nd,e\n");
    assertRefused(node("--number 3"), "a cluster with another graph or key");
  }

  @Test
  void aFailedStartDoesNotCostTheVote() throws IOException {
    try (SparseNode running = settings(2).start()) {
      assertRefused(node("--number 1-" + running.number()), "the process of node 2 runs already");
    }
    assertThat(files.directory().resolve("node-1/instance-1.started")).doesNotExist();
  }

  @Test
  void deployingKeepsTheKeyAndEditedAddresses() throws IOException {
    String key = Files.readString(files.key());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(files.key())))
        .isEqualTo("rw-------");
    assertThat(deploy("unix:" + folder).code()).isZero();
    assertRefused(deploy("tcp:{name}.example:7400"), "has other addresses");
    Files.delete(files.addresses());
    assertRefused(node("--number 1"), "ring.addresses.csv is missing", "remora plan deploy");
    assertRefused(deploy("7400"), "must be tcp:HOST:PORT");
    assertRefused(deploy("tcp:{rack}:7400"), "would get the host '{rack}'");
    assertRefused(deploy("tcp:host:65530"), "node 4 would get the ports 65536 and 65537");
    assertRefused(deploy("unix:" + folder.resolve("none")), "there is no directory");
    assertThat(files.addresses()).doesNotExist();
    assertThat(deploy("rdma:{name}.rack{number}:7400").code()).isZero();
    assertThat(Files.readAllLines(files.addresses()))
        .startsWith("number,name,process,memory", "1,a,rdma:a.rack1:7400,rdma:a.rack1:7401");
    assertThat(files.read().isOverRdma()).isTrue();
    assertThat(files.key()).hasContent(key);
  }

  @Test
  void filesAsASpreadsheetSavesThemAreRead() throws IOException {
    SparseCluster clean = files.read();
    String table = Files.readString(files.addresses()).replace("process,memory", "Process,MEMORY");
    Files.writeString(
        files.addresses(), "\uFEFF" + table.replace(',', ';').replace("\n", "\r\n\r\n"));
    Files.writeString(files.key(), "\uFEFF" + Files.readString(files.key()));
    assertThat(files.read().memories()).isEqualTo(clean.memories());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "2,b,|2,x,|line 3: node 2 of the plan is b, not x",
        "2,b,|1,a,|line 3: node 1 has a row already",
        "2,b,|6,,|line 3: the plan has the nodes 1 to 5, not '6'",
        "(?m)^5,.*$|''|has no row for node 5",
        "/m2|/m1|/m1 is used twice",
        "unix:[^,]*/p2|host:7400|line 3: an address is tcp:HOST:PORT",
        "unix:[^,]*/p2|rdma:host:7400|either all addresses begin with rdma:, or none",
        "unix:[^,]*/p2|tcp:host:0|needs a host and a port above 0",
        ",memory|,other|needs the columns number, process and memory",
      })
  void aMistakeInTheAddressesIsNamed(String regex, String by, String message) throws IOException {
    Files.writeString(
        files.addresses(), Files.readString(files.addresses()).replaceFirst(regex, by));
    assertRefused(node("--number 1"), "ring.addresses.csv", message);
  }

  @Test
  void badOptionsStartNothing() throws IOException {
    assertRefused(node("--number 6"), "--number must be a number from 1 to 5, not 6");
    assertRefused(node("--number 3-2"), "the end of 3-2 must be a number from 3 to 5");
    assertRefused(node("--number a"), "--number must be a number or a list");
    assertRefused(node("--number 1 --instance 501"), "--instance must be a number from 1 to 500");
    assertRefused(node("--number 1 --only memory --propose red"), "need a process");
    assertRefused(node("--number 1 --propose " + "x".repeat(1_025)), "1,024 bytes at most");
    Files.writeString(files.key(), "secret");
    assertRefused(node("--number 1"), "ring.key must hold a key of 16 to 512 bytes");
    assertThat(files.directory()).doesNotExist();
  }

  @Test
  void tooManyNodesAreRefused() throws IOException {
    StringBuilder path = new StringBuilder("node_a,node_b\n");
    for (int node = 1; node <= SparseCluster.NODES_MAX; node++) {
      path.append(node).append(',').append(node + 1).append('\n');
    }
    Files.writeString(files.plan(), path);
    assertRefused(deploy("tcp:host:7400"), "100,001 nodes are too many", "at most 100,000");
    assertRefused(deploy("rdma:host:7400"), "at most 100,000");
    assertRefused(node("--number 1"), "100,001 nodes are too many");
  }

  private static void assertRefused(Ran ran, String... words) {
    assertThat(ran.code()).as(ran.toString()).isEqualTo(2);
    assertThat(List.of(ran.err().split("\n"))).singleElement().asString().contains(words);
  }
}
