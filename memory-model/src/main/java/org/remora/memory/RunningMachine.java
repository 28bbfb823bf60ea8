package org.remora.memory;

import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A group of processes that all run in this JVM, in real time, together with the memories that they
 * use. The caller installs algorithms on it through the methods of {@link Machine}. The caller can
 * also crash processes and memories, and read how many memory operations, messages and signatures
 * each process has used ({@link Costs}). Thread-safe.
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
