package org.remora.socket;

import java.io.IOException;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.SelectionKey;
import org.jspecify.annotations.Nullable;
import org.remora.socket.wire.Frames;
import org.remora.socket.wire.SecuredSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The base class of a process's socket connections. The selector of the event loop reports when to
 * read and to write, so the connection never blocks.
 */
abstract class Connection extends Frames implements Sockets.Ready {
  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  /** The most reads in one turn, so that a flood of TLS records cannot hold the event loop. */
  private static final int READS_MAX = 8;

  final Sockets sockets;
  private final SelectionKey key;
  private boolean dirty;
  private boolean closed;

  /** Creates a connection over a channel that is connected or still connecting. */
  Connection(Sockets sockets, SecuredSocket socket) throws IOException {
    super(socket);
    this.sockets = sockets;
    key =
        sockets.register(
            channel, channel.isConnected() ? SelectionKey.OP_READ : SelectionKey.OP_CONNECT, this);
  }

  /** Called when the socket is connected. */
  void connected() {}

  /** Called when the received frames have been handled. */
  void taken() {}

  /** Called when there is room to send again. */
  void drained() {}

  /** Called once, when the connection has been closed for any reason. */
  abstract void closed(String why, @Nullable IOException cause);

  @Override
  public final boolean isClosed() {
    return closed;
  }

  @Override
  protected final void dirty() {
    if (!dirty) {
      dirty = true;
      sockets.dirty(this);
    }
  }

  /** Sends the data that waits, as far as the socket takes it. */
  final void flush() {
    dirty = false;
    if (closed || !channel.isConnected()) {
      return;
    }
    try {
      if (drain()) {
        // Data that this adds is sent by the next flush.
        drained();
      }
      if (!closed) {
        interest();
      }
    } catch (IOException e) {
      close("sending failed", e);
    } catch (CancelledKeyException e) {
      close("the socket was already closed locally", null);
    }
  }

  @Override
  public final void close(String why, @Nullable IOException cause) {
    if (closed) {
      return;
    }
    closed = true;
    key.cancel();
    closeSocket(channel, LOG);
    closed(why, cause);
  }

  @Override
  public final void ready(SelectionKey readyKey) {
    try {
      if (readyKey.isConnectable()) {
        channel.finishConnect();
        connected();
        flush();
      }
      if (!closed && readyKey.isValid() && readyKey.isWritable()) {
        flush();
      }
      if (!closed && readyKey.isValid() && (readyKey.isReadable() || pipe.hasUnread())) {
        receive();
      }
    } catch (IOException e) {
      close("the connection broke", e);
    } catch (CancelledKeyException e) {
      close("the socket was already closed locally", null);
    }
  }

  private void receive() throws IOException {
    boolean before = pipe.isEstablished();
    int reads = 0;
    do {
      int count = fill();
      if (count < 0) {
        close("the other end closed the connection", null);
        return;
      }
      take();
    } while (!closed && pipe.hasUnread() && hasRoom() && ++reads < READS_MAX);
    if (!closed) {
      taken();
    }
    if (!closed) {
      // The TLS handshake has something to send, or has just ended, so that waiting data can go.
      if (pipe.hasUnsent() || !before) {
        flush();
      }
      if (!closed) {
        interest();
      }
    }
  }

  private void interest() {
    int operations = SelectionKey.OP_READ;
    // The selector cannot see input that waits in the pipe, so room to write resumes that too.
    if (pipe.hasUnsent() || pipe.hasUnread() || (unsentBytes() > 0 && pipe.isEstablished())) {
      operations |= SelectionKey.OP_WRITE;
    }
    if (key.interestOps() != operations) {
      key.interestOps(operations);
      // The thread that waits in the selector may be another one.
      sockets.selector.wakeup();
    }
  }
}
