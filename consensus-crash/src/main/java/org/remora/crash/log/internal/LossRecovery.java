package org.remora.crash.log.internal;

import java.util.concurrent.CompletableFuture;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LossReport;
import org.remora.log.Log;

/** The {@linkplain Log#feature feature} of going on after most members have lost their data. */
public interface LossRecovery {
  /**
   * Finds out what the members still have of the log, and whether it waits for {@link #acceptLoss}.
   * Changes nothing. It waits for silent members for ten times {@link
   * LogSettings.Timing#silenceNanos} at most.
   */
  CompletableFuture<LossReport> loss();

  /**
   * Lets the log go on although answered commands may be missing. After a majority of the memories
   * has lost its contents, the log waits until all replicas agree on the newest state. A replica
   * that has lost its state as well may have answered commands that no other one knows. This call
   * accepts their loss, and the log goes on from the newest state there is. It also lets an empty
   * log begin if no memory knows the one that replicas were added to, and gives up {@linkplain
   * LossReport.Loss#ENTRIES entries} that no member has, if all members answer. To be called at
   * every replica; without effect while the log can go on by itself.
   *
   * @param entry only commands after this entry may be missing: {@link LossReport#newest}. If the
   *     state that was found is lost as well, before the log goes on, it waits for another call. An
   *     empty log begins only if this is 0
   */
  void acceptLoss(long entry);
}
