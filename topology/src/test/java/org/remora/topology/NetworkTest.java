package org.remora.topology;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Search;
import org.remora.topology.build.SmallGraphs;
import org.remora.topology.core.SeedStream;
import org.remora.topology.network.Connections;
import org.remora.topology.network.Network;
import org.remora.topology.network.NetworkPlan;
import org.remora.topology.network.OutageReport;
import org.remora.topology.network.Outages;

class NetworkTest {
  /** A network from cables like {@code a:1-b:2}; nodes in order of appearance. */
  private static Cabling cabling(String cables, Map<String, Map<String, String>> attributes) {
    List<String> names = new ArrayList<>();
    List<Cabling.Cable> all = new ArrayList<>();
    for (String cable : cables.split(" ", -1)) {
      int[] ends = new int[2];
      String[] ports = new String[2];
      String[] sides = cable.split("/", -1);
      for (int i = 0; i < 2; i++) {
        String[] parts = sides[i].split(":", 2);
        if (!names.contains(parts[0])) {
          names.add(parts[0]);
        }
        ends[i] = names.indexOf(parts[0]);
        ports[i] = parts.length == 2 ? parts[1] : null;
      }
      all.add(new Cabling.Cable(ends[0], ends[1], ports[0], ports[1], 1, Map.of()));
    }
    List<Cabling.Node> nodes = new ArrayList<>();
    names.forEach(
        name -> nodes.add(new Cabling.Node(name, attributes.getOrDefault(name, Map.of()))));
    return new Cabling(nodes, all, List.of());
  }

  private static Network network(String cables, @Nullable String hosts) {
    return Network.of(cabling(cables, Map.of()), hosts);
  }

  @ParameterizedTest
  @CsvSource({
    "server1/leaf1 server2/leaf1 leaf1/spine1, server1;server2, by name",
    "web-1/leaf1 db/leaf1 leaf1/spine1, web-1;db, every device is taken to be a host unless"
        + " its name or role marks it as a switch",
    "a/x b/x c/y x/y, a;b;c, every device with only one neighbour is taken to be a host"
  })
  void hostsAreRecognised(String cables, String hosts, String reason) {
    Network network = network(cables, null);
    assertThat(network.hosts()).containsExactly(hosts.split(";"));
    assertThat(network.summary()).contains(reason);
  }

  @Test
  void rolesComeBeforeNamesAndPatternsBeforeRoles() {
    Map<String, Map<String, String>> roles =
        Map.of("leaf1", Map.of("role", "server"), "n2", Map.of("role", "Access Switch"));
    assertThat(Network.of(cabling("leaf1/n2", roles), null).hosts()).containsExactly("leaf1");
    assertThat(Network.of(cabling("leaf1/n2 b.x/n2", roles), "b.?").hosts()).containsExactly("b.x");
  }

  @Test
  void doubtfulNetworksAreRefused() {
    assertThatThrownBy(() -> network("server1/leaf1 box/leaf1", null))
        .hasMessageContaining("cannot tell whether box is a host or a switch");
    assertThatThrownBy(() -> network("server1/server5 server2/server5 server3/server5", null))
        .hasMessageContaining("cannot tell hosts from switches");
    assertThatThrownBy(() -> network("a/b b/c c/a", null)).hasMessageContaining("--hosts 'web*'");
    assertThatThrownBy(() -> network("leaf1/spine1", null)).hasMessageContaining("switches only");
    assertThatThrownBy(() -> network("a/b", "web*")).hasMessageContaining("no node's name matches");
    assertThatThrownBy(() -> network("server1/server2 server1/leaf1", null))
        .hasMessageContaining("host server2 has no cable to a switch");
  }

  @Test
  void whatFailsTogetherIsAZone() {
    Zones zones =
        network("server1/leaf1 server2/leaf1 server3/leaf2 server4/leaf2 leaf1/leaf2", null)
            .zones();
    assertThat(zones).isNotNull();
    assertThat(zones.perNode()).containsExactly("leaf1", "leaf1", "leaf2", "leaf2");
    assertThat(network("server1/leaf1 server2/leaf1", null).zones()).isNull();
    Map<String, Map<String, String>> racks =
        Map.of("server1", Map.of("rack", "r1"), "server3", Map.of("rack", "r1"));
    Zones joined =
        Network.of(cabling("server1/leaf1 server2/leaf1 server3/leaf2 server4/leaf3", racks), null)
            .zones();
    assertThat(joined).isNotNull();
    assertThat(joined.perNode()).containsExactly("r1", "r1", "r1", "leaf3");
  }

  @Test
  void capacityIsThatOfTheNarrowestUplinks() {
    Network.Capacity capacity =
        network(
                "server1/leaf1 server2/leaf1 server3/leaf1 server4/leaf2 leaf1/spine1 leaf2/spine1"
                    + " leaf2/spine2 leaf2/spine2 leaf2/spine2",
                null)
            .capacity();
    assertThat(capacity).isEqualTo(new Network.Capacity("leaf1", 3, "spine1", 0));
  }

  @Test
  void linksOfOneRailStayOnIt() {
    StringBuilder cables = new StringBuilder();
    for (int h = 1; h <= 6; h++) {
      for (int rail = 1; rail <= 3; rail++) {
        cables.append(cables.isEmpty() ? "" : " ");
        cables.append("gpu" + h + ":m" + rail + "/leaf" + rail + ":" + h);
      }
    }
    Network network = network(cables.toString(), null);
    CompactGraph plan = new CompactGraph(SmallGraphs.ring(6, 1));
    Connections connections = Connections.of(network, plan, 1);
    assertThat(connections.busiestPort()).isEqualTo(1);
    assertThat(connections.ends()).hasSize(12);
    for (Connections.End end : connections.ends()) {
      assertThat(end.port()).isEqualTo(end.peerPort());
      assertThat("m" + end.via()).isEqualTo(end.port().replace("m", "mleaf"));
      assertThat(connections.ends())
          .anyMatch(other -> other.host().equals(end.peer()) && other.peer().equals(end.host()));
    }
  }

  /** All devices, all pairs, and the definition: no shortcut of the class under test. */
  @Search
  @Test
  void outagesAgreeWithTryingEveryDevice() {
    SeedStream chance = Graphs.chance(81);
    int[] seen = new int[3];
    for (int i = 0; i < 60; i++) {
      int hosts = 5 + chance.below(8);
      int switches = 2 + chance.below(4);
      Map<String, Map<String, String>> racks = new HashMap<>();
      StringBuilder cables = new StringBuilder("leaf0/leaf1");
      for (int s = 2; s < switches; s++) {
        cables.append(" leaf" + s + "/leaf" + chance.below(s));
        cables.append(" leaf" + s + "/leaf" + (s - 1));
      }
      for (int h = 0; h < hosts; h++) {
        for (int c = chance.below(3); c >= 0; c--) {
          cables.append(" host" + h + "/leaf" + chance.below(switches));
        }
        if (chance.below(4) == 0) {
          racks.put("host" + h, Map.of("rack", "r" + chance.below(2)));
        }
      }
      Cabling cabling = cabling(cables.toString(), racks);
      Network network = Network.of(cabling, null);
      CompactGraph plan = Graphs.random(hosts, chance.below(50), chance);
      OutageReport report = Outages.of(network);
      assertThat(report.survived()).as("network %d of seed 81", i).isEqualTo(tried(cabling, plan));
      assertThat(report.isExact()).isTrue();
      assertThat(report.fatal().size()).isEqualTo((report.survived() + 1) % 3);
      seen[report.survived()]++;
    }
    assertThat(seen).doesNotContain(0);
  }

  private static int tried(Cabling cabling, CompactGraph plan) {
    List<Set<String>> devices = new ArrayList<>();
    Map<String, Set<String>> racks = new HashMap<>();
    for (Cabling.Node node : cabling.nodes()) {
      devices.add(Set.of(node.name()));
      if (node.zone() != null) {
        racks.computeIfAbsent(node.zone(), _ -> new HashSet<>()).add(node.name());
      }
    }
    devices.addAll(racks.values());
    int survived = 2;
    for (int i = 0; i < devices.size(); i++) {
      for (int j = 0; j <= i; j++) {
        Set<String> a = devices.get(i);
        Set<String> b = devices.get(j);
        Set<String> lost = new HashSet<>(a);
        lost.addAll(b);
        if (!decides(cabling, plan, lost)) {
          survived = Math.min(survived, i == j ? 0 : 1);
        }
      }
    }
    return survived;
  }

  private static boolean decides(Cabling cabling, CompactGraph plan, Set<String> lost) {
    List<String> hosts = Network.of(cabling, "host*").hosts();
    for (Cabling.Node start : cabling.nodes()) {
      if (!start.name().startsWith("leaf") || lost.contains(start.name())) {
        continue;
      }
      Set<String> part = new HashSet<>(Set.of(start.name()));
      for (int round = 0; round < 6; round++) {
        for (Cabling.Cable cable : cabling.cables()) {
          String a = cabling.nodes().get(cable.a()).name();
          String b = cabling.nodes().get(cable.b()).name();
          for (String[] way : new String[][] {{a, b}, {b, a}}) {
            if (part.contains(way[0]) && way[0].startsWith("leaf") && !lost.contains(way[1])) {
              part.add(way[1]);
            }
          }
        }
      }
      BitSet away = new BitSet();
      for (int v = 0; v < plan.nodes(); v++) {
        away.set(v, !part.contains(hosts.get(v)));
      }
      if (LossReport.decides(plan, away, new BitSet())) {
        return true;
      }
    }
    return false;
  }

  @Test
  void noDeviceHoldsAMajorityOfAGroup() {
    Network network =
        network(
            "host1/leaf1 host2/leaf1 host3/leaf1 host4/leaf2 host5/leaf2 host6/leaf3 leaf1/spine1"
                + " leaf1/spine2 leaf2/spine1 leaf2/spine2 leaf3/spine1 leaf3/spine2",
            null);
    NetworkPlan.Group three = NetworkPlan.group(network, 3, Graphs.seed(1));
    assertThat(three.hosts()).containsExactly("host1", "host4", "host6");
    assertThat(three.outages().survived()).isOne();
    assertThat(NetworkPlan.group(network, 5, Graphs.seed(1)).outages().survived()).isOne();
    assertThatThrownBy(() -> NetworkPlan.group(network, 7, Graphs.seed(1)))
        .hasMessageContaining("1 to 6 hosts");
  }
}
