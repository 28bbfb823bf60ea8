package org.remora.apps.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.apps.Ran;
import org.remora.group.config.GroupFile;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * {@code remora plan --network} with files as networkx, cabling checkers and spreadsheets write
 * them.
 */
@Slow
class PlanNetworkTest {
  /** Drawn at random, once: the plans replay. */
  private static final String SEED = "5d0f2c51e7a84b3c9b1f6c0e8d2a7f43";

  @TempDir private Path folder;

  private static Ran plan(String file, String... more) {
    return Ran.remora(
        "plan --seed "
            + SEED
            + " --attack-steps 50000 --network src/test/resources/networks/"
            + file,
        more);
  }

  @Search
  @ParameterizedTest
  @CsvSource({
    "fat-tree-4.graphml, 4, '16 hosts (by role), 20 switches', 2, 1.0",
    "fat-tree-8.graphml, 8, '128 hosts (by role), 80 switches', 2, 1.0",
    "leaf-spine.dot, 6, '32 hosts (by name), 10 switches', 1, 0.5",
    "gpu-rails.csv, 8, '16 hosts (by name), 12 switches', 1, 4.0"
  })
  void networksArePlanned(
      String file, String degree, String summary, int losses, double oversubscription) {
    Ran ran = plan(file, "--degree", degree, "--json");
    assertThat(ran.code()).as(ran.err()).isZero();
    assertThat(ran.out())
        .contains("\"network\":{\"summary\":\"" + summary + "\",\"devices\":{")
        .containsPattern("\"count\":[0-9]+,\"lossesSurvived\":" + losses + ",\"exact\":true")
        .contains("\"oversubscription\":" + oversubscription)
        .contains("\"innerEdges\":0,");
  }

  @Test
  void connectionsAndTheGroupAreWritten() throws IOException {
    Path links = folder.resolve("links.csv");
    Path group = folder.resolve("group.yaml");
    Ran ran =
        plan(
            "leaf-spine.dot",
            "--degree",
            "4",
            "--queue-pair-budget",
            "16",
            "--connections",
            links.toString(),
            "--group",
            group.toString());
    assertThat(ran.code()).as(ran.err()).isZero();
    assertThat(ran.out())
        .contains("devices    survives the loss of any 1 of 42 devices, but not of ")
        .contains(
            "group      server01, server09, server17:"
                + " survives the loss of any 1 of 42 devices, but not of ");
    List<String> rows = Files.readAllLines(links);
    assertThat(rows.get(0)).isEqualTo("host,port,peer,peer_port,via");
    assertThat(rows).filteredOn(row -> row.startsWith("server01,")).hasSizeBetween(1, 4);
    assertThat(rows.subList(1, rows.size()))
        .allMatch(row -> row.matches("server\\d\\d,eth[12],server\\d\\d,eth[12],(leaf0\\d)?"));
    GroupFile read = GroupFile.read(group);
    assertThat(read.group().memories()).hasSize(3);
    assertThat(read.group().memories().get(2)).hasToString("tcp:server17:7101");
  }

  @Test
  void whatDoesNotFitIsRefused() {
    refused("need --network", Ran.remora("plan --nodes 9 --degree 2 --hosts web*"));
    refused("--network cannot be combined with", plan("leaf-spine.dot", "--nodes", "9"));
    refused("--network needs --degree", plan("leaf-spine.dot"));
    refused(
        "no node's name matches 'x*'", plan("leaf-spine.dot", "--degree", "4", "--hosts", "x*"));
  }

  private static void refused(String message, Ran ran) {
    assertThat(ran.code()).isEqualTo(2);
    assertThat(ran.err()).contains(message).hasLineCount(1);
  }
}
