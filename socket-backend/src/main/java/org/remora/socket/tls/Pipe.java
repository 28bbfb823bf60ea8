package org.remora.socket.tls;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;
import org.remora.socket.Identity;

/**
 * A two-way stream of bytes over one socket. This class does not encrypt; the subclass {@link
 * TlsPipe} adds TLS. If the channel is blocking, a read waits for the first byte only, and a write
 * waits for room. Used by one thread at a time.
 *
 * <p>Under TLS, {@link #read} and {@link #write} also advance the TLS handshake, and the pipe may
 * buffer bytes that a selector cannot see. With a non-blocking channel, the caller must therefore
 * read while {@link #hasUnread} is true, and write while {@link #hasUnsent} is true, whatever the
 * selector reports.
 */
public class Pipe {
  private final SocketChannel channel;

  /**
   * A direct buffer, which the system reads and writes in place of buffers that are not; shared by
   * all pipes of a thread.
   */
  private final ByteBuffer scratch;

  /** A pipe without TLS. Pipes of the same thread may share the direct buffer. */
  public Pipe(SocketChannel channel, ByteBuffer scratch) {
    this.channel = channel;
    this.scratch = scratch;
  }

  /**
   * Creates a pipe under TLS.
   *
   * @param scratch a direct buffer, which pipes of the same thread may share
   * @param engine the engine of this end, in client or server mode, before its handshake
   * @throws IOException if the handshake cannot begin
   */
  public static Pipe underTls(SocketChannel channel, ByteBuffer scratch, SSLEngine engine)
      throws IOException {
    return new TlsPipe(channel, scratch, engine, key -> false);
  }

  /**
   * Appends the available bytes to {@code target}, as far as it has room. Returns their number, or
   * −1 at the end of the stream.
   */
  public int read(ByteBuffer target) throws IOException {
    return readChannel(target);
  }

  /** Takes from {@code source} the bytes that can be sent now. */
  public void write(ByteBuffer source) throws IOException {
    writeChannel(source);
  }

  /** Whether this pipe still holds bytes to send. */
  public boolean hasUnsent() {
    return false;
  }

  /**
   * Whether more can be read although the socket is empty, because this pipe still holds received
   * bytes.
   */
  public boolean hasUnread() {
    return false;
  }

  /** The identity of the other end, if the transport itself proves it; otherwise null. */
  public @Nullable Identity peer() {
    return null;
  }

  /** Whether data can pass: the TLS handshake, if there is one, is complete. */
  public boolean isEstablished() {
    return true;
  }

  final int readChannel(ByteBuffer target) throws IOException {
    if (target.isDirect()) {
      return channel.read(target);
    }
    scratch.clear();
    scratch.limit(Math.min(scratch.capacity(), target.remaining()));
    int count = channel.read(scratch);
    if (count > 0) {
      target.put(scratch.flip());
    }
    return count;
  }

  final void writeChannel(ByteBuffer source) throws IOException {
    if (source.isDirect()) {
      channel.write(source);
      return;
    }
    while (source.hasRemaining()) {
      int count = Math.min(scratch.capacity(), source.remaining());
      scratch.clear();
      scratch.put(0, source, source.position(), count);
      scratch.limit(count);
      int written = channel.write(scratch);
      source.position(source.position() + written);
      if (written < count) {
        return;
      }
    }
  }
}
