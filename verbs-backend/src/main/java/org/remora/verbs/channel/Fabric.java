package org.remora.verbs.channel;

import java.io.IOException;
import java.net.InetSocketAddress;

/**
 * The interface through which an {@link RdmaSelector} uses the network, RDMA or TCP. It has one
 * event queue for all connections. The methods are called under the selector's lock unless stated
 * otherwise.
 */
interface Fabric extends BufferPool.Registrar {
  /**
   * Starts to connect. {@link ChannelCore#wireConnected} or {@link ChannelCore#wireBroke} reports
   * the result.
   */
  ChannelWire connect(ChannelCore channel, InetSocketAddress peer) throws IOException;

  /** Starts to listen. */
  Listener listen(ServerCore server, InetSocketAddress address, int backlog) throws IOException;

  /** Handles pending events without waiting; a bounded number per call. */
  void pump() throws IOException;

  /**
   * Prepares to wait.
   *
   * @return whether nothing has happened since the last {@link #pump}, so that waiting is safe
   */
  boolean arm() throws IOException;

  /** Waits for an event or {@link #wakeup}. Called without the lock, by one thread at a time. */
  void await(long nanosMax) throws IOException;

  /** Ends the wait in progress, or else the next one; from any thread. */
  void wakeup();

  /** Releases the transport's resources. All wires are closed by then. */
  void close();

  /** A listening end. */
  interface Listener {
    InetSocketAddress localAddress();

    /** Tries again to {@linkplain ServerCore#admit admit} the connections that had to wait. */
    void resume();

    void close();
  }
}
