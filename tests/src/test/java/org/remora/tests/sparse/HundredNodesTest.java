package org.remora.tests.sparse;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.plan.GraphOption;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseCluster;
import org.remora.group.sparse.SparseNode;
import org.remora.memory.Value;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;
import org.remora.topology.GraphFiles;
import org.remora.topology.Plan;

/**
 * A planned cluster of 100 nodes over Unix-domain sockets. The victims run as {@code remora node}
 * in other JVMs, which are killed once the survivors have reached all of them.
 */
@Integration
@Timeout(600)
@Slow
class HundredNodesTest {
  private static final int NODES = 100;
  private static final int DEGREE = 8;
  private static final int NODES_OF_JVM = 40;

  @TempDir private Path folder;

  private final Plan plan = GraphOption.planned(NODES, DEGREE);
  private final List<Jvm> victims = new ArrayList<>();
  private final List<SparseNode> nodes = new ArrayList<>();
  private Deployment deployment;
  private SparseCluster cluster;

  @BeforeEach
  void deploy() throws IOException {
    deployment = new Deployment(folder.resolve("plan.json"));
    GraphFiles.write(plan, deployment.plan());
    cluster = deployment.write("unix:" + folder);
  }

  @AfterEach
  void stop() {
    victims.forEach(Jvm::close);
    nodes.forEach(SparseNode::stopProcess);
    nodes.forEach(SparseNode::close);
  }

  @Test
  void decidesAfterTheCertifiedNumberOfProcessesIsKilled() throws Exception {
    int certified = plan.tolerance().certified();
    assertThat(certified).isGreaterThan(NODES / 2);
    for (int number = 1; number <= NODES; number++) {
      SparseNode.Settings settings = cluster.node(number, deployment.directory());
      nodes.add((number <= certified ? settings.onlyMemory() : settings).start());
    }
    decidesAfterKilling(certified, "--only", "process");
  }

  @Test
  void decidesAfterJustUnderHalfOfTheMachinesAreKilled() throws Exception {
    int lost = (NODES - 1) / 2;
    for (int number = lost + 1; number <= NODES; number++) {
      nodes.add(cluster.node(number, deployment.directory()).start());
    }
    decidesAfterKilling(lost);
  }

  /** Nodes 1 to {@code count} are the victims. */
  private void decidesAfterKilling(int count, String... options) throws Exception {
    for (int first = 1; first <= count; first += NODES_OF_JVM) {
      String range = first + "-" + Math.min(count, first + NODES_OF_JVM - 1);
      List<Object> words =
          new ArrayList<>(
              List.of(
                  "org.remora.apps.Main", "node", "--plan", deployment.plan(), "--number", range));
      words.addAll(List.of(options));
      // The buffers of 40 nodes with 200 connections each exceed the heap of other tests.
      victims.add(Jvm.start("-Xmx1g", words.toArray()));
    }
    for (Jvm victim : victims) {
      assertThat(victim.await("node ")).contains(" listens: ");
    }
    List<SparseNode> survivors = nodes.stream().filter(node -> node.number() > count).toList();
    for (SparseNode node : survivors) {
      SparseNode.Reach all = new SparseNode.Reach(cluster.graph().size(node.number()), NODES);
      await("all in reach of node " + node.number())
          .within(Duration.ofMinutes(10))
          .until(() -> node.reach().get(), all::equals);
    }
    for (Jvm victim : victims) {
      victim.kill();
    }

    List<CompletableFuture<Value>> decisions = new ArrayList<>();
    for (SparseNode node : survivors) {
      decisions.add(node.join(1).propose(Value.of("v" + node.number() % 3)));
    }
    Set<String> decided = new HashSet<>();
    for (CompletableFuture<Value> decision : decisions) {
      decided.add(decision.get(300, SECONDS).asText());
    }
    assertThat(decided).hasSize(1).isSubsetOf("v0", "v1", "v2");
  }
}
