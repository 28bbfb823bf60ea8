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
 * <pre>{@code
 * Transport transport = Transport.rdma("mlx5_0"); // or Transport.tcp()
 * try (RdmaSelector selector = transport.openSelector()) {
 *   RdmaServerChannel server = selector.openServer().bind(new InetSocketAddress("10.0.0.1", 7000));
 *   server.key().interestOps(RdmaSelectionKey.OP_ACCEPT);
 *   while (true) {
 *     selector.select();
 *     for (RdmaSelectionKey key : List.copyOf(selector.selectedKeys())) {
 *       selector.selectedKeys().remove(key);
 *       if (key.isAcceptable()) {
 *         server.accept().key().interestOps(RdmaSelectionKey.OP_READ);
 *       } else {
 *         RdmaChannel channel = (RdmaChannel) key.channel();
 *         try (ReceivedMessage message = channel.read()) { // lent: the buffer that it arrived in
 *           if (message == null) channel.close(); // channel.ending() says why
 *           else use(message.content());
 *         }
 *       }
 *     }
 *   }
 * }
 * }</pre>
 *
 * <p>Guarantees and limits:
 *
 * <ul>
 *   <li><b>Messages arrive whole, unchanged and in order.</b> Frames carry sequence numbers,
 *       lengths and CRC32C checksums. A message that is longer than a buffer takes several frames.
 *   <li><b>A slow receiver stops its own sender, and no other.</b> An unread or unreleased message
 *       keeps its buffer, and so the grant, of its own channel.
 *   <li><b>Memory is bounded.</b> Per channel {@code receiveBuffers + sendBuffers + 7} buffers and
 *       {@code 2 · messageBytesMax} bytes; per selector {@code poolBuffers}; for connections that
 *       are not accepted yet, {@code backlog}.
 *   <li><b>A message of one buffer is not copied on receipt.</b> {@code ReceivedMessage.content()}
 *       is a read-only view of the registered buffer. Longer messages are assembled in separate
 *       memory.
 *   <li><b>The end of a channel is an event.</b> {@code OP_READ} becomes ready, {@code read()}
 *       returns null, and {@code ending()} is {@code FINISHED} (half-open), {@code CLOSED}, {@code
 *       LOST} or {@code VIOLATION}.
 *   <li><b>{@code close} still delivers</b> earlier messages for up to {@code lingerMillis}, during
 *       {@code select} or the selector's {@code close}.
 *   <li><b>A misbehaving peer can end only its own channel.</b> Every frame is checked.
 *   <li><b>No failure detection.</b> If a host falls silent without closing its connections, a
 *       channel that has nothing to send does not notice. Use a failure detector, which sends
 *       heartbeats.
 * </ul>
 *
 * <p>Over RDMA, channels need the native libraries, a device with an IPv4 address, and up to {@code
 * poolBuffers · bufferBytes} of lockable memory.
 *
 * <ul>
 *   <li><b>A selector</b> has one protection domain, one source of connection events, and one
 *       completion queue, which has an entry for each buffer of the pool and so cannot overflow.
 *       One {@code poll} waits for events, completions and wake-ups.
 *   <li><b>The pool</b> registers slabs of 1 MiB on demand, for local access only. So their keys
 *       are of no use to a peer.
 *   <li><b>Closing.</b> The disconnect request is sent once the connection is established at both
 *       ends. A closing selector waits up to a second for the peer's answers. If it destroyed a
 *       connection earlier, the kernel could withdraw the request, and the peer would not learn
 *       that the connection has ended.
 * </ul>
 *
 * <p>Links over channels carry messages of at most 1 MiB ({@code ChannelOptions.messageBytesMax})
 * less 21 bytes, and keep up to 64 MiB for a process that takes none. An earlier run of a process
 * also ends when one memory host has refused it. Without memory hosts, only the wall clocks decide
 * which run is the newer one.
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
