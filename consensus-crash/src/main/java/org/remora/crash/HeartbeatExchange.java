package org.remora.crash;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.registers.Lane;

/**
 * Writes the heartbeats of a {@link HeartbeatOmega} to the memories, and reads those of the others.
 */
final class HeartbeatExchange {
  /**
   * A counter that is at most this far below the newest one comes from a memory that lags. If it is
   * further below, its process has restarted.
   */
  private static final int LAG_MAX = 256;

  /** The detector. */
  interface Listener {
    /** The counter of a process has moved; {@code anew} if that process has restarted. */
    void saw(int other, long beat, boolean anew);
  }

  private final ProcessContext process;
  private final Listener listener;

  /** The heartbeats of the processes that the group began with. */
  private final Region region;

  private final int first;
  private final List<Lane> lanes = new ArrayList<>();

  /** A second lane to each memory, for the reads. */
  private final List<Lane> readers = new ArrayList<>();

  private boolean[] lanesBusy = {};

  /**
   * The last counter read, by source and process. Source 0 is the process's messages; then follow
   * {@link #region} and {@link HeartbeatOmega#everybody} at each memory.
   */
  private long[][] counters = {};

  /** By process: the newest counter read from any source. */
  private long[] newest = {};

  /** By process: whether its counter has changed at some source. A first value may be very old. */
  private boolean[] changed = {};

  /**
   * By memory: the start of its newest finished exchange, apart from the first, which shows no
   * change.
   */
  private long[] answeredAt = {};

  private boolean[] hasAnswered = {};

  /** The send time of the newest answered read: no counter is known to be newer. */
  long readAt;

  /** Whether some memory has answered in this period. */
  private boolean answered;

  private long unansweredPeriods;

  private long word;
  private long period;

  /** By process: up to which period its counter is known to be rising. */
  private long[] risesUntil = {};

  HeartbeatExchange(ProcessContext process, int first, Listener listener) {
    this.process = process;
    this.first = first;
    this.listener = listener;
    region = HeartbeatOmega.region(first);
    grow();
  }

  /** Makes room for all processes and memories that there are now. */
  void grow() {
    int known = lanes.size();
    for (int memory = known + 1; memory <= process.memories(); memory++) {
      lanes.add(new Lane(process.memory(memory)));
      readers.add(new Lane(process.memory(memory)));
    }
    lanesBusy = Arrays.copyOf(lanesBusy, lanes.size());
    hasAnswered = Arrays.copyOf(hasAnswered, lanes.size());
    answeredAt = Arrays.copyOf(answeredAt, lanes.size());
    Arrays.fill(answeredAt, known, lanes.size(), Long.MIN_VALUE);
    newest = Arrays.copyOf(newest, process.processes() + 1);
    changed = Arrays.copyOf(changed, process.processes() + 1);
    risesUntil = Arrays.copyOf(risesUntil, process.processes() + 1);
    long[][] before = counters;
    counters = new long[2 * lanes.size() + 1][newest.length];
    for (int source = 0; source < before.length; source++) {
      System.arraycopy(before[source], 0, counters[source], 0, before[source].length);
    }
  }

  /** Begins an exchange with each memory that has finished the last one. */
  void send(long beat, long now) {
    word = beat;
    period++;
    lanes.replaceAll(this::lane);
    lanes.forEach(lane -> exchange(lane, now));
  }

  /** Ends a period. Returns in how many periods in a row no memory has answered. */
  long endPeriod() {
    unansweredPeriods = answered ? 0 : unansweredPeriods + 1;
    answered = false;
    return unansweredPeriods;
  }

  boolean hasChanged(int other) {
    return changed[other];
  }

  /** Copies, by memory from 0, the time up to which its heartbeats were read. */
  void copyAnswerTimes(long[] target) {
    System.arraycopy(answeredAt, 0, target, 0, target.length);
  }

  /**
   * The lane to use: {@code known}, or its successor if the memory has lost its contents and is
   * back. An emptied memory reports no heartbeats yet. That must not count against any process, so
   * its old counters are forgotten.
   */
  private Lane lane(Lane known) {
    Lane next = known.successor();
    if (next == null) {
      return known;
    }
    lanesBusy[known.number() - 1] = false;
    readers.set(known.number() - 1, Objects.requireNonNull(known.successor()));
    Arrays.fill(counters[2 * known.number() - 1], 0);
    Arrays.fill(counters[2 * known.number()], 0);
    return next;
  }

  private void exchange(Lane lane, long sentAt) {
    int index = lane.number() - 1;
    if (lanesBusy[index]) {
      return;
    }
    lanesBusy[index] = true;
    boolean wasIdle = Heartbeat.isIdle(word);
    Runnable end =
        () -> {
          lanesBusy[index] = false;
          if (hasAnswered[index]) {
            answeredAt[index] = sentAt;
          }
          hasAnswered[index] = true;
          if (Heartbeat.isIdle(word) && !wasIdle) {
            // This process may be resting, and this memory still promises a heartbeat in a period.
            exchange(lanes.get(index), sentAt);
          }
        };
    Runnable all =
        first == process.processes()
            ? end
            : () -> exchange(lane, HeartbeatOmega.everybody(), 2 * lane.number(), sentAt, end);
    if (process.self() <= first) {
      exchange(lane, region, 2 * lane.number() - 1, sentAt, all);
    } else {
      all.run();
    }
  }

  /** Writes this process's counter to a region, and reads those of the others. */
  private void exchange(Lane lane, Region in, int where, long sentAt, Runnable then) {

    // Both share a packet, and wake the memory's host only once.
    int[] pending = {2};
    Runnable ended =
        () -> {
          if (--pending[0] == 0) {
            then.run();
          }
        };
    lane.write(in, process.self() - 1, Value.ofWord(word), written -> ended.run());
    read(readers.get(lane.number() - 1), in, where, sentAt, ended);
  }

  private void read(Lane lane, Region in, int where, long sentAt, Runnable then) {
    lane.readRange(
        in,
        0,
        Math.min(in.registers(), process.processes()),
        (outcome, beats) -> {
          if (outcome == Outcome.ACK) {
            answered = true;
            readAt = Math.max(readAt, sentAt);
          }
          for (int p = 1; outcome == Outcome.ACK && p <= beats.size(); p++) {
            saw(where, p, beats.get(p - 1).word());
          }
          then.run();
        });
  }

  /** Takes a heartbeat from one of the sources of {@link #counters}. */
  void saw(int where, int other, long beat) {
    long before = counters[where][other];
    // A memory behind a card restarts without the heartbeats. That is no restart of a process.
    if (beat == 0 || beat == before || other == process.self()) {
      return;
    }
    counters[where][other] = beat;
    if (before == 0 && changed[other]) {
      return; // The value may come from a journal, and from an earlier run of the process.
    }
    changed[other] |= before != 0;
    long count = Heartbeat.count(beat);
    boolean anew = count < Heartbeat.count(before);
    // A value that another memory has already reported is no sign of life: this memory lags. But a
    // restarted process counts from the beginning.
    long ahead = count - newest[other];
    if (ahead > 0 && before != 0) {
      risesUntil[other] = period + 2;
    } else if (period < risesUntil[other] && !(anew && Heartbeat.count(before) <= newest[other])) {
      return; // This memory lags far, and its old claim or flag would depose the leader.
    }
    if (anew || ahead > 0 || ahead < -LAG_MAX) {
      newest[other] = count;
      listener.saw(other, beat, anew);
    }
  }
}
