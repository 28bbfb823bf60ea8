package org.remora.crash.log.leader;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.Replica;
import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Command;
import org.remora.crash.log.format.LogMessage;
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

  /** The next entry waits until so many of these replicas have stored an earlier one. */
  private record Wait(long entry, ProcessSet replicas, int needed) {}

  /** Null if the leader has not waited since its last entry. */
  private @Nullable Wait pending;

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
    ProcessSet replicas = core.configuration().replicas();
    return isStored(next - reach, replicas, core.rules().stores(replicas.size()))
        && behind <= reach;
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
    ProcessSet before = core.configuration().replicas();
    ProcessSet after =
        Membership.after(core.configuration(), change, term.next(), core.process().processes())
            .replicas();
    // With one more replica, the former majority is still more than the group may lose. The new
    // replica counts, so that it can stand in for one that is lost.
    int needed = core.rules().stores(Math.min(before.size(), after.size()));
    boolean wasWaiting = pending != null;
    if (isStored(core.decided(), after, needed)) {
      return true;
    }
    if (!wasWaiting) {
      askForReports(); // Replicas do not report so few entries by themselves.
    }
    if (owner.kept() < core.decided()) {
      owner.hurry();
      waitForDisk();
    }
    return false;
  }

  /** Whether so many of these replicas have stored an entry. If not, the wait for them begins. */
  private boolean isStored(long entry, ProcessSet replicas, int needed) {
    if (!core.isKeptByMajority() || having(entry, replicas) >= needed) {
      return true;
    }
    pending = new Wait(entry, replicas, needed);
    if (!askSet) {
      askSet = true;
      core.after(core.settings().timing().silenceNanos(), this::askAgain);
    }
    return false;
  }

  /** How many of these replicas have stored an entry. It allocates nothing. */
  private int having(long entry, ProcessSet replicas) {
    int count = 0;
    for (int p = 1; p <= core.process().processes(); p++) {
      count += replicas.contains(p) && progress.stored(p) >= entry ? 1 : 0;
    }
    return count;
  }

  /** The replicas that could end the wait; none if it is over. */
  private List<Integer> awaited() {
    Wait now = pending;
    if (now == null || term.isOver() || having(now.entry, now.replicas) >= now.needed) {
      return List.of();
    }
    return now.replicas.stream().filter(p -> progress.stored(p) < now.entry).boxed().toList();
  }

  private void askForReports() {
    for (int replica : awaited()) {
      if (replica != core.process().self() && replica <= core.process().processes()) {
        core.send(replica, new LogMessage.Notice(term.proposal, core.decided(), true));
      }
    }
  }

  private void askAgain() {
    askSet = false;
    askForReports();
    if (!awaited().isEmpty() && asks < QuorumMonitor.LOOKS && ++asks == QuorumMonitor.LOOKS) {
      LOG.warn("replica {}: {}", core.process().self(), awaitedStores());
    }
    term.fill();
  }

  /** The leader has proposed an entry, so it does not wait. */
  void proposed() {
    if (asks == QuorumMonitor.LOOKS) {
      LOG.info("replica {}: enough stores have caught up; commands go on", core.process().self());
    }
    pending = null;
    asks = 0;
  }

  /** As {@link LeaderTerm#awaitedStores}. */
  String awaitedStores() {
    Wait now = pending;
    if (now == null || asks < QuorumMonitor.LOOKS || awaited().isEmpty()) {
      return "";
    }
    return ("commands wait until %d of the replicas %s can store entry %d, so that no answered"
            + " command depends on a minority. Start these replicas, let them catch up, or check"
            + " their disks")
        .formatted(now.needed - having(now.entry, now.replicas), awaited(), now.entry);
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
