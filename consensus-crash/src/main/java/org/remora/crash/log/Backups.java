package org.remora.crash.log;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.remora.log.Log;

/** The {@linkplain Log#feature feature} of copying the whole state. */
public interface Backups {
  /**
   * A copy of the whole state, for a backup. Like the answer to a {@link Log#read}, it reflects
   * everything that was answered to any caller, at any replica, before this call. The copy comes
   * from {@link StateMachine#capture}; if that throws, the future completes with the exception. A
   * state beyond 2 GiB is possible if the state machine returns it in parts.
   */
  CompletableFuture<CapturedState> capture();

  /**
   * As {@link #capture}, but of the state after exactly this entry. The copies of correct replicas
   * are equal, so a reader can compare them. Only the Byzantine log offers this; it appends empty
   * entries if it would not reach that entry otherwise.
   *
   * @return empty if this replica has passed the entry, if the entry is more than 65,536 ahead, or
   *     if a later call has replaced this one. On other logs the future fails with an {@link
   *     UnsupportedOperationException}
   */
  default CompletableFuture<Optional<CapturedState>> captureAt(long index) {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("this log cannot copy its state at a given entry"));
  }

  /**
   * A copy of this replica's own state, which needs no other member. The log has had that state,
   * but later commands may have been answered.
   *
   * @return fails with an {@link IllegalStateException} if the replica has no state, or differs
   *     from another one. On the Byzantine log it fails with an {@link
   *     UnsupportedOperationException}
   */
  default CompletableFuture<CapturedState> captureStale() {
    return CompletableFuture.failedFuture(
        new UnsupportedOperationException("this log trusts no single replica's state"));
  }
}
