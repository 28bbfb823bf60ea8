package org.remora.memory;

import java.util.Optional;

/**
 * One running process of a group, over any transport. A node is both a {@link ProcessContext} and a
 * {@link Machine}. An algorithm uses the {@code ProcessContext} methods to send messages and access
 * memories, and the {@code Machine} methods to define the memory regions that it needs. In general
 * a {@code Machine} can run several processes in this JVM; a node runs exactly one. Thread-safe.
 */
public interface Node extends ProcessContext, Machine, AutoCloseable {
  /**
   * The reason why the process has stopped as if crashed: a callback threw, or a newer run has
   * replaced this one. Empty while it runs, and after {@link #close}.
   */
  Optional<Throwable> failure();

  /**
   * Runs the work of this process on the calling thread, and waits for some if there is none, where
   * the transport can do that. Elsewhere it returns false at once, and the process works on its own
   * thread only.
   *
   * @param nanosMax the longest wait; 0 only checks
   * @return whether there was anything to run
   */
  default boolean poll(long nanosMax) {
    return false;
  }

  /** Stops the process after the callback that is running. */
  @Override
  void close();
}
