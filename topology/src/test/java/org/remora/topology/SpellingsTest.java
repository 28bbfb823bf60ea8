package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.topology.build.SmallGraphs;
import org.remora.topology.io.ZoneFile;
import org.remora.topology.network.Connections;
import org.remora.topology.network.Network;
import org.remora.topology.network.Outages;

/** The readers count devices, ports and zones, however a file spells them. */
class SpellingsTest {
  private static final String NEIGHBOURS = "Device,Port,Neighbor,Neighbor Port\n";

  @TempDir private Path folder;

  private Path file(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text);
  }

  private Cabling table(String rows) throws IOException {
    return Cabling.read(file("cables.csv", NEIGHBOURS + rows.replace(';', '\n')));
  }

  private ZoneFile zones(String rows) throws IOException {
    return ZoneFile.read(file("zones.csv", "node,zone\n" + rows.replace(';', '\n')));
  }

  private static List<String> names(Cabling cabling) {
    return cabling.nodes().stream().map(Cabling.Node::name).toList();
  }

  /** A star with the first name as its centre, in one of the formats. */
  private Cabling star(String format, String... names) throws IOException {
    List<String> nodes = new ArrayList<>();
    List<String> edges = new ArrayList<>();
    String[] forms =
        switch (format) {
          case "csv" -> new String[] {"from,to\n%2$s", "", "\"%1$s\",\"%2$s\"\n"};
          case "dot" -> new String[] {"graph {%2$s}", "", "\"%1$s\" -- \"%2$s\";"};
          case "gml" ->
              new String[] {
                "graph [%s%s]", "node [id %2$d label \"%1$s\"]", "edge [source 0 target %3$d]"
              };
          case "json" ->
              new String[] {
                "{\"nodes\":[%s],\"links\":[%s]}",
                "{\"id\":\"%1$s\"}",
                "{\"source\":\"%1$s\",\"target\":\"%2$s\"}"
              };
          default ->
              new String[] {
                "<graphml><graph>%s%s</graph></graphml>",
                "<node id=\"%1$s\"/>",
                "<edge source=\"%1$s\" target=\"%2$s\"/>"
              };
        };
    for (int i = 0; i < names.length; i++) {
      nodes.add(forms[1].formatted(names[i], i));
      if (i > 0) {
        edges.add(forms[2].formatted(names[0], names[i], i));
      }
    }
    String between = format.equals("json") ? "," : "";
    String text = forms[0].formatted(String.join(between, nodes), String.join(between, edges));
    return Cabling.read(file("star." + format, text));
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "dot", "gml", "json", "graphml"})
  void everyFormatCountsDevices(String format) throws IOException {
    Cabling read = star(format, "leaf1", "gpu[01-03]", "(null)", "GPU02.example.org.", "gpu[07]");
    assertThat(names(read)).containsExactly("leaf1", "gpu01", "gpu02", "gpu03", "gpu07");
    assertThat(read.toGraph().graph().edges()).isEqualTo(4);
    assertThat(String.join("\n", read.notes()))
        .contains("gpu[01-03]", "'(null)'", "GPU02.example.org. is gpu02")
        .doesNotContain("warning");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          from,to;1,2;#2,6;# 3,7; #4,5,old     | 1 2
          from,to;n1,n2;#2,n2                  | n1 n2
          '# From\tTo;1\t2;# Src\tDst;#2\t3'   | 1 2
          '# from,to;node_a,node_b;1,2'        | 1 2
          '# from,to;host1,host2'              | host1 host2
          from  to;n1    n2;#n2   n3           | n1 n2
          '#,from,to;1,n1,n2;#2,n2,n3'         | n1 n2
          cable,from,to;#C1,n1,n2;# #C2,n2,n3  | n1 n2
          cable,from,to;up,n1,n2;#12,n2,n3     | n1 n2 n3
          from,to;#1,#2;#2,#3                  | #1 #2 #3
          from,to;n1,n2;"#n3",n2               | n1 n2 #n3
          """)
  void commentsAreNoCables(String text, String nodes) throws IOException {
    assertThat(String.join(" ", names(Cabling.read(file("a.csv", text.replace(';', '\n'))))))
        .isEqualTo(nodes);
  }

  @Test
  void otherTablesSkipComments() throws IOException {
    ZoneFile read = zones("n1,a;#n2,b");
    assertThat(read.labels()).containsExactly("n1");
    assertThat(read.notes()).containsExactly("1 comment line (#) is ignored");
    List<String> cells = new ArrayList<>();
    GraphFiles.readCsv(folder.resolve("zones.csv"), (line, header, row) -> cells.addAll(row));
    assertThat(cells).containsExactly("n1", "a");
    assertThatThrownBy(() -> zones("n1,a;#REF!,b")).hasMessageContaining("error value");
    assertThat(zones("n1,a;n2,a # old").notes()).anyMatch(note -> note.endsWith("comment: line 3"));
  }

  @ParameterizedTest
  @CsvSource({
    "db-[a:c],db-a db-b db-c",
    "d{A..F..3},dA dD",
    "n[08:13:2],n08 n10 n12",
    "n[:1],n0 n1",
    "r[1:2][a:b],r1a r1b r2a r2b",
    "[::1]:70,[::1]:70"
  })
  void rangesHaveLettersAndStrides(String list, String nodes) throws IOException {
    assertThat(String.join(" ", zones(list + ",a").labels())).isEqualTo(nodes);
  }

  @ParameterizedTest
  @ValueSource(strings = {"[f:a]", "[a:9]", "[A:f]", "[1:5:0]", "[1:5:-1]", "[0:99999999999:2]"})
  void badRangesAreRefused(String range) {
    assertThatThrownBy(() -> zones("n" + range + ",a")).hasMessageContaining("line 2: ");
  }

  @ParameterizedTest
  @ValueSource(strings = {"north.", "North !", "ｎｏｒｔｈ", "north。"})
  void aSecondSpellingOfAZoneIsRefused(String zone) {
    assertThatThrownBy(() -> zones("n1,north;n2," + zone)).hasMessageContaining("differ only in");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"n2,row-01", "n2,rów1", "n2,rоw1", "n2,(row1)", "db[a-f],b", "db[aa:af],b"})
  void doubtfulZonesAndRangesGetAWarning(String row) throws IOException {
    assertThat(zones("n1,row1;" + row).notes()).anyMatch(note -> note.startsWith("warning"));
  }

  @Test
  void differentZonesGetNoWarning() throws IOException {
    assertThat(zones("n1,r1-12;n2,r11-2;n3,r10;n4,r100;n5,Rack #1").notes()).isEmpty();
  }

  @Test
  void slurmsFilesCountHosts() throws IOException {
    Path tree = file("tree.conf", "SwitchName=s1 Nodes=c[1-2]\nSwitchName=s2 Nodes=c2.lab,(null)");
    assertThat(Network.of(Cabling.read(tree), null).hosts()).containsExactly("c1", "c2");
    Path blocks = file("blocks.conf", "BlockName=a Nodes=c[1-2]\nBlockName=b Nodes=c2.lab,c3");
    assertThatThrownBy(() -> ZoneFile.read(blocks)).hasMessageContaining("c2 can be in only one");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", ".example.org", ".Example.ORG.", "(FOX1234ABCD)"})
  void aTableOfNeighboursHasOneSpineAndOnePortAHost(String domain) throws IOException {
    StringBuilder rows = new StringBuilder();
    String both = "%1$s,%2$s,%3$s" + domain + ",%4$s;%3$s,%4$s,%1$s" + domain + ",%2$s;";
    for (int h = 0; h < 12; h++) {
      rows.append(both.formatted("server" + h, "eth1", "leaf" + h / 4, "swp" + h % 4));
    }
    for (int n = 0; n < 3; n++) {
      rows.append(both.formatted("leaf" + n, "swp49", "spine1", "swp" + n));
    }
    Network network = Network.of(table(rows.toString()), null);
    assertThat(network.summary()).isEqualTo("12 hosts (by name), 4 switches");
    assertThat(Outages.of(network).fatal()).containsExactly("spine1");
    assertThat(network.portsOfEach()).isOne();
    CompactGraph ring = new CompactGraph(SmallGraphs.ring(12, 4));
    assertThat(Connections.of(network, ring, 4).busiestPort()).isEqualTo(8);
    assertThat(network.notes())
        .contains("cables that are listed twice count once (found 15)")
        .noneMatch(note -> note.startsWith("warning"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          server1,eth1,leaf1,swp1;server1,eth1,leaf1,swp1                | 1 | listed twice
          server1,eth1,leaf1,swp1;leaf1,swp1,server1,0c:42:a1:00:00:01   | 1 | listed twice
          server1,,leaf1,Eth1/1;leaf1,Ethernet1/1,server1,               | 1 | listed twice
          server1,eth1,leaf1,<none>;leaf1,swp1,server1,<none>            | 1 | its reverse
          server1,,leaf1,;leaf1,,server1,                                | 1 | its reverse
          server1,,leaf1,;server1,,leaf1,;leaf1,,server1,;leaf1,,server1,| 2 | parallel cables
          server1,eth1,leaf1,swp1;server1,ETH1,leaf2,swp1                | 1 | server1 ETH1 (leaf1 and leaf2)
          server1,eth1,leaf1,swp1;leaf1,swp2,server1,eth2                | 2 |
          server1,eth[1-3],leaf1,swp[5-7]                                | 3 |
          server1,bond0,leaf1,swp1;server1,bond0,leaf2,swp1              | 1 |
          """)
  void aPortHasOneCable(String rows, int ports, String note) throws IOException {
    Network network = Network.of(table(rows), null);
    assertThat(network.portsOfEach()).isEqualTo(ports);
    if (note == null) {
      assertThat(network.notes()).isEmpty();
    } else {
      assertThat(network.notes()).anyMatch(each -> each.contains(note));
    }
  }

  @Test
  void anAuditWarnsOfTwoNeighboursOnOnePort() throws IOException {
    assertThat(table("n1,eth1,n2,eth1;n1,eth1,n3,eth1").toGraph().notes())
        .anyMatch(note -> note.startsWith("warning: a port has one cable"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"gpu[08-10]", "gpu[08,09-10]", "gpu[08:10]", "gpu{08..10}", "gpu08,gpu09,gpu10"})
  void aListOfHostsTakesItsPortsInOrder(String list) throws IOException {
    Cabling read = table('"' + list + "\",eth0,leaf1,\"swp[1,2-3]\"");
    assertThat(read.cables())
        .extracting(c -> names(read).get(c.a()) + " " + c.portA() + " " + c.portB())
        .containsExactly("gpu08 eth0 swp1", "gpu09 eth0 swp2", "gpu10 eth0 swp3");
    assertThat(Network.of(read, list).hosts()).containsExactly("gpu08", "gpu09", "gpu10");
    assertThat(zones('"' + list + "\",r1").labels()).containsExactly("gpu08", "gpu09", "gpu10");
  }

  @ParameterizedTest
  @CsvSource({
    "'gpu[1-4],,leaf[1-4],', cannot tell which cables join",
    "'gpu[1-4],,leaf1,swp[1-2]', cannot tell which cables join",
    "'gpu[1-4,,leaf1,', is not closed",
    "'gpu[1-999999999999],,leaf1,', the host lists have more than"
  })
  void unclearListsAreRefused(String rows, String message) {
    assertThatThrownBy(() -> table(rows)).hasMessageContaining(message);
  }

  @ParameterizedTest
  @CsvSource({
    "spine1.dc1.org spine1.dc2.org, differ only after a dot",
    "spine1 spine1.dc1.org spine1.dc2.org, differ only after a dot",
    "leaf1.example.org, differ only after a dot",
    "spine1 10.0.0.7, addresses count as devices",
    "gpu01-gpu40, may stand for several devices",
    "none, may mean 'no device'"
  })
  void doubtfulNamesStayApartWithAWarning(String others, String warning) throws IOException {
    String[] all = ("leaf1 " + others).split(" ", -1);
    Cabling read = star("dot", all);
    assertThat(names(read)).containsExactly(all);
    assertThat(read.notes()).anyMatch(note -> note.startsWith("warning") && note.contains(warning));
  }

  @Test
  void numbersAfterADotAreNoDomain() throws IOException {
    assertThat(star("dot", "10.0.0.1", "10.0.0.2", "10.0.0.21").notes()).isEmpty();
    assertThat(star("dot", "hub", "n1", "n1.1", "n1.2").notes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"<none>", "(null)", "N/A", "-", "unknown", "<unset>", ""})
  void aPlaceholderIsNoZone(String value) throws IOException {
    assertThatThrownBy(() -> zones("n1,a;n2,b;n3," + value)).hasMessageContaining("n3 has no zone");
    String graph =
        "graph { host1 [zone=a]; host2 [zone=b]; host3 [zone=\"%s\"]; {host1 host2 host3} -- leaf1 }"
            .formatted(value);
    Path dot = file("zones.dot", graph);
    assertThatThrownBy(() -> GraphFiles.read(dot)).hasMessageContaining("host3 has no zone");
    assertThat(Network.of(Cabling.read(dot), null).notes())
        .anyMatch(note -> note.matches("warning: some hosts have no rack.*: host3"));
  }

  @Test
  void aZonesFileCountsHosts() throws IOException {
    ZoneFile racks = zones("gpu[01-40],r0;gpu41.example.org,r1;<none>,r2;gpu42,NA");
    assertThat(racks.labels()).hasSize(42);
    assertThat(String.join("\n", racks.notes()))
        .contains("without a node are left out: line 4", "warning: NA counts as a zone");
    assertThat(LossReport.zonesSurvived(racks.zonesFor(racks.labels()))).isZero();
    assertThat(racks.zonesFor(List.of("gpu07.example.org", "gpu41")).perNode())
        .containsExactly("r0", "r1");
    assertThatThrownBy(() -> zones("gpu[1-4],a;gpu3,b")).hasMessageContaining("line 3: node gpu3");
    assertThatThrownBy(() -> zones("n1,a;n1.lab,a")).hasMessageContaining("twice, also as n1");
    assertThatThrownBy(() -> zones("gpu[1-4],r[1-4]")).hasMessageContaining("in only one zone");
    assertThatThrownBy(() -> zones("n1.a.org,a;n1.b.org,b").zonesFor(List.of("n1")))
        .hasMessageContaining("cannot tell which node n1 is");
  }

  @Test
  void changesOfAPlanCountHosts() {
    PlanRequest request = PlanRequest.of(6, 2).withLabels(PlanRequest.named("n[1-6].lab"));
    Zones zones = Zones.of(List.of("a", "a", "b", "b", "c", "c"));
    Plan plan = Planner.plan(request.withZones(zones).withSeed(Graphs.seed(1)));
    assertThat(PlanChange.nodesNamed(plan, List.of("n[1,3]", "x")))
        .containsExactly("n1.lab", "n3.lab", "x");
    assertThatThrownBy(() -> grow(plan, "n1", "a")).hasMessageContaining("has a node 'n1.lab'");
    assertThatThrownBy(() -> grow(plan, "n[7-9]", "a")).hasMessageContaining("no name of a node");
    assertThatThrownBy(() -> grow(plan, "n7", "<none>")).hasMessageContaining("no name of a zone");
    assertThatThrownBy(() -> grow(plan, "n7", "A")).hasMessageContaining("spells the zone 'A' as");
  }

  private static Plan grow(Plan plan, String node, String zone) {
    return PlanChange.grow(plan, List.of(node), List.of(zone), Graphs.seed(2), Effort.standard());
  }
}
