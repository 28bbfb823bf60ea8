package org.remora.crash.log.leader;

import org.remora.crash.log.context.LogContext;
import org.remora.crash.log.format.LogMessage;

/**
 * Announces a term's decisions to all replicas. Each entry carries the index that was decided when
 * it was made, so a message is needed only when no further entry follows. {@link CommitNotifier}
 * serves the replicas that cannot wait that long.
 */
final class CommitAnnouncer {
  private final LogContext core;
  private final LeaderTerm term;

  /** The highest index that was announced to the others as decided, by an entry or a message. */
  private long told;

  /** The value of {@link LeaderTerm#next} when the notice's timer was set. */
  private long noticeNext;

  private boolean noticeSet;

  CommitAnnouncer(LogContext core, LeaderTerm term) {
    this.core = core;
    this.term = term;
  }

  /** Records that the decisions up to this index need no message. */
  void announced(long index) {
    told = index;
  }

  /** Notifies the others of the last decisions unless a further entry does. */
  void noticeLater() {
    if (noticeSet) {
      return;
    }
    noticeSet = true;
    noticeNext = term.next();
    core.after(
        core.settings().timing().noticeNanos(),
        () -> {
          noticeSet = false;
          if (term.isOver() || told >= core.decided()) {
            return;
          }
          if (noticeNext == term.next()) {
            notice(false);
          } else {
            noticeLater();
          }
        });
  }

  /** Notifies the others now. */
  void notice(boolean wantsReport) {
    told = core.decided();
    core.broadcast(new LogMessage.Notice(term.proposal, told, wantsReport));
  }
}
