package org.remora.sim.cluster;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collections;
import java.util.Queue;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Worker;

/** One end of a simulated TCP connection. Bytes arrive in order, unless the connection ends. */
final class SimSocket extends SocketChannel implements SimSelector.Source {
  /** The most bytes that are written and not yet read. */
  private static final int WINDOW_BYTES = 256 << 10;

  private static final int PACKET_BYTES = 16 << 10;

  private final SimPlatform process;
  private final SimCluster cluster;
  private final String host;
  private final Queue<ByteBuffer> received = new ArrayDeque<>();
  private Runnable changed = () -> {};

  /** The other end; this one until a server has been reached. */
  private SimSocket peer = this;

  /** Whether the network drops the packets of this connection. */
  private BooleanSupplier blocked = () -> false;

  private int unread;
  private long leavesAt;
  private long arrivesAt;
  private boolean isAnswered;
  private boolean connected;
  private boolean closed;
  private boolean isPeerClosed;

  SimSocket(SimPlatform process) {
    super(process.sockets());
    this.process = process;
    cluster = process.cluster;
    host = process.machine.host();
    process.open.put(this, this::implCloseSelectableChannel);
  }

  @Override
  public boolean connect(SocketAddress remote) {
    SimMachine to =
        cluster.machine(((InetSocketAddress) remote).getAddress().getAddress()[3] & 0xff);
    String called = ((InetSocketAddress) remote).getAddress().getHostAddress();
    blocked = () -> to.isUnreachable || !called.equals(to.host());
    send(to, 0, () -> reached(to, closed ? null : cluster.listeners.get(remote)));
    return false;
  }

  private void reached(SimMachine server, @Nullable SimListener listener) {
    if (listener != null) {
      peer = listener.called();
      peer.peer = this;
      peer.blocked = blocked;
      peer.connected = true;
    }
    peer.transmit(
        server,
        process.machine,
        0,
        () -> {
          isAnswered = true;
          changed.run();
        });
  }

  @Override
  public boolean finishConnect() throws ConnectException {
    if (isAnswered && equals(peer)) {
      throw new ConnectException("Connection refused");
    }
    connected |= isAnswered;
    return connected;
  }

  /** Sends a packet once the running step has reached this point, unless it crashes before. */
  private void send(SimMachine to, int bytes, Runnable arrival) {
    leavesAt = Math.max(leavesAt, cluster.time());
    cluster.at(
        leavesAt,
        () -> {
          if (!process.hasCrashed) {
            transmit(process.machine, to, bytes, arrival);
          }
        });
  }

  private void transmit(SimMachine from, SimMachine to, int bytes, Runnable arrival) {
    arrivesAt = Math.max(arrivesAt, from.transmit(to, bytes));
    cluster.at(arrivesAt, () -> cluster.deliver(from, to, blocked, arrival));
  }

  @Override
  public int write(ByteBuffer source) throws IOException {
    if (closed || isPeerClosed) {
      throw new IOException("Broken pipe");
    }
    int count = Math.min(source.remaining(), WINDOW_BYTES - unread);
    unread += count;
    for (int left = count; left > 0; left -= PACKET_BYTES) {
      byte[] packet = new byte[Math.min(left, PACKET_BYTES)];
      source.get(packet);
      cluster.note(
          process.machine,
          () ->
              packet.length + " bytes to " + peer.process.machine + " #" + Arrays.hashCode(packet));
      send(peer.process.machine, packet.length, () -> peer.arrived(packet));
    }
    return blockIfNone(count);
  }

  private void arrived(byte[] packet) {
    if (closed) {
      reset();
    } else {
      received.add(ByteBuffer.wrap(packet));
      changed.run();
    }
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    if (closed) {
      throw new ClosedChannelException();
    } else if (received.isEmpty() && isPeerClosed) {
      return -1;
    }
    int count = 0;
    while (target.hasRemaining() && !received.isEmpty()) {
      ByteBuffer first = received.element();
      int part = Math.min(first.remaining(), target.remaining());
      target.put(first.slice(first.position(), part));
      count += part;
      if (!first.position(first.position() + part).hasRemaining()) {
        received.remove();
      }
    }
    if (peer.unread == WINDOW_BYTES && count > 0) {
      peer.changed.run();
    }
    peer.unread -= count;
    return blockIfNone(count);
  }

  private int blockIfNone(int count) {
    Task caller = cluster.running;
    if (count == 0 && caller != null && isBlocking()) {
      caller.blocksNanos = Worker.IDLE;
      changed = caller::wake;
    }
    return count;
  }

  @Override
  public int readyOps() {
    if (!connected) {
      return isAnswered ? SelectionKey.OP_CONNECT : 0;
    }
    return (isPeerClosed || !received.isEmpty() ? SelectionKey.OP_READ : 0)
        | (unread < WINDOW_BYTES ? SelectionKey.OP_WRITE : 0);
  }

  @Override
  protected void implCloseSelectableChannel() {
    closed = true;
    changed.run();
    if (process.open.remove(this) != null && !process.machine.isOff) {
      cluster.at(
          process.hasCrashed ? cluster.now : Math.max(leavesAt, cluster.time()), this::reset);
    }
  }

  private void reset() {
    transmit(
        process.machine,
        peer.process.machine,
        0,
        () -> {
          peer.isPeerClosed = true;
          peer.changed.run();
        });
  }

  @Override
  public boolean isConnected() {
    return connected;
  }

  @Override
  public boolean isConnectionPending() {
    return !connected;
  }

  @Override
  public SocketAddress getLocalAddress() {
    return new InetSocketAddress(host, 0);
  }

  @Override
  public SocketAddress getRemoteAddress() {
    return peer.getLocalAddress();
  }

  @Override
  public void onChange(Runnable action) {
    changed = action;
  }

  @Override
  protected void implConfigureBlocking(boolean blocks) {}

  @Override
  public Set<SocketOption<?>> supportedOptions() {
    return Collections.emptySet();
  }

  @Override
  public <T> SocketChannel setOption(SocketOption<T> name, T value) {
    return this;
  }

  @Override
  public <T> T getOption(SocketOption<T> name) {
    throw SimPlatform.unsupported();
  }

  @Override
  public SocketChannel bind(SocketAddress local) {
    return this; // A machine has one address.
  }

  @Override
  public SocketChannel shutdownInput() {
    throw SimPlatform.unsupported();
  }

  @Override
  public SocketChannel shutdownOutput() {
    throw SimPlatform.unsupported();
  }

  @Override
  public Socket socket() {
    throw SimPlatform.unsupported();
  }

  @Override
  public long read(ByteBuffer[] targets, int offset, int length) {
    throw SimPlatform.unsupported();
  }

  @Override
  public long write(ByteBuffer[] sources, int offset, int length) throws IOException {
    long count = 0;
    for (int i = offset; i < offset + length; i++) {
      count += write(sources[i]);
    }
    return count;
  }
}
