package org.remora.byzantine.log;

import java.util.concurrent.CompletableFuture;
import org.remora.memory.Value;

/**
 * A source of the final state of a log, in parts that each prove themselves. Part 0 has the
 * replicas' signatures, and each later part a chunk with its path to the signed root. The Byzantine
 * log offers this as a {@linkplain org.remora.log.Log#feature feature}.
 */
public interface FinalParts {
  /**
   * A part; from any thread.
   *
   * @return the part; empty if there is no such part, or if the log has no certified final state
   *     here yet
   */
  CompletableFuture<Value> finalPart(int number);
}
