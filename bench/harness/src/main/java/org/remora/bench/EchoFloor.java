package org.remora.bench;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Measures the fastest possible round trip over a socket, as a baseline for the replicated logs
 * under benchmark. A command crosses a TCP connection on loopback and comes back, over plain
 * blocking sockets. With one command outstanding, no log that sends each command over a socket can
 * be faster. With a disk, the server forces the bytes into a file before it sends them back.
 */
public final class EchoFloor implements Subject {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final int FILE_BYTES = 64 << 20;

  /** Commands in flight. The echo preserves their order. */
  private final Queue<UnderWay> underWay = new ConcurrentLinkedQueue<>();

  private @Nullable OutputStream out;

  /** Creates the floor. */
  public EchoFloor() {}

  private record UnderWay(int bytes, Done done) {}

  @Override
  public void start(Path directory, Map<String, String> options) throws IOException {
    ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    String disk = options.get(DISK);
    FileChannel file = disk == null ? null : allocated(Path.of(disk, "echo"));
    run("echoes", () -> echo(server, file));
    Socket client = new Socket(InetAddress.getLoopbackAddress(), server.getLocalPort());
    client.setTcpNoDelay(true);
    out = client.getOutputStream();
    run("client", () -> receive(client));
  }

  /** A file whose blocks are on the disk, so that forcing a write changes nothing else there. */
  private static FileChannel allocated(Path path) throws IOException {
    Files.write(path, new byte[FILE_BYTES]);
    FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE);
    file.force(true);
    return file;
  }

  private static void echo(ServerSocket server, @Nullable FileChannel file) throws IOException {
    try (server;
        file;
        Socket socket = server.accept()) {
      socket.setTcpNoDelay(true);
      InputStream in = socket.getInputStream();
      OutputStream back = socket.getOutputStream();
      byte[] buffer = new byte[BUFFER_BYTES];
      long at = 0;
      for (int read = in.read(buffer); read > 0; read = in.read(buffer)) {
        if (file != null) {
          ByteBuffer bytes = ByteBuffer.wrap(buffer, 0, read);
          while (bytes.hasRemaining()) {
            at += file.write(bytes, at);
          }
          file.force(false);
          at = at > FILE_BYTES - BUFFER_BYTES ? 0 : at;
        }
        back.write(buffer, 0, read);
      }
    }
  }

  private void receive(Socket client) throws IOException {
    DataInputStream in =
        new DataInputStream(new BufferedInputStream(client.getInputStream(), BUFFER_BYTES));
    byte[] buffer = new byte[BUFFER_BYTES];
    while (true) {
      // Read the first byte before polling: by then the command is in the queue.
      int first = in.read();
      UnderWay next = underWay.poll();
      if (first < 0 || next == null) {
        throw new EOFException("the echo server closed the connection");
      }
      in.readFully(buffer, 0, next.bytes - 1);
      next.done.done(null);
    }
  }

  @Override
  public void submit(byte[] command, Done done) throws IOException {
    underWay.add(new UnderWay(command.length, done));
    OutputStream to = Objects.requireNonNull(out, "start() has not been called");
    to.write(command);
  }

  @Override
  public List<Digest> replicas() {
    return List.of();
  }

  private static void run(String name, Loop loop) {
    Thread thread =
        new Thread(
            () -> {
              try {
                loop.run();
              } catch (IOException e) {
                // The closed loop notices that no answers arrive.
                System.err.println(name + ": " + e);
              }
            },
            name);
    thread.setDaemon(true);
    thread.start();
  }

  private interface Loop {
    void run() throws IOException;
  }
}
