package org.remora.coordination;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.socket.Durability;

/**
 * An embedded ZooKeeper-compatible server for tests. It runs in this JVM, on a free port:
 *
 * <pre>{@code
 * private static final TestingServer SERVER = TestingServer.start();
 *
 * @AfterAll
 * static void end() {
 *   SERVER.close();
 * }
 *
 * @Test
 * void test() throws Exception {
 *   new ZooKeeper(SERVER.connectString(), 10_000, event -> {});
 * }
 * }</pre>
 *
 * <p>The server can be stopped and restarted with its data, and can expire sessions as if their
 * clients had timed out. Session time-outs are from 200 ms to 60 s, so that tests need not wait for
 * long. {@link CoordinationExtension} starts and closes the server for JUnit tests. Thread-safe.
 */
public final class TestingServer implements AutoCloseable {
  private static final CoordinationSettings SETTINGS =
      CoordinationSettings.DEFAULT
          .withTickMillis(100)
          .withSessionMillis(200, 60_000)
          .withConnectionsPerAddress(0)
          .withSweepMillis(500);

  private final Path store;
  private final InetSocketAddress address;
  private @Nullable LocalCoordination running;

  private TestingServer(int port) throws IOException {
    store = Files.createTempDirectory("remora-testing-server");
    try {
      running = open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      address = running.address();
    } catch (IOException | RuntimeException e) {
      delete();
      throw e;
    }
  }

  /**
   * Starts a server on a free port.
   *
   * @throws UncheckedIOException if that fails
   */
  public static TestingServer start() {
    return start(0);
  }

  /**
   * Starts a server.
   *
   * @param port of the loopback address; 0 for one that is free
   * @throws UncheckedIOException if that fails, for example because the port is in use
   */
  public static TestingServer start(int port) {
    try {
      return new TestingServer(port);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private LocalCoordination open(InetSocketAddress at) throws IOException {
    return LocalCoordination.start(at, store, Durability.Policy.NONE, SETTINGS);
  }

  /** The connect string for clients: {@code 127.0.0.1:PORT}. It never changes. */
  public String connectString() {
    return address.getAddress().getHostAddress() + ":" + address.getPort();
  }

  /** The port where clients connect. */
  public int port() {
    return address.getPort();
  }

  /** Stops the server; does nothing if it is not running. Clients lose their connections. */
  public synchronized void stop() {
    if (running != null) {
      running.close();
      running = null;
    }
  }

  /**
   * Stops the server if it runs, and starts it with the data and the sessions that it had.
   *
   * @throws UncheckedIOException if another program has taken its port
   */
  public synchronized void restart() {
    stop();
    try {
      running = open(address);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Ends a session, and returns when its ephemeral nodes are gone. Its client learns that it has
   * expired. Does nothing if there is no such session.
   *
   * @param session {@code ZooKeeper.getSessionId()}
   * @throws IllegalStateException if the server does not run
   */
  public synchronized void expire(long session) {
    if (running == null) {
      throw new IllegalStateException("the server is not running");
    }
    running.server().expire(session).join();
  }

  /** Stops the server for good and deletes its data. Without effect the second time. */
  @Override
  public synchronized void close() {
    stop();
    if (Files.exists(store)) {
      delete();
    }
  }

  private void delete() {
    try (Stream<Path> all = Files.walk(store)) {
      for (Path file : all.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
