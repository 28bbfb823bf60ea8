package org.remora.socket;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** A TCP proxy that simulates a faulty network: it stalls, breaks or corrupts connections. */
final class Proxy implements AutoCloseable {
  private final ServerSocket listener;
  private volatile Endpoint target;
  private final List<Socket> sockets = new ArrayList<>();

  /** Connections are accepted, and nothing passes. */
  private boolean stalled;

  /** Answers do not pass, requests do. */
  private boolean mute;

  /** So many answers pass before {@link #mute} holds the next one back. */
  final AtomicInteger passing = new AtomicInteger();

  /** New connections are closed at once. */
  volatile boolean refusing;

  /** One byte in so many is changed; 0 for none. */
  volatile int corruption;

  /** The connections that were refused so far. */
  final AtomicInteger refused = new AtomicInteger();

  private final SplittableRandom random;

  Proxy(Endpoint target, long seed) throws IOException {
    this.target = target;
    random = new SplittableRandom(seed);
    listener = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
    daemon(this::accept);
  }

  Endpoint endpoint() {
    return Endpoint.tcp("127.0.0.1", listener.getLocalPort());
  }

  void retarget(Endpoint other) {
    target = other;
  }

  synchronized void stall(boolean on) {
    stalled = on;
    notifyAll();
  }

  synchronized void mute(boolean on) {
    mute = on;
    notifyAll();
  }

  /** Blocks while data is held back. After a cut, the write that follows fails. */
  private synchronized void hold(Socket to, boolean heldIfMute) throws InterruptedException {
    while ((stalled || (mute && heldIfMute)) && !to.isClosed() && !listener.isClosed()) {
      wait();
    }
  }

  /** Breaks every connection. */
  synchronized void cut() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
    sockets.clear();
    notifyAll();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    cut();
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        if (refusing) {
          client.close();
          refused.incrementAndGet();
          continue;
        }
        Socket server = new Socket();
        try {
          server.connect(
              new InetSocketAddress(Objects.requireNonNull(target.host()), target.port()));
        } catch (IOException notThere) {
          client.close();
          continue;
        }
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        synchronized (this) {
          sockets.add(client);
          sockets.add(server);
        }
        SplittableRandom there = random.split();
        SplittableRandom back = random.split();
        daemon(() -> pump(client, server, there, false));
        daemon(() -> pump(server, client, back, true));
      } catch (IOException e) {
        // closed
      }
    }
  }

  private void pump(Socket from, Socket to, SplittableRandom chance, boolean answers) {
    byte[] buffer = new byte[64 * 1_024];
    try (from;
        to) {
      InputStream in = from.getInputStream();
      OutputStream out = to.getOutputStream();
      for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
        boolean passes = answers && passing.getAndUpdate(left -> Math.max(0, left - 1)) > 0;
        hold(to, answers && !passes);
        for (int i = 0; i < n && corruption > 0; i++) {
          if (chance.nextInt(corruption) == 0) {
            buffer[i] ^= (byte) (1 << chance.nextInt(8));
          }
        }
        out.write(buffer, 0, n);
      }
    } catch (IOException e) {
      // cut
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void daemon(Runnable code) {
    Thread thread = new Thread(code, "proxy");
    thread.setDaemon(true);
    thread.start();
  }
}
