/**
 * Message channels modelled after {@code java.nio.channels}: one thread serves many channels
 * through an {@link org.remora.verbs.channel.RdmaSelector}. The same interfaces run over RDMA SEND
 * and RECV and over TCP sockets; the {@link org.remora.verbs.channel.Transport} decides which.
 *
 * <p>Differences from NIO:
 *
 * <ul>
 *   <li>Channels carry messages, not bytes. One {@code read} returns one message, whole, in the
 *       order in which they were written.
 *   <li>A channel is opened at one selector and stays there, because completion queues and
 *       registered buffers belong to the selector.
 *   <li>A received message is lent, not copied: {@link org.remora.verbs.channel.ReceivedMessage} is
 *       a view of the buffer that it arrived in, until it is released.
 *   <li>A receiver is never overrun: it grants buffers, and a sender sends no frame without a
 *       granted one. Messages that are not read or not released withhold the grant, so the sender's
 *       channel stops being writable.
 *   <li>The end of a channel is an event like any other: the key becomes ready, {@code read}
 *       returns null, and {@code ending} gives the reason.
 * </ul>
 *
 * <p>Selectors, keys and channels are safe for use by several threads. One lock per selector guards
 * its state; no thread holds it while waiting.
 *
 * <p>Inside, start with {@code ChannelCore} and {@code SelectorCore}. They use a network through
 * {@code Fabric} and {@code ChannelWire}, which exist for RDMA and for TCP. The subpackage {@code
 * frame} has the protocol. {@link org.remora.verbs.channel.ChannelLinks} builds the links between
 * processes on channels.
 */
@NullMarked
package org.remora.verbs.channel;

import org.jspecify.annotations.NullMarked;
