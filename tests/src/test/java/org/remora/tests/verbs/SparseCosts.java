package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.ProcessSet;

/** Counts the queue pairs of a sparse cluster; {@link PlayedCardTest} runs this. */
class SparseCosts {
  private static final int NODES = 10;

  @TempDir private Path folder;

  /** All nodes share the played card, and each has the same number of neighbours. */
  @Test
  void theCardHoldsTheQueuePairsOfThePlan() throws Exception {
    PlayedCard.attach();
    Path first = folder.resolve("first.json");
    int needed = plan(first, 4);
    Path settings = folder.resolve("first.rdma.yaml");
    try (SparseNodes nodes = new SparseNodes(first, NODES)) {
      Files.writeString(settings, "rdma: {profile: fast}");
      assertThatThrownBy(() -> nodes.start(1)).hasMessageContaining("answers from its disks");
      Files.writeString(settings, "rdma: {traffic-class: 106, service-level: 3}");
      nodes.start(IntStream.rangeClosed(1, NODES).toArray());
      nodes.awaitConnections();
      nodes.decide(NODES, 1, 5, 10);
      assertThat(PlayedCard.pairs()).isEqualTo(NODES * needed);
      assertThat(PlayedCard.pairsWith(14, 106)).as("resend after 67 ms").isEqualTo(NODES * needed);
      assertThat(PlayedCard.pairsAtLevel(3)).isEqualTo(NODES * needed / 2);

      Path second = folder.resolve("second.json");
      int fewer = plan(second, 2);
      nodes.change(nodes.files.next(second, ProcessSet.none(), null));
      nodes.awaitConnections();
      await("only the queue pairs of the second plan")
          .until(PlayedCard::pairs, pairs -> pairs == NODES * fewer);
    }
    assertThat(PlayedCard.pairs()).isZero();
  }

  /** Writes a plan, and returns its figure for the queue pairs of a node. */
  private static int plan(Path file, int degree) {
    String report =
        SparseOverRdmaTest.remora(
            "plan --nodes " + NODES + " --degree " + degree + " --json --output", file.toString());
    Matcher figure = Pattern.compile("\"needed\" ?: ?(\\d+)").matcher(report);
    assertThat(figure.find()).as(report).isTrue();
    return Integer.parseInt(figure.group(1));
  }
}
