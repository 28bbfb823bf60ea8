package org.remora.byzantine.log.memory;

import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Memories;
import org.remora.byzantine.log.context.ReplicaPart;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices memories that have restarted without their contents, and votes for the epochs that put
 * them into the roster ({@link Memories}). It looks four times per timeout, sends nothing while the
 * roster is up to date, and never starts if memories have no incarnations. Safety does not depend
 * on this class.
 */
public final class RosterWatch extends ReplicaPart {
  private static final Logger LOG = LoggerFactory.getLogger(RosterWatch.class);

  /** An epoch lasts so many looks, so that every replica can write its mark and catch up. */
  private static final int LOOKS_BEFORE_VOTE = 4;

  /**
   * The same for a disputed seat. It is longer than the replicas need to name a slow active.
   * Otherwise a lying memory could end each epoch before that, and its slow replica would stay.
   */
  private static final int LOOKS_IN_DISPUTE = 24;

  /** A replica that has just started may not have read the roster before so many looks. */
  private static final int LOOKS_BEFORE_ERROR = 16;

  private final EpochVotes votes;
  private final Runnable catchUp;
  private boolean watching;
  private long epoch;
  private long looksInEpoch;
  private long looksAtLoss;

  /**
   * A watch that starts with the first answer of a memory that has an incarnation.
   *
   * @param catchUp reads the marks, and writes this replica's mark if the roster needs it
   */
  public RosterWatch(Context context, EpochVotes votes, Runnable catchUp) {
    super(context);
    this.votes = votes;
    this.catchUp = catchUp;
  }

  /** Starts to look, unless it has started. */
  public void start() {
    if (!watching && !status.isStopped()) {
      watching = true;
      clock.after(config.turnNanos(), this::look);
    }
  }

  private void look() {
    if (status.isStopped()) {
      return;
    }
    for (int memory = 1; memory <= process.memories(); memory++) {
      if (memories.follow(memory)) {
        votes.ask(memory);
      }
    }
    looksInEpoch = epoch == status.epoch() && status.hasBegun() ? looksInEpoch + 1 : 0;
    epoch = status.epoch();
    if (!memories.isCommitted() || memories.wantsChange()) {
      catchUp.run();
    }
    if (memories.wantsChange()
        && looksInEpoch >= (memories.isDisputed() ? LOOKS_IN_DISPUTE : LOOKS_BEFORE_VOTE)) {
      looksInEpoch = 0;
      votes.leave();
    }
    report();
    watching = false;
    start();
  }

  private void report() {
    String loss = memories.loss();
    looksAtLoss = loss == null ? 0 : looksAtLoss + 1;
    if (looksAtLoss == LOOKS_BEFORE_ERROR) {
      LOG.error("replica {}: {}", self, loss);
    }
  }
}
