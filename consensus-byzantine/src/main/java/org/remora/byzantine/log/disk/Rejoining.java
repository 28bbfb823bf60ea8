package org.remora.byzantine.log.disk;

import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.format.LogHead;
import org.remora.byzantine.log.state.History;

/**
 * Finds out when the signatures of a replica's earlier runs no longer depend on its disk.
 *
 * <p>A replica that has lost its disk has signed histories that it cannot supply, so it is one of
 * the f. That ends once it has stored the history of a certificate from a later epoch than any in
 * which it may have signed. That certificate outranks all that it has signed before, and its
 * history contains every earlier decision.
 */
public final class Rejoining extends ReplicaPart {
  private static final long UNKNOWN = Long.MAX_VALUE;

  private final History history;
  private final Disk disk;

  /** The last epoch in which an earlier run may have signed entries. */
  private long signedIn = UNKNOWN;

  /** The index of the first certificate of a later epoch. */
  private long index = UNKNOWN;

  /** The record with which the disk has that history. */
  private long record = UNKNOWN;

  /** For a replica that has not asked the memories yet. */
  public Rejoining(Context context, History history, Disk disk) {
    super(context);
    this.history = history;
    this.disk = disk;
  }

  /** No earlier run has signed in a higher epoch than this one; 0 if none has signed anything. */
  public void found(long epoch) {
    // Only actives sign entries. The loop is short: a process leads one of every n epochs.
    signedIn = epoch;
    while (signedIn > 0 && !sets.actives(signedIn).contains(self)) {
      signedIn--;
    }
    if (epoch == 0) {
      disk.completed();
      status.rejoined();
    }
  }

  /** Looks whether the replica has rejoined. {@code certified} is the head in its own mark. */
  public void check(LogHead certified) {
    if (status.hasRejoined()) {
      return;
    }
    if (index == UNKNOWN && certified.epoch() > signedIn) {
      index = certified.index();
    }
    if (record == UNKNOWN && history.decided().index >= index) {
      disk.completed();
      record = disk.flush();
    }
    if (disk.has(record)) {
      status.rejoined();
    }
  }
}
