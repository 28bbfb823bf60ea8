package org.remora.group.service;

import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The time that a majority of the replicas' clocks has reached, and the seed of the random numbers.
 * Replicated. Times are milliseconds since 1970.
 */
final class AgreedTime {
  /**
   * The report of one replica.
   *
   * @param estimate an earlier agreed time, plus the time that has elapsed at the replica since
   *     then. It keeps the time of a crash log going with a single replica
   * @param members those of a crash log
   */
  record Report(long clock, long estimate, long random, ProcessSet members) {
    static Report take(ValueReader in) {
      return new Report(in.takeLong(), in.takeLong(), in.takeLong(), Control.takeReplicas(in));
    }

    ValueWriter put(ValueWriter out) {
      return Control.put(out.putLong(clock).putLong(estimate).putLong(random), members);
    }
  }

  /** 0 until there is one. */
  long now;

  Value seed = Value.EMPTY;
  final Map<Integer, Long> clocks = new TreeMap<>();

  void add(int from, Report report, Voters voters) {
    // Of a liar's report only the clock counts, as one of n.
    ProcessSet members = voters.mayLie() ? voters.replicas() : report.members;
    clocks.put(from, report.clock);
    clocks.keySet().removeIf(replica -> !members.contains(replica));
    long reached =
        clocks.values().stream()
            .sorted(Comparator.reverseOrder())
            .skip(members.size() / 2)
            .findFirst()
            .orElse(0L);
    now = Math.max(now, Math.max(reached, voters.mayLie() ? 0 : report.estimate));
    seed = Control.hash(new ValueWriter().putValue(seed).putLong(report.random).toValue());
  }

  void put(ValueWriter out) {
    out.putLong(now).putValue(seed).putInt(clocks.size());
    clocks.forEach((replica, clock) -> out.putInt(replica).putLong(clock));
  }

  void take(ValueReader in) {
    now = in.takeLong();
    seed = Control.takeCopy(in);
    for (int left = in.takeInt(); left > 0; left--) {
      clocks.put(in.takeInt(), in.takeLong());
    }
  }
}
