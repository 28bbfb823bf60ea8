package org.remora.memory;

import java.util.Optional;

/**
 * One running process of a group, over any transport. A node is a {@link ProcessContext}, so an
 * algorithm can run on it. A node also implements {@link Machine}, the interface through which the
 * algorithm's memory regions are defined. A machine normally gives access to all processes that run
 * in this JVM, but a node gives access only to itself. Thread-safe.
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
