package org.remora.socket;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.remora.socket.wire.Frames;
import org.slf4j.Logger;

/**
 * Accepts the connections of a process or a memory's host.
 *
 * @param member its name in the log
 */
record Acceptor(ServerSocketChannel listener, Server server, String member, Logger log) {
  /** How long a member accepts no connection after accepting one has failed. */
  static final long REST_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int AT_ONCE_MAX = 64;

  /** Takes over an accepted connection, unless it throws. */
  interface Server {
    void serve(SocketChannel channel) throws IOException;
  }

  /**
   * Accepts a bounded number of the waiting connections.
   *
   * @return false if accepting failed, so that the caller must pause for {@link #REST_NANOS}
   */
  boolean acceptWhile(BooleanSupplier isOpen) {
    for (int i = 0; i < AT_ONCE_MAX && isOpen.getAsBoolean(); i++) {
      SocketChannel channel;
      try {
        channel = listener.accept();
      } catch (IOException e) {
        // Usually the file descriptors have run out. The connection still waits, and the selector
        // would report it again at once.
        log.warn("{}: accepting a connection failed: {}", member, e.toString());
        return false;
      }
      if (channel == null) {
        break;
      }
      try {
        server.serve(channel);
      } catch (IOException e) {
        log.warn("{}: a connection failed right after it was accepted: {}", member, e.toString());
        Frames.closeSocket(channel, log);
      }
    }
    return true;
  }

  /** The remote IP address of a connection. All Unix-domain sockets have the same origin. */
  static Object origin(SocketChannel channel) throws IOException {
    return channel.getRemoteAddress() instanceof InetSocketAddress at ? at.getAddress() : "";
  }
}
