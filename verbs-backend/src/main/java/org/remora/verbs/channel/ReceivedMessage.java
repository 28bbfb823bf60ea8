package org.remora.verbs.channel;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A received message, lent to its reader. A message that fits into one buffer is a view of the
 * buffer that it arrived in; a longer one was assembled in separate memory. Until a message is
 * released with {@link #close}, it occupies receive space, which limits how much more the peer can
 * send.
 *
 * <p>Safe for use by several threads, with one exception: nobody may use the content during or
 * after {@link #close}, because the next message overwrites it.
 */
public final class ReceivedMessage implements AutoCloseable {
  private final ChannelCore channel;
  private final ByteBuffer content;

  /**
   * The pooled buffer that holds the content; null if the message was assembled in separate memory.
   */
  final @Nullable PooledBuffer buffer;

  private boolean released;

  ReceivedMessage(ChannelCore channel, ByteBuffer content, @Nullable PooledBuffer buffer) {
    this.channel = channel;
    this.content = content;
    this.buffer = buffer;
  }

  /** The length of the message in bytes. */
  public int length() {
    return content.capacity();
  }

  /**
   * A new read-only view of the message, from position 0 to its length, big-endian. Must not be
   * used after {@link #close}.
   *
   * @throws IllegalStateException if the message was released
   */
  public ByteBuffer content() {
    channel.selector.lock.lock();
    try {
      if (released) {
        throw new IllegalStateException("cannot read this message: it was already closed");
      }
      return content.asReadOnlyBuffer();
    } finally {
      channel.selector.lock.unlock();
    }
  }

  /** A copy of the message. */
  public byte[] toBytes() {
    byte[] bytes = new byte[length()];
    content().get(bytes);
    return bytes;
  }

  /** Releases the message and its buffer. A second call has no effect. */
  @Override
  public void close() {
    channel.selector.lock.lock();
    try {
      if (!released) {
        released = true;
        channel.released(this);
      }
    } finally {
      channel.selector.lock.unlock();
    }
  }
}
