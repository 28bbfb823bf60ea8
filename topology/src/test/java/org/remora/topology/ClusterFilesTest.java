package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.topology.io.ZoneFile;
import org.remora.topology.network.Network;
import org.remora.topology.network.Outages;

/** The files that describe real clusters: inventories, NetBox, Slurm and ibnetdiscover. */
class ClusterFilesTest {
  private static final String FABRIC =
      """
      #
      # Topology file: generated on Mon Mar  2 09:00:00 2026
      #
      ibwarn: [71] _do_madrpc: recv failed: Connection timed out

      vendid=0x2c9
      switchguid=0xa1(a1)
      Switch\t41 "S-00a1"\t\t# "MF0;alpha:MQM8700/U1" enhanced port 0 lid 1 lmc 0
      [1]\t"H-00b1"[1](b1) \t\t# "ash mlx5_0" lid 4 4xHDR
      [2]\t"H-00b3"[1](b3) \t\t# "elm HCA-1" lid 6 2xHDR
      [3]\t"H-00b4"[1](b4) \t\t# "MT4123 ConnectX6   Mellanox Technologies" lid 7 4xHDR
      [4]\t"H-00b6"[1](b6) \t\t# "image mlx5_0" lid 9 4xHDR
      [40][ext 9]\t"S-00a2"[40]\t\t# "Quantum Mellanox Technologies" lid 2 4xEDR
      [41]\t"H-00b5"[1](b5) \t\t# "Mellanox Technologies Aggregation Node" lid 8 4xHDR

      Switch\t41 "S-00a2"\t\t# "Quantum Mellanox Technologies" base port 0 lid 2 lmc 0
      [1]\t"H-00b2"[1](b2) \t\t# "ash mlx5_1" lid 5 4xHDR
      [2]\t"H-00b7"[1](b7) \t\t# "image mlx5_0" lid 10 4xHDR
      [40]\t"S-00a1"[40][ext 9]\t\t# "MF0;alpha:MQM8700/U1" lid 1 4xEDR

      Switch\t41 "S-00a3"\t\t# "Quantum Mellanox Technologies" base port 0 lid 3 lmc 0

      caguid=0xb1
      Ca\t1 "H-00b1"\t\t# "ash mlx5_0"
      [1](b1) \t"S-00a1"[1]\t\t# lid 4 lmc 0 "MF0;alpha:MQM8700/U1" lid 1 4xHDR
      Ca\t1 "H-00b2"\t\t# "ash mlx5_1"
      Ca\t1 "H-00b3"\t\t# "elm HCA-1"
      Ca\t1 "H-00b4"\t\t# "MT4123 ConnectX6   Mellanox Technologies"
      Ca\t1 "H-00b5"\t\t# "Mellanox Technologies Aggregation Node"
      Ca\t1 "H-00b6"\t\t# "image mlx5_0"
      Ca\t1 "H-00b7"\t\t# "image mlx5_0"
      """;

  private static final String TREE =
      """
      # two rows
      SwitchName=top Switches=row[1-2] LinkSpeed=100
      switchname=row1 NODES=gpu[08-10,12],login  # the old row
      SwitchName = row2 \\
         Nodes="r[1-2]n[9-10]-ib,login"
      """;

  private static final String YAML =
      """
      ---
      - topology: racks
        block:
          block_sizes: [2, 4]
          blocks:
            - block: a
              nodes: n[1-2]
            - {block: b, nodes: n3}
      - topology: old
        tree:
          switches: []
      - cluster_default: True
        topology: rows
        tree:
          switches:
            - switch: top
              children: row[1-2]
              nodes: null
            - switch: row1
              nodes: gpu[08-10,12],login # the old row
            - switch: row2
              nodes: "r[1-2]n[9-10]-ib,login"
      """;

  @TempDir private Path folder;

  private Path file(String name, String text) throws IOException {
    return Files.writeString(folder.resolve(name), text);
  }

  private Cabling read(String name, String text) throws IOException {
    return Cabling.read(file(name, text));
  }

  private static List<String> cables(Cabling cabling) {
    return cabling.cables().stream()
        .map(c ->
            cabling.nodes().get(c.a()).name()
                + "/"
                + c.portA()
                + " "
                + cabling.nodes().get(c.b()).name()
                + "/"
                + c.portB())
        .toList();
  }

  /** Four servers on one switch, each with a second row; ? stands for the server's name. */
  private Network withSecondRow(String row) throws IOException {
    StringBuilder text = new StringBuilder("Device A,Port A,Device B,Port B,Type,Status,Role B\n");
    for (int i = 1; i <= 4; i++) {
      text.append("server" + i + ",eth0,leaf1,swp" + i + ",cat6,Connected,\n");
      text.append(row.replaceFirst("\\?", "server" + i).replace("#", "" + i)).append('\n');
    }
    return Network.of(read("a.csv", text.toString()), "server*");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ?,eth1,-,-,-,-,-                     | no device': '-'
          ?,eth1,—,,,,                         | no device': '—'
          ?,eth1,N/A,,,,                       | no device': 'N/A'
          ?,eth1,n.a.,,,,                      | no device': 'n.a.'
          ?,eth1,(None),,,,                    | no device': '(None)'
          ?,eth1,Not Connected,,,,             | no device': 'Not Connected'
          ?,eth1,??,,,,                        | no device': '??'
          TBD,,?,eth1,,,                       | no device': 'TBD'
          ?,1,strip,1,dcim.powerport,,         | 4 power
          ?,1,strip,1,Power,,                  | 4 power
          ?,PSU1,strip,1,,,                    | 4 power
          ?,1,strip,Outlet 3,,,                | 4 power
          ?,1,r1-pdu-a,1,,,                    | only such cables: r1-pdu-a
          ?,1,box,1,,,UPS                      | 4 power
          ?,1,box,1,dcim.consoleserverport,,   | 4 console
          ?,ttyS0,box,1,,,                     | 4 console
          ?,iDRAC,leaf2,1,,,                   | 4 management
          ?,eth1,leaf2,1,OOB,,                 | 4 management
          ?,eth1,leaf2,1,,Planned,             | 4 with status 'planned'
          ?,eth1,leaf2,1,,decommissioning,     | 4 with status 'decommissioning'
          ?,eth1,leaf2,1,,Not connected,       | 4 with status 'not connected'
          """)
  void rowsThatAreNoNetworkGiveNoSecondPath(String row, String note) throws IOException {
    Network network = withSecondRow(row);
    assertThat(Outages.of(network).fatal()).containsExactly("leaf1");
    assertThat(String.join("; ", network.notes())).contains(note);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ?,eth1,void,,,,                 | a device that is cabled to most hosts
          ?,eth1,mgmt-sw1,#,,,            | suggests no switch of the data network
          ?,eth1,pp1,#,,,Patch Panel      | patch panels count as switches
          ?,eth1,pp1,Front Port #,,,      | patch panels count as switches
          ?,eth1,leaf2,#,,prévu,          | an unknown status count as working: 'prévu'
          """)
  void doubtfulSecondPathsAreSaid(String row, String note) throws IOException {
    assertThat(withSecondRow(row).notes()).singleElement().asString().contains(note);
  }

  @Test
  void aRealSecondSwitchCountsWithoutANote() throws IOException {
    Network network = withSecondRow("?,enp1s0,leaf2,Ethernet1/#,dac-passive,up,");
    assertThat(Outages.of(network).survived()).isOne();
    assertThat(network.notes()).isEmpty();
    assertThat(read("a.csv", "From,To,To Device Type\nnone1,power9,Power S1022\nna,nc,\n").cables())
        .hasSize(2);
  }

  @Test
  void aNodeThatIsLinkedToEverythingIsSaid() throws IOException {
    assertThat(GraphFiles.read(file("a.dot", "graph { void -- {a b c d e}; a -- b }")).notes())
        .singleElement()
        .asString()
        .startsWith("warning: a node that is linked to most others")
        .endsWith(": void");
  }

  @Test
  void eitherEndAloneNamesANode() throws IOException {
    GraphFiles.GraphFile read =
        GraphFiles.read(file("a.csv", "Id,From,To\n1,,w\n2,x,\n3,y,z\n4,,\n```"));
    assertThat(read.labels()).containsExactly("w", "x", "y", "z");
    assertThat(read.graph().edges()).isOne();
    assertThat(read.notes())
        .contains("rows without a device at the first end are no cables: line 2, 5");
  }

  @Test
  void exportsOfNetBoxAreRead() throws IOException {
    Cabling all =
        read(
            "a.csv",
            """
            ID,Label,Termination A,Termination B,Status,Type,Device A,Device B,Rack A,Rack B,Site A,Site B
            1,,eth0,swp1,Connected,CAT6,h1,s1,r1,r1,x,x
            2,,swp2,"eth0,eth1",Connected,,s1,"h2,h3",r1,r2,x,x
            3,,PSU0,Outlet 1,Connected,,h1,strip,r1,r1,x,x
            4,,eth1,swp1,Planned,CAT6,h1,s2,r1,r2,x,x
            5,,Termination Z,swp9,Connected,,,s1,,r1,x,x
            """);
    assertThat(cables(all))
        .containsExactly("h1/eth0 s1/swp1", "s1/swp2 h2/null", "s1/swp2 h3/null");
    assertThat(all.nodes()).extracting(Cabling.Node::zone).containsExactly("r1", "r1", "r2", "r2");
    assertThat(
            cables(
                read("a.csv", "Side A,Termination A,Side B,Termination B,Status\nh1,e0,s1,p1,\n")))
        .containsExactly("h1/e0 s1/p1");
    assertThatThrownBy(
            () -> read("a.csv", "ID,Termination A,Termination B,Status\n1,e0,p1,Connected\n"))
        .hasMessageContaining("add the columns Device A and Device B");
    assertThatThrownBy(() -> read("a.csv", "From,To,Status\nx,y,planned\n"))
        .hasMessageContaining("no cable remains")
        .hasMessageContaining("1 with status 'planned'");
  }

  @Test
  void theSameNameAtAnotherSiteIsAnotherDevice() throws IOException {
    Cabling read = read("a.csv", "Device A,Device B,Site A,Site B\nh1,s,x,x\nh2,s,y,y\nh3,s,y,y\n");
    assertThat(read.nodes())
        .extracting(Cabling.Node::name)
        .containsExactly("h1", "s", "h2", "s (y)", "h3");
    assertThat(read.notes())
        .containsExactly("the same name at another site is another device: s (y)");
  }

  @Test
  void slurmsTreeIsANetwork() throws IOException {
    Network network = Network.of(read("topology.conf", TREE), null);
    assertThat(network.hosts())
        .containsExactly(
            "gpu08",
            "gpu09",
            "gpu10",
            "gpu12",
            "login",
            "r1n9-ib",
            "r1n10-ib",
            "r2n9-ib",
            "r2n10-ib");
    assertThat(network.summary()).isEqualTo("9 hosts (by role), 3 switches");
    assertThat(Outages.of(network).survived()).isOne();
    assertThat(GraphFiles.read(folder.resolve("topology.conf")).notes())
        .anyMatch(note -> note.contains("use --network"));
    assertThat(
            Network.of(read("t", "SwitchName=a Nodes=n[1-2]\nSwitchName=b Nodes=n[3-4]"), null)
                .notes())
        .anyMatch(note -> note.contains("the switches do not connect a majority"));
  }

  @Test
  void slurmsYamlGivesTheSameNetworkAndZones() throws IOException {
    Cabling read = read("topology.yaml", YAML);
    assertThat(cables(read)).isEqualTo(cables(read("topology.conf", TREE)));
    assertThat(read.notes()).contains("of 3 topologies, only rows is used");
    ZoneFile zones = ZoneFile.read(folder.resolve("topology.yaml"));
    assertThat(zones.zonesFor(zones.labels()).perNode()).containsExactly("a", "a", "b");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          True     | false  | choose one of the topologies old, rows
          tree     | ring   | the file has no tree topology
          children | childs | line 17: unknown key childs
          children | nodes  | line 18: nodes is given twice
          null     | [a]    | line 18: expected a single value
          row[1-2] | row3   | line 16: switch row3 has no line
          """)
  void mistakesInSlurmsYamlAreRefused(String right, String wrong, String message) {
    assertThatThrownBy(() -> read("t.yaml", YAML.replace(right, wrong)))
        .hasMessageStartingWith("t.yaml: " + message);
  }

  @Test
  void theAlignedColumnsOfKubectlAreRead() throws IOException {
    String nodes =
        """
        $ kubectl get nodes -o wide -L pool,topology.kubernetes.io/zone
        NAME   STATUS                     OS-IMAGE           POOL   ZONE
        n1     Ready,SchedulingDisabled   Ubuntu 24.04 LTS   gpu    west-a
        n2     Ready                      Talos (v1.9)              west-b
        """;
    ZoneFile zones = ZoneFile.read(file("nodes", nodes));
    assertThat(zones.zonesFor(List.of("n1", "n2")).perNode()).containsExactly("west-a", "west-b");
    for (String none : List.of("", "<none>")) {
      assertThatThrownBy(() -> ZoneFile.read(file("nodes", nodes.replace("west-a", none))))
          .hasMessageContaining("node n1 has no zone");
    }
    assertThatThrownBy(() -> ZoneFile.read(file("nodes", nodes.replace(" west-b", "west-b"))))
        .hasMessageContaining("line 4: 'west-b' is not aligned");
    assertThat(read("a.csv", "From   To\na      b\n").cables()).hasSize(1);
    assertThatThrownBy(() -> read("a.csv", "From   To\na b\n"))
        .hasMessageContaining("line 2: 'a b' is not aligned");
  }

  @ParameterizedTest
  @ValueSource(strings = {"MT4119 ConnectX5", "ConnectX-6 Dx", "(Mellanox HCA)", "HCA 1"})
  void aHostsNameMayPrecedeTheProduct(String product) throws IOException {
    Cabling named = read("f", FABRIC.replaceAll("ash mlx5_.", "ash " + product));
    assertThat(Network.of(named, null).hosts()).containsExactly("ash", "elm");
    assertThat(named.cables()).hasSize(4);
    Cabling unnamed = read("f", FABRIC.replaceAll("ash mlx5_.", "NVIDIA " + product));
    assertThat(unnamed.nodes()).extracting(Cabling.Node::name).doesNotContain("NVIDIA");
  }

  @Test
  void slurmsBlocksAreZones() throws IOException {
    ZoneFile zones =
        ZoneFile.read(
            file("t.conf", "BlockName=a Nodes=n[1-2]\nBlockName=b Nodes=n3\nBlockSizes=2,4"));
    assertThat(zones.zonesFor(zones.labels()).perNode()).containsExactly("a", "a", "b");
    assertThatThrownBy(() -> ZoneFile.read(file("t.conf", TREE))).hasMessageContaining("--network");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          SwitchName=t Nodes=n[0-999999999999999999]     | line 2: the host lists have more than
          SwitchName=t Nodes=a[1-9999]b[1-9999]c[1-9999] | line 2: the host lists have more than
          SwitchName=t Nodes=n[5-3]                      | line 2: the range 5-3 ends before
          SwitchName=t Nodes=n[1-                        | line 2: a '[' is not closed
          SwitchName=t Nodes=n1]                         | line 2: a ']' has no '['
          SwitchName=t Nodes=n[a-c]                      | line 2: 'a-c' is no number or range
          SwitchName=t Nodes=a, b                        | line 2: expected Parameter=value, not 'b'
          SwitchName=t Node=a                            | line 2: unknown parameter Node
          SwitchName=t Switches=u                        | line 2: switch u has no line
          SwitchName=t Nodes=s                           | line 2: s is the name of both
          SwitchName=s Nodes=b                           | line 2: s is defined in line 1 already
          Nodes=b                                        | line 2: the line has no SwitchName
          Include more.conf                              | line 2: Include is not followed
          BlockName=b Nodes=c                            | the file lists blocks
          """)
  void wrongLinesOfSlurmAreRefused(String line, String message) {
    assertThatThrownBy(() -> read("t.conf", "SwitchName=s Nodes=a\n" + line))
        .isInstanceOf(BadGraphException.class)
        .hasMessageStartingWith("t.conf: " + message);
  }

  @Test
  void adaptersOfIbnetdiscoverBecomeTheirHosts() throws IOException {
    Cabling fabric = read("fabric.txt", FABRIC);
    assertThat(cables(fabric))
        .containsExactly(
            "alpha/1 ash/mlx5_0:1",
            "alpha/2 elm/HCA-1:1",
            "alpha/40 Quantum Mellanox Technologies S-00a2/40",
            "Quantum Mellanox Technologies S-00a2/1 ash/mlx5_1:1");
    assertThat(fabric.cables())
        .extracting(cable -> cable.gigabits().orElseThrow())
        .containsExactly(200.0, 100.0, 100.0, 200.0);
    assertThat(read("pasted", FABRIC.replace(' ', '\u00a0')).cables()).isEqualTo(fabric.cables());
    assertThat(Network.of(fabric, null).hosts()).containsExactly("ash", "elm");
    assertThat(String.join("; ", fabric.notes()))
        .contains(
            "left out 3 of 6 adapters",
            "'image mlx5_0'",
            "aggregation nodes of switches (found 1)",
            "topology: 4");
    assertThatThrownBy(() -> read("f", FABRIC.substring(0, FABRIC.indexOf("caguid"))))
        .hasMessageContaining("line 9: the cable leads to H-00b1, which the file does not list");
    assertThatThrownBy(() -> read("f", FABRIC.replaceAll("ash|elm", "localhost")))
        .hasMessageContaining("no adapter has the name of its host");
  }

  @Test
  void theListOfPortsIsReadAndAModularSwitchFailsAsOne() throws IOException {
    Cabling fabric =
        read(
            "ports",
            """
            CA     4  1 0x00b1 4x EDR - SW     1  7 0x00a1 ( 'ash HCA-1' - 'MF0;big:CS7500/L01/U1' )
            SW     1  7 0x00a1 4x EDR - CA     4  1 0x00b1 ( 'MF0;big:CS7500/L01/U1' - 'ash HCA-1' )
            CA     5  2 0x00b2 4x EDR - SW     2  7 0x00a2 ( 'ash HCA-1' - 'MF0;big:CS7500/L02/U1' )
            SW     1  8 0x00a1 4x ???                      'MF0;big:CS7500/L01/U1'
            """);
    assertThat(cables(fabric))
        .containsExactly("ash/HCA-1:1 big 0x00a1/7", "ash/HCA-1:2 big 0x00a2/7");
    assertThat(Outages.of(Network.of(fabric, null)).fatal()).containsExactly("rack big");
  }

  @Search
  @ParameterizedTest
  @ValueSource(strings = {FABRIC, TREE, YAML})
  void damagedFilesAreReadOrRefusedButNeverCrash(String good) throws IOException {
    Random random = new Random(Seeds.SEED);
    String signs = "[]\"\\,=-#\n 019";
    int refused = 0;
    for (int i = 0; i < 200; i++) {
      StringBuilder text = new StringBuilder(good);
      int at = random.nextInt(text.length());
      text.delete(at, at + random.nextInt(6))
          .insert(at, signs.charAt(random.nextInt(signs.length())));
      try {
        assertThat(read("f", text.toString()).nodes()).isNotEmpty();
      } catch (BadGraphException e) {
        assertThat(e).hasMessageStartingWith("f: ");
        refused++;
      }
    }
    assertThat(refused).isPositive();
  }
}
