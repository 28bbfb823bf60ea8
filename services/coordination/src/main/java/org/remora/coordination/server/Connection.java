package org.remora.coordination.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.remora.coordination.wire.FrameReader;
import org.remora.coordination.wire.Identity;
import org.remora.memory.platform.Platform;
import org.remora.socket.Pipe;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordination server's socket to one client. The event loop queues output, and writes small
 * amounts to the socket directly. The socket thread ({@link SocketLoop}) writes the remaining
 * output, and does all reading. Both directions are bounded: reading pauses while much input waits
 * to be processed, and a client that does not read its watch events is disconnected.
 *
 * <p>Not final, so that tests in virtual time can replace the socket.
 */
class Connection {
  private static final Logger LOG = LoggerFactory.getLogger(Server.LOGGER);

  /** Reading pauses while more received bytes than this wait to be processed. */
  private static final long READ_BYTES_MAX = 2L << 20;

  /** No further request is processed while at least this many bytes are unsent. */
  private static final long CONGESTED_BYTES = 4L << 20;

  /** If more bytes than this are unsent, the next event closes the connection. */
  private static final long EVENT_BYTES_MAX = 64L << 20;

  /**
   * Added to the size of each received frame, for the memory that it occupies besides its bytes.
   */
  private static final int FRAME_BYTES = 128;

  private static final int BUFFERS_AT_ONCE = 64;

  final SocketChannel channel;
  final SelectionKey key;
  final InetSocketAddress from;
  final FrameReader frames;

  /** When the connection was accepted or began to close: {@link Platform#nanoTime}. */
  volatile long since = Platform.current().nanoTime();

  /** Whether the socket is closed. Frames that arrived before may still wait for the event loop. */
  volatile boolean isDropped;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private final SocketLoop sockets;

  /** The engine of a TLS connection; null once the client's certificate has been read. */
  private @Nullable SSLEngine engine;

  /** The TLS layer; null for a plain connection. */
  private final @Nullable Pipe tls;

  private final Queue<ByteBuffer> out = new ConcurrentLinkedQueue<>();
  private final AtomicLong outBytes = new AtomicLong();
  private final AtomicLong inBytes = new AtomicLong();
  private final AtomicBoolean flushAsked = new AtomicBoolean();
  private volatile boolean finishing;
  private volatile boolean wantsRoom;
  private volatile boolean readsPaused;
  private volatile boolean greeted;

  /** The state of the client, for use on the event loop only. */
  final Client client;

  private boolean hasInputEnded;

  Connection(
      SocketLoop sockets,
      SocketChannel channel,
      SelectionKey key,
      InetSocketAddress from,
      Clients clients,
      @Nullable SSLEngine engine,
      ByteBuffer tlsScratch)
      throws IOException {
    this.engine = engine;
    tls = engine == null ? null : Pipe.underTls(channel, tlsScratch, engine);
    this.sockets = sockets;
    this.channel = channel;
    this.key = key;
    frames = new FrameReader(clients.settings().requestBytesMax());
    this.from = from;
    client = new Client(clients, this, from.getAddress());
  }

  boolean isEncrypted() {
    return tls != null;
  }

  // Called on the event loop.

  /** Sends a frame. */
  void send(ByteBuffer frame) {
    greeted = true;
    client.traffic().sent(frame.remaining());
    outBytes.addAndGet(frame.remaining());
    out.add(frame);
    flush();
  }

  /** Sends an event. Closes the connection instead if too much output is unsent. */
  void sendEvent(ByteBuffer frame) {
    if (outBytes.get() > EVENT_BYTES_MAX) {
      LOG.warn("closing the connection {}: the client does not read its watch events", this);
      out.clear();
      client.close();
    } else {
      send(frame);
    }
  }

  private void flush() {
    if (!flushAsked.getAndSet(true)) {
      sockets.flush(this);
    }
  }

  /** Closes the connection once all output is sent. */
  void finish() {
    since = Platform.current().nanoTime();
    finishing = true;
    flush();
  }

  /**
   * Whether further requests must wait because too much output is unsent. If so, {@link
   * Client#proceed} is called once there is room.
   */
  boolean isCongested() {
    if (outBytes.get() < CONGESTED_BYTES) {
      return false;
    }
    wantsRoom = true;
    // The output may have been sent before the flag was set.
    return outBytes.get() >= CONGESTED_BYTES;
  }

  /** Called when the event loop takes a frame. Resumes reading if there is room again. */
  void taken(int bytes) {
    long left = inBytes.addAndGet(-bytes - FRAME_BYTES);
    if (readsPaused && left < READ_BYTES_MAX / 2) {
      flush();
    }
  }

  /**
   * Writes the queued output, unless it must be encrypted: the socket thread does that.
   *
   * @return whether the socket thread must continue: to encrypt, to wait for room in the socket, to
   *     resume reading, or to close the connection
   */
  boolean writeNow() {
    if (tls != null) {
      return true;
    }
    flushAsked.set(false);
    boolean isAllSent = false;
    try {
      isAllSent = writePlain();
    } catch (IOException gone) {
      LOG.debug("a write to a client failed; the socket thread will close the connection", gone);
    }
    boolean more = !isAllSent || finishing || wantsRoom || readsPaused;
    flushAsked.set(more);
    return more;
  }

  // Called on the socket thread.

  /** Reads into the buffer. Returns the number of bytes; −1 at the end of the stream. */
  int read(ByteBuffer target) throws IOException {
    return tls == null ? channel.read(target) : tls.read(target);
  }

  /** The identity in the client's certificate; null if it has none, and at every later call. */
  @Nullable Identity takeProven() {
    SSLEngine done = engine;
    engine = null;
    try {
      return done == null
          ? null
          : new Identity("x509", done.getSession().getPeerPrincipal().getName());
    } catch (SSLPeerUnverifiedException none) {
      return null;
    }
  }

  /** Whether the TLS layer holds unread bytes, which the selector does not report. */
  boolean hasUnread() {
    return tls != null && !hasInputEnded && tls.hasUnread();
  }

  /** Reads nothing more. The client may close its side, and still gets its answer. */
  void endInput() {
    hasInputEnded = true;
    key.interestOps(0);
  }

  /** Counts a received frame. */
  void count(int bytes) {
    inBytes.addAndGet(bytes + FRAME_BYTES);
  }

  /** Whether nothing was sent yet. */
  boolean isNew() {
    return !greeted;
  }

  /**
   * Whether the connection has been closing, or without any answer, for more than {@code nanosMax}.
   */
  boolean isOver(long now, long nanosMax) {
    return (finishing || !greeted) && now - since > nanosMax;
  }

  /**
   * Writes the queued output as far as the socket accepts it, and selects the events to wait for.
   */
  void write() throws IOException {
    flushAsked.set(false);
    // Read before writing. Otherwise the event loop could queue its last answer and finish between
    // the two, and the connection would close without that answer.
    boolean isAllQueued = finishing;
    boolean isAllSent = tls == null ? writePlain() : writeUnder(tls);
    if (isAllQueued && isAllSent) {
      throw new java.nio.channels.ClosedChannelException();
    }
    if (wantsRoom && outBytes.get() < CONGESTED_BYTES / 2) {
      wantsRoom = false;
      sockets.proceed(client);
    }
    readsPaused = finishing || inBytes.get() > READ_BYTES_MAX;
    if (readsPaused && !finishing && inBytes.get() < READ_BYTES_MAX / 2) {
      readsPaused = false; // the event loop has made room meanwhile
    }
    int events =
        (readsPaused || hasInputEnded ? 0 : SelectionKey.OP_READ)
            | (isAllSent ? 0 : SelectionKey.OP_WRITE);
    if (events != key.interestOps()) {
      key.interestOps(events);
    }
  }

  /** Encrypts and writes the queued output. Returns whether all of it was sent. */
  private boolean writeUnder(Pipe pipe) throws IOException {
    pipe.write(NOTHING.duplicate()); // continues the handshake
    for (ByteBuffer next = out.peek(); next != null; next = out.peek()) {
      int before = next.remaining();
      pipe.write(next);
      outBytes.addAndGet(next.remaining() - before);
      if (next.hasRemaining()) {
        return false;
      }
      out.poll();
    }
    return !pipe.hasUnsent();
  }

  /**
   * Writes the queued output as far as the socket accepts it. Returns whether all of it was sent.
   * Synchronized, so that two threads cannot reorder frames.
   */
  private synchronized boolean writePlain() throws IOException {
    if (out.isEmpty()) {
      return true;
    }
    ByteBuffer[] buffers = new ByteBuffer[BUFFERS_AT_ONCE];
    while (true) {
      int count = 0;
      long bytes = 0;
      for (ByteBuffer next : out) {
        if (count == BUFFERS_AT_ONCE) {
          break;
        }
        bytes += next.remaining();
        buffers[count++] = next;
      }
      if (count == 0) {
        break;
      }
      long written = channel.write(buffers, 0, count);
      for (int i = 0; i < count && !buffers[i].hasRemaining(); i++) {
        out.poll();
      }
      outBytes.addAndGet(-written);
      if (written < bytes) {
        break;
      }
    }
    return out.isEmpty();
  }

  @Override
  public String toString() {
    return "/" + from.getAddress().getHostAddress() + ":" + from.getPort();
  }
}
