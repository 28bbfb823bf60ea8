package org.remora.byzantine;

import java.util.concurrent.CompletableFuture;
import org.remora.crash.Consensus;
import org.remora.memory.Value;

/**
 * A correct process as a participant in one instance of Byzantine agreement.
 *
 * <ul>
 *   <li>Agreement: all correct processes decide the same value, in every execution with at most f
 *       Byzantine processes.
 *   <li>Weak validity: if no process is Byzantine, the decision is a value that some process
 *       proposed.
 *   <li>Termination: suppose that all correct processes propose, and that n − f processes and a
 *       majority of the memories are live. Then all correct processes eventually decide, once
 *       messages and the answers of memories arrive in time.
 * </ul>
 *
 * <p>A participant also serves the other processes before it has proposed and after it has decided,
 * until it is closed. It is thread-safe. Its futures follow the rules stated in {@link Consensus}:
 * for example, cancelling a future does not affect the instance.
 */
public interface ByzantineConsensus extends Consensus, AutoCloseable {
  /**
   * Proposes a value with a priority. Preferential Paxos decides one of the f + 1 inputs of highest
   * priority; the other algorithms ignore the priority.
   *
   * @throws IllegalArgumentException as {@link #propose(Value)}, or if the priority is negative
   */
  CompletableFuture<Value> propose(Value value, int priority);

  /** A report on the run so far. */
  CompletableFuture<Report> report();

  /**
   * Stops this participant. It no longer serves the other processes, and a pending decision fails
   * with an {@link IllegalStateException}. Close an instance only when all correct members have
   * decided: a process that closes earlier counts as crashed. The memories keep the instance's
   * regions, and the process cannot join this number again, so closing never allows a second
   * decision.
   */
  @Override
  void close();
}
