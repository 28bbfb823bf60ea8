package org.remora.group.service;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.memory.hash.Sha256;

/**
 * The time that a majority of the replicas' clocks has reached, and the seed of the random numbers.
 * Replicated. Times are milliseconds since 1970.
 */
final class AgreedTime {
  /** A time that is ahead of the clocks by more than this runs on, and can be set back. */
  static final long LEAD_MILLIS_MAX = 5000;

  /**
   * The report of one replica.
   *
   * @param estimate an earlier agreed time, plus the time that has elapsed at the replica since
   *     then. It keeps the time of a crash log going with a single replica. 0 while the replica has
   *     seen no recent time
   * @param members those of a crash log
   * @param resets as the replica knew them
   * @param resetTo the replica's own clock, if the operator has told it to set the time back; else
   *     0
   */
  record Report(
      long clock, long estimate, long random, ProcessSet members, int resets, long resetTo) {
    static Report take(ValueReader in, boolean hasResets) {
      return new Report(
          in.takeLong(),
          in.takeLong(),
          in.takeLong(),
          Control.takeReplicas(in),
          hasResets && !in.isAtEnd() ? in.takeInt() : 0,
          hasResets && !in.isAtEnd() ? in.takeLong() : 0);
    }

    ValueWriter put(ValueWriter out) {
      return Control.put(out.putLong(clock).putLong(estimate).putLong(random), members)
          .putInt(resets)
          .putLong(resetTo);
    }
  }

  /** 0 until there is one. */
  long now;

  Value seed = Value.EMPTY;
  final Map<Integer, Long> clocks = new TreeMap<>();

  /** How often the time was set back. */
  int resets;

  /** By replica, the time that its last report asks to go back to. */
  final Map<Integer, Long> resetting = new TreeMap<>();

  /** Takes a report. If the time is set back, the timers keep the time that they have left. */
  void add(int from, Report report, Voters voters, Timers timers) {
    if (report.resets != resets) {
      return; // It was sent before a reset, and would undo that.
    }
    ProcessSet members = voters.members(report.members);
    clocks.put(from, report.clock);
    clocks.keySet().removeIf(replica -> !members.contains(replica));
    long reached =
        clocks.values().stream()
            .sorted(Comparator.reverseOrder())
            .skip(members.size() / 2)
            .findFirst()
            .orElse(0L);
    now = Math.max(now, Math.max(reached, voters.timeFrom(report)));
    seed = Sha256.of(new ValueWriter().putValue(seed).putLong(report.random).toValue());

    // Last, because the timers have used up the time that has passed in a quiet group.
    resetting.keySet().removeIf(replica -> replica == from || !members.contains(replica));
    if (report.resetTo > 0 && members.contains(from)) {
      resetting.put(from, report.resetTo);
      reset(members, timers);
    }
  }

  /**
   * The new time is one on which a majority of the clocks agrees, so it is near a correct one. A
   * liar's lower time would make the timers fire early, and a higher one would waste the reset.
   */
  private void reset(ProcessSet members, Timers timers) {
    List<Long> asked = resetting.values().stream().sorted().toList();
    int others = members.size() / 2;
    long next =
        IntStream.range(others, asked.size())
            .filter(i -> asked.get(i) - asked.get(i - others) <= LEAD_MILLIS_MAX)
            .mapToLong(asked::get)
            .findFirst()
            .orElse(now);
    if (now - next > LEAD_MILLIS_MAX) {
      timers.advance(now - next);
      now = next;
      resets++;
      forgetReplicas();
    }
  }

  void forgetReplicas() {
    clocks.clear();
    resetting.clear();
  }

  void putResets(ValueWriter out) {
    out.putInt(resets).putInt(resetting.size());
    resetting.forEach((replica, clock) -> out.putInt(replica).putLong(clock));
  }

  void takeResets(ValueReader in) {
    resets = in.takeInt();
    for (int left = in.takeInt(); left > 0; left--) {
      resetting.put(in.takeInt(), in.takeLong());
    }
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
