package org.remora.verbs.channel;

import java.io.IOException;
import java.util.Set;

/**
 * Lets one thread wait for many message channels at once, like a Java NIO selector. It also does
 * their I/O: messages are received and sent only while a selection runs. A user that stops
 * selecting therefore stalls all channels.
 *
 * <p>A selection adds the keys that are ready for an operation of interest to {@link
 * #selectedKeys}; the user removes them from there. Readiness is level-triggered: a key that is
 * still ready is selected again.
 */
public interface RdmaSelector extends AutoCloseable {
  /** Opens a channel that is not connected, with no interest set. */
  RdmaChannel openChannel() throws IOException;

  /** Opens a server channel that does not listen yet, with no interest set. */
  RdmaServerChannel openServer() throws IOException;

  /**
   * Waits until a key is ready, {@link #wakeup} is called or the thread is interrupted.
   *
   * @return the number of keys that were newly selected or became ready for more operations; may be
   *     0
   * @throws java.nio.channels.ClosedSelectorException if the selector is closed, before or during
   *     the wait
   */
  int select() throws IOException;

  /**
   * Like {@link #select()}, with a time limit.
   *
   * @param timeoutMillis the limit in milliseconds; 0 for none
   */
  int select(long timeoutMillis) throws IOException;

  /** Like {@link #select()}, without waiting. */
  int selectNow() throws IOException;

  /**
   * Makes the selection in progress return at once, or else the next one. Several calls between two
   * selections have the effect of one.
   */
  RdmaSelector wakeup();

  /** A copy of the set of keys of all open channels. */
  Set<RdmaSelectionKey> keys();

  /**
   * The keys that were selected and not removed since. Keys can be removed but not added. Only the
   * thread that selects may use this set.
   */
  Set<RdmaSelectionKey> selectedKeys();

  /** Whether the selector has not been closed. */
  boolean isOpen();

  /** The limits of this selector and its channels. */
  ChannelOptions options();

  /** The current use of the buffer pool. */
  BufferUse bufferUse();

  /**
   * Closes all channels and still delivers the messages written to them, for at most {@link
   * ChannelOptions#lingerMillis}. A selection in progress ends. A second call has no effect.
   */
  @Override
  void close();

  /**
   * The use of a selector's buffer pool.
   *
   * @param allocated the buffers that exist; their number grows on demand and never shrinks
   * @param used the buffers held by channels or by unreleased messages
   * @param lent the buffers of messages that were read and not released
   */
  record BufferUse(int allocated, int used, int lent) {}
}
