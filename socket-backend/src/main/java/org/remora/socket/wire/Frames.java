package org.remora.socket.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.socket.tls.Pipe;
import org.slf4j.Logger;

/**
 * Splits the bytes that one connection receives into frames, and collects the frames to send. Used
 * by one thread at a time.
 *
 * <p>Memory use is bounded. The input buffer holds at most one incomplete frame, of at most {@link
 * #frameBytesMax} bytes, and grows only as the bytes arrive. A subclass can suspend the processing
 * of input frames with {@link #isPaused}, for example while too much output is waiting to be sent.
 */
public abstract class Frames {
  private static final int BUFFER_BYTES = 16 * 1024;

  /** A buffer larger than this is released when it is empty. */
  public static final int KEPT_BYTES_MAX = 256 * 1024;

  /** For selecting and closing only; bytes go through the {@link #pipe}. */
  public final SocketChannel channel;

  /** Carries the bytes of the frames. */
  protected final Pipe pipe;

  final SecuredSocket socket;

  /** Received bytes, from 0 to the position. */
  private ByteBuffer in = ByteBuffer.allocate(BUFFER_BYTES);

  /** Bytes to send, from 0 to the position. */
  private ByteBuffer out = ByteBuffer.allocate(BUFFER_BYTES);

  /** The bytes that the pipe has taken so far. */
  private long passed;

  private boolean taking;
  private int keptBytesMax = KEPT_BYTES_MAX;

  /** Begins with small buffers on the heap. */
  protected Frames(SecuredSocket socket) {
    this.socket = socket;
    channel = socket.channel();
    pipe = socket.pipe();
  }

  /**
   * A larger buffer. Up to the size that a connection keeps, it is direct, so that the system reads
   * and writes it without another copy. A connection's first buffers are not: a direct one is freed
   * late, and a process that does not reach a host makes connections again and again.
   */
  private ByteBuffer larger(int bytes) {
    return bytes <= keptBytesMax ? ByteBuffer.allocateDirect(bytes) : ByteBuffer.allocate(bytes);
  }

  /**
   * The size of the buffer that replaces a full one: at least {@code needed}, and twice {@code
   * capacity} if possible. If the bytes fit into a buffer that the connection keeps, the new one is
   * not larger than that. Otherwise it would be released when it is empty, and the buffer would
   * have to grow again, step by step, for each further frame of that size.
   */
  private static int grown(int capacity, int needed) {
    long doubled = Math.max(needed, 2L * capacity);
    return (int)
        Math.min(doubled, needed <= KEPT_BYTES_MAX ? KEPT_BYTES_MAX : Integer.MAX_VALUE - 8);
  }

  // Defined by each kind of connection.

  /** The largest value that the length field of the next frame may have. */
  protected abstract int frameBytesMax();

  /**
   * Handles a frame. Its body is {@code in[from, to)}, which stays unchanged only until this
   * returns. False if the frame is malformed; then the connection is closed.
   */
  protected abstract boolean frame(int type, int sequence, ByteBuffer in, int from, int to);

  /** Whether no further frame may be taken now. */
  protected boolean isPaused() {
    return false;
  }

  /** Called when the other end has sent malformed input, just before the connection is closed. */
  protected void malformed(String what) {}

  /** Called when there is something to send. */
  protected void dirty() {}

  /** Whether {@link #close} was called. No frame is taken after that. */
  public abstract boolean isClosed();

  /** Closes the connection; data that waits to be sent is lost. */
  public abstract void close(String why, @Nullable IOException cause);

  // Used by each kind of connection.

  /** From now on, a buffer that has grown is on the heap, and is released when it is empty. */
  public final void keepSmallBuffers() {
    keptBytesMax = BUFFER_BYTES;
  }

  /** Closes a socket, and only logs a failure. */
  public static void closeSocket(SocketChannel channel, Logger log) {
    try {
      channel.close();
    } catch (IOException e) {
      log.debug("closing a socket failed", e); // the descriptor is closed all the same
    }
  }

  /** The size of the buffers that have grown. */
  public final long grownBytes() {
    return (in.capacity() > BUFFER_BYTES ? in.capacity() : 0L)
        + (out.capacity() > BUFFER_BYTES ? out.capacity() : 0L);
  }

  /** The bytes that wait to be sent. */
  public final int unsentBytes() {
    return out.position();
  }

  /** The bytes that the pipe has taken so far. */
  protected final long passedBytes() {
    return passed;
  }

  /** Whether there is room to receive. */
  protected final boolean hasRoom() {
    return in.hasRemaining();
  }

  /**
   * Begins a frame: puts its header, and returns the buffer. The caller puts the whole body there.
   */
  public final ByteBuffer begin(int type, int sequence, int bodyBytes) {
    return begin(type, sequence, bodyBytes, bodyBytes);
  }

  /**
   * The same, but with room for {@code roomBytes} bytes of the body only; the rest is put later.
   */
  protected final ByteBuffer begin(int type, int sequence, int bodyBytes, int roomBytes) {
    ByteBuffer room = room(Wire.HEADER_BYTES + roomBytes);
    Wire.header(room, type, sequence, bodyBytes);
    return room;
  }

  /** The buffer of bytes to send, with room for {@code bytes} more. */
  protected final ByteBuffer room(int bytes) {
    if (out.remaining() < bytes) {
      int needed = Math.addExact(out.position(), bytes);
      out = larger(grown(out.capacity(), needed)).put(out.flip());
    }
    dirty();
    return out;
  }

  /** Sends a frame with this body. */
  protected final void send(int type, int sequence, Value body) {
    body.putInto(begin(type, sequence, body.length()));
  }

  /** Sends the bytes that wait, as far as the pipe takes them; false if it took none. */
  protected final boolean drain() throws IOException {
    int before = out.position();
    out.flip();
    try {
      pipe.write(out);
    } finally {
      out.compact();
    }
    int after = out.position();
    passed += before - after;
    if (after == 0 && out.capacity() > keptBytesMax) {
      out = ByteBuffer.allocate(BUFFER_BYTES);
    }
    return after < before;
  }

  /** Receives the available bytes. Returns their number, or −1 at the end of the stream. */
  protected final int fill() throws IOException {
    return pipe.read(in);
  }

  /** Whether bytes were received that no frame was taken from. */
  protected final boolean hasUntaken() {
    return in.position() > 0;
  }

  /** Discards the received bytes that no frame was taken from. */
  protected final void dropUntaken() {
    in.clear();
  }

  /**
   * Takes the complete frames out of the received bytes; true if it paused while bytes were left.
   */
  protected final boolean take() {
    if (taking) {
      return false; // called by the handler of a frame that is being taken
    }
    taking = true;
    int start = 0;
    int end = in.position();
    while (!isClosed() && !isPaused() && end - start >= Wire.LENGTH_BYTES) {
      int length = in.getInt(start);
      if (length < Wire.COUNTED_BYTES || length > frameBytesMax()) {
        broken("a frame with an invalid length of " + length + " bytes");
        break;
      }
      if (end - start - Wire.LENGTH_BYTES < length) {
        break;
      }
      int body = start + Wire.HEADER_BYTES;
      int type = in.get(start + Wire.LENGTH_BYTES) & 0xff;
      int sequence = in.getInt(start + Wire.LENGTH_BYTES + 1);
      start += Wire.LENGTH_BYTES + length;
      if (!frame(type, sequence, in, body, start) && !isClosed()) {
        broken("an unexpected or malformed frame of type " + type);
      }
    }
    taking = false;
    if (isClosed()) {
      return false;
    }
    if (start > 0) {
      in.flip().position(start);
      in.compact();
    }
    if (isPaused()) {
      return in.position() > 0;
    }
    makeRoom();
    return false;
  }

  /**
   * Makes room for the rest of the next frame. The buffer at most doubles, so it grows only as
   * bytes arrive.
   */
  private void makeRoom() {
    if (in.position() == 0) {
      if (in.capacity() > keptBytesMax) {
        in = ByteBuffer.allocate(BUFFER_BYTES);
      }
    } else if (!in.hasRemaining()) {
      long whole = (long) Wire.LENGTH_BYTES + in.getInt(0);
      int size =
          whole <= keptBytesMax
              ? grown(in.capacity(), 0)
              : (int) Math.max(in.capacity() + 1L, Math.min(whole, 2L * in.capacity()));
      in = larger(size).put(in.flip());
    }
  }

  private void broken(String what) {
    malformed(what);
    close(what, null);
  }
}
