package org.remora.verbs.channel;

import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * Carries the frames of one channel from one end to the other, exactly once and in order. The
 * channel ({@link ChannelCore}) lends the wire one pooled buffer per frame, and posts its receive
 * buffers in advance. The lock of the channel's {@link SelectorCore} is held during all calls to
 * this interface, and during the wire's callbacks to the channel.
 */
interface ChannelWire {
  /** Posts a buffer to receive into; {@link ChannelCore#arrived} returns it. */
  void post(PooledBuffer buffer);

  /** Sends the first {@code bytes} of a buffer; {@link ChannelCore#sent} returns it. */
  void send(PooledBuffer buffer, int bytes);

  /**
   * Closes the connection and drops the frames in flight. {@link ChannelCore#gone} then returns all
   * buffers, possibly within this call. A second call has no effect.
   */
  void close();

  @Nullable InetSocketAddress localAddress();

  @Nullable InetSocketAddress remoteAddress();
}
