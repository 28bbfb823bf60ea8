package org.remora.crash.log.leader;

import org.remora.crash.log.context.LogContext;

/** Holds a leader back while its next entry would overwrite one that is still needed. */
final class RingGuard {
  private final LogContext core;
  private final LeaderTerm.Owner owner;
  private final LeaderTerm term;
  private final FollowerProgress progress;
  private boolean holdSet;
  private boolean waitsForDisk;

  RingGuard(LogContext core, LeaderTerm.Owner owner, LeaderTerm term, FollowerProgress progress) {
    this.core = core;
    this.owner = owner;
    this.term = term;
    this.progress = progress;
  }

  /**
   * Whether the next entry may overwrite an old one in the ring. This replica must have kept the
   * old entry, and no replica that the ring is kept for may fall behind. The second condition is
   * for speed only: a replica that is left behind notices, and gets a snapshot.
   */
  boolean mayWrite(long next) {
    if (!owner.mayReuseRing(next)) {
      waitForDisk();
      return false;
    }
    long behind = next - progress.lowest();
    int reach = core.layout().reach;
    if (behind > reach / 2 && !holdSet) {
      // The timer starts before the ring is full, so that a replica that is silent from now on
      // delays the leader for less time.
      holdSet = true;
      long due = next - reach / 2;
      core.after(
          core.settings().timing().holdBackNanos(),
          () -> {
            holdSet = false;
            if (!term.isOver()) {
              progress.dropBelow(due);
              term.fill();
            }
          });
    }
    return behind <= reach;
  }

  private void waitForDisk() {
    if (!waitsForDisk) {
      waitsForDisk = true;
      core.after(
          core.settings().timing().pollNanos(),
          () -> {
            waitsForDisk = false;
            term.fill();
          });
    }
  }
}
