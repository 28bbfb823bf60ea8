package org.remora.crash.log.internal;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.ReplicaStatus;
import org.remora.log.Log;
import org.remora.memory.Value;

/** The {@linkplain Log#feature feature} of reporting the progress of every replica and memory. */
public interface DetailedStatus {
  /**
   * The status of this replica. A leader asks all members first, so that the status is true for
   * them now. It waits for silent members for {@link LogSettings.Timing#silenceNanos} at most.
   */
  CompletableFuture<ReplicaStatus> status();

  /**
   * The status together with the state machine's answer to a query, as by {@link Log#readStale}.
   * Both are of one moment, so that replicas can be compared.
   *
   * @param both combines the two; called on the event loop, so it must be short
   */
  <T> CompletableFuture<T> status(Value question, BiFunction<ReplicaStatus, Value, T> both);

  /**
   * The last entry that this replica has written to its store; without a store, the last applied
   * one.
   */
  default CompletableFuture<Long> stored() {
    return status().thenApply(ReplicaStatus::applied);
  }
}
