package org.remora.tests.support;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reserves loopback ports for servers that start later, or start again. Thread-safe.
 *
 * <p>Nothing else takes such a port meanwhile. It is below the range from which the system assigns
 * ports, and this JVM locks the byte with its number in a file that all test JVMs share.
 */
public final class Ports {
  private static final int END = 32_000;

  private static int next = 20_000;

  /** Stays open, because closing it would release the locks. */
  private static @Nullable FileChannel reservations;

  private Ports() {}

  /** Returns a port on which nothing listens. It stays reserved until this JVM ends. */
  public static synchronized int reserve() {
    try {
      if (reservations == null) {
        String name = "remora-test-ports-" + System.getProperty("user.name");
        Path file = Path.of(System.getProperty("java.io.tmpdir"), name);
        reservations = FileChannel.open(file, CREATE, WRITE);
      }
      while (next < END) {
        int port = next++;
        if (reservations.tryLock(port, 1, false) != null && isFree(port)) {
          return port;
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    throw new IllegalStateException("no free port below " + END);
  }

  /** Reserves {@code count} ports in a row, and returns the first. */
  public static synchronized int reserve(int count) {
    int first = reserve();
    int last = first;
    while (last - first + 1 < count) {
      int port = reserve();
      first = port == last + 1 ? first : port;
      last = port;
    }
    return first;
  }

  private static boolean isFree(int port) throws IOException {
    try (ServerSocket probe = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
      return probe.isBound();
    } catch (BindException taken) {
      return false;
    }
  }
}
