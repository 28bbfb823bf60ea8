package org.remora.checking;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the random runs of the crash log that passed without meeting all usual requirements,
 * because their faults exceed what the log tolerates. Runs that fail are not counted.
 *
 * @param all all runs
 * @param withDisks the runs whose replicas have disks
 * @param withRollback the runs in which a memory restarted with an older state
 */
public record Excuses(Share all, Share withDisks, Share withRollback) {
  /** No runs. */
  public static final Excuses NONE = new Excuses(Share.NONE, Share.NONE, Share.NONE);

  /** The reasons to excuse a run. A run has at most one. A stalled run must still be safe. */
  public enum Kind {
    /** The log stalled, and the plan may leave no majority of memories with their contents. */
    STALL_MEMORIES_LOST,
    /** The log stalled, and the replica that the plan names as the last leader has stopped. */
    STALL_LEADER_STOPPED,
    /** The log stalled, and entries were lost with a lying disk or with crashed replicas. */
    STALL_ENTRIES_LOST,
    /** The log stalled, because replicas differ and no majority of them is alive and right. */
    STALL_NO_MAJORITY,
    /** The run ended unfinished because no event was left, as when all replicas have stopped. */
    STALL_NO_EVENTS,
    /** The log stalled, and progress is not required because a rule is broken on purpose. */
    STALL_RULE_BROKEN,
    /** The log could not notice the faults of its disks, and broke a usual requirement. */
    UNNOTICEABLE_VIOLATED,
    /** The same faults without a known violation. Linearizability and progress were not checked. */
    UNNOTICEABLE_UNCHECKED
  }

  /**
   * The excused runs among some runs.
   *
   * @param runs the number of runs, excused or not
   * @param kinds the number of excused runs for each kind that occurred
   */
  public record Share(long runs, Map<Kind, Long> kinds) {
    private static final Share NONE = new Share(0, Collections.emptyMap());

    /** Copies the map. */
    public Share {
      kinds = Collections.unmodifiableMap(new TreeMap<>(kinds));
    }

    /** The number of excused runs of all kinds. */
    public long excused() {
      return kinds.values().stream().mapToLong(Long::longValue).sum();
    }

    /** The number of excused runs of one kind. */
    public long excused(Kind kind) {
      return kinds.getOrDefault(kind, 0L);
    }

    private Share plus(Share other) {
      Map<Kind, Long> sum = new TreeMap<>(kinds);
      other.kinds.forEach((kind, count) -> sum.merge(kind, count, Long::sum));
      return new Share(runs + other.runs, sum);
    }
  }

  /** One run that passed; {@code kind} is null if it needed no excuse. */
  static Excuses of(@Nullable Kind kind, boolean hasDisks, boolean hasRollback) {
    Share one =
        new Share(1, kind == null ? Collections.emptyMap() : Collections.singletonMap(kind, 1L));
    return new Excuses(one, hasDisks ? one : Share.NONE, hasRollback ? one : Share.NONE);
  }

  Excuses plus(Excuses other) {
    return new Excuses(
        all.plus(other.all),
        withDisks.plus(other.withDisks),
        withRollback.plus(other.withRollback));
  }
}
