package org.remora.group;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Delivers events to a listener. Made by {@link ServiceAccess#subscribe}. Thread-safe. */
public interface Subscription extends AutoCloseable {
  /**
   * Gets events on the subscription's own thread, one at a time. It may block. That delays its own
   * events, and commands with megabytes of events for at most two seconds. An exception ends the
   * subscription.
   *
   * @param <E> the type of the events
   */
  @FunctionalInterface
  interface Listener<E> {
    /** The next event of the subscribed type. Its position is higher than all earlier ones. */
    void onEvent(long position, E event) throws Exception;

    /**
     * The group no longer has the events at these positions, both included. They may be of any
     * type. If this method returns, the subscription goes on after them. By default it throws.
     */
    default void onGap(long first, long last) throws Exception {
      throw new IllegalStateException(
          "the group no longer has the events " + first + " to " + last + "; see Listener.onGap");
    }
  }

  /** The position up to which the listener has finished. A later subscription can begin there. */
  long position();

  /**
   * Completes after {@link #close}, when the listener has returned for the last time. It fails with
   * the listener's exception, with a {@link org.remora.crash.log.ClosedReplicaException} if the
   * client or member has stopped, and with an {@link IllegalStateException} if an event needs a
   * newer program or the group has not reached the position.
   */
  CompletableFuture<@Nullable Void> ended();

  /** Ends the subscription after the present event. Does not wait; see {@link #ended}. */
  @Override
  void close();
}
