package org.remora.tests.verbs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.group.GroupException;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.Value;
import org.remora.tests.support.SoftRoce;

/** A ring of eight nodes over RDMA. {@link PlayedCardTest} runs this too. */
@SoftRoce
class SparseOverRdmaTest {
  private static final int NODES = 8;

  @TempDir private Path folder;
  private Path ring;

  @BeforeEach
  void writeRing() throws Exception {
    ring =
        Files.writeString(
            folder.resolve("ring.csv"), "node_a,node_b\n1,2\n2,3\n3,4\n4,5\n5,6\n6,7\n7,8\n8,1\n");
  }

  @Test
  void decidesWithAllThenWithoutMostProcessesAndWithoutThreeMachines() throws Exception {
    Deployment deployment = new Deployment(ring);
    SparseCluster cluster = deployment.write("rdma:" + Pair.address() + ":7400");
    List<SparseNode> nodes = new ArrayList<>();
    try {
      for (int number = 1; number <= NODES; number++) {
        nodes.add(cluster.node(number, deployment.directory()).start());
      }
      for (SparseNode node : nodes) {
        await("all in reach of node " + node.number())
            .within(Duration.ofMinutes(10))
            .until(() -> node.reach().get(), new SparseNode.Reach(3, NODES)::equals);
      }
      decides(nodes, 1, 1, 2, 3, 4, 5, 6, 7, 8);

      List.of(2, 5, 8).forEach(number -> nodes.get(number - 1).close());
      decides(nodes, 2, 1, 3, 4, 6, 7);

      // The memories of 4 and 7 outlive their processes.
      List.of(4, 7).forEach(number -> nodes.get(number - 1).stopProcess());
      decides(nodes, 3, 1, 3, 6);

      assertThatThrownBy(cluster.node(2, deployment.directory())::start)
          .isInstanceOf(GroupException.class)
          .hasMessageContaining("the memory of node 2 has run before");
    } finally {
      nodes.forEach(SparseNode::close);
    }
  }

  private static void decides(List<SparseNode> nodes, int instance, int... numbers)
      throws Exception {
    List<CompletableFuture<Value>> decisions = new ArrayList<>();
    for (int number : numbers) {
      decisions.add(nodes.get(number - 1).join(instance).propose(Value.of("v" + number % 2)));
    }
    Set<String> decided = new HashSet<>();
    for (CompletableFuture<Value> decision : decisions) {
      decided.add(decision.get(200, SECONDS).asText());
    }
    assertThat(decided).hasSize(1).isSubsetOf("v0", "v1");
  }

  @Test
  void theCommandsRunTheRing() {
    remora("plan deploy", ring.toString(), "--listen", "rdma:" + Pair.address() + ":7500");
    assertThat(remora("node --number 1-5 --propose red --linger 0 --plan", ring.toString()))
        .contains("process at rdma:", "node 1 decided: red", "node 5 decided: red");
    assertThat(
            remora(
                "agree --algorithm hybrid-ben-or --transport rdma --timeout 200 --crash-memory 2@0"
                    + " --crash-process 2@0 --json --address "
                    + Pair.address()
                    + " --graph",
                ring.toString()))
        .contains("\"backend\":\"verbs\"", "\"connectionsOfMemory\":3");
  }

  private static String remora(String line, String... more) {
    List<String> words = new ArrayList<>(List.of(line.split(" ")));
    words.addAll(List.of(more));
    StringWriter said = new StringWriter();
    PrintWriter out = new PrintWriter(said);
    assertThat(Main.run(out, out, words.toArray(String[]::new))).as("%s", said).isZero();
    return said.toString();
  }
}
