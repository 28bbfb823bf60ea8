package org.remora.topology.network;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.remora.topology.core.Adjacency;

/**
 * Finds which devices of a network may fail without stopping consensus: switches, hosts, and racks
 * with all that is in them.
 *
 * <p>Unlike the crash of a process, the loss of a host or rack also takes away the memories of the
 * lost hosts. The loss of a switch cuts off the hosts that have no other switch. Hosts can still
 * communicate if their switches are in the same connected part of the network. Consensus survives
 * only if some part has enough hosts to decide without the other parts.
 *
 * <p>This class searches for one or two failures that stop consensus. Only the worst cases need to
 * be tried, because losing more devices never helps. Losing a rack is at least as bad as losing a
 * device in it, so the search tries the rack and skips its devices. If a host has a single switch,
 * losing that switch cuts the host off, and is at least as bad as losing the host. So the search
 * tries the switch and skips the host.
 */
public final class Outages {
  /** The limit on the steps of all trials together: a few seconds. */
  private static final long WORK_MAX = 800_000_000;

  /** A service, which goes on or stops depending on the hosts left in one connected part. */
  @FunctionalInterface
  interface Service {
    /**
     * Whether the service goes on.
     *
     * @param left for each host whether it is in the part
     * @param count how many are
     */
    boolean goesOn(boolean[] left, int count);
  }

  private static final Service MAJORITY = (left, count) -> count > left.length / 2;

  /** A device, and the nodes that are lost with it. */
  private record Device(String name, List<Integer> nodes) {}

  private final Network network;
  private final Service service;
  private final List<Device> devices = new ArrayList<>();
  private final int all;
  private final long workOfOne;
  private final boolean[] lost;
  private final int[] part;
  private final int[] queue;
  private final boolean[] left;
  private int leftCount;

  private Outages(Network network, Service service, long workOfService) {
    this.network = network;
    this.service = service;
    this.workOfOne = 4L * network.nodeCount() + 2L * network.switches().edges() + workOfService;
    this.lost = new boolean[network.nodeCount()];
    this.part = new int[network.nodeCount()];
    this.queue = new int[network.nodeCount()];
    this.left = new boolean[network.hostCount()];
    TreeMap<String, List<Integer>> racks = new TreeMap<>();
    for (int v = 0; v < network.nodeCount(); v++) {
      String rack = network.rack(v);
      if (rack != null) {
        racks.computeIfAbsent(rack, _ -> new ArrayList<>()).add(v);
      } else if (!network.isHost(v)) {
        devices.add(new Device(network.nodeName(v), List.of(v)));
      }
    }
    racks.forEach((rack, nodes) -> devices.add(new Device("rack " + rack, nodes)));
    for (int h = 0; h < network.hostCount(); h++) {
      if (network.rack(network.hostNode(h)) == null && !hangsOnOneSwitch(h)) {
        devices.add(new Device(network.name(h), List.of(network.hostNode(h))));
      }
    }
    all = network.nodeCount() + racks.size();
  }

  private boolean hangsOnOneSwitch(int host) {
    int first = network.cards(host).get(0).toSwitch();
    return network.cards(host).stream().allMatch(card -> card.toSwitch() == first);
  }

  /**
   * Tries the loss of every device, and of every two, as far as the time limit allows.
   *
   * @param workOfService how many steps {@code service} takes, roughly
   */
  static OutageReport of(Network network, Service service, long workOfService) {
    return new Outages(network, service, workOfService).run();
  }

  /**
   * The same for Hybrid Ben-Or. The links of the plan do not matter: each host that is left votes,
   * and no other does.
   */
  public static OutageReport of(Network network) {
    return of(network, MAJORITY, 0);
  }

  /** Whether the switches connect more than half of the hosts while no device is lost. */
  static boolean connectsAMajority(Network network) {
    return new Outages(network, MAJORITY, 0).survives();
  }

  private OutageReport run() {
    List<String> names = devices.stream().map(Device::name).toList();
    return tryAll(all, names, workOfOne, gone -> survives(gone) ? leftCount : -1);
  }

  /** The effect of a loss. */
  @FunctionalInterface
  interface Loss {
    /** How many hosts are left when these devices are gone, −1 if the service stops. */
    int left(int... gone);
  }

  /**
   * Tries the loss of each device and then of each two, the worst first.
   *
   * @param all how many devices there are, with those that need not be tried
   * @param names the devices to try
   * @param work how many steps one trial takes, roughly
   */
  static OutageReport tryAll(int all, List<String> names, long work, Loss loss) {
    int count = names.size();
    int[] hostsLeft = new int[count];
    for (int d = 0; d < count; d++) {
      if (d * work > WORK_MAX) {
        return new OutageReport(all, 0, false, d, List.of());
      }
      hostsLeft[d] = loss.left(d);
      if (hostsLeft[d] < 0) {
        return new OutageReport(all, 0, true, d + 1, List.of(names.get(d)));
      }
    }
    Integer[] order = new Integer[count];
    Arrays.setAll(order, d -> d);
    Arrays.sort(order, Comparator.comparingInt(d -> hostsLeft[d]));
    long tried = 0;
    for (int j = 1; j < count; j++) {
      for (int i = 0; i < j; i++) {
        if (tried * work > WORK_MAX) {
          return new OutageReport(all, 1, false, tried, List.of());
        }
        tried++;
        if (loss.left(order[i], order[j]) < 0) {
          List<String> fatal = List.of(names.get(order[i]), names.get(order[j]));
          return new OutageReport(all, 1, true, tried, fatal.stream().sorted().toList());
        }
      }
    }
    return new OutageReport(all, Math.min(2, count), true, tried, List.of());
  }

  private boolean survives(int... gone) {
    Arrays.fill(lost, false);
    for (int device : gone) {
      for (int v : devices.get(device).nodes()) {
        lost[v] = true;
      }
    }
    Arrays.fill(part, 0);
    leftCount = 0;
    int parts = 0;
    for (int v = 0; v < lost.length; v++) {
      if (!network.isHost(v) && !lost[v] && part[v] == 0) {
        mark(v, ++parts);
        if (goesOn(parts)) {
          return true;
        }
      }
    }
    return false;
  }

  private void mark(int start, int number) {
    Adjacency switches = network.switches();
    part[start] = number;
    queue[0] = start;
    int size = 1;
    for (int head = 0; head < size; head++) {
      int v = queue[head];
      for (int i = 0; i < switches.degree(v); i++) {
        int u = switches.neighbour(v, i);
        if (!lost[u] && part[u] == 0) {
          part[u] = number;
          queue[size++] = u;
        }
      }
    }
  }

  private boolean goesOn(int number) {
    int count = 0;
    for (int h = 0; h < left.length; h++) {
      left[h] = false;
      if (!lost[network.hostNode(h)]) {
        for (Network.Card card : network.cards(h)) {
          left[h] |= part[card.toSwitch()] == number;
        }
      }
      count += left[h] ? 1 : 0;
    }
    leftCount = Math.max(leftCount, count);
    return service.goesOn(left, count);
  }
}
