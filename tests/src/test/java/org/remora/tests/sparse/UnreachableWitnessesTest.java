package org.remora.tests.sparse;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.plan.GraphOption;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/**
 * Starts of nodes without a directory. A socket that accepts no connection stands for an
 * unreachable machine.
 */
@Integration
@Timeout(120)
@Slow
class UnreachableWitnessesTest {
  @TempDir private Path folder;
  private final List<SparseNode> nodes = new CopyOnWriteArrayList<>();
  private final List<ServerSocket> silent = new ArrayList<>();
  private final ExecutorService background = Executors.newCachedThreadPool();

  @AfterEach
  void stop() throws Exception {
    background.shutdownNow();
    assertThat(background.awaitTermination(60, SECONDS)).isTrue();
    nodes.forEach(SparseNode::close);
    for (ServerSocket socket : silent) {
      socket.close();
    }
  }

  private static SparseCluster cluster(int size) {
    int first = Ports.reserve(2 * size);
    List<Endpoint> all =
        IntStream.range(first, first + 2 * size)
            .mapToObj(port -> Endpoint.tcp("127.0.0.1", port))
            .toList();
    var graph = Deployment.neighbourhoods(GraphOption.planned(size, 2).graph());
    return SparseCluster.overSockets(
        graph, all.subList(0, size), all.subList(size, 2 * size), new byte[16]);
  }

  private SparseNode start(SparseCluster cluster, int number) throws IOException {
    SparseNode node = cluster.node(number, folder).start();
    nodes.add(node);
    return node;
  }

  private void silence(SparseCluster cluster, int first, int last) throws IOException {
    for (Endpoint address : cluster.processes().subList(first - 1, last)) {
      silent.add(new ServerSocket(address.port(), 50, InetAddress.getByName(address.host())));
    }
  }

  @Test
  void aReinstalledNodeWaitsForTheNetworkAndIsThenRefused() throws Exception {
    SparseCluster cluster = cluster(5);
    start(cluster, 1);
    start(cluster, 5);
    await("node 1 has met node 5").until(() -> Files.exists(folder.resolve("node-1/known-nodes")));
    nodes.forEach(SparseNode::close);
    Files.move(folder.resolve("node-5"), folder.resolve("lost"));
    silence(cluster, 1, 4);

    Future<SparseNode> again = background.submit(() -> start(cluster, 5));
    assertThatThrownBy(() -> again.get(7, SECONDS)).isInstanceOf(TimeoutException.class);
    silent.get(0).close();
    start(cluster, 1);
    assertThatThrownBy(again::get).hasMessageContaining("node 5 has run before, as node 1 knows");
    Files.createFile(folder.resolve("node-5.new"));
    assertThatThrownBy(() -> start(cluster, 5)).hasMessageContaining("has run before");
    assertThat(folder.resolve("node-5")).doesNotExist();
  }

  /** Node 1 meets node 5. Then both stop, and node 5 loses its directory. */
  private SparseCluster afterALoss() throws IOException {
    SparseCluster cluster = cluster(5);
    start(cluster, 1);
    start(cluster, 5);
    awaitRecordOfNode5(0);
    nodes.forEach(SparseNode::close);
    Files.move(folder.resolve("node-5"), folder.resolve("lost"));
    return cluster;
  }

  private void awaitRecordOfNode5(int since) {
    Path file = folder.resolve("node-1/known-nodes");
    await("node 1 knows the memory of node 5")
        .until(() -> Files.exists(file) && Files.readString(file).contains("\n5 " + since + " "));
  }

  private static void awaitBar(SparseNode node) {
    await("the stop of node 5").until(() -> node.failure().isPresent());
    assertThat(node.failure().orElseThrow())
        .hasMessageContainingAll("node 5 has run with another directory", "--replace 5");
    await("the stop of memory 5").until(() -> !listens(node.cluster().memories().get(4)));
  }

  private static boolean listens(Endpoint address) {
    try (Socket socket = new Socket(address.host(), address.port())) {
      return socket.isConnected();
    } catch (IOException refused) {
      return false;
    }
  }

  @Test
  void aReinstalledNodeThatStartsFirstIsBarredUntilItIsReplaced() throws Exception {
    SparseCluster cluster = afterALoss();
    SparseNode emptied = start(cluster, 5);
    start(cluster, 1);
    awaitBar(emptied);
    nodes.forEach(SparseNode::close);
    assertThatThrownBy(() -> start(cluster, 5)).hasMessageContaining("another directory");

    SparseNode first = start(cluster, 1);
    start(cluster, 2);
    start(cluster, 3);
    SparseCluster next =
        cluster.next(cluster.graph(), cluster.processes(), cluster.memories(), ProcessSet.of(5));
    first.change(next).get();
    Files.move(folder.resolve("node-5"), folder.resolve("emptied"));
    SparseNode replaced = start(next, 5);
    awaitRecordOfNode5(1);
    assertThat(replaced.propose(Value.of("red")).get().index()).isEqualTo(2);
  }

  @Test
  void aMemoryThatStartsApartAndLateIsBarredToo() throws Exception {
    SparseCluster cluster = afterALoss();
    try (SparseNode process = cluster.node(5, folder).onlyProcess().start()) {
      start(cluster, 1);
      await("node 5 has met node 1")
          .until(() -> Files.exists(folder.resolve("node-5/known-nodes")));
      try (SparseNode memory = cluster.node(5, folder).onlyMemory().start()) {
        awaitBar(process);
        awaitBar(memory);
      }
    }
  }

  /** The first record has the form of release 0.4. The second one is damaged. */
  @ParameterizedTest
  @ValueSource(strings = {"5 0\n", "5 0\n5 0 1234 5678\n"})
  void aNodeWithItsDirectoryIsNotBarred(String record) throws Exception {
    SparseCluster cluster = afterALoss();
    Files.move(folder.resolve("lost"), folder.resolve("node-5"));
    Files.delete(folder.resolve("node-5/memory.incarnation"));
    Path file = folder.resolve("node-1/known-nodes");
    List<String> intact = Files.readAllLines(file);
    Files.writeString(file, record);
    SparseNode fifth = start(cluster, 5);
    start(cluster, 1);
    start(cluster, 2);
    await("the same record").until(() -> Files.readAllLines(file).containsAll(intact));
    assertThat(fifth.propose(Value.of("red")).get().index()).isOne();
  }

  @Test
  void aFirstStartBesideAnUnreachableMinorityDecides() throws Exception {
    SparseCluster cluster = cluster(5);
    silence(cluster, 4, 5);
    Future<SparseNode> second = background.submit(() -> start(cluster, 2));
    Future<SparseNode> third = background.submit(() -> start(cluster, 3));
    var decided = start(cluster, 1).propose(Value.of("red")).get();
    assertThat(second.get().decision(1).get()).isEqualTo(decided);
    assertThat(third.get().decision(1).get()).isEqualTo(decided);
  }

  @Test
  void thatMinorityMayIncludeMostWitnesses() throws Exception {
    SparseCluster cluster = cluster(30);
    silence(cluster, 1, 7);
    silence(cluster, 9, 15);
    assertThat(start(cluster, 8).failure()).isEmpty();
  }

  @Test
  void theOperatorCanCallANodeNewOnce() throws Exception {
    SparseCluster cluster = cluster(5);
    silence(cluster, 1, 4);
    Path request = Files.createFile(folder.resolve("node-5.new"));
    assertThat(start(cluster, 5).failure()).isEmpty();
    assertThat(request).doesNotExist();
  }
}
