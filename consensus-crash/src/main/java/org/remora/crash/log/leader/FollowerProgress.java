package org.remora.crash.log.leader;

import java.util.Arrays;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;

/**
 * Records how far the other replicas have applied the log, according to their reports. Before the
 * leader overwrites an entry in the memories' ring buffer, it waits until those replicas have
 * applied that entry. The leader may give up on a replica that makes no progress: that replica can
 * later catch up from another replica's snapshot. {@link RingGuard} ensures that enough others have
 * one, by the numbers of {@link #stored}.
 */
public final class FollowerProgress {
  /** The part that owns this one. */
  interface Owner {
    /** Whether this replica leads, or tries to. */
    boolean hasTerm();

    /** The last entry that this replica would find again after a crash. */
    long kept();
  }

  private final LogContext core;
  private final Owner owner;
  private long[] reported;

  /** See {@link #stored}. Unlike {@link #reported}, these numbers can fall. */
  private long[] stored;

  /** Whether the ring is no longer kept for a replica. */
  private boolean[] dropped;

  /** The entry that last changed the machines; 0 for none. */
  private long changedAt;

  private long lowest;
  private long toldLast;
  private boolean waitsForDisk;

  FollowerProgress(LogContext core, Owner owner) {
    this.core = core;
    this.owner = owner;
    reported = new long[core.process().processes() + 1];
    stored = new long[reported.length];
    dropped = new boolean[core.process().processes() + 1];
  }

  /** The last entry that a replica is known to have applied. */
  public long of(int process) {
    return reported[process];
  }

  /**
   * The last entry in a replica's store, by its latest report; 0 if unknown. A leader's claim does
   * not count, because a leader applies entries before it stores them.
   */
  long stored(int process) {
    if (process == core.process().self()) {
      return owner.kept();
    }
    return process < stored.length ? stored[process] : 0;
  }

  /** The connection from a replica has ended. It may restart with less, or without its store. */
  public void broken(int from) {
    if (from < stored.length) {
      stored[from] = 0;
    }
  }

  /** The last entry applied by all replicas that the ring is kept for. */
  long lowest() {
    return lowest;
  }

  /**
   * A leader that says that entries are decided has applied them, so this counts as its report.
   * Otherwise its successor would delay its first appends for a report that never comes.
   */
  public void claimed(int leader, long upTo) {
    if (upTo > reported[leader] && upTo < Long.MAX_VALUE / 2) {
      reported[leader] = upTo;
    }
  }

  /** A replica has reported its progress. */
  void received(int from, LogMessage.Report report) {
    stored[from] = Math.min(report.applied(), Long.MAX_VALUE / 2);
    reported[from] = Math.max(reported[from], stored[from]);
    // A report from before a change may be the last one of a machine that has left.
    if (reported[from] >= Math.max(changedAt, core.decided() - core.settings().ring())) {
      dropped[from] = false;
    }
    judge();
  }

  /** Stops keeping the ring for replicas that have not reached {@code index}. */
  void dropBelow(long index) {
    for (int p = 1; p < reported.length; p++) {
      if (isWaitedFor(p) && reported[p] < index) {
        dropped[p] = true;
        core.listener().leftBehind(p, reported[p]);
      }
    }
    judge();
  }

  /** Computes {@link #lowest} anew, after a report or a change of the members. */
  public void judge() {
    lowest = Long.MAX_VALUE;
    for (int p = 1; p < reported.length; p++) {
      if (isWaitedFor(p)) {
        lowest = Math.min(lowest, reported[p]);
      }
    }
  }

  private boolean isWaitedFor(int process) {
    return process != core.process().self()
        && core.configuration().replicas().contains(process)
        && !dropped[process];
  }

  /** Reports this replica's progress to the others from time to time. */
  public void applied(long index) {
    if (index - toldLast >= Math.max(1, core.settings().ring() / 4) && !owner.hasTerm()) {
      tell();
    }
  }

  /**
   * Reports this replica's progress to the others. Only entries that it has kept count, because the
   * leader may overwrite them then.
   */
  public void tell() {
    if (owner.kept() == core.decided()) {
      tellKept();
    } else if (!waitsForDisk) {
      waitsForDisk = true;
      core.after(
          core.settings().timing().pollNanosMax(),
          () -> {
            waitsForDisk = false;
            tellKept();
            applied(core.decided());
          });
    }
  }

  private void tellKept() {
    toldLast = owner.kept();
    core.broadcast(new LogMessage.Report(toldLast));
  }

  /** Makes room for added machines, and forgets which replicas keep up. */
  void grow() {
    reported = Arrays.copyOf(reported, core.process().processes() + 1);
    stored = new long[reported.length]; // An empty machine may have taken an old number.
    dropped = Arrays.copyOf(dropped, core.process().processes() + 1);
    // Appends must not wait for a machine that is new, or has just stopped. The ring is kept
    // for the others again once they report this entry.
    Arrays.fill(dropped, true);
    changedAt = core.decided();
    judge();
  }
}
