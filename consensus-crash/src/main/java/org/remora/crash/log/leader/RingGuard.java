package org.remora.crash.log.leader;

import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.Membership;
import org.remora.memory.ProcessSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a leader back while its next entry would overwrite one that is still needed.
 *
 * <p>A decided entry is in the rings of a majority of the memories. Under {@link
 * LogContext#isKeptByMajority} it leaves them only when it is in the stores of a majority of the
 * replicas ({@link LogRules#stores}). So after the loss of any minority, one replica's store ends
 * within reach of the rings, and that replica can take over.
 *
 * <p>The wait ends without further entries. A replica reports its store until that is less than a
 * quarter of the ring behind, and fetches missing entries or a snapshot meanwhile. Reports can be
 * lost, so a waiting leader also asks for them.
 */
final class RingGuard {
  private static final Logger LOG = LoggerFactory.getLogger(Replica.class);

  private final LogContext core;
  private final LeaderTerm.Owner owner;
  private final LeaderTerm term;
  private final FollowerProgress progress;
  private boolean holdSet;
  private boolean waitsForDisk;
  private boolean askSet;

  /** The next entry waits until enough of these replicas have stored {@link #awaitedEntry}. */
  private ProcessSet awaited = ProcessSet.none();

  private long awaitedEntry;

  /** How often the replicas were asked since the last entry, up to {@link QuorumMonitor#LOOKS}. */
  private int asks;

  RingGuard(LogContext core, LeaderTerm.Owner owner, LeaderTerm term, FollowerProgress progress) {
    this.core = core;
    this.owner = owner;
    this.term = term;
    this.progress = progress;
  }

  /**
   * Whether the next entry may overwrite an old one in the ring. This replica and enough others
   * must have kept the old entry, and no replica that the ring is kept for may fall behind. The
   * last condition is for speed only: a replica that is left behind notices, and gets a snapshot.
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
    return isStored(next - reach, core.configuration().replicas()) && behind <= reach;
  }

  /**
   * Whether a command that is alone in its entry may be proposed; all earlier entries are decided.
   * See {@link LogRules#storesBeforeChanges}.
   */
  boolean mayChange(Command command) {
    if (command.kind() != Command.Kind.CONFIGURE || !core.rules().storesBeforeChanges()) {
      return true;
    }
    Change change = Membership.Request.decode(command.payload()).change();
    ProcessSet remaining = core.configuration().replicas();
    if (change.kind() == Change.Kind.REMOVE_REPLICA
        && remaining.size() > 1
        && remaining.contains(change.number())) {
      remaining = remaining.without(ProcessSet.of(change.number()));
    }
    boolean wasWaiting = !awaited.isEmpty();
    if (isStored(core.decided(), remaining)) {
      return true;
    }
    if (!wasWaiting) {
      term.notice(true); // Replicas do not report so few entries by themselves.
    }
    if (owner.kept() < core.decided()) {
      owner.hurry();
      waitForDisk();
    }
    return false;
  }

  /** Whether enough of these replicas have stored an entry. If not, the wait for them begins. */
  private boolean isStored(long entry, ProcessSet replicas) {
    if (!core.isKeptByMajority() || lacking(entry, replicas) <= 0) {
      return true;
    }
    awaited = replicas;
    awaitedEntry = entry;
    if (!askSet) {
      askSet = true;
      core.after(core.settings().timing().silenceNanos(), this::ask);
    }
    return false;
  }

  /** How many more of these replicas must store an entry. */
  private int lacking(long entry, ProcessSet replicas) {
    int lacking = core.rules().stores(replicas.size());
    for (int p = 1; p <= core.process().processes(); p++) {
      lacking -= replicas.contains(p) && progress.stored(p) >= entry ? 1 : 0;
    }
    return lacking;
  }

  private void ask() {
    if (!term.isOver() && !awaited.isEmpty()) {
      term.notice(true);
      if (asks < QuorumMonitor.LOOKS && ++asks == QuorumMonitor.LOOKS && isWaitingLong()) {
        LOG.warn("replica {}: {}", core.process().self(), awaitedStores());
      }
    }
    askSet = false;
    term.fill();
  }

  /** The leader has proposed an entry, so it does not wait. */
  void proposed() {
    if (asks == QuorumMonitor.LOOKS) {
      LOG.info("replica {}: enough stores have caught up; commands go on", core.process().self());
    }
    awaited = ProcessSet.none();
    asks = 0;
  }

  private boolean isWaitingLong() {
    return asks == QuorumMonitor.LOOKS && lacking(awaitedEntry, awaited) > 0;
  }

  /** As {@link LeaderTerm#awaitedStores}. */
  String awaitedStores() {
    if (term.isOver() || !isWaitingLong()) {
      return "";
    }
    return ("commands wait until %d of the replicas %s can store entry %d, so that no answered"
            + " command depends on a minority. Start these replicas, let them catch up, or check"
            + " their disks")
        .formatted(
            lacking(awaitedEntry, awaited),
            awaited.stream().filter(p -> progress.stored(p) < awaitedEntry).boxed().toList(),
            awaitedEntry);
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
