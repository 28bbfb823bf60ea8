package org.remora.sim.explore;

import java.util.function.Consumer;
import org.remora.memory.ProcessContext;
import org.remora.memory.Value;

/**
 * The program that every process runs in the explorer (the model checker).
 *
 * <p>The explorer runs the program many times for the same process, in several threads at once. So
 * the program must behave the same each time, and must not share mutable state with anything
 * outside of one run. Dependent actions (callbacks) of a {@link
 * java.util.concurrent.CompletableFuture} must be added in {@link #start}, not later.
 */
@FunctionalInterface
public interface Program {
  /**
   * Starts the program on a process.
   *
   * @param process its access to the world; its clock stands still, and any timer may expire at any
   *     time
   * @param decide receives the decision; to be called at most once, unless {@link
   *     Explorer#decisionsMax} allows more
   */
  void start(ProcessContext process, Consumer<Value> decide);
}
