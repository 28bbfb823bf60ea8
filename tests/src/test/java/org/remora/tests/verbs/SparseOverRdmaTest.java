package org.remora.tests.verbs;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Main;
import org.remora.group.GroupException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;

/** Rings of nodes over RDMA. {@link PlayedCardTest} runs this too, with more decisions. */
@SoftRoce
@Slow
class SparseOverRdmaTest {
  /** The decisions between two faults or changes. */
  private static final int DECISIONS = Integer.getInteger("remora.sparse.decisions", 3);

  @TempDir private Path folder;

  @Test
  void decidesWithAllThenWithoutMostProcessesAndWithoutThreeMachines() throws Exception {
    try (SparseNodes nodes = new SparseNodes(SparseNodes.ring(folder, 8), 8)) {
      nodes.start(1, 2, 3, 4, 5, 6, 7, 8);
      nodes.awaitConnections();
      decides(nodes, 1, 1, 2, 3, 4, 5, 6, 7, 8);

      nodes.stop(2, 5, 8);
      decides(nodes, 2, 1, 3, 4, 6, 7);

      // The memories of 4 and 7 outlive their processes.
      List.of(4, 7).forEach(number -> nodes.running.get(number).stopProcess());
      decides(nodes, 3, 1, 3, 6);
      nodes.decide(3, 1, 3, 6);

      // The directory of an earlier release's node looks like this.
      Path journal = nodes.files.directory().resolve("node-2/memory.journal");
      Files.move(journal, folder.resolve("journal"));
      assertThatThrownBy(() -> nodes.start(2))
          .isInstanceOf(GroupException.class)
          .hasMessageContaining("the memory of node 2 has run before");
      assertThat(journal).doesNotExist();

      // The majority now needs the restarted memory.
      Files.move(folder.resolve("journal"), journal);
      nodes.start(2);
      nodes.stop(4);
      decides(nodes, 4, 1, 2, 3, 6);
    }
  }

  private static void decides(SparseNodes nodes, int instance, int... numbers) throws Exception {
    List<CompletableFuture<Value>> decisions = new ArrayList<>();
    for (int number : numbers) {
      decisions.add(nodes.running.get(number).join(instance).propose(Value.of("v" + number % 2)));
    }
    Set<String> decided = new HashSet<>();
    for (CompletableFuture<Value> decision : decisions) {
      decided.add(decision.get(200, SECONDS).asText());
    }
    assertThat(decided).hasSize(1).isSubsetOf("v0", "v1");
  }

  @Test
  @Timeout(900)
  void theSequenceGoesOnThroughRestartsAReplacedMachineAndGrowth() throws Exception {
    try (SparseNodes nodes = new SparseNodes(SparseNodes.ring(folder, 5), 5)) {
      nodes.start(1, 2, 3, 4, 5);
      nodes.decide(DECISIONS, 1, 2, 3, 4, 5);
      for (int number = 1; number <= 5; number++) {
        nodes.stop(number);
        nodes.decide(2, number % 5 + 1);
        nodes.start(number);
      }
      nodes.stop(1, 2, 3, 4, 5);
      nodes.start(1, 2, 3, 4, 5);
      nodes.decide(DECISIONS, 5, 3);

      // The old memory answers until its machine is switched off, after the change.
      nodes.awaitConnections();
      nodes.change(nodes.files.next(null, ProcessSet.of(3), null));
      nodes.decide(DECISIONS, 2, 4);
      nodes.stop(3);
      Files.move(nodes.files.directory().resolve("node-3"), folder.resolve("replaced"));
      nodes.start(3);
      nodes.decide(DECISIONS, 3, 1);

      // Only 2 and 4 can vote for the new memory, and the majority needs it.
      nodes.running.get(3).stopProcess();
      nodes.stop(1, 5);
      // With a minority of the processes, the memories have room for at most 15 such values.
      nodes.decide(Math.min(DECISIONS, 8), 2, 4);
      nodes.stop(3);
      nodes.start(1, 3, 5);

      // The hosts of 1 and 5 keep running, and get neighbours with higher numbers than they knew.
      nodes.awaitConnections();
      Path larger = SparseNodes.ring(folder, 7);
      nodes.change(nodes.files.next(larger, ProcessSet.none(), SparseNodes.addresses(7)));
      nodes.start(6, 7);
      nodes.awaitConnections();
      nodes.decide(DECISIONS, 6, 7, 1);
      nodes.assertLearned(1, 2, 3, 4, 5, 6, 7);
    }
  }

  @Test
  void theCommandsRunTheRing() throws IOException {
    Path ring = SparseNodes.ring(folder, 8);
    remora("plan deploy", ring.toString(), "--listen", SparseNodes.addresses(8));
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

  static String remora(String line, String... more) {
    List<String> words = new ArrayList<>(List.of(line.split(" ")));
    words.addAll(List.of(more));
    StringWriter said = new StringWriter();
    PrintWriter out = new PrintWriter(said);
    assertThat(Main.run(out, out, words.toArray(String[]::new))).as("%s", said).isZero();
    return said.toString();
  }
}
