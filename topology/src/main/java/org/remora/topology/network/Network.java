package org.remora.topology.network;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import org.remora.topology.Cabling;
import org.remora.topology.Zones;
import org.remora.topology.core.Adjacency;
import org.remora.topology.core.EdgeList;
import org.remora.topology.io.DoubtfulDevices;
import org.remora.topology.io.HostFinder;
import org.remora.topology.io.Names;
import org.remora.topology.io.Ports;

/**
 * A physical network: hosts, the switches between them, and the groups of hosts that fail together.
 *
 * <p>Hosts do not forward traffic. Cables between two hosts are ignored; {@link #notes()} reports
 * how many there were. A cable that is listed from both ends counts once. Immutable.
 */
public final class Network {
  /** One cable of a host: where it begins, and the switch that it leads to. */
  record Card(@Nullable String port, int toSwitch) {}

  /**
   * How much of its hosts' traffic the narrowest switch can pass on.
   *
   * @param at the switch with hosts whose uplinks are the narrowest
   * @param oversubscription its hosts' bandwidth divided by that of its uplinks
   * @param worst the neighbour whose loss takes the largest part of the uplinks of some switch with
   *     hosts
   * @param left the part of that switch's uplinks that remains then
   */
  public record Capacity(String at, double oversubscription, String worst, double left) {}

  private final Cabling cabling;
  private final boolean[] isHost;
  private final String reason;
  private final int[] hosts;
  private final List<List<Card>> cards = new ArrayList<>();
  private final Adjacency switches;
  private final List<String> notes;

  private Network(Cabling cabling, HostFinder.Found found) {
    this.cabling = cabling;
    this.isHost = found.host();
    this.reason = found.reason();
    int n = isHost.length;
    int[] place = new int[n];
    List<Integer> order = new ArrayList<>();
    for (int v = 0; v < n; v++) {
      if (isHost[v]) {
        place[v] = order.size();
        order.add(v);
        cards.add(new ArrayList<>());
      }
    }
    hosts = order.stream().mapToInt(v -> v).toArray();
    EdgeList between = new EdgeList(64);
    int direct = 0;
    for (Cabling.Cable cable : cabling.cables()) {
      int a = cable.a();
      int b = cable.b();
      if (isHost[a] && isHost[b]) {
        direct += cable.count();
      } else if (isHost[a]) {
        cards.get(place[a]).add(new Card(cable.portA(), b));
      } else if (isHost[b]) {
        cards.get(place[b]).add(new Card(cable.portB(), a));
      } else {
        between.add(a, b);
      }
    }
    switches = Adjacency.of(n, between);
    List<String> all = new ArrayList<>(cabling.notes());
    if (direct > 0) {
      String cables = Names.count(direct, "cable that connects", "cables that connect");
      all.add("ignored " + cables + " two hosts directly");
    }
    all.addAll(DoubtfulDevices.inNetwork(cabling, isHost));
    List<String> unplaced =
        order.stream().filter(v -> rack(v) == null).map(this::nodeName).toList();
    if (!unplaced.isEmpty() && unplaced.size() < hosts.length) {
      all.add(
          "warning: some hosts have no rack, and the result is too good if they share one: "
              + Names.some(unplaced));
    }
    notes = List.copyOf(all);
    for (int h = 0; h < hosts.length; h++) {
      if (cards.get(h).isEmpty()) {
        throw new BadGraphException("host " + name(h) + " has no cable to a switch");
      }
    }
  }

  /**
   * Finds the hosts and switches in a cabling file.
   *
   * @param cabling what the file lists
   * @param hosts a pattern for the hosts' names, {@code *} and {@code ?} as in a shell, or a host
   *     list like {@code gpu[01-40]}; several separated by commas; null to recognise the hosts by
   *     role, name or number of neighbours
   * @throws BadGraphException if it is not clear which nodes are hosts, or one has no switch
   */
  public static Network of(Cabling cabling, @Nullable String hosts) {
    return new Network(Ports.eachCableOnce(cabling), HostFinder.find(cabling, hosts));
  }

  /** The hosts' names, in the file's order: the nodes of a plan for this network. */
  public List<String> hosts() {
    List<String> names = new ArrayList<>(hosts.length);
    for (int h = 0; h < hosts.length; h++) {
      names.add(name(h));
    }
    return names;
  }

  /** The numbers of hosts and switches, and how they were recognised, in one line. */
  public String summary() {
    return hosts.length
        + " hosts ("
        + reason
        + "), "
        + (isHost.length - hosts.length)
        + " switches";
  }

  /** Notes on what was left out or guessed in reading the file, and on likely mistakes in it. */
  public List<String> notes() {
    if (Outages.connectsAMajority(this)) {
      return notes;
    }
    List<String> all = new ArrayList<>(notes);
    all.add(
        "warning: the switches do not connect a majority of the hosts, so consensus stops even"
            + " without a loss; cables between switches may be missing from the file");
    return List.copyOf(all);
  }

  /**
   * The groups of hosts that fail together, as zones, so that hosts share memory with other groups
   * first. The hosts of one rack are a group, and so are those with the same one or two switches.
   * Null if all hosts are in one group.
   */
  public @Nullable Zones zones() {
    int[] group = new int[hosts.length];
    Map<String, Integer> first = new HashMap<>();
    Arrays.setAll(group, h -> h);
    for (int h = 0; h < hosts.length; h++) {
      String rack = rack(hosts[h]);
      if (rack != null) {
        join(group, h, first.merge("rack " + rack, h, Math::min));
      }
      TreeSet<Integer> leaves = new TreeSet<>();
      cards.get(h).forEach(card -> leaves.add(card.toSwitch()));
      if (leaves.size() <= 2) {
        join(group, h, first.merge("switches " + leaves, h, Math::min));
      }
    }
    Map<Integer, String> names = new LinkedHashMap<>();
    List<String> each = new ArrayList<>();
    for (int h = 0; h < hosts.length; h++) {
      each.add(names.computeIfAbsent(root(group, h), this::zoneName));
    }
    Zones zones = Zones.of(each);
    return zones.names().size() < 2 ? null : zones;
  }

  private static int root(int[] group, int h) {
    int at = h;
    while (group[at] != at) {
      group[at] = group[group[at]];
      at = group[at];
    }
    return at;
  }

  /** The smaller number becomes the root, so that names do not depend on the order of joining. */
  private static void join(int[] group, int a, int b) {
    int x = root(group, a);
    int y = root(group, b);
    group[Math.max(x, y)] = Math.min(x, y);
  }

  private String zoneName(int firstHost) {
    String rack = rack(hosts[firstHost]);
    if (rack != null) {
      return rack;
    }
    TreeSet<String> leaves = new TreeSet<>();
    cards.get(firstHost).forEach(card -> leaves.add(nodeName(card.toSwitch())));
    return String.join("+", leaves);
  }

  /** The smallest number of ports with which a host is cabled to switches. */
  public int portsOfEach() {
    return IntStream.range(0, hosts.length)
        .map(h -> (int) Arrays.stream(ports(h)).distinct().count())
        .min()
        .orElse(1);
  }

  /** For each of a host's {@link #cards}, the index of the first one with the same port. */
  int[] ports(int host) {
    Map<String, Integer> first = new HashMap<>();
    int[] ports = new int[cards.get(host).size()];
    for (int i = 0; i < ports.length; i++) {
      String port = cards.get(host).get(i).port();
      ports[i] = port == null ? i : first.merge(Ports.spelling(port), i, Math::min);
    }
    return ports;
  }

  /** The narrowest uplinks; null if no switch with hosts has any. */
  public @Nullable Capacity capacity() {
    Map<Integer, Double> down = new LinkedHashMap<>();
    Map<Integer, Map<Integer, Double>> up = new HashMap<>();
    boolean speeds = cabling.cables().stream().allMatch(cable -> cable.gigabits().isPresent());
    for (Cabling.Cable cable : cabling.cables()) {
      double width = cable.count() * (speeds ? cable.gigabits().orElseThrow() : 1);
      if (isHost[cable.a()] != isHost[cable.b()]) {
        down.merge(isHost[cable.a()] ? cable.b() : cable.a(), width, Double::sum);
      } else if (!isHost[cable.a()]) {
        up.computeIfAbsent(cable.a(), _ -> new LinkedHashMap<>())
            .merge(cable.b(), width, Double::sum);
        up.computeIfAbsent(cable.b(), _ -> new LinkedHashMap<>())
            .merge(cable.a(), width, Double::sum);
      }
    }
    String at = null;
    String worst = "";
    double most = 0;
    double left = 1;
    for (Map.Entry<Integer, Double> leaf : down.entrySet()) {
      Map<Integer, Double> uplinks = up.getOrDefault(leaf.getKey(), Map.of());
      double sum = uplinks.values().stream().mapToDouble(width -> width).sum();
      if (sum > 0 && leaf.getValue() / sum > most) {
        most = leaf.getValue() / sum;
        at = nodeName(leaf.getKey());
      }
      for (Map.Entry<Integer, Double> uplink : uplinks.entrySet()) {
        if (1 - uplink.getValue() / sum < left) {
          left = 1 - uplink.getValue() / sum;
          worst = nodeName(uplink.getKey());
        }
      }
    }
    return at == null ? null : new Capacity(at, most, worst, left);
  }

  int hostCount() {
    return hosts.length;
  }

  int nodeCount() {
    return isHost.length;
  }

  int hostNode(int host) {
    return hosts[host];
  }

  boolean isHost(int node) {
    return isHost[node];
  }

  String name(int host) {
    return nodeName(hosts[host]);
  }

  String nodeName(int node) {
    return cabling.nodes().get(node).name();
  }

  @Nullable String rack(int node) {
    return cabling.nodes().get(node).zone();
  }

  List<Card> cards(int host) {
    return cards.get(host);
  }

  /** The cables between switches, by the numbers of all nodes. */
  Adjacency switches() {
    return switches;
  }
}
