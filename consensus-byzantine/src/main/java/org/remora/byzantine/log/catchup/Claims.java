package org.remora.byzantine.log.catchup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.memory.Value;

/** The outcomes, or the checkpoints, that the replicas report for recent entries. */
final class Claims {
  /** The room for the claims of one replica. The lowest entries give way. */
  private static final int BYTES_MAX = 1 << 20;

  private static final int OVERHEAD_BYTES = 128;

  private final List<TreeMap<Long, Value>> byReplica = new ArrayList<>();
  private final long[] bytes;
  private final int self;

  Claims(int replicas, int self) {
    this.self = self;
    bytes = new long[replicas + 1];
    for (int p = 0; p <= replicas; p++) {
      byReplica.add(new TreeMap<>());
    }
  }

  /** Keeps a copy of a claim, and drops that replica's claims before entry {@code first}. */
  void put(int replica, long index, Value claim, long first) {
    TreeMap<Long, Value> known = byReplica.get(replica);
    Value before = known.put(index, Value.of(claim.toBytes()));
    bytes[replica] += claim.length() + (before == null ? OVERHEAD_BYTES : -before.length());
    while (!known.isEmpty() && (bytes[replica] > BYTES_MAX || known.firstKey() < first)) {
      bytes[replica] -= known.pollFirstEntry().getValue().length() + OVERHEAD_BYTES;
    }
  }

  /** A replica's claim; empty if there is none. */
  Value of(int replica, long index) {
    return byReplica.get(replica).getOrDefault(index, Value.EMPTY);
  }

  /** The replicas that contradict this one; none while this one has no claim. */
  List<Integer> differing(long index) {
    Value own = of(self, index);
    List<Integer> others = new ArrayList<>();
    for (int p = 1; p < bytes.length && own.length() > 0; p++) {
      Value claim = of(p, index);
      if (claim.length() > 0 && !claim.equals(own)) {
        others.add(p);
      }
    }
    return others;
  }

  /** The first entry after an index at which a replica contradicts this one; 0 for none. */
  long firstDifference(long after) {
    return byReplica.get(self).tailMap(after, false).keySet().stream()
        .filter(index -> !differing(index).isEmpty())
        .findFirst()
        .orElse(0L);
  }

  /** The replicas with a claim for an entry, by that claim. */
  Map<Value, List<Integer>> groups(long index) {
    Map<Value, List<Integer>> groups = new LinkedHashMap<>();
    for (int p = 1; p < bytes.length; p++) {
      groups.computeIfAbsent(of(p, index), any -> new ArrayList<>()).add(p);
    }
    groups.remove(Value.EMPTY);
    return groups;
  }
}
