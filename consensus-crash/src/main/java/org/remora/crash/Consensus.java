package org.remora.crash;

import java.util.concurrent.CompletableFuture;
import org.remora.memory.Value;

/**
 * One process's part in one instance of consensus. In every execution, all processes of an instance
 * decide the same value (agreement), and some process has proposed that value (validity). The
 * processes decide once there is a stable leader and enough processes and memories are alive for
 * the algorithm.
 *
 * <p>Thread-safe. Each call returns a future of its own: cancelling it, or letting it time out,
 * does not affect the instance. A future's dependent actions run on the process's event loop; run
 * slow actions on an executor, with the {@code Async} methods. If the process ends before it has
 * decided, the futures complete exceptionally with the reason.
 */
public interface Consensus extends AutoCloseable {
  /**
   * Proposes a value. Only the first proposal of a process counts.
   *
   * @return the decision, which may be another process's value
   * @throws IllegalArgumentException if the value is ⊥ or larger than the instance allows; nothing
   *     was sent
   */
  CompletableFuture<Value> propose(Value value);

  /** The decision, also for a process that proposes nothing. */
  CompletableFuture<Value> decision();

  /**
   * Ends this process's own work in the instance, and returns at once. Its timers and its listener
   * at Ω are removed. Unless it has decided, its futures fail with an {@link
   * IllegalStateException}, and its proposal may still be decided. May be called repeatedly.
   *
   * <p>Closing never allows a second decision. The memories keep the instance's regions, and the
   * process cannot join this number again. With a {@link CrashAlgorithm} it also keeps its vote and
   * the decision, and answers late processes with them.
   *
   * @throws UnsupportedOperationException by default; all of Remora's algorithms can be closed
   */
  @Override
  default void close() {
    throw new UnsupportedOperationException(getClass().getName() + " cannot be closed");
  }
}
