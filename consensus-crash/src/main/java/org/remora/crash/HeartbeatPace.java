package org.remora.crash;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * Schedules the heartbeats of a {@link HeartbeatOmega}: one in each period, or only two a second
 * while the group is idle.
 *
 * <p>A process that has had no work for two seconds marks its heartbeats as {@linkplain
 * Heartbeat#IDLE idle}. The leader does so last, because it serves the work of all others. Once all
 * running processes are idle, each <em>rests</em> between its heartbeats. Work, a broken connection
 * or a changed suspicion ends that: the process removes its mark, and wakes the others by a
 * message.
 *
 * <p><b>The pace causes no false suspicion.</b> A process rests only after a marked heartbeat, and
 * the silence after a marked heartbeat counts only from the end of the longest rest ({@link
 * #excusedNanos}). So each heartbeat carries its own deadline, and no deadline depends on a
 * message. If the message is lost, the others find the unmarked heartbeat at their next read. Only
 * a wake-up message together with a broken connection shortens a deadline.
 */
final class HeartbeatPace {
  /** The longest time between two heartbeats. All members rely on this value. */
  static final long REST_NANOS_MAX = 500_000_000;

  /** The same in periods, for short ones: about a quarter of the default first timeout. */
  private static final int REST_PERIODS_MAX = 50;

  /** A process is idle after this time without work. */
  static final long QUIET_NANOS = 2_000_000_000L;

  /** The message that wakes a process. It is no heartbeat, because counts begin at 1. */
  static final long WAKE = 0;

  private final ProcessContext process;
  private final Links links;
  private final Election election;
  private final long periodNanos;
  private final long restNanos;
  private final Runnable beat;

  /** One for each log that uses the detector. Without a log, the pace is always fast. */
  private final List<Runnable> listeners = new ArrayList<>();

  /** Whether there was work since the last beat. The clock is too slow to read for each command. */
  private boolean hasWorked = true;

  private long workedAt;
  private boolean isIdle;
  private boolean isGroupIdle;

  /** Whether the last heartbeat was marked, and its time. */
  private boolean sentIdle;

  private long sentAt;

  /** When the next beat is due, and by how much a rest has put it off. */
  private long due;

  private long restedNanos;

  /** Null unless this process rests. */
  private Clock.@Nullable Timer rest;

  HeartbeatPace(
      ProcessContext process, Links links, Election election, long periodNanos, Runnable beat) {
    this.process = process;
    this.links = links;
    this.election = election;
    this.periodNanos = periodNanos;
    this.beat = beat;
    restNanos = Math.min(REST_NANOS_MAX / periodNanos, REST_PERIODS_MAX) * periodNanos;
  }

  /** As {@link Omega#allowIdle}. */
  void allowIdle(Runnable woken) {
    listeners.add(woken);
  }

  boolean isGroupIdle() {
    return isGroupIdle;
  }

  /** For how long a process may be silent after its last heartbeat, beyond the period. */
  long excusedNanos(int other) {
    return Heartbeat.isIdle(election.word(other)) ? Math.max(0, REST_NANOS_MAX - periodNanos) : 0;
  }

  /** This process has work: it returns to the fast pace, and wakes the others. */
  void wakeAll() {
    if (isIdle) {
      for (int p = 1; p <= process.processes(); p++) {
        if (p != process.self() && election.runs(p)) {
          links.send(p, Value.ofWord(WAKE));
        }
      }
    }
    wake();
  }

  /** Returns to the fast pace for the quiet time. */
  void wake() {
    hasWorked = true;
    isIdle = false;
    endRest();
  }

  /** The group is not idle: the next beat comes now, or a period after the last one. */
  void endRest() {
    long now = rest == null ? 0 : process.clock().now();
    if (rest != null && now < due) {
      rest.cancel();
      rest = null;
      long earlier = Math.min(restedNanos, due - now);
      restedNanos -= earlier;
      due -= earlier;
      process.clock().after(due - now, beat);
    }
    if (isGroupIdle) {
      isGroupIdle = false;
      listeners.forEach(process::execute); // The caller may be in the middle of an entry.
    }
  }

  /** A beat begins. Returns by how much a rest has put it off. */
  long begin() {
    rest = null;
    return restedNanos;
  }

  /** Decides whether this process and the group are idle; once in each beat. */
  void judge(long now, boolean leads) {
    if (hasWorked) {
      hasWorked = false;
      workedAt = now;
    }
    boolean mayMark = !listeners.isEmpty() && restNanos > periodNanos;
    boolean othersIdle = true;
    for (int p = 1; mayMark && p <= process.processes(); p++) {
      if (p != process.self()) {
        othersIdle &= Heartbeat.isIdle(election.word(p)) || !election.runs(p);
      }
    }
    isIdle = mayMark && now - workedAt >= QUIET_NANOS && (othersIdle || !leads);
    if (isIdle && othersIdle) {
      isGroupIdle = true;
    } else {
      endRest();
    }
  }

  /** Rests until the next heartbeat of an idle group is due. False if one is to be sent now. */
  boolean rests(long now) {
    long left = sentAt + restNanos - now;
    if (!isGroupIdle || !sentIdle || left <= periodNanos) {
      return false;
    }
    due = now + left;
    restedNanos = left - periodNanos;
    rest = process.clock().after(left, beat);
    return true;
  }

  /** Returns the heartbeat to send now, with its mark, and schedules the next beat. */
  long send(long word, long now) {
    sentIdle = isIdle;
    sentAt = now;
    restedNanos = 0;
    // The next beat is scheduled from when this one was due, not from now: otherwise every delay
    // would lengthen the period.
    due += periodNanos;
    if (due <= now) {
      due = now + periodNanos;
    }
    process.clock().after(due - now, beat);
    return isIdle ? word | Heartbeat.IDLE : word;
  }
}
