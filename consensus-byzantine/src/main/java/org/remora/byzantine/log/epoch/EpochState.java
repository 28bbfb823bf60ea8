package org.remora.byzantine.log.epoch;

import java.util.function.Supplier;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.state.History;
import org.remora.memory.ProcessSet;

/** The roles in one epoch, and how far its history is settled at this process. */
final class EpochState {
  final long number;

  /** The leader; 0 in epoch 0, which has none. */
  final int leader;

  final ProcessSet actives;

  /** The actives other than the leader. */
  final ProcessSet cosigners;

  private final History history;
  private final Supplier<LogHead> mark;

  /** The index with which the epoch begins; 0 until this process has determined it. */
  private long beginning;

  /** For the current epoch. {@code mark} supplies the head of this process's best certificate. */
  EpochState(Context context, History history, Supplier<LogHead> mark) {
    this.history = history;
    this.mark = mark;
    number = context.status().epoch();
    leader = context.status().leader();
    actives = number == 0 ? ProcessSet.none() : context.sets().actives(number);
    cosigners = number == 0 ? actives : actives.without(ProcessSet.of(leader));
  }

  /** This process, an active, has determined the history with which the epoch begins. */
  void beginsAt(long index) {
    beginning = index;
  }

  long beginning() {
    return beginning;
  }

  /**
   * The index up to which the history is settled in this epoch: by a decision, by a certificate, or
   * because the epoch begins with it. Later entries are limited relative to this index. The last
   * decided one may be far behind: this process may have missed decisions, and earlier epochs may
   * have ended before theirs.
   */
  long settled() {
    LogHead shown = mark.get();
    long certified = shown.epoch() == number ? shown.index() : 0;
    return Math.max(history.decided().index, Math.max(beginning, certified));
  }
}
