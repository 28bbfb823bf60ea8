package org.remora.memory;

import java.util.Optional;

/**
 * One running process of a group, over any transport. An algorithm runs on a node through the
 * methods of {@link ProcessContext}, and defines its memory regions through the methods of {@link
 * Machine}. Other implementations of {@code Machine} can contain several processes; a node contains
 * exactly one. Thread-safe.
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
