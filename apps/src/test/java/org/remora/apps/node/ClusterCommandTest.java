package org.remora.apps.node;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.HttpPort;
import org.remora.apps.Ran;
import org.remora.group.sparse.Deployment;
import org.remora.group.sparse.SparseNode;
import org.remora.log.LogStatus.Health;
import org.remora.memory.Value;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** {@code remora cluster} and the sequence of decisions, on five nodes in this JVM. */
@Slow
class ClusterCommandTest {
  @TempDir private Path folder;
  private Deployment files;
  private final Map<Integer, SparseNode> nodes = new TreeMap<>();

  @BeforeEach
  void deploy() {
    files = new Deployment(folder.resolve("plan.json"));
    assertThat(Ran.remora("plan --nodes 5 --degree 2 --output " + files.plan()).code()).isZero();
    assertThat(Ran.remora("plan deploy " + files.plan() + " --listen unix:" + folder).code())
        .isZero();
  }

  @AfterEach
  void stop() {
    nodes.values().forEach(SparseNode::close);
  }

  private void start(int... numbers) throws IOException {
    for (int number : numbers) {
      nodes.put(number, files.read().node(number, files.directory()).start());
    }
  }

  private Ran cluster(String action) {
    return Ran.remora(
        "cluster --plan "
            + files.plan()
            + " "
            + action
            + (action.contains("--timeout") ? "" : " --timeout 60"));
  }

  private String succeed(String action) {
    Ran ran = cluster(action);
    assertThat(ran.code()).as(ran.toString()).isZero();
    return ran.out().strip();
  }

  private void refused(String action, int code, String why) {
    Ran ran = cluster(action);
    assertThat(ran.err()).contains(why).hasLineCount(1);
    assertThat(ran.code()).isEqualTo(code);
  }

  private Value decision(int node, long index) throws Exception {
    return nodes.get(node).decision(index).get(60, SECONDS).value();
  }

  private void awaitHealth(Health health, int node) {
    await("node " + node + " " + health)
        .until(() -> nodes.get(node).status().get(), now -> now.health() == health);
  }

  private Path ring(String name, int size) throws IOException {
    StringBuilder links = new StringBuilder("node_a,node_b\n");
    for (int node = 1; node <= size; node++) {
      links.append(node).append(',').append(node % size + 1).append('\n');
    }
    return Files.writeString(folder.resolve(name), links);
  }

  @Integration
  @Test
  void oneProposalIsEnoughAndALateNodeLearnsAllInOrder() throws Exception {
    start(1, 2, 4);
    assertThat(succeed("propose red")).isEqualTo("decision 1: red");
    assertThat(nodes.get(4).propose(Value.of("a\nb")).get(60, SECONDS).index()).isEqualTo(2);
    assertThat(succeed("propose red --json --node 2")).isEqualTo("{\"index\":3,\"value\":\"red\"}");
    start(5);
    assertThat(decision(5, 3)).isEqualTo(Value.of("red"));
    assertThat(succeed("decisions --node 5 --after 1").lines())
        .containsExactly("decision 2: a?b", "decision 3: red");
  }

  @Integration
  @Test
  void aProposalWaitsForAMajorityAndSurvivesARestartOfAll() throws Exception {
    start(1, 2);
    refused("propose red --timeout 1", 1, "may still be decided");
    assertThat(cluster("status").out())
        .contains("node 1: CUT_OFF", "a decision needs 3", "no answer: 3,4,5");
    var waiting = nodes.get(1).propose(Value.of("lost"));
    stop();
    assertThat(waiting).isCompletedExceptionally();
    start(1, 2, 3);
    assertThat(decision(3, 1)).as("the memories had the first proposal").isEqualTo(Value.of("red"));
    assertThat(succeed("propose blue")).isEqualTo("decision 2: blue");
  }

  @Integration
  @Test
  void aLostDirectoryIsRefusedUntilItsMachineIsReplaced() throws Exception {
    start(1, 2, 3, 4, 5);
    awaitHealth(Health.UP, 1);
    succeed("propose red");
    nodes.remove(3).close();
    Path own = files.directory().resolve("node-3");
    Files.move(own, folder.resolve("old"));
    assertThatThrownBy(() -> start(3)).hasMessageContaining("plan.started");
    Files.move(folder.resolve("plan.started"), folder.resolve("reinstalled"));
    assertThatThrownBy(() -> start(3))
        .hasMessageMatching("node 3 has run before, as node . knows.*");

    // Node 5 misses the change, and the command is repeated after an interruption.
    nodes.remove(5).close();
    assertThat(succeed("change --replace 3"))
        .contains("decision 2 changes to plan 1", "for N in 3");
    Files.delete(files.current());
    assertThatThrownBy(() -> start(3)).hasMessageContaining("copy the plan's newest .current file");
    assertThat(succeed("change --replace 3")).contains("decision 2 changes to plan 1");
    Files.move(folder.resolve("old"), own);
    assertThatThrownBy(() -> start(3))
        .hasMessageContaining("is not of the machine that is node 3 in plan 1");
    Files.move(own, folder.resolve("old"));
    start(3);
    Files.delete(files.current());
    start(5);
    await("the new plan").until(() -> nodes.get(5).cluster().generation() == 1);
    nodes.remove(1).close();
    nodes.remove(2).close();
    assertThat(succeed("propose blue")).isEqualTo("decision 3: blue");
    assertThat(decision(3, 1)).isEqualTo(Value.of("red"));
    refused("change --replace 4", 2, "the plan was changed meanwhile");
    assertThat(files.read().generation()).isOne();
    // The command computes plan 1 again, which would not replace the machine that has run since.
    Files.delete(files.current());
    refused("change --replace 3", 2, "the plan was changed meanwhile");
  }

  /** Nodes 4 and 5 have never met node 3, so they cannot tell its return from a first start. */
  @Integration
  @Test
  void aNewClusterGoesOnWithOneOfTwoHistories() throws Exception {
    start(1, 2, 3);
    succeed("propose red --node 1");
    stop();
    Files.move(files.directory().resolve("node-3"), folder.resolve("old"));
    Files.move(folder.resolve("plan.started"), folder.resolve("reinstalled"));
    start(3, 4, 5);
    assertThat(succeed("propose blue")).isEqualTo("decision 1: blue");
    stop();

    nodes.put(1, files.read().node(1, files.directory()).onlyProcess().start());
    assertThat(succeed("decisions --node 1")).isEqualTo("decision 1: red");
    Deployment heir = new Deployment(ring("second.csv", 3));
    var _ = heir.write("unix:" + folder);
    succeed("accept-loss " + heir.plan());
    stop();
    files = heir;
    start(1, 2);
    assertThat(succeed("propose green")).isEqualTo("decision 2: green");
    assertThat(decision(2, 1)).isEqualTo(Value.of("red"));
  }

  /** A client tries only some of the nodes within its timeout. */
  @Integration
  @Test
  void statusFindsTheOnlyRunningNodeOfManyThousands() throws Exception {
    files = new Deployment(folder.resolve("large.json"));
    assertThat(Ran.remora("plan --nodes 20000 --degree 4 --output " + files.plan()).code())
        .isZero();
    assertThat(Ran.remora("plan deploy " + files.plan() + " --listen unix:" + folder).code())
        .isZero();
    start(12_345);
    assertThat(cluster("status --timeout 3").out()).contains("node 12345: CUT_OFF");
  }

  @Integration
  @Test
  void theClusterGrowsAndShrinks() throws Exception {
    start(1, 2, 3, 4, 5);
    awaitHealth(Health.UP, 1);
    for (SparseNode node : nodes.values()) {
      var _ = node.join(1).propose(Value.of("numbered"));
    }
    nodes.get(1).join(1).decision().get(60, SECONDS);
    succeed("propose red");
    String listen = " --listen unix:" + folder;
    refused("change " + ring("seven.csv", 7), 2, "node 6 is new, and needs addresses");
    refused("change " + ring("large.csv", 12) + listen, 2, "only 5 of 12 nodes");
    var during = nodes.get(2).propose(Value.of("during"));
    assertThat(succeed("change " + folder + "/seven.csv" + listen))
        .contains("with 7 nodes", "for N in 6,7");
    during.get(60, SECONDS);
    start(6, 7);
    for (int node = 1; node <= 7; node++) {
      awaitHealth(Health.UP, node);
    }
    assertThat(succeed("propose blue --node 7")).isEqualTo("decision 4: blue");
    assertThat(nodes.get(6).join(1).decision().get(60, SECONDS)).isEqualTo(Value.of("numbered"));
    assertThatThrownBy(() -> nodes.get(6).join(2).propose(Value.of("late")).get())
        .hasMessageContaining("numbered instances end");

    succeed("change " + ring("six.csv", 6) + " --node 1");
    await("the stop of node 7").until(() -> nodes.get(7).failure().isPresent());
    assertThat(nodes.get(7).status().get().detail())
        .contains("has removed or replaced this machine");
    assertThat(succeed("propose green")).isEqualTo("decision 6: green");
    assertThat(decision(6, 1)).isEqualTo(Value.of("red"));
  }

  @Integration
  @Test
  void aDamagedFileOfDecisionsIsKeptAndFilledAgain() throws Exception {
    start(1, 2, 3);
    for (String value : List.of("red", "green", "blue")) {
      succeed("propose " + value);
    }
    decision(3, 3);
    nodes.remove(3).close();
    Path file = files.directory().resolve("node-3/decisions");
    byte[] bytes = Files.readAllBytes(file);
    bytes[70] ^= 1;
    Files.write(file, bytes);
    start(3);
    assertThat(decision(3, 2)).isEqualTo(Value.of("green"));
    assertThat(file.resolveSibling("decisions.damaged-at-58")).exists();
    nodes.remove(3).close();
    Files.writeString(file, "remora decisions 2\n", StandardOpenOption.WRITE);
    assertThatThrownBy(() -> start(3)).hasMessageContaining("format of a later release");
  }

  @Integration
  @Test
  void monitorsSeeWhetherANodeCouldDecide() throws Exception {
    start(1);
    InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (HttpPort port = NodePort.start(any, List.of(nodes.get(1)))) {
      assertThat(get(port, "/health").statusCode()).isEqualTo(503);
      await("its own memory")
          .until(() -> nodes.get(1).status().get().detail().contains("these reach 1 memory;"));
      start(2, 3);
      awaitHealth(Health.DEGRADED, 1);
      succeed("propose red --node 1");
      assertThat(get(port, "/health").statusCode()).isEqualTo(200);
      assertThat(get(port, "/status").body()).contains("\"health\":\"DEGRADED\"", "\"learned\":1");
      assertThat(get(port, "/metrics").body()).contains("remora_node_decided{node=\"1\"} 1");
      nodes.get(1).stopProcess();
      assertThat(get(port, "/health").body()).contains("ENDED");
    }
  }

  private static HttpResponse<String> get(HttpPort port, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + port.address().getPort() + path);
    return HttpClient.newHttpClient()
        .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString());
  }

  @Integration
  @Test
  void aLaterPlanIsRefusedWithTheAdviceToNameTheFirst() {
    Path next = folder.resolve("next.json");
    assertThat(Ran.remora("plan grow " + files.plan() + " --add 6 --output " + next).code())
        .isZero();
    Ran ran = Ran.remora("cluster --plan " + next + " status");
    assertThat(ran.err())
        .containsSubsequence("name its first plan", "Only for a new cluster", "plan deploy")
        .hasLineCount(1);
    assertThat(ran.code()).isEqualTo(2);
  }

  /** Adds only a folder for the files, and Unix-domain sockets in place of fixed ports. */
  @Integration
  @Test
  void theCommandsOfTheManualRun(@TempDir Path empty) throws Exception {
    String block = firstBlock("SPARSE-CLUSTER.md") + firstBlock("topology/sparse-changes.md");
    ExecutorService background = Executors.newCachedThreadPool();
    StringBuilder printed = new StringBuilder();
    try {
      for (String line : block.strip().lines().toList()) {
        String command =
            line.replaceAll("^\\./remora | +#.*", "")
                .replaceAll("\\w+[.](json|data)", empty + "/$0")
                .replace(Deployment.LOOPBACK, "unix:" + empty);
        if (command.endsWith(" &")) {
          var _ = background.submit(() -> Ran.remora(command.replace(" &", "")));
        } else {
          Ran ran =
              Ran.remora(command + (command.contains(" deploy ") ? " --listen unix:" + empty : ""));
          assertThat(ran.code()).as("%s: %s", line, ran).isZero();
          printed.append(ran.out());
        }
      }
    } finally {
      background.shutdownNow();
      assertThat(background.awaitTermination(60, SECONDS)).isTrue();
    }
    assertThat(printed.toString())
        .containsSubsequence("decision 1: red", "node 1: ", "decision 4: blue");
  }

  private static String firstBlock(String page) throws IOException {
    return Files.readString(Path.of("../docs", page)).split("```", -1)[1].stripLeading();
  }

  @Test
  void badInputChangesNothing() throws IOException {
    refused("--json", 2, "an action is missing");
    refused("change", 2, "a next plan, or --replace");
    refused("change --replace 9", 2, "the nodes 1 to 5");
    refused("change --replace 2 --listen rdma:card:7400", 2, "keeps its transport");
    Path renamed =
        Files.writeString(folder.resolve("renamed.csv"), "node_a,node_b\n1,2\n2,4\n4,5\n");
    refused("change " + renamed, 2, "node 3 is 3, but 4 in");
    refused("propose " + "x".repeat(1_025), 2, "1,024 bytes at most");
    refused("decisions --after -1", 2, "at least 0");
    refused("decisions --node 2 --timeout 1", 1, "process 2 at unix:");
    refused("status --node 6", 2, "from 1 to 5");
    assertThat(files.current()).doesNotExist();
    Files.writeString(files.current(), "edited by hand, and no plan");
    refused("status", 2, "plan.current: the plan is damaged");
  }

  @Integration
  @Test
  void aNewClusterGoesOnWithTheDecisionsThatAreLeft() throws Exception {
    Deployment heir = new Deployment(ring("second.csv", 3));
    var _ = heir.write("unix:" + folder);
    start(1, 2, 3);
    for (int index = 1; index <= 15; index++) {
      succeed("propose v" + index);
    }
    awaitHealth(Health.DEGRADED, 1);
    refused("accept-loss " + heir.plan(), 2, "can go on");
    refused("accept-loss --node 1 " + heir.plan(), 2, "leave out --node");
    refused("accept-loss " + files.plan(), 2, "another name");
    assertThat(decision(1, 15)).isEqualTo(Value.of("v15"));

    // All stores are lost. One memory is left, with the last decisions.
    stop();
    Files.delete(files.directory().resolve("node-1/decisions"));
    start(1);
    await("the memory's decisions").until(() -> nodes.get(1).status().get().decided() == 14);
    assertThat(succeed("accept-loss " + heir.plan()))
        .contains("1 of 5 nodes", "first 14 decisions", "second.inherited");

    stop();
    files = heir;
    start(1, 2);
    assertThat(succeed("propose f")).isEqualTo("decision 15: f");
    assertThat(succeed("decisions")).contains("decision 1 is lost", "decision 14: v14");
    assertThatThrownBy(() -> heir.inherit(List.of())).hasMessageContaining("has run already");
    stop();
    Files.writeString(heir.inherited(), "x");
    assertThatThrownBy(() -> start(1)).hasMessageContaining("is damaged");
    Files.delete(heir.inherited());
    assertThatThrownBy(() -> start(1)).hasMessageContaining("another graph or key");
  }

  @Integration
  @Test
  void aLossIsNotAcceptedUnderAnOutdatedPlan() throws Exception {
    Deployment heir = new Deployment(ring("second.csv", 3));
    var _ = heir.write("unix:" + folder);
    start(2, 3, 4, 5);
    succeed("change " + ring("seven.csv", 7) + " --listen unix:" + folder);
    start(6, 7);
    await("plan 1").until(() -> nodes.get(2).cluster().generation() == 1);
    nodes.remove(2).close();
    assertThat(succeed("propose red --node 6")).isEqualTo("decision 2: red");
    stop();
    start(6);
    Files.delete(files.current());
    start(1);
    refused("decisions --node 2 --timeout 2", 1, "process 2 at unix:"); // Node 1 backs off too.
    start(2);

    // Node 1 is asked first, and knows only plan 0 until it has heard from node 2.
    Ran ran = cluster("accept-loss " + heir.plan());
    if (ran.code() != 0) {
      assertThat(ran.err()).contains("run this again");
      assertThat(heir.inherited()).doesNotExist();
      await("plan 1").until(() -> nodes.get(1).status().get().plan() == 1);
      ran = cluster("accept-loss " + heir.plan());
    }
    assertThat(ran.out()).contains("of 7 nodes", "first 2 decisions, 0 are lost");
  }

  @Integration
  @Test
  void aChangeThatOnlyTheMemoriesHaveIsDecidedAgain() throws Exception {
    start(1, 2, 3);
    succeed("change --replace 5");
    stop();
    for (int node = 1; node <= 3; node++) { // As if a power cut had come before they learned of it.
      Files.delete(files.directory().resolve("node-" + node + "/decisions"));
      Files.deleteIfExists(files.directory().resolve("node-" + node + "/plan"));
    }
    start(1, 2, 3);
    assertThat(succeed("propose red")).isEqualTo("decision 2: red");
  }

  @Integration
  @Test
  void nodesThatMissedTwoChangesHelpToDecideTheSecondAgain() throws Exception {
    start(1, 2, 3);
    succeed("change " + ring("first.csv", 5));
    await("plan 1").until(() -> nodes.get(3).cluster().generation() == 1);
    Path decisions = files.directory().resolve("node-3/decisions");
    Path plan = decisions.resolveSibling("plan");
    byte[] decided = Files.readAllBytes(decisions);
    byte[] followed = Files.readAllBytes(plan);
    succeed("change " + ring("second.csv", 5));
    stop();
    Files.write(decisions, decided); // As if a power cut had come before it learned of it.
    Files.write(plan, followed);
    start(3, 4, 5);
    assertThat(succeed("propose red")).isEqualTo("decision 3: red");
  }
}
