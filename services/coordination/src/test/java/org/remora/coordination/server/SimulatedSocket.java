package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import org.remora.memory.platform.Platform;
import org.remora.sim.cluster.SimCluster;
import org.remora.sim.cluster.SimMachine;

/** A client's blocking socket in a simulated cluster, which runs while the client waits. */
final class SimulatedSocket extends Socket {
  private final SimCluster cluster;
  private final SocketChannel channel;
  private final ByteBuffer received = ByteBuffer.allocate(4_096).flip();

  SimulatedSocket(SimCluster cluster, SimMachine from, InetSocketAddress to) throws IOException {
    this.cluster = cluster;
    channel = from.run(() -> Platform.current().sockets().openSocketChannel());
    channel.connect(to);
  }

  boolean finishConnect() throws IOException {
    return channel.finishConnect();
  }

  /** Whether a byte or the end of the stream has arrived. */
  boolean isReadable() throws IOException {
    if (received.hasRemaining()) {
      return true;
    }
    int count = channel.read(received.clear());
    received.flip();
    return count != 0;
  }

  private void await(SimMachine.Program<Boolean> condition) throws IOException {
    Duration end = cluster.elapsed().plusMinutes(1);
    while (!condition.run()) {
      assertThat(cluster.elapsed()).as("a client has waited for a minute").isLessThan(end);
      cluster.runFor(Duration.ofNanos(200_000));
    }
  }

  @Override
  @SuppressWarnings("InputStreamSlowMultibyteRead") // the answers are short
  public InputStream getInputStream() {
    return new InputStream() {
      @Override
      public int read() throws IOException {
        await(SimulatedSocket.this::isReadable);
        return received.hasRemaining() ? received.get() & 0xff : -1;
      }
    };
  }

  @Override
  public OutputStream getOutputStream() {
    return new OutputStream() {
      @Override
      public void write(int one) throws IOException {
        write(new byte[] {(byte) one});
      }

      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(bytes, offset, length);
        await(channel::finishConnect);
        await(() -> channel.write(rest) >= 0 && !rest.hasRemaining());
      }
    };
  }

  @Override
  public void setTcpNoDelay(boolean on) {}

  @Override
  public synchronized void setSoTimeout(int millis) {}

  @Override
  public synchronized void close() throws IOException {
    channel.close();
  }
}
