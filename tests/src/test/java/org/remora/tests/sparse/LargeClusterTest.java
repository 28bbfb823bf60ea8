package org.remora.tests.sparse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.Neighbourhoods;
import org.remora.group.sparse.SparseClient;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** Clusters of more than 1,000 nodes, and plans that exceed one message. */
@Integration
@Timeout(600)
@Slow
class LargeClusterTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path folder;
  private final List<SparseNode> nodes = new ArrayList<>();
  private final List<Jvm> others = new ArrayList<>();

  /** Runs some of 1,001 nodes until the input ends. Takes the folder, the first and the last. */
  public static void main(String[] args) throws Exception {
    LargeClusterTest part = new LargeClusterTest();
    part.folder = Path.of(args[0]);
    part.start(
        part.cluster(1_001),
        IntStream.rangeClosed(Integer.parseInt(args[1]), Integer.parseInt(args[2])));
    System.out.println("started");
    System.out.println("third " + part.thirdDecisions());
    System.in.readAllBytes();
    Runtime.getRuntime().halt(0);
  }

  private List<String> thirdDecisions() {
    return nodes.stream().map(node -> node.decision(3).join().value().asText()).distinct().toList();
  }

  @AfterEach
  void stop() {
    others.forEach(Jvm::close);
    nodes.forEach(SparseNode::stopProcess);
    nodes.forEach(SparseNode::close);
    nodes.clear();
  }

  private static Neighbourhoods ring(int size) {
    return Neighbourhoods.of(
        IntStream.rangeClosed(1, size)
            .mapToObj(node -> new int[] {node % size + 1, (node + size - 2) % size + 1})
            .toArray(int[][]::new));
  }

  private List<Endpoint> sockets(int size, String kind) {
    return IntStream.rangeClosed(1, size)
        .mapToObj(node -> Endpoint.unix(folder.resolve(kind + node)))
        .toList();
  }

  private SparseCluster cluster(int size) {
    return SparseCluster.overSockets(
        ring(size), sockets(size, "p"), sockets(size, "m"), new byte[16]);
  }

  private void start(SparseCluster cluster, IntStream numbers) throws IOException {
    for (int number : numbers.toArray()) {
      nodes.add(cluster.node(number, folder).start());
    }
  }

  /** Guests call under the number 4,095. */
  @Test
  void nodesOfTheLargestClusterReachTheirMemoriesAlsoAfterARestart() throws Exception {
    SparseCluster cluster = cluster(SparseCluster.NODES_MAX);
    ProcessSet some = ProcessSet.of(4_095, 4_096, 99_999, 100_000);
    for (int run = 0; run < 2; run++) {
      start(cluster, some.stream());
      try (SparseClient client = cluster.client(some, TIMEOUT)) {
        await("two memories at each node")
            .until(
                client::statuses,
                all ->
                    all.size() == 4
                        && all.values().stream().allMatch(status -> status.voters() >= 2));
      }
      assertThatThrownBy(() -> nodes.get(0).join(1)).hasMessageContaining("no numbered instances");
      stop();
    }
  }

  @Test
  void aClientFindsTheOnlyRunningNode() throws Exception {
    SparseCluster cluster = cluster(300);
    start(cluster, IntStream.of(77));
    try (SparseClient client = cluster.client(TIMEOUT)) {
      assertThat(client.decisions(0)).isEmpty();
    }
  }

  @Test
  void aSmallClusterKeepsItsLimit() {
    assertThatThrownBy(() ->
            cluster(1_000)
                .next(ring(1_001), sockets(1_001, "p"), sockets(1_001, "m"), ProcessSet.none()))
        .hasMessageContaining("at most 1,000 are possible in a cluster that began with no more");
  }

  /** An address of two million characters stands for many nodes. */
  @Test
  void aPlanOfSeveralPartsReachesNodesAndClients() throws Exception {
    SparseCluster first = cluster(7);
    List<Endpoint> processes = new ArrayList<>(first.processes());
    processes.set(6, Endpoint.unix(folder.resolve("x".repeat(2_000_000))));
    SparseCluster next = first.next(first.graph(), processes, first.memories(), ProcessSet.of(7));
    start(first, IntStream.rangeClosed(1, 5));
    try (SparseClient client = first.client(TIMEOUT)) {
      assertThat(client.change(next).index()).isOne();
      start(first, IntStream.of(6));
      await("the next plan")
          .until(() -> nodes.stream().allMatch(node -> node.cluster().generation() == 1));
      assertThat(client.cluster().processes().equals(processes)).isTrue();
      assertThat(client.propose(Value.of("red")).index()).isEqualTo(2);
    }
  }

  @Test
  void aMajorityOf1001NodesDecidesAndChangesItsPlan() throws Exception {
    SparseCluster first = cluster(1_001);
    // All 512 nodes would need more descriptors than one process may have.
    for (int from : List.of(490, 618, 746)) {
      others.add(Jvm.start("-Xmx2g", LargeClusterTest.class.getName(), folder, from, from + 127));
    }
    start(first, IntStream.rangeClosed(874, 1_001));
    for (Jvm other : others) {
      other.await("started");
    }
    try (SparseClient client = first.client(TIMEOUT)) {
      assertThat(client.propose(Value.of("red")).index()).isOne();
      assertThat(
              client
                  .change(
                      first.next(
                          ring(1_002), sockets(1_002, "p"), sockets(1_002, "m"), ProcessSet.of(1)))
                  .index())
          .isEqualTo(2);
      assertThat(client.propose(Value.of("blue")).index()).isEqualTo(3);
      // A node refuses calls while its process restarts for the new plan.
      await("all statuses").within(TIMEOUT).until(() -> client.statuses().size() == 512);
    }
    assertThat(thirdDecisions()).containsExactly("blue");
    for (Jvm other : others) {
      assertThat(other.await("third ")).isEqualTo("[blue]");
    }
  }
}
