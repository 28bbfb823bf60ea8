package org.remora.tests;

import java.util.function.BooleanSupplier;
import org.remora.memory.Machine;

/**
 * A group of processes and memories on which the conformance suites run their tests. Each backend
 * implements this interface, so that the same tests check all backends.
 */
public interface TestMachine extends AutoCloseable {
  /** The machine under test. It is running, and has no regions until the test defines some. */
  Machine machine();

  /**
   * Waits until {@code condition} holds. In virtual time, this runs the simulated world; in real
   * time, it blocks.
   *
   * @param what a description of the condition, for the error message
   * @throws AssertionError if the condition does not hold within the adapter's limit, or a program
   *     threw an exception. The message contains {@code what} and, in a simulation, the seed
   */
  void await(String what, BooleanSupplier condition);

  /**
   * Waits until everything in flight has ended: in virtual time until no event is left, in real
   * time for a while. The tests assume that an event which has not happened by then never happens.
   * They call this when the programs submit nothing more.
   */
  void settle();

  /**
   * Crashes a process. If {@link #runsInParallel} is true, any thread may call this, also the
   * process's own.
   */
  void crashProcess(int process);

  /** Crashes a memory. */
  void crashMemory(int memory);

  /** Whether processes run in their own threads, and accept tasks from other threads. */
  boolean runsInParallel();

  /**
   * Whether a thread that submits a task may run it itself. Callbacks still run one at a time then,
   * but not all on one thread.
   */
  default boolean callerRuns() {
    return false;
  }

  /** Stops the machine and its threads. */
  @Override
  void close();
}
