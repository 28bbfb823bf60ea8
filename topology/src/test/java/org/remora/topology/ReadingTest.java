package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.topology.core.EdgeList;
import org.remora.topology.io.ZoneFile;

/** Graph files as people, spreadsheets and other tools write them. */
class ReadingTest {
  private static final String PARALLEL =
      "cables between the same two nodes count as one link (duplicate cables: 1)";

  @TempDir private Path folder;

  private Path file(String name, String text) throws IOException {
    return file(name, text.getBytes(StandardCharsets.UTF_8));
  }

  private Path file(String name, byte[] bytes) throws IOException {
    return Files.write(folder.resolve(name), bytes);
  }

  private String links(String name, String text) throws IOException {
    return links(file(name, text));
  }

  /** All links by name, "a-b c-d", in the order of the nodes. */
  private static String links(Path file) {
    GraphFiles.GraphFile read = GraphFiles.read(file);
    EdgeList edges = read.graph().edgeList();
    List<String> links = new ArrayList<>();
    for (int i = 0; i < edges.size(); i++) {
      links.add(read.labels().get(edges.from(i)) + "-" + read.labels().get(edges.to(i)));
    }
    return String.join(" ", links);
  }

  private List<String> notes(String name, String text) throws IOException {
    return GraphFiles.read(file(name, text)).notes();
  }

  private String refusal(String name, String text) throws IOException {
    return refusal(file(name, text));
  }

  private static String refusal(Path file) {
    BadGraphException thrown =
        catchThrowableOfType(BadGraphException.class, () -> GraphFiles.read(file));
    assertThat(thrown).as("%s is refused", file).isNotNull();
    String name = file.getFileName() + ": ";
    assertThat(thrown).hasMessageStartingWith(name);
    return String.valueOf(thrown.getMessage()).substring(name.length());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "node_a,node_b",
        "NODE_A,Node_B",
        "Node A,Node B",
        "nodeA,nodeB",
        "from,to",
        "Source,Target",
        "src,dst",
        "source_host,target_host",
        "A-end device,Z-end device",
        "Host 1,Host 2",
        "a,b",
        "Device,Neighbor"
      })
  void tablesAreKnownByTheirHeader(String header) throws IOException {
    assertThat(links("a.csv", header + "\nleaf1,spine1\nleaf2,spine1\n"))
        .isEqualTo("leaf1-spine1 spine1-leaf2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\uFEFF"})
  void aTableMayHaveAByteOrderMark(String mark) throws IOException {
    String text = mark + "Source;Target\r\nMünchen;Größe\r\nMünchen;b\r\n";
    assertThat(links(file("a.csv", text.getBytes(StandardCharsets.UTF_8))))
        .isEqualTo("München-Größe München-b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16", "UTF-16LE", "windows-1252", "IBM850"})
  void anotherEncodingIsRefused(String charset) throws IOException {
    byte[] other = "node_a,node_b\nMünchen,b\n".getBytes(Charset.forName(charset));
    assertThat(refusal(file("a.csv", other)))
        .isEqualTo("the file is not text in UTF-8; save it as UTF-8");
  }

  @Test
  void workbooksAndArchivesAreRefusedWithWhatToDo() throws IOException {
    assertThat(refusal(file("a.csv", new byte[] {'P', 'K', 3, 4, 0, 0})))
        .isEqualTo(
            "the file is a workbook or an archive: save the table as CSV, or unpack the archive");
    assertThat(refusal(file("a.dot", new byte[] {0x1F, (byte) 0x8B, 8, 0})))
        .isEqualTo("the file is compressed: unpack it first");
  }

  @Test
  void whatStandsAroundATableIsLeftOut() throws IOException {
    String table =
        """
        Cables of hall 3;;;
        ;;;
        Remarks;Node B;Node A;Rack A
        ;b;a;r 1
        "see
        below";c;a;r 1
        ;;;
        Total:;2;;
        """;
    assertThat(refusal("a.csv", table))
        .isEqualTo("node b has no zone, but others do: give a zone to every node or to none");
    table = table.replace("Rack A", "Length").replace("Total:;2;;", ";;Total:;2");
    assertThat(links("a.csv", table)).isEqualTo("a-b a-c");
    assertThat(notes("a.csv", table))
        .containsExactly(
            "line 8 looks like a spreadsheet's total row, and is ignored",
            "1 line above the header is ignored",
            "columns not used: remarks, length");
  }

  @Test
  void aTotalThatMayBeACableIsRefused() throws IOException {
    assertThat(refusal("a.csv", "node_a,node_b\n1,2\n2,6\ntotal,6\n"))
        .startsWith(
            "line 4: cannot tell whether 'total,6' is a spreadsheet's total row or a cable");
    assertThat(links("a.csv", "node_a,node_b\ntotal,b\nb,6\ntotal,6\n"))
        .isEqualTo("total-b total-6 b-6");
  }

  @ParameterizedTest
  @ValueSource(strings = {"a,b", "host1,host2", "node 1,node 2"})
  void aTableWithoutAHeaderIsRefused(String first) throws IOException {
    String next = first.equals("a,b") ? "b,c" : first.replace('1', '3').replace('2', '4');
    assertThat(refusal("a.csv", first + "\n" + next + "\n"))
        .startsWith("line 1: cannot tell whether '")
        .contains("is a column header or a node");
  }

  @Test
  void aLaterRowIsNoHeaderUnderAnotherSeparator() throws IOException {
    assertThat(links("a.csv", "Source;Target;Weight\nx;y;1\n1;2;a,b\n")).isEqualTo("x-y 1-2");
    assertThat(refusal("a.csv", "web;db\nweb;x\na;b\nx;db1\n"))
        .isEqualTo(
            "line 3: cannot tell whether 'a' is a column header or a node:"
                + " add the header node_a,node_b as the first row");
  }

  @Test
  void whatATableMayMeanOtherwiseIsSaid() throws IOException {
    assertThat(notes("a.csv", "From,To\nx,y\nFrom,To\ny,z\n"))
        .containsExactly("the header is repeated once");
    assertThat(refusal("a.csv", ",host1,host2,host3\nhost1,0,1,0\nhost2,1,0,0\nhost3,0,1,0\n"))
        .isEqualTo(
            "line 2: the table is an adjacency matrix, which is not supported:"
                + " write a row per cable");
    assertThat(links("a.csv", ",source,target\n0,x,y\n1,y,z\n")).isEqualTo("x-y y-z");
    assertThat(refusal("a.csv", "From,To\nleaf1,spine1\nleaf2,spine2\nleaf3,spine1/spine2\n"))
        .startsWith("'spine1/spine2' looks like a list of several nodes");
    String ports = "From,To\nleaf1:swp1,spine1:swp1\nleaf1:swp2,spine2:swp1\n";
    assertThat(links("a.csv", ports)).isEqualTo("leaf1-spine1 leaf1-spine2");
    assertThat(notes("a.csv", ports))
        .containsExactly("names like leaf1:swp1 are split at the colon into device and port");
    assertThat(Cabling.read(folder.resolve("a.csv")).cables().get(1).portA()).isEqualTo("swp2");
    assertThat(links("a.csv", "From,To\nh:7001,h:7002\n")).isEqualTo("h:7001-h:7002");
    assertThat(links("a.csv", "From,To\nr1:n1,r1:n2\n")).isEqualTo("r1:n1-r1:n2");
    assertThat(links("a.csv", "node_a,node_b\nh:eth1,h:eth2\n")).isEqualTo("h:eth1-h:eth2");
    assertThat(links("a.dot", "graph { a -- b; b -- c [style=invis] }")).isEqualTo("a-b");
    assertThat(notes("a.dot", "graph { a -- b; b -- c [style=invis] }"))
        .containsExactly("ignored 1 edge with style=invis");
  }

  @Test
  void aCableFromANodeToItselfIsNoLink() throws IOException {
    assertThat(links("a.dot", "graph { a -- b; b -- b }")).isEqualTo("a-b");
    assertThat(notes("a.dot", "graph { a -- b; b -- b }"))
        .containsExactly("ignored 1 cable that connects a node to itself");
    assertThat(refusal("a.dot", "graph { b -- b }"))
        .isEqualTo("line 1: node b is linked to itself");
    assertThat(refusal("a.csv", "node_a,node_b\na,b\nb,b\n"))
        .isEqualTo("line 3: node b is linked to itself");
  }

  @Test
  void zonesComeFromTablesToo() throws IOException {
    ZoneFile read =
        ZoneFile.read(
            file("z.csv", "Rack;Links;Host;Remark\nr 1;3.0;a;x\nr\u00a01;4;b;\nTotal;7;;\n"));
    assertThat(read.labels()).containsExactly("a", "b");
    assertThat(read.zonesFor(List.of("b", "a"))).isEqualTo(Zones.of(List.of("r 1", "r 1")));
    assertThat(read.budgets(9)).containsExactly(3, 4);
    assertThat(read.largestBudget()).isEqualTo(4);
    assertThat(read.notes())
        .containsExactly(
            "line 4 is a row of totals, and is not counted as a node",
            "columns not used: remark",
            "cleaned up irregular spaces or invisible characters in 1 name");
    assertThat(ZoneFile.read(file("z.csv", "node,zone\na,\nb,\n")).notes())
        .containsExactly("the column for zones is empty");
    assertThat(zoneRefusal("node,zone\na,1\nb,\n"))
        .endsWith("node b has no zone, but others do: give a zone to every node or to none");
    assertThat(zoneRefusal("node,zone\na,Rack 1\nb,rack 1\n")).contains("line 3: zone 'rack 1'");
    assertThat(zoneRefusal("node,degree\na,some\n"))
        .endsWith("line 2: a degree must be a whole number, not 'some'");
    assertThat(catchThrowableOfType(BadGraphException.class, () -> read.zonesFor(List.of("A"))))
        .hasMessage("node A is missing from the zones file; did you mean a?");
  }

  private String zoneRefusal(String text) throws IOException {
    Path file = file("z.csv", text);
    return String.valueOf(
        catchThrowableOfType(BadGraphException.class, () -> ZoneFile.read(file)).getMessage());
  }

  @Test
  void anyTableIsReadRowByRow() throws IOException {
    List<String> rows = new ArrayList<>();
    GraphFiles.readCsv(
        file("t.csv", "k;v\n\n1;x\n2;\"y;z\"\n"),
        (line, header, row) -> rows.add(line + " " + header + " " + row));
    assertThat(rows).containsExactly("3 [k, v] [1, x]", "4 [k, v] [2, y;z]");
  }

  @Test
  void namesThatLookAlikeAreNotTwoNodesInSilence() throws IOException {
    assertThat(refusal("a.csv", "node_a,node_b\nWeb-2,a\nweb-2,b\n"))
        .startsWith("line 3: node 'web-2' and node 'Web-2' of line 2 differ only in letter case");
    String racks = "node_a,node_b,rack_a,rack_b\na,b,rack A,rack B\na,c,rack\u00a0A,rack B\n";
    GraphFiles.GraphFile read = GraphFiles.read(file("a.csv", racks));
    assertThat(read.zones()).isEqualTo(Zones.of(List.of("rack A", "rack B", "rack B")));
    assertThat(read.notes()).singleElement().asString().startsWith("cleaned up irregular spaces");
    assertThat(refusal("a.csv", racks.replace("\u00a0A", " a"))).contains("zone 'rack a'");
    assertThat(notes("a.dot", "graph { A -- a }"))
        .containsExactly(
            "names that differ only in letter case or dashes are treated as different names"
                + " (found 1, such as A and a)");
    assertThat(refusal("a.dot", "graph { \"r A\" -- b; \"r\u00a0A\" -- c }"))
        .contains("differ only in spaces or invisible characters");
  }

  @Test
  void whatSpreadsheetsPutInPlaceOfNamesIsRefused() throws IOException {
    assertThat(refusal("a.csv", "node_a,node_b\na,#N/A\n"))
        .isEqualTo("line 2: #N/A is an error value from a spreadsheet, not a name");
    assertThat(refusal("a.csv", "node_a,node_b\n1.2E+12,b\n")).startsWith("line 2: 1.2E+12");
    assertThat(refusal("a.csv", "node_a,node_b,remark\na,b,\"\nc,d,\"\n"))
        .startsWith("line 2: a closing quote seems to be missing");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          s1 -- {l1 l2}; s2 -- {l1 l2}                   | s1-l1 s1-l2 l1-s2 l2-s2
          a -- b -- c                                    | a-b b-c
          a, b -- c                                      | a-c b-c
          a:p1:n -- b:s                                  | a-b
          subgraph X {a b} c -- subgraph X {}            | a-c b-c
          {a -- b} -- c                                  | a-b a-c b-c
          "a"+"b" -- <c <d>> // no -- link               | ab-c <d>
          -1 -- 2.5; rankdir=LR; edge [x=y] 3 -- .5 [a=b, c="d";e=f] | -1-2.5 3-.5
          "a\\"b" -- "c\\d"                              | a"b-c\\d
          """)
  void dotIsReadAsGraphvizReadsIt(String statements, String links) throws IOException {
    assertThat(links("a.dot", "strict graph \"x\" {\n" + statements + "\n}")).isEqualTo(links);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          graph { 10.0.0.1 -- 10.0.0.2 }  | line 1: the name 10.0.0.1 must be in double quotes
          graph { leaf-1 -- b }           | line 1: the name leaf-1 must be in double quotes
          graph { a.example -- b }        | line 1: the name a.example must be in double quotes
          graph { a -> b }                | line 1: a graph must use -- for edges, not ->
          digraph { a -- b }              | line 1: a digraph must use -> for edges, not --
          graph { a -- b = c }            | line 1: expected a name, not =
          graph { a -- b                  | line 1: expected a name, not the end of the file
          graph { a -- b } graph { }      | line 1: the file has more than one graph
          graph { a -- "b }               | line 1: a quote is not closed
          a -- b                          | line 1: expected graph or digraph, not a
          """)
  void dotThatGraphvizReadsOtherwiseIsRefused(String text, String message) throws IOException {
    assertThat(refusal("a.dot", text)).startsWith(message);
  }

  @Test
  void parallelCablesAreOneLinkAndKeepTheirPorts() throws IOException {
    Path file =
        file(
            "a.dot",
            """
            graph dc {
              node [role=leaf]
              "leaf1":"swp49" -- "leaf2":"swp49" [speed="100G"]
              "leaf1":"swp50" -- "leaf2":"swp50" [speed="400 Gbit/s"]
            }
            """);
    assertThat(links(file)).isEqualTo("leaf1-leaf2");
    assertThat(GraphFiles.read(file).notes()).containsExactly(PARALLEL);
    Cabling cabling = Cabling.read(file);
    assertThat(cabling.cables()).hasSize(2);
    assertThat(cabling.cables().get(1).portA()).isEqualTo("swp50");
    assertThat(cabling.cables().get(1).gigabits()).hasValue(400);
    assertThat(cabling.nodes().get(0).role()).isEqualTo("leaf");
  }

  @Test
  void aTableOfCablesKeepsPortsRolesAndBundles() throws IOException {
    Cabling cabling =
        Cabling.read(
            file(
                "a.csv",
                """
                From,From Port,From Role,From Rack,To,To Port,To Role,To Rack,Cables,Speed
                h1,eth0,host,r1,s1,swp1,switch,r1,1,25G
                s1,swp9,switch,r1,s2,swp9,switch,r2,4.0,100GbE
                """));
    assertThat(cabling.nodes()).extracting(Cabling.Node::name).containsExactly("h1", "s1", "s2");
    assertThat(cabling.nodes())
        .extracting(Cabling.Node::role)
        .containsExactly("host", "switch", "switch");
    assertThat(cabling.nodes()).extracting(Cabling.Node::zone).containsExactly("r1", "r1", "r2");
    Cabling.Cable trunk = cabling.cables().get(1);
    assertThat(trunk.count()).isEqualTo(4);
    assertThat(trunk.portB()).isEqualTo("swp9");
    assertThat(trunk.gigabits()).hasValue(100);
    assertThat(cabling.toGraph().notes())
        .anyMatch(note -> note.endsWith("count as one link (duplicate cables: 3)"));
  }

  /** Written by networkx 3.6, {@code dot -Tdot}, and in the way of yEd. */
  @ParameterizedTest
  @CsvSource({
    "networkx.graphml, 5, 6",
    "networkx.gml, 5, 6",
    "networkx.json, 5, 6",
    "graphviz.dot, 6, 5",
    "yed.graphml, 3, 2"
  })
  void filesOfOtherToolsAreRead(String name, int nodes, int links) throws Exception {
    Path file = Path.of(ReadingTest.class.getResource("files/" + name).toURI());
    CompactGraph graph = GraphFiles.read(file).graph();
    assertThat(graph.nodes()).isEqualTo(nodes);
    assertThat(graph.edges()).isEqualTo(links);
  }

  @Search
  @ParameterizedTest
  @ValueSource(
      strings = {
        "networkx.graphml",
        "networkx.gml",
        "networkx.json",
        "graphviz.dot",
        "yed.graphml"
      })
  void damagedFilesAreReadOrRefusedButNeverCrash(String name) throws Exception {
    long seed = Seeds.SEED;
    Random random = new Random(seed);
    Path good = Path.of(ReadingTest.class.getResource("files/" + name).toURI());
    String signs = "[]{}<>\"\\;,:=-+/*#&\n 019";
    int refused = 0;
    for (int i = 0; i < 200; i++) {
      StringBuilder text = new StringBuilder(Files.readString(good));
      for (int changes = random.nextInt(4); changes >= 0; changes--) {
        int at = random.nextInt(text.length() - 50);
        text.delete(at, at + random.nextInt(20));
        text.insert(at, signs.charAt(random.nextInt(signs.length())));
      }
      text.setLength(random.nextInt(4) == 0 ? random.nextInt(text.length()) : text.length());
      try {
        assertThat(GraphFiles.read(file(name, text.toString())).graph().nodes()).isPositive();
      } catch (BadGraphException e) {
        assertThat(e).as("seed %d", seed).hasMessageStartingWith(name + ": ");
        refused++;
      } catch (RuntimeException | StackOverflowError e) {
        throw new AssertionError("seed " + seed + ":\n" + text, e);
      }
    }
    assertThat(refused).isPositive();
  }

  private static String graphml(String body) {
    return "<graphml xmlns=\"http://graphml.graphdrawing.org/xmlns\">" + body + "</graphml>";
  }

  @Test
  void graphmlOfOtherToolsIsRead() throws IOException {
    String keys =
        "<key id='d0' for='node' yfiles.type='nodegraphics' xmlns:y='y'/>"
            + "<key id='d1' for='node' attr.name='zone'><default>r1</default></key>"
            + "<key id='d2' for='edge' attr.name='source'/>";
    String graph =
        "<graph edgedefault='undirected'><node id='g'><graph><node id='a'/>"
            + "<node id='b'><data key='d1'>r2</data></node></graph></node><node id='c'/>"
            + "<edge source='a' target='b'><data key='d2'>c</data></edge>"
            + "<edge source='b' target='c' targetport='p'/></graph>";
    Path file = file("a.graphml", graphml(keys + graph));
    assertThat(links(file)).isEqualTo("a-b b-c");
    GraphFiles.GraphFile read = GraphFiles.read(file);
    assertThat(read.zones()).isEqualTo(Zones.of(List.of("r1", "r2", "r1")));
    assertThat(read.notes())
        .containsExactly("group nodes, which only contain other nodes, are ignored (found 1)");
    assertThat(Cabling.read(file).cables().get(1).portB()).isEqualTo("p");
  }

  @Test
  void yedDrawingsNameTheirNodesByLabel() throws IOException {
    String node =
        "<node id='n%d'><data key='d0'><y:ShapeNode xmlns:y='y'><y:NodeLabel>%s<y:L/>"
            + "</y:NodeLabel></y:ShapeNode></data></node>";
    String edge = "<edge source='n0' target='n1'/></graph>";
    String one = "<graph>" + node.formatted(0, "web 1") + node.formatted(1, "web 2") + edge;
    assertThat(links("a.graphml", graphml(one))).isEqualTo("web 1-web 2");
    String same = "<graph>" + node.formatted(0, "web") + node.formatted(1, "web") + edge;
    assertThat(links("a.graphml", graphml(same))).isEqualTo("n0-n1");
    assertThat(notes("a.graphml", graphml(same)))
        .containsExactly(
            "nodes are named by their ids, because some labels are missing or repeated");
  }

  @Test
  void graphmlThatIsNoPlainGraphIsRefused() throws IOException {
    String nodes = "<graph><node id='a'/><node id='b'/><node id='g'><graph/></node>";
    assertThat(refusal("a.graphml", graphml(nodes + "<hyperedge/></graph>")))
        .startsWith("line 1: a hyperedge joins several nodes");
    assertThat(refusal("a.graphml", graphml(nodes + "<edge source='a' target='g'/></graph>")))
        .isEqualTo("line 1: an edge must not end at g, which is a group of nodes");
    assertThat(refusal("a.graphml", graphml("<graph/><graph/>")))
        .startsWith("line 1: the file has more than one graph");
    assertThat(refusal("a.graphml", graphml(""))).isEqualTo("the file has no <graph>");
  }

  @Test
  void gmlIsRead() throws IOException {
    String gml =
        """
        Creator "me"
        graph [
          node [ id 0 label "a&#38;b" ]
          node [ id 7 label "c" ]
          edge [ source 7 target 0 ]
        ]
        """;
    assertThat(links("a.gml", gml)).isEqualTo("a&b-c");
    assertThat(refusal("a.gml", gml.replace("target 0", "target 1")))
        .isEqualTo("line 5: unknown node 1");
    assertThat(refusal("a.gml", "graph [ node [ id 0 ]"))
        .isEqualTo("line 1: the file ends before its last ']'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"nodes":[{"id":"a"},{"id":"b"}],"links":[{"source":"a","target":"b"}]} | a-b
          {"nodes":[{"id":1},{"id":2}],"edges":[{"source":2,"target":1}]}         | 1-2
          {"nodes":[{"name":"a"},{"name":"b"}],"links":[{"source":0,"target":1}]} | a-b
          """)
  void nodeLinkJsonIsRead(String text, String links) throws IOException {
    assertThat(links("a.json", text)).isEqualTo(links);
  }

  @Test
  void namesWithBackslashesSurviveDot() throws IOException {
    List<String> labels = List.of("a\\b", "c\\", "d\\\"e", "f\\\\", "g\"");
    CompactGraph ring =
        CompactGraph.ofEdges(5, new int[] {0, 1, 2, 3, 4}, new int[] {1, 2, 3, 4, 0});
    Plan plan =
        Planner.audit(labels, ring, null, QueuePairs.ANY, Graphs.seed(1), Effort.standard());
    Path file = folder.resolve("a.dot");
    GraphFiles.write(plan, file);
    assertThat(Files.readString(file)).contains("\"a\\b\"", "<c\\>", "<d\\\"e>", "\"f\\\\\"");
    assertThat(GraphFiles.read(file).labels()).isEqualTo(labels);
    assertThat(GraphFiles.read(file).graph()).isEqualTo(ring);
  }

  @Test
  void gmlKeepsAMalformedEntityAsText() throws IOException {
    String nodes = "node [ id 0 label \"a&#ab;\" ] node [ id 1 label \"b&#x6a;&#0000107;\" ]";
    assertThat(links("a.gml", "graph [ " + nodes + " edge [ source 0 target 1 ] ]"))
        .isEqualTo("a&#ab;-bjk");
  }
}
