package org.remora.crash.log.leader;

import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;
import org.remora.crash.log.state.StatePersister;

/**
 * Makes a leader with a hanging disk yield, but only if another replica's disk is much faster. If
 * all disks are slow, a new leader would do no better, and its takeover would cost several writes.
 *
 * <p>While its own write is slow, the leader asks the others which entries they have stored. Time
 * is counted in calls of {@link #look}. Only speed depends on this class.
 */
public final class DiskComparison {
  /** Another replica must have stored the same entries so many times faster. */
  private static final int FACTOR = 3;

  private final LogContext core;
  private final Leadership leadership;
  private final StatePersister keeper;

  /** The last stored entry and the last decided one, when this comparison began. */
  private long kept;

  private long goal;

  /** The length of this comparison; 0 if there is none. */
  private long looks;

  /** Its length when another replica had stored the {@link #goal}; 0 until then. */
  private long looksOfOther;

  /** A comparison that has not begun. */
  public DiskComparison(LogContext core, Leadership leadership, StatePersister keeper) {
    this.core = core;
    this.leadership = leadership;
    this.keeper = keeper;
  }

  /** To be called regularly while a write to this replica's store is slow. */
  public void look() {
    LeaderTerm term = leadership.term();
    long now = keeper.kept();
    if (term == null || !term.isLeading() || now == core.decided()) {
      looks = 0;
      return;
    }
    if (looks == 0 || now != kept) {
      kept = now;
      goal = core.decided();
      looks = 0;
      looksOfOther = 0;
    }
    looks++;
    if (looksOfOther == 0) {
      term.notice(true);
    } else if (looks >= FACTOR * looksOfOther) {
      keeper.yieldIfHanging();
    }
  }

  /** A replica reports the last entry that it has stored. */
  public void received(int from, LogMessage.Report report) {
    if (looksOfOther == 0
        && report.applied() >= goal
        && core.configuration().replicas().contains(from)) {
      looksOfOther = looks;
    }
  }
}
