package org.remora.apps.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.tests.support.Search;

class PlanCommandTest {
  @TempDir private Path folder;
  private String out = "";
  private String err = "";

  private int remora(String... args) {
    Ran ran = Ran.of(args);
    out = ran.out();
    err = ran.err();
    return ran.code();
  }

  private String file(String name) {
    return folder.resolve(name).toString();
  }

  @Test
  void aPlanIsMadeVerifiedGrownAndCompared() throws IOException {
    assertThat(
            remora("plan", "--nodes", "70", "--degree", "6", "--json", "--output", file("a.json")))
        .isZero();
    assertThat(out)
        .contains("\"nodes\":70", "\"degree\":6", "\"edges\":", "\"lambda\":", "\"seconds\":")
        .contains("\"tolerance\":{\"certified\":", "\"impossible\":", "\"exact\":null")
        .hasLineCount(1);
    assertThat(remora("plan", "verify", file("a.json"))).isZero();
    assertThat(out).contains("claims confirmed").doesNotContain("REFUTED");
    assertThat(remora("plan", "grow", file("a.json"), "--add", "x,y", "--output", file("b.json")))
        .isZero();
    assertThat(remora("plan", "verify", file("b.json"), "--json")).isZero();
    assertThat(out).contains("\"confirmed\":true");
    assertThat(remora("plan", "diff", file("a.json"), file("b.json"))).isZero();
    assertThat(out).contains("+ node x", "+ node y", "\n- ", "\n+ ");
    assertThat(remora("plan", "shrink", file("b.json"), "--remove", "x", "--output", file("c.csv")))
        .isZero();
    assertThat(Files.readString(folder.resolve("c.csv"))).startsWith("node_a,node_b\n");
    assertThat(remora("plan", "--graph", file("c.csv"), "--failures", "40")).isZero();
    assertThat(remora("plan", "--graph", file("c.csv"), "--failures", "69")).isOne();
  }

  @Test
  void lostMachinesAreReportedSavedAndVerified() throws IOException {
    String ring = "plan --nodes 5 --degree 2";
    assertThat(Ran.remora(ring, "--output", file("a.json")).out())
        .contains(
            "survives   any 4 crashes of processes whose memories live, exactly",
            "survives   the loss of any 2 whole machines, with process and memory, exactly",
            "1 machine lost: any 2 more processes may crash",
            "2 machines lost: no further crash");
    assertThat(Ran.remora(ring + " --json --lost-machines 1").out())
        .contains(
            "\"losses\":{\"machines\":2,\"zones\":0,\"rows\":[{\"zones\":0,\"machines\":1,"
                + "\"moreCrashes\":2,\"certifiedBy\":\"exact\",\"failureLog2\":null}]}");
    assertThat(remora("plan", "verify", file("a.json"), "--lost-machines", "0")).isZero();
    assertThat(out)
        .contains("confirmed  beside 1 lost machine, 2 more processes may crash")
        .contains("0 machines lost: any 4 more processes may crash");
    String plan = Files.readString(folder.resolve("a.json"));
    Files.writeString(
        folder.resolve("b.json"), plan.replace("\"moreCrashes\" : 2", "\"moreCrashes\" : 3"));
    assertThat(remora("plan", "verify", file("b.json"))).isOne();
    assertThat(out).contains("REFUTED    beside 1 lost machine, 3 more processes may crash");
  }

  /** A refusal after the planning would follow the report on stdout. */
  @Test
  void optionsThatCannotBeServedAreRefusedBeforePlanning() {
    String plan = "plan --nodes 100000 --degree 16 ";
    refused("so the limit is 49999", (plan + "--lost-machines 5,50000").split(" ", -1));
    refused("must not be negative", (plan + "--lost-machines -1").split(" ", -1));
    refused("the nodes have no zones", (plan + "--lost-zones 1").split(" ", -1));
    refused("--picture writes SVG only", (plan + "--picture a.PNG").split(" ", -1));
    String chart = "plan chart --nodes 100000 --chart " + file("c.svg");
    refused("is not below 100000", (chart + " --degrees 4,100000").split(" ", -1));
    refused("need a single plan", (chart + " --output a.json").split(" ", -1));
  }

  @Search
  @Test
  void aPlanThatClaimsTooMuchIsRefused() throws IOException {
    assertThat(remora("plan", "--nodes", "30", "--degree", "4", "--output", file("a.json")))
        .isZero();
    String plan = Files.readString(folder.resolve("a.json"));
    Files.writeString(
        folder.resolve("b.json"), plan.replaceFirst("\"universal\" : \\d+", "\"universal\" : 29"));
    assertThat(remora("plan", "verify", file("b.json"))).isOne();
    assertThat(out).contains("REFUTED");
  }

  @Test
  void zonesAndBudgetsComeFromAFile() throws IOException {
    StringBuilder zones = new StringBuilder("node,zone,degree\n");
    for (int v = 0; v < 40; v++) {
      zones.append("n").append(v).append(",r").append(v % 8).append(v < 20 ? ",4\n" : ",6\n");
    }
    Files.writeString(folder.resolve("zones.csv"), zones);
    assertThat(
            remora(
                "plan",
                "--zones",
                file("zones.csv"),
                "--output",
                file("a.dot"),
                "--picture",
                file("a.svg")))
        .isZero();
    assertThat(out)
        .contains("but the crash of all processes in ")
        .contains("links with both ends in one zone: 0", "the most links at one node: 6")
        .contains("survives   the loss of any 3 of 8 zones, with all their machines, exactly");
    assertThat(Files.readString(folder.resolve("a.svg"))).startsWith("<svg");
    assertThat(remora("plan", "--graph", file("a.dot"))).isZero();
    assertThat(out).contains("links with both ends in one zone: 0");
  }

  @Test
  void whatReadingAFileLeavesOutIsNotedOnOneLine() throws IOException {
    Files.writeString(folder.resolve("cables.csv"), "Source;Target;Remark\na;b;x\nb;a;\nb;c;\n");
    Files.writeString(folder.resolve("racks.csv"), "Rack;Host\nr1;a\nr2;b\nr3;c\nTotal;3\n");
    String[] notes = {
      "cables.csv: columns not used: remark",
      "cables.csv: cables between the same two nodes count as one link (duplicate cables: 1)"
    };
    assertThat(
            remora("plan", "--graph", file("cables.csv"), "--zones", file("racks.csv"), "--json"))
        .isZero();
    assertThat(err)
        .hasLineCount(2)
        .contains(
            "note: "
                + notes[0]
                + "; cables between the same two nodes count as one link (duplicate cables: 1)",
            "racks.csv: ");
    assertThat(out).contains("\"edges\":2,", "\"notes\":[\"" + notes[0] + "\",\"" + notes[1]);
    assertThat(remora("plan", "diff", file("cables.csv"), file("cables.csv"), "--json")).isZero();
    assertThat(out).contains("\"notes\":[\"" + notes[0]);
    assertThat(
            remora(
                "agree", "--algorithm", "hybrid-ben-or", "--graph", file("cables.csv"), "--json"))
        .isZero();
    assertThat(err).hasLineCount(1).startsWith("note: " + notes[0]);
    assertThat(out).contains("\"notes\":[\"" + notes[0]);
  }

  @Test
  void anAuditSaysWhoIsStuckAndWhatToAdd() throws IOException {
    Files.writeString(folder.resolve("a.csv"), "node_a,node_b\na,b\nb,c\nc,d\nd,e\n");
    assertThat(remora("plan", "--graph", file("a.csv"), "--picture", file("a.svg"))).isZero();
    assertThat(out)
        .contains(
            "4 crashes can stop consensus. The surviving nodes and their neighbours (crashed or"
                + " not) must together be a majority, but are then only 2 of 5 nodes"
                + " (survivors: 1)")
        .contains(
            "to raise the proved crash tolerance to 4, link these nodes: a - e (new links: 1); the"
                + " method 'exact' proves that this is enough")
        .contains("note: 2 nodes have fewer than 2 links\n");
    assertThat(Files.readString(folder.resolve("a.svg"))).contains("add these links");
    assertThat(remora("plan", "--graph", file("a.csv"), "--json")).isZero();
    assertThat(out)
        .contains("\"worstCrash\":{\"reached\":2,\"stuck\":[\"")
        .contains("\"reinforcement\":{\"tolerance\":4,\"certifiedBy\":\"exact\",\"fewest\":true")
        .contains("\"links\":[[\"a\",\"e\"]]");
  }

  @Search
  @Test
  void theSmallestDegreeIsFound() {
    assertThat(remora("plan", "--nodes", "24", "--failures", "19", "--json")).isZero();
    assertThat(out).contains("\"degree\":4,");
  }

  @Search
  @Test
  void aChartIsDrawn() throws IOException {
    assertThat(
            remora("plan", "chart", "--nodes", "40", "--degrees", "3,4", "--chart", file("c.svg")))
        .isZero();
    assertThat(Files.readString(folder.resolve("c.svg"))).contains("<svg");
    assertThat(out).contains("degree 3: ", "degree 4: ");
  }

  @Test
  void badInputIsOneLineAndTwo() throws IOException {
    refused("one of --nodes", "plan");
    refused("--degree is needed", "plan", "--nodes", "10");
    refused("10 is not below 10", "plan", "--nodes", "10", "--degree", "10");
    refused("3 to 1000000 nodes", "plan", "--nodes", "1000000000", "--degree", "4");
    refused("3 to 1000000 nodes", "plan", "--nodes", "-5", "--degree", "4");
    refused("no such file", "plan", "--graph", file("none.csv"));
    refused("name must end in", "plan", "--nodes", "9", "--degree", "2", "--output", file("a.txt"));
    // Found before the planning: a graph of that size takes a minute.
    refused(
        "--output: /nowhere/a.json cannot be written: there is no such directory",
        "plan",
        "--nodes",
        "100000",
        "--degree",
        "16",
        "--output",
        "/nowhere/a.json");
    refused(
        "a seed must be",
        "plan",
        "--nodes",
        "9",
        "--degree",
        "2",
        "--seed",
        "more than fifteen, no hex");
    refused(
        "the degree can be at most 2",
        "plan",
        "--nodes",
        "9",
        "--degree",
        "4",
        "--queue-pair-budget",
        "12");
    Files.writeString(folder.resolve("bad.csv"), "node_a,node_b\na,b\nb,b\n");
    refused("bad.csv: line 3: node b is linked to itself", "plan", "--graph", file("bad.csv"));
    refused("contains no claim about crash tolerance", "plan", "verify", csv());
    Files.writeString(folder.resolve("zones.csv"), "node,zone\na,1\na,2\n");
    refused(
        "zones.csv: line 3: node a is listed twice",
        "plan",
        "--zones",
        file("zones.csv"),
        "--degree",
        "2");
    refused("unknown option --wat", "plan", "--wat");
    refused(
        "must not be negative", "plan", "--nodes", "9", "--degree", "2", "--exact-seconds", "-1");
    refused("--failures must not be negative", "plan", "--nodes", "9", "--failures", "-1");
    Files.writeString(folder.resolve("deep.dot"), "graph " + "{".repeat(9_999) + "}".repeat(9_999));
    refused("deep.dot: malformed DOT: nested too deep", "plan", "--graph", file("deep.dot"));
  }

  private String csv() throws IOException {
    Files.writeString(folder.resolve("good.csv"), "node_a,node_b\na,b\nb,c\n");
    return file("good.csv");
  }

  private void refused(String message, String... args) {
    assertThat(remora(args)).isEqualTo(2);
    assertThat(err).contains(message).hasLineCount(1);
    assertThat(out).isEmpty();
  }
}
