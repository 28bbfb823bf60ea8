package org.remora.verbs.channel;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One end of a connection that carries messages both ways. An {@link RdmaSelector} can wait until
 * the channel is ready to connect, read or write. No method blocks.
 */
public non-sealed interface RdmaChannel extends RdmaSelectableChannel {
  /**
   * Starts to connect. The key becomes connectable when the attempt has succeeded or failed; {@link
   * #finishConnect} tells which.
   *
   * @throws java.nio.channels.AlreadyConnectedException if this channel is connected
   * @throws java.nio.channels.ConnectionPendingException if an attempt is in progress
   * @throws IOException if the connection fails right away; the channel is closed then
   */
  void connect(InetSocketAddress peer) throws IOException;

  /**
   * Whether the connection is established. Messages can be read and written only after this has
   * returned true.
   *
   * @throws java.net.ConnectException if the connection failed; the channel is closed then
   * @throws java.nio.channels.NoConnectionPendingException if {@link #connect} was not called
   */
  boolean finishConnect() throws IOException;

  /** Whether {@link #finishConnect} has succeeded, or the channel was accepted. */
  boolean isConnected();

  /** The address of the other end, or null before {@link #connect}. */
  @Nullable InetSocketAddress remoteAddress();

  /** The longest message that the peer accepts, in bytes; 0 before the peer has announced it. */
  int messageBytesMax();

  /**
   * Writes a message: all remaining bytes of {@code message}, possibly none. A long message needs
   * several buffers. If the peer has granted too few, this consumes only a part and returns false;
   * the rest must be passed in before any other message. Consumed bytes have been copied.
   *
   * @return whether the whole message was consumed
   * @throws IllegalArgumentException if the message is longer than the peer accepts, or does not
   *     have the length that an unfinished one still lacks
   * @throws java.nio.channels.NotYetConnectedException if the channel is not connected yet
   * @throws java.nio.channels.ClosedChannelException if this end is closed or shut down
   * @throws IOException if the peer is gone
   */
  boolean write(ByteBuffer message) throws IOException;

  /**
   * The next message, which the caller must release; null if there is none now.
   *
   * @throws java.nio.channels.NotYetConnectedException if the channel is not connected yet
   * @throws java.nio.channels.ClosedChannelException if this end is closed
   */
  @Nullable ReceivedMessage read() throws IOException;

  /**
   * The reason why no more messages come; null as long as one may still come. It stays null until
   * every message that arrived has been read. Once it is set, the key is readable and {@link #read}
   * returns null. After {@link Ending.Cause#FINISHED} the ending can still change, when the peer
   * closes the channel or is lost.
   */
  @Nullable Ending ending();

  /**
   * Tells the peer, after all messages written so far, that no more will come. Messages can still
   * be read.
   *
   * @throws IllegalStateException if the last message was written only in part
   * @throws java.nio.channels.NotYetConnectedException if the channel is not connected yet
   * @throws java.nio.channels.ClosedChannelException if this end is closed
   * @throws IOException if the peer is gone
   */
  void shutdownOutput() throws IOException;

  /**
   * {@inheritDoc} Completely written messages are still delivered, for at most {@link
   * ChannelOptions#lingerMillis}, by later selections or by closing the selector. Unread messages
   * are dropped; lent ones stay valid until they are released.
   */
  @Override
  void close();
}
