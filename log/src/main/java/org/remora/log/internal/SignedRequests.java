package org.remora.log.internal;

import java.util.concurrent.CompletableFuture;
import org.remora.log.Log;
import org.remora.memory.Value;

/** The {@linkplain Log#feature feature} of serving clients that trust no single replica. */
public interface SignedRequests {
  /**
   * Answers the signed request of a client. Any input is safe. The connection to the client passes
   * on both, and lets the client check that the answer is from this replica.
   *
   * @return the answer. It may take until the request is decided. If the same request arrives again
   *     before that, this future completes with the advice to ask later. It fails only if the
   *     replica is closing or has stopped
   */
  CompletableFuture<Value> answer(Value request);
}
