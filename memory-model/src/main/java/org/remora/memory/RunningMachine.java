package org.remora.memory;

import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A {@link Machine} whose processes all run in this JVM, in real time. The caller can crash its
 * processes and memories, and read their costs. Thread-safe.
 */
public interface RunningMachine extends Machine, AutoCloseable {
  /** Crashes process {@code number}: it takes no further step. */
  void crashProcess(int number);

  /**
   * Crashes memory {@code number}: its operations never end any more.
   *
   * @throws UnsupportedOperationException if it is hosted elsewhere
   */
  void crashMemory(int number);

  /**
   * The exception that a callback of process {@code number} threw, which stopped the process like a
   * crash; empty if there was none.
   */
  Optional<Throwable> failure(int number);

  /** The costs of process {@code number} so far. */
  Costs costs(int number);

  /** The costs of all processes together so far. */
  default Costs costs() {
    return IntStream.rangeClosed(1, processes())
        .mapToObj(this::costs)
        .reduce(Costs.NONE, Costs::plus);
  }

  /** Stops every process and every memory, and waits a bounded time for the threads to end. */
  @Override
  void close();
}
