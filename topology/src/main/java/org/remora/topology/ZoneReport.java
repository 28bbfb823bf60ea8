package org.remora.topology;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import org.remora.topology.core.EdgeList;

/**
 * How a graph is spread over its zones (such as racks), and how many zones may fail without
 * stopping the consensus algorithm Hybrid Ben-Or. Here a zone fails when all its processes crash
 * and its memories live. {@link LossReport} counts zones that are lost with their memories.
 *
 * @param innerEdges edges with both ends in one zone
 * @param neighboursInOneZoneMax the most neighbours that one node has in a single zone other than
 *     its own
 * @param neighboursInOneZoneIdeal the value of {@code neighboursInOneZoneMax} if neighbours were
 *     spread evenly: ⌈max degree / (zones − 1)⌉
 * @param lossesSurvived a number of failed zones that Hybrid Ben-Or is proved to survive, no matter
 *     which zones fail. This is a lower bound: the algorithm may survive more
 * @param lossesFatal the size of the smallest known set of zones whose failure stops Hybrid Ben-Or,
 *     or 0 if no such set is known. If it equals {@code lossesSurvived + 1}, both numbers are exact
 */
public record ZoneReport(
    int innerEdges,
    int neighboursInOneZoneMax,
    int neighboursInOneZoneIdeal,
    int lossesSurvived,
    int lossesFatal) {

  /**
   * Measures a graph. All losses of one and of two zones are tried. Larger losses are exact too,
   * unless a search over the sets of surviving zones reaches its fixed limit. They are then
   * certified if the largest zones together are within the tolerance, and refuted by the worst set
   * found.
   *
   * @param certified crashes that the graph is known to tolerate
   */
  public static ZoneReport of(CompactGraph graph, Zones zones, int certified) {
    int inner = 0;
    int most = 0;
    int count = zones.names().size();
    Map<Integer, Integer> perZone = new HashMap<>();
    for (int v = 0; v < graph.nodes(); v++) {
      perZone.clear();
      for (int i = 0; i < graph.degree(v); i++) {
        int u = graph.neighbour(v, i);
        if (zones.zone(u) == zones.zone(v)) {
          inner += u > v ? 1 : 0;
        } else {
          most = Math.max(most, perZone.merge(zones.zone(u), 1, Integer::sum));
        }
      }
    }
    int ideal = count < 2 ? 0 : (graph.maxDegree() + count - 2) / (count - 1);
    int fatal = fatalUpToTwo(graph, zones);
    int survived = fatal == 0 ? Math.min(2, count) : fatal - 1;
    int[] lost = LossReport.machinesIn(zones);
    for (int k = 1; k <= count && fatal == 0; k++) {
      if (lost[k] <= certified) {
        survived = Math.max(survived, k);
      }
    }
    if (fatal == 0) {
      fatal = fatalGreedy(graph, zones);
    }
    return ZoneSearch.tighten(graph, zones, new ZoneReport(inner, most, ideal, survived, fatal));
  }

  /** Whether this report proves the claimed one, whose bounds on losses may be weaker. */
  boolean implies(ZoneReport claimed) {
    return innerEdges == claimed.innerEdges
        && neighboursInOneZoneMax == claimed.neighboursInOneZoneMax
        && neighboursInOneZoneIdeal == claimed.neighboursInOneZoneIdeal
        && claimed.lossesSurvived >= 0
        && claimed.lossesSurvived <= lossesSurvived
        && (claimed.lossesFatal == 0 || (lossesFatal > 0 && claimed.lossesFatal >= lossesFatal));
  }

  /** The least number of zones up to two whose loss is fatal, 0 if no two are. */
  private static int fatalUpToTwo(CompactGraph graph, Zones zones) {
    int count = zones.names().size();
    int limit = graph.nodes() - graph.nodes() / 2;
    // A node is unreached if its own zone and those of all its neighbours are lost. It is counted
    // for that set of zones.
    int[] one = new int[count];
    Map<Long, Integer> two = new HashMap<>();
    for (int v = 0; v < graph.nodes(); v++) {
      int a = zones.zone(v);
      int b = -1;
      boolean more = false;
      for (int i = 0; i < graph.degree(v) && !more; i++) {
        int z = zones.zone(graph.neighbour(v, i));
        if (z != a && b < 0) {
          b = z;
        }
        more = z != a && z != b;
      }
      if (!more && b < 0) {
        one[a]++;
      } else if (!more) {
        two.merge(EdgeList.key(a, b), 1, Integer::sum);
      }
    }
    for (int z = 0; z < count; z++) {
      if (one[z] >= limit) {
        return 1;
      }
    }
    for (Map.Entry<Long, Integer> pair : two.entrySet()) {
      int a = (int) (pair.getKey() >>> 32);
      int b = (int) (long) pair.getKey();
      if (one[a] + one[b] + pair.getValue() >= limit) {
        return 2;
      }
    }
    // No node depends on just these two: the two with most nodes of their own are the worst.
    Arrays.sort(one);
    return count > 1 && one[count - 1] + one[count - 2] >= limit ? 2 : 0;
  }

  /** Loses one zone after the other, each time the worst, until that is fatal. */
  private static int fatalGreedy(CompactGraph graph, Zones zones) {
    int count = zones.names().size();
    if (count > 64) {
      return 0;
    }
    boolean[] lost = new boolean[count];
    for (int k = 1; k <= count; k++) {
      int worst = -1;
      int fewest = Integer.MAX_VALUE;
      for (int z = 0; z < count; z++) {
        if (!lost[z]) {
          lost[z] = true;
          int reached = reached(graph, zones, lost);
          lost[z] = false;
          if (reached < fewest) {
            fewest = reached;
            worst = z;
          }
        }
      }
      lost[worst] = true;
      if (fewest <= graph.nodes() / 2) {
        return k;
      }
    }
    return 0;
  }

  /** How many nodes the survivors of a loss of zones reach. */
  static int reached(CompactGraph graph, Zones zones, boolean[] lost) {
    int reached = 0;
    for (int v = 0; v < graph.nodes(); v++) {
      boolean hit = !lost[zones.zone(v)];
      for (int i = 0; i < graph.degree(v) && !hit; i++) {
        hit = !lost[zones.zone(graph.neighbour(v, i))];
      }
      reached += hit ? 1 : 0;
    }
    return reached;
  }
}
