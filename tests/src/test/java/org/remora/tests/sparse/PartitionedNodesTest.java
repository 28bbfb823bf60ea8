package org.remora.tests.sparse;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
import org.remora.tests.support.Slow;

/**
 * 200 nodes over sockets. Each side of the partition has its Unix-domain sockets in a folder of its
 * own, and symbolic links join the two.
 */
@Integration
@Timeout(600)
@Slow
class PartitionedNodesTest {
  private static final int NODES = 200;
  private static final int MINORITY = 99;

  @TempDir private Path folder;
  private final List<SparseNode> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(SparseNode::stopProcess);
    nodes.forEach(SparseNode::close);
  }

  private Path side(boolean isMinority) {
    return folder.resolve(isMinority ? "few" : "most");
  }

  private List<Endpoint> sockets(Path side, String kind) {
    return IntStream.rangeClosed(1, NODES)
        .mapToObj(node -> Endpoint.parse("unix:" + side.resolve(kind + node)))
        .toList();
  }

  @Test
  void theyDecideThroughAPartitionAndTheLossOf99Machines() throws Exception {
    var graph = Deployment.neighbourhoods(GraphOption.planned(NODES, 4).graph());
    for (int node = 1; node <= NODES; node++) {
      Path side = Files.createDirectories(side(node <= MINORITY));
      nodes.add(
          SparseCluster.overSockets(graph, sockets(side, "p"), sockets(side, "m"), new byte[16])
              .node(node, folder)
              .start());
    }
    var waiting = nodes.get(0).propose(Value.of("few"));
    assertThat(nodes.get(NODES - 1).propose(Value.of("most")).get().index()).isOne();
    assertThat(waiting).isNotDone();

    for (int node = 1; node <= NODES; node++) {
      for (String name : List.of("p" + node, "m" + node)) {
        Files.createSymbolicLink(
            side(node > MINORITY).resolve(name), side(node <= MINORITY).resolve(name));
      }
    }
    assertThat(waiting.get().index()).isEqualTo(2);

    nodes.subList(NODES - MINORITY, NODES).forEach(SparseNode::close);
    assertThat(nodes.get(1).propose(Value.of("left")).get().index()).isEqualTo(3);
    for (SparseNode node : nodes.subList(0, NODES - MINORITY)) {
      assertThat(
              IntStream.rangeClosed(1, 3)
                  .mapToObj(index -> node.decision(index).join().value().asText()))
          .containsExactly("most", "few", "left");
    }
  }
}
