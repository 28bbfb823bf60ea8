package org.remora.coordination.server;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.List;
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
import org.remora.socket.tls.Pipe;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A coordination server's socket to one client. The event loop queues output, and writes small
 * amounts to the socket directly. The socket thread ({@link SocketLoop}) writes the remaining
 * output, and does all reading. Both directions are bounded: reading pauses while much input waits
 * to be processed, and a client that does not read its watch events is disconnected. The {@link
 * Budget} bounds all connections together.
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

  /** Replaces the limits for reading and for processing while the budget is tight. */
  static final int TIGHT_BYTES = 1024;

  /** Added to the size of each unsent part, likewise. */
  private static final int PART_BYTES = 112;

  private static final int BUFFERS_AT_ONCE = 64;

  /** The JDK copies all that is offered to a socket, and keeps the buffers for that. */
  private static final int BYTES_AT_ONCE = 256 * 1024;

  /**
   * A piece of the output.
   *
   * @param ownBytes the heap that only this part holds
   * @param owner identifies bytes that other connections may share; null for none
   */
  record Part(ByteBuffer bytes, int ownBytes, @Nullable Object owner) {}

  final SocketChannel channel;
  final SelectionKey key;
  final InetSocketAddress from;
  final FrameReader frames;
  final Budget.Account account;
  private final Budget budget;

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

  private final Queue<Part> out = new ConcurrentLinkedQueue<>();
  private final AtomicLong outBytes = new AtomicLong();
  private final AtomicLong inBytes = new AtomicLong();
  private final AtomicBoolean flushAsked = new AtomicBoolean();
  private volatile boolean finishing;
  private volatile boolean wantsRoom;
  private volatile boolean readsPaused;
  private volatile boolean greeted;
  private volatile boolean isEvicted;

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
    frames = new FrameReader(clients.settings.requestBytesMax());
    this.from = from;
    budget = clients.budget;
    account =
        budget
        .new Account(
            from.getAddress(), tls == null ? Budget.PLAIN_BYTES : Budget.TLS_BYTES, this::evicted);
    client = new Client(clients, this, from.getAddress());
  }

  /** Called on any thread. Nothing is sent after a part is lost: an event could be missing. */
  private void evicted(String why) {
    isEvicted = true;
    out.clear();
    sockets.evict(this, why);
  }

  /** Whether the budget has ended the connection. Its remaining requests are not processed. */
  boolean isEvicted() {
    return isEvicted;
  }

  boolean isEncrypted() {
    return tls != null;
  }

  // Called on the event loop.

  /** Sends a frame. */
  void send(ByteBuffer frame) {
    send(List.of(new Part(frame, frame.capacity(), null)), frame.remaining());
  }

  /** Sends a frame of this length in parts. */
  void send(List<Part> parts, int length) {
    greeted = true;
    client.traffic.sent(length);
    long own = 0;
    for (Part part : parts) {
      own += PART_BYTES + part.ownBytes;
      if (part.owner != null) {
        account.share(part.owner, part.bytes.remaining());
      }
    }
    account.output(own);
    if (!account.isClosed()) {
      outBytes.addAndGet(length);
      out.addAll(parts);
      flush();
    }
  }

  /** Sends an event. Closes the connection instead if too much output is unsent. */
  @SuppressWarnings("ByteBufferBackingArray") // Only the identity of the array counts.
  void sendEvent(ByteBuffer frame) {
    if (outBytes.get() > EVENT_BYTES_MAX) {
      account.evict("the client does not read its watch events");
    } else if (frame.remaining() >= Reply.SHARED_BYTES_MIN) {
      send(List.of(new Part(frame, 0, frame.array())), frame.remaining());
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
    long limit = congestedBytes();
    if (outBytes.get() < limit) {
      return false;
    }
    wantsRoom = true;
    // The output may have been sent before the flag was set.
    return outBytes.get() >= limit;
  }

  private long congestedBytes() {
    return budget.isTight() ? TIGHT_BYTES : CONGESTED_BYTES;
  }

  /** Called when the event loop takes a frame. Resumes reading if there is room again. */
  void taken(int bytes) {
    account.input(-bytes - FRAME_BYTES);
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
    if (budget.isTight()) {
      target.limit(Math.min(target.limit(), Math.max(TIGHT_BYTES, frames.missing())));
    }
    int count = tls == null ? channel.read(target) : tls.read(target);
    // A client that reads nothing must not look fast because it sends.
    if (count > 0 && out.isEmpty()) {
      account.moved(count);
    }
    return count;
  }

  /** Whether more input may be read now. */
  boolean mayRead() {
    return !account.isClosed() && !account.waits() && !hasInputEnded && !hasMuchInput();
  }

  private boolean hasMuchInput() {
    return inBytes.get() > (budget.isTight() ? TIGHT_BYTES : READ_BYTES_MAX);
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
    account.arrived(bytes + FRAME_BYTES);
  }

  /** Frees the buffers of a closed socket. Waiting commands of the log still refer to it. */
  void freeBuffers() {
    account.close();
    out.clear();
    frames.discard();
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
    if (account.isClosed() || (isAllQueued && isAllSent)) {
      throw new java.nio.channels.ClosedChannelException();
    }
    if (wantsRoom && outBytes.get() < congestedBytes() / 2) {
      wantsRoom = false;
      sockets.proceed(client);
    }
    readsPaused = finishing || hasMuchInput();
    if (readsPaused && !finishing && !hasMuchInput()) {
      readsPaused = false; // the event loop has made room meanwhile
    }
    boolean reads = !readsPaused && !hasInputEnded && !account.waits();
    // The selector cannot see input that waits in the TLS layer, so room to write resumes that.
    int events =
        (reads ? SelectionKey.OP_READ : 0)
            | (isAllSent && !(reads && hasUnread()) ? 0 : SelectionKey.OP_WRITE);
    if (events != key.interestOps()) {
      key.interestOps(events);
    }
  }

  /** Encrypts and writes the queued output. Returns whether all of it was sent. */
  private boolean writeUnder(Pipe pipe) throws IOException {
    pipe.write(NOTHING.duplicate()); // continues the handshake
    for (Part next = out.peek(); next != null && !account.isClosed(); next = out.peek()) {
      int before = next.bytes.remaining();
      pipe.write(next.bytes);
      wrote(before - next.bytes.remaining());
      if (next.bytes.hasRemaining()) {
        return false;
      }
    }
    return !pipe.hasUnsent();
  }

  /** Counts written bytes, and removes the parts that are sent. */
  private void wrote(long bytes) {
    outBytes.addAndGet(-bytes);
    long own = 0;
    for (Part first = out.peek(); first != null && !first.bytes.hasRemaining(); ) {
      out.poll();
      own += PART_BYTES + first.ownBytes;
      if (first.owner != null) {
        account.unshare(first.owner);
      }
      first = out.peek();
    }
    account.moved(bytes);
    account.output(-own);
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
      int lastLimit = 0;
      for (Part part : out) {
        if (count == BUFFERS_AT_ONCE || bytes == BYTES_AT_ONCE) {
          break;
        }
        ByteBuffer next = part.bytes;
        lastLimit = next.limit();
        next.limit((int) Math.min(lastLimit, next.position() + BYTES_AT_ONCE - bytes));
        bytes += next.remaining();
        buffers[count++] = next;
      }
      // Checked after the loop, which could have skipped parts that an eviction was removing.
      if (count == 0 || account.isClosed()) {
        break;
      }
      long written;
      try {
        written = channel.write(buffers, 0, count);
      } finally {
        buffers[count - 1].limit(lastLimit);
      }
      wrote(written);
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
