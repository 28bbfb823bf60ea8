package org.remora.memory;

import java.util.function.IntConsumer;

/**
 * Sends and receives one process's messages on one channel. A channel is identified by a number and
 * is separate from the other channels. The sender of a message cannot be forged. Each message
 * between correct processes arrives exactly once, in any order. Messages that arrive before {@link
 * #onReceive} is called are kept until that call. Called on the event loop only.
 */
public interface Links {
  /** Sends to process {@code to}, which may be this process itself. */
  void send(int to, Value message);

  /** Sends to every process, including this one. */
  void broadcast(Value message);

  /** Sets the one receiver of this channel. */
  void onReceive(Receiver receiver);

  /**
   * Sets the listener for broken connections from other processes; it gets the number of the other
   * process. A connection breaks soon after that process has crashed, if its machine has not. This
   * is only a hint for failure detectors: the process may be alive, and its messages may arrive
   * again. Without connections, the listener is never called.
   */
  default void onBreak(IntConsumer listener) {}

  /**
   * The size of the longest message, in bytes. {@link #send} throws {@link
   * IllegalArgumentException} for a longer one.
   */
  default int messageBytesMax() {
    return Integer.MAX_VALUE;
  }

  /**
   * For how many nanoseconds there has been no working connection to process {@code to}; 0 while
   * there is one, and on backends without connections. This is only a hint: the process may be
   * alive.
   */
  default long unreachableNanos(int to) {
    return 0;
  }

  /** Called with each message. */
  @FunctionalInterface
  interface Receiver {
    /** A message has arrived from process {@code from}. */
    void received(int from, Value message);
  }
}
