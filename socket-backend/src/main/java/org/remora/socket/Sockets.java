package org.remora.socket;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.remora.memory.platform.Platform;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the sockets of one thread: holds their selector, and tracks the connections that have
 * something to send. {@link #flush} sends the buffered frames, with one system call per connection.
 */
final class Sockets {
  private static final Logger LOG = LoggerFactory.getLogger(Sockets.class);

  /** How many bytes one system call reads or writes, at most. */
  static final int SCRATCH_BYTES = 128 * 1024;

  /** Called by {@link #process} when the selector has reported a channel. */
  @FunctionalInterface
  interface Ready {
    void ready(SelectionKey key);
  }

  final Selector selector;
  final ByteBuffer scratch = ByteBuffer.allocateDirect(SCRATCH_BYTES);
  private final Set<SelectionKey> selected;
  private List<Connection> dirty = new ArrayList<>();
  private List<Connection> flushing = new ArrayList<>();

  Sockets() throws IOException {
    selector = Platform.current().sockets().openSelector();
    selected = selector.selectedKeys();
  }

  /** Registers a channel; on the sockets' thread only. */
  SelectionKey register(SelectableChannel channel, int operations, Ready ready) throws IOException {
    return channel.register(selector, operations, ready);
  }

  /** Checks without waiting whether {@link #process} has work; on the sockets' thread only. */
  boolean look() throws IOException {
    return !selected.isEmpty() || selector.selectNow() > 0;
  }

  /**
   * Waits until {@link #process} has work, {@code millisMax} milliseconds at most, 0 for no limit;
   * on the sockets' thread only.
   */
  void await(long millisMax) throws IOException {
    selector.select(millisMax);
  }

  /**
   * Handles the channels that {@link #look} found; false if there were none. On the sockets' thread
   * only.
   */
  boolean process() {
    if (selected.isEmpty()) {
      return false;
    }
    Iterator<SelectionKey> keys = selected.iterator();
    while (keys.hasNext()) {
      SelectionKey key = keys.next();
      keys.remove();
      Ready ready = (Ready) key.attachment();
      if (key.isValid() && ready != null) {
        ready.ready(key);
      }
    }
    return true;
  }

  /** Notes that a connection has something to send. */
  void dirty(Connection connection) {
    dirty.add(connection);
  }

  /**
   * Sends the data that waits. If a socket does not take all of it, the rest is sent when the
   * socket has room.
   */
  void flush() {
    while (!dirty.isEmpty()) {
      List<Connection> now = dirty;
      dirty = flushing;
      flushing = now;
      for (Connection connection : now) {
        connection.flush();
      }
      now.clear();
    }
  }

  /** Closes the selector and every channel registered with it. Without effect the second time. */
  synchronized void close() {
    if (!selector.isOpen()) {
      return;
    }
    try {
      for (SelectionKey key : selector.keys()) {
        key.channel().close();
      }
      selector.close();
    } catch (IOException e) {
      // The descriptors are closed all the same, and nothing more can be done.
      LOG.debug("closing", e);
    }
  }
}
