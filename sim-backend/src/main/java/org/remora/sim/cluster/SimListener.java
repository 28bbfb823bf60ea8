package org.remora.sim.cluster;

import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A simulated TCP port. */
final class SimListener extends ServerSocketChannel implements SimSelector.Source {
  private final SimPlatform process;
  private final Queue<SimSocket> waiting = new ArrayDeque<>();
  private Runnable changed = () -> {};
  private @Nullable SocketAddress address;

  SimListener(SimPlatform process) {
    super(process.sockets());
    this.process = process;
  }

  @Override
  public ServerSocketChannel bind(SocketAddress wanted, int backlog) throws BindException {
    InetSocketAddress given = (InetSocketAddress) wanted;
    SocketAddress local = new InetSocketAddress(process.machine.host(), given.getPort());
    if (process.hasCrashed || !(given.equals(local) || given.getAddress().isAnyLocalAddress())) {
      throw new BindException("Cannot assign requested address");
    } else if (process.cluster.listeners.putIfAbsent(local, this) != null) {
      throw new BindException("Address already in use");
    }
    address = local;
    process.open.put(this, this::implCloseSelectableChannel);
    return this;
  }

  /** The server's end of a new connection. */
  SimSocket called() {
    SimSocket socket = new SimSocket(process);
    waiting.add(socket);
    changed.run();
    return socket;
  }

  @Override
  public @Nullable SocketChannel accept() {
    return waiting.poll();
  }

  @Override
  public int readyOps() {
    return waiting.isEmpty() ? 0 : SelectionKey.OP_ACCEPT;
  }

  @Override
  protected void implCloseSelectableChannel() {
    process.open.remove(this);
    process.cluster.listeners.remove(address, this);
    waiting.forEach(SimSocket::implCloseSelectableChannel);
  }

  @Override
  public @Nullable SocketAddress getLocalAddress() {
    return address;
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
  public <T> ServerSocketChannel setOption(SocketOption<T> name, T value) {
    return this;
  }

  @Override
  public <T> T getOption(SocketOption<T> name) {
    throw SimPlatform.unsupported();
  }

  @Override
  public ServerSocket socket() {
    throw SimPlatform.unsupported();
  }
}
