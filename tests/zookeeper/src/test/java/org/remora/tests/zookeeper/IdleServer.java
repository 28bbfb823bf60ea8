package org.remora.tests.zookeeper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * Acknowledges the writes of one ZooKeeper client without executing them. It shows how many writes
 * per second the client itself can make on this machine.
 */
final class IdleServer implements AutoCloseable {
  /** The client is fastest if its requests need not wake the server, and are answered together. */
  private static final long PAUSE_NANOS = 100_000;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final byte[] PASSWORD = new byte[16];
  private static final byte[] STAT = new byte[68];

  private final ServerSocketChannel listener = ServerSocketChannel.open();
  private final CompletableFuture<Void> served;
  private long answered;

  IdleServer() throws IOException {
    listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    served = CompletableFuture.runAsync(this::serve, task -> new Thread(task).start());
  }

  String address() {
    return "127.0.0.1:" + listener.socket().getLocalPort();
  }

  private void serve() {
    ByteBuffer in = ByteBuffer.allocateDirect(BUFFER_BYTES);
    ByteBuffer out = ByteBuffer.allocateDirect(BUFFER_BYTES);
    try (SocketChannel client = listener.accept()) {
      client.setOption(StandardSocketOptions.TCP_NODELAY, true);
      while (client.read(in) >= 0) {
        in.flip();
        while (in.remaining() >= Integer.BYTES
            && in.remaining() >= Integer.BYTES + in.getInt(in.position())) {
          int length = in.getInt();
          answer(in.getInt(in.position()), out);
          in.position(in.position() + length);
        }
        in.compact();
        client.write(out.flip());
        out.clear();
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void answer(int xid, ByteBuffer out) {
    int start = out.position();
    out.putInt(0);
    if (answered++ == 0) {
      // The first request opens the session: version, time-out, id, password, not read-only.
      out.putInt(0).putInt(30_000).putLong(1).putInt(PASSWORD.length).put(PASSWORD).put((byte) 0);
    } else {
      out.putInt(xid).putLong(answered).putInt(0).put(STAT);
    }
    out.putInt(start, out.position() - start - Integer.BYTES);
  }

  /** Waits until the client has disconnected. */
  @Override
  public void close() throws IOException {
    listener.close();
    served.join();
  }
}
