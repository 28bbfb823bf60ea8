package org.remora.memory.remote;

import java.io.IOException;

/**
 * Lets an {@link EventLoop} poll a backend for I/O without blocking, or block until there is I/O to
 * handle.
 *
 * <p>The loop has two jobs: polling and running callbacks. It has a thread of its own, but an
 * application thread may take over either job. In the method comments, the <em>watcher</em> is the
 * thread that currently polls, and the <em>owner</em> is the thread that currently runs callbacks.
 * These can be different threads.
 */
public interface Waiter {
  /** How often the watcher polls before it waits. */
  int looks();

  /** If positive, the watcher polls for this time before it waits, in place of {@link #looks}. */
  default long spinNanos() {
    return 0;
  }

  /** Called by the watcher between two polls that have found no work. */
  default void pause() {
    Thread.onSpinWait();
  }

  /** Checks for work without waiting. Called by the watcher, which need not own the loop. */
  boolean look() throws IOException;

  /**
   * Handles the work that is there; false if there was none. Called by the watcher as the owner.
   */
  boolean poll() throws IOException;

  /** Sends what the round has left to be sent. Called by the owner at the end of each round. */
  void flush() throws IOException;

  /**
   * Waits for work, {@code nanosMax} nanoseconds at most, or without a limit if that is {@link
   * Timers#NEVER}. Called by the watcher, which does not own the loop.
   */
  void await(long nanosMax) throws IOException;

  /**
   * Ends the current wait of {@code watcher}, or its next one if it does not wait. Called from any
   * thread.
   */
  void wake(Thread watcher);

  /**
   * Runs the completions of operations that have ended within their submitting call; false if there
   * were none. Called by the owner.
   */
  default boolean runCompletions() {
    return false;
  }

  /** Whether {@link #runCompletions} has work. Called by the owner. */
  default boolean hasCompletions() {
    return false;
  }

  /** Drops those completions, because the loop has stopped. Called by its last owner. */
  default void dropCompletions() {}

  /**
   * Called once on the loop's own thread, when the loop has stopped and no thread will be its
   * watcher again.
   */
  default void close() {}
}
