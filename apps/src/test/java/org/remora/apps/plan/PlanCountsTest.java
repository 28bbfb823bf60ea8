package org.remora.apps.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.group.sparse.SparseCluster;
import org.remora.tests.support.Search;
import org.remora.topology.GraphFiles;

/** A plan states the connections and the limits of a running cluster. */
class PlanCountsTest {
  private static final String QUICK = " --seed 1 --attack-steps 1000 --exact-nodes 0";

  @TempDir private Path folder;

  private String file(String name) {
    return folder.resolve(name).toString();
  }

  @Search
  @Test
  void theBudgetCountsBothEndsAndTheOwnMemory() {
    assertThat(Ran.remora("plan --nodes 12 --queue-pair-budget 23" + QUICK).out())
        .contains("the most links at one node: 4", "queue pairs at the busiest node: 20 of 23")
        .contains("TCP connections for messages at each node: 22")
        .doesNotContain("warning");
    assertThat(Ran.remora("plan --nodes 400 --degree 8 --queue-pair-budget 32").err())
        .contains("degree 8 needs 36 queue pairs", "at most 7");
    assertThat(Ran.remora("plan --nodes 12 --queue-pair-budget 4").err())
        .contains("degree 2 needs 12 queue pairs");
    String json = "plan --nodes 12 --degree 4 --json" + QUICK;
    assertThat(Ran.remora(json).out())
        .contains("\"needed\":20", "\"messageConnections\":22", "\"deployable\":true");
    assertThat(Ran.remora(json + " --queue-pairs-per-link 1").out()).contains("\"needed\":20");
    assertThat(Ran.remora(json + " --queue-pairs-per-link 8").out()).contains("\"needed\":32");
  }

  @Test
  void theReportSaysWhatTheZonesCost() throws IOException {
    Files.writeString(folder.resolve("zones.csv"), "node,zone\na[a:f],a\nb[1:2],b\n");
    String command = "plan --degree 4 --seed 1 --attack-steps 100";
    assertThat(Ran.remora(command + " --zones", file("zones.csv")).out())
        .contains("the zones do not lower the certificate: a plan without them is certified for 7");
    assertThat(Ran.remora(command + " --json --zones", file("zones.csv")).out())
        .contains("\"withoutZones\":{\"certified\":7,\"refuted\":8}");
    assertThat(Ran.remora(command + " --nodes 8").out()).doesNotContain("the zones");
  }

  @Test
  void theBudgetOfAPortCountsTheOwnMemory() throws IOException {
    Files.writeString(
        folder.resolve("rails.csv"),
        "Device,Port,Neighbor\ngpu[1-9],ib0,leaf1\ngpu[1-9],ib1,leaf2\n");
    String command = "plan --json --queue-pair-budget 16" + QUICK;
    Ran fits = Ran.remora(command + " --degree 4 --network", file("rails.csv"));
    assertThat(fits.code()).as(fits.err()).isZero();
    assertThat(fits.out())
        .containsPattern(
            "\"linksAtOnePort\":(2,\"queuePairsAtOnePort\":12|3,\"queuePairsAtOnePort\":16)");
    assertThat(Ran.remora(command + " --network", file("rails.csv")).out())
        .contains("\"degree\":6");
    assertThat(Ran.remora(command + " --degree 8 --network", file("rails.csv")).code())
        .isEqualTo(2);
  }

  @Test
  void aPlanOfAnEarlierReleaseVerifiesAndGrowsWithTheTrueCount() throws IOException {
    Ran.remora("plan --nodes 12 --degree 4" + QUICK + " --output", file("plan.json"));
    Path plan = folder.resolve("plan.json");
    String over = Files.readString(plan).replace("\"budget\" : 0", "\"budget\" : 4");
    Files.writeString(plan, over);
    assertThat(Ran.remora("plan verify", plan.toString()).code()).isOne();
    String earlier = "\"queuePairs\":{\"perLink\":1,\"budget\":4,\"needed\":4}";
    Files.writeString(plan, over.replaceFirst("\"queuePairs\" : \\{[^}]*}", earlier));
    Ran.remora(
        "plan grow --add n[1,3-4],x" + QUICK + " --output", file("next.json"), plan.toString());
    assertThat(GraphFiles.read(folder.resolve("next.json")).labels())
        .endsWith("n1", "n3", "n4", "x");
    for (String name : new String[] {"plan.json", "next.json"}) {
      Ran verified = Ran.remora("plan verify", file(name));
      assertThat(verified.code()).as(verified.out()).isZero();
      assertThat(verified.out()).contains("needs 20 queue pairs, more than the budget of 4");
    }
    assertThat(Ran.remora("plan shrink --remove n[1,3]" + QUICK, file("next.json")).out())
        .startsWith("14 nodes");
  }

  @Search
  @Test
  void aPlanSaysIfItIsTooLargeToRun() {
    int nodes = SparseCluster.NODES_MAX + 1;
    Ran ran = Ran.remora("plan --degree 2 --nodes " + nodes + QUICK + " --output", file("p.json"));
    assertThat(ran.code()).isZero();
    assertThat(ran.out()).contains("warning: this plan cannot be deployed: it has 100,001 nodes");
    assertThat(Ran.remora("plan verify --json", file("p.json")).out())
        .contains("\"deployable\":false,\"deployableNodesMax\":100000");
  }
}
