package org.remora.crash.log.state;

import java.util.Map;
import java.util.TreeMap;
import org.remora.crash.log.context.LogContext;

/**
 * Knows whether this replica is a copy: whether it has fetched its state, with all faults of the
 * source. A note in the store keeps that across restarts.
 *
 * <p>The state becomes its own when all members besides the source have agreed with it. One is not
 * enough, because it may be another copy. If all are, no other state is left to outvote.
 */
final class Lineage {
  /** So many equal results count as an equal state, where states are not comparable. */
  static final int RESULTS_PER_STATE = 1_000;

  /** The source if the note is damaged. */
  private static final int UNKNOWN = -1;

  private final LogContext core;
  private final StatePersister keeper;
  private final boolean isChecked;

  /** By replica, the equal results since the transfer or the start. */
  private final Map<Integer, Long> agreed = new TreeMap<>();

  private int source;
  private long fetchedAt;

  Lineage(LogContext core, StatePersister keeper, boolean isChecked) {
    this.core = core;
    this.keeper = keeper;
    this.isChecked = isChecked;
  }

  /** The replica whose faults this one's hashes at an entry may repeat; 0 for none. */
  int sourceAt(long index) {
    // No comparison confirms an unchecked machine, and a transfer must not cost a vote for good.
    return (isChecked || index <= fetchedAt) && core.rules().countsCopiesOnce() ? source : 0;
  }

  /** Another replica's snapshot is about to replace the state. */
  void fetched(int from, long index) {
    source = from;
    fetchedAt = index;
    agreed.clear();
    keeper.noteSource(from + ":" + index);
  }

  /** The state is a stored snapshot, or the operator's choice. That choice confirms it. */
  void recovered(long index) {
    String note = keeper.source();
    if (keeper.isResolving()) {
      keeper.noteSource("");
    } else if (note.matches("\\d{1,4}:\\d{1,18}")) {
      String[] numbers = note.split(":", -1);
      source = Integer.parseInt(numbers[0]);
      fetchedAt = Long.parseLong(numbers[1]);
    } else if (!note.isEmpty()) {
      source = UNKNOWN;
      fetchedAt = index;
    }
  }

  /** A replica has had the same results as this one, for so many further commands. */
  void agrees(int replica, long results) {
    if (source == 0) {
      return;
    }
    agreed.merge(replica, results, Long::sum);
    if (core.configuration().replicas().stream()
        .filter(p -> p != source && p != core.process().self())
        .allMatch(p -> agreed.getOrDefault(p, 0L) >= RESULTS_PER_STATE)) {
      source = 0;
      keeper.noteSource("");
    }
  }
}
