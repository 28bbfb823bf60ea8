package org.remora.tests.sparse;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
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
import org.remora.apps.plan.GraphOption;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

/**
 * Starts of nodes without a directory. A socket that accepts no connection stands for an
 * unreachable machine.
 */
@Integration
@Timeout(120)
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
