package org.remora.topology.network;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.topology.BadGraphException;
import org.remora.topology.Plan;
import org.remora.topology.PlanRequest;
import org.remora.topology.Planner;
import org.remora.topology.Seed;
import org.remora.topology.Zones;
import org.remora.topology.core.SeedStream;

/**
 * A plan that says which hosts of a physical network share memory, with a report on how many
 * devices may fail without stopping consensus.
 *
 * @param network the network
 * @param plan the links of shared memory between its hosts
 * @param outages how many devices (hosts or switches) may fail without stopping the consensus
 *     algorithm, Hybrid Ben-Or
 * @param connections the plan's links, listed by host and port
 */
public record NetworkPlan(
    Network network, Plan plan, OutageReport outages, Connections connections) {
  private static final int TRIES = 12;

  /**
   * A few hosts for a service whose state must be held by a majority of them.
   *
   * @param hosts their names
   * @param outages how many devices may be lost before no majority is left
   */
  public record Group(List<String> hosts, OutageReport outages) {
    /** Copies the list. */
    public Group {
      hosts = List.copyOf(hosts);
    }
  }

  /**
   * Plans the links between the hosts of a network. Hosts that fail together are linked only with
   * degree that is left over.
   *
   * @param request its names are the hosts of the network, in their order
   * @param portMax the most links that one port should have
   * @throws BadGraphException if the request is for other nodes
   */
  public static NetworkPlan of(Network network, PlanRequest request, int portMax) {
    if (!request.labels().equals(network.hosts())) {
      throw new BadGraphException(
          "the PlanRequest must list the network's hosts as its nodes, in the same order");
    }
    Zones zones = network.zones();
    PlanRequest zoned = zones == null ? request : request.withZones(zones);
    Plan plan = Planner.plan(zoned);
    return new NetworkPlan(
        network, plan, Outages.of(network), Connections.of(network, plan.graph(), portMax));
  }

  /**
   * Chooses hosts for a group whose majority survives the loss of as many devices as possible. It
   * takes at most one host of each zone while there are enough zones, and the best of several
   * choices.
   *
   * @param size how many hosts, at least 1
   * @throws BadGraphException if there are fewer hosts
   */
  public static Group group(Network network, int size, Seed seed) {
    int n = network.hostCount();
    if (size < 1 || size > n) {
      throw new BadGraphException(
          "a consensus group in this network must have 1 to " + n + " hosts, not " + size);
    }
    Zones zones = network.zones();
    SeedStream chance = new SeedStream(seed, "group");
    int hoped = Math.min(2, (size - 1) / 2);
    Group best = null;
    for (int i = 0; i < TRIES && (best == null || best.outages().survived() < hoped); i++) {
      int[] chosen = choose(n, size, zones, i == 0 ? null : chance);
      OutageReport report = Outages.of(network, (left, count) -> holds(chosen, left), size);
      if (best == null || report.survived() > best.outages().survived()) {
        best = new Group(Arrays.stream(chosen).mapToObj(network::name).toList(), report);
      }
    }
    return Objects.requireNonNull(best);
  }

  private static boolean holds(int[] members, boolean[] left) {
    int there = 0;
    for (int host : members) {
      there += left[host] ? 1 : 0;
    }
    return there > members.length / 2;
  }

  /** Hosts in random order, or in that of the file; the first of each zone before any second. */
  private static int[] choose(int n, int size, @Nullable Zones zones, @Nullable SeedStream chance) {
    int[] order = chance == null ? null : chance.permutation(n);
    int[] taken = new int[zones == null ? 1 : zones.names().size()];
    boolean[] isChosen = new boolean[n];
    int[] chosen = new int[size];
    int count = 0;
    for (int round = 1; count < size; round++) {
      for (int i = 0; i < n && count < size; i++) {
        int host = order == null ? i : order[i];
        int zone = zones == null ? 0 : zones.zone(host);
        if (!isChosen[host] && (zones == null || taken[zone] < round)) {
          isChosen[host] = true;
          taken[zone]++;
          chosen[count++] = host;
        }
      }
    }
    return chosen;
  }
}
