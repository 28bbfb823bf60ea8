package org.remora.topology;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;

/**
 * Searches for the largest stuck set of zones: surviving zones that reach no majority of the nodes.
 * Every subset of a stuck set is stuck, so only stuck sets are extended.
 *
 * <p>The limits count work and not time, so that a verifier gets the planner's result. Lower limits
 * or another order of the search would fail the verification of existing plans.
 */
final class ZoneSearch {
  private static final int ZONES_MAX = 1_024;

  /** The limit on zones times nodes: 8 MiB of sets. */
  private static final long BITS_MAX = 1L << 26;

  /** The limit on 64-bit words in all unions. Each union counts 8 more for its overhead. */
  private static final long WORK_MAX = 100_000_000;

  private final BitSet[] reach;
  private final int nodes;
  private int largest;
  private long work;

  private ZoneSearch(CompactGraph graph, Zones zones) {
    nodes = graph.nodes();
    reach = new BitSet[zones.names().size()];
    Arrays.setAll(reach, zone -> new BitSet(graph.nodes()));
    for (int v = 0; v < nodes; v++) {
      reach[zones.zone(v)].set(v);
      for (int i = 0; i < graph.degree(v); i++) {
        reach[zones.zone(v)].set(graph.neighbour(v, i));
      }
    }
    Arrays.sort(reach, Comparator.comparingInt(BitSet::cardinality));
  }

  /** A report that is at least as tight as the known one, and exact if the search finishes. */
  static ZoneReport tighten(CompactGraph graph, Zones zones, ZoneReport known) {
    int count = zones.names().size();
    if (known.lossesFatal() == known.lossesSurvived() + 1
        || count > ZONES_MAX
        || (long) count * graph.nodes() > BITS_MAX) {
      return known;
    }
    ZoneSearch search = new ZoneSearch(graph, zones);
    search.largest = known.lossesFatal() == 0 ? 0 : count - known.lossesFatal();
    boolean finished = search.extend(new BitSet(), 0, 0);
    int fatal = count - search.largest;
    return new ZoneReport(
        known.innerEdges(),
        known.neighboursInOneZoneMax(),
        known.neighboursInOneZoneIdeal(),
        finished ? fatal - 1 : known.lossesSurvived(),
        fatal);
  }

  /** Adds zones from {@code first} on to a stuck set. Returns false at the limit on work. */
  private boolean extend(BitSet reached, int size, int first) {
    largest = Math.max(largest, size);
    BitSet union = new BitSet(nodes);
    for (int zone = first; size + reach.length - zone > largest; zone++) {
      work += nodes / Long.SIZE + 8;
      union.clear();
      union.or(reached);
      union.or(reach[zone]);
      if (work > WORK_MAX
          || (union.cardinality() <= nodes / 2 && !extend(union, size + 1, zone + 1))) {
        return false;
      }
    }
    return true;
  }
}
