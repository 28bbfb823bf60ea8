package org.remora.socket;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.net.UnixDomainSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;

/**
 * The address of a listener: {@code tcp:HOST:PORT} or {@code unix:PATH}.
 *
 * @param host the name or address of the host; null for a Unix-domain socket
 * @param port the port, 0 for one that the system chooses; 0 for a Unix-domain socket
 * @param path the path of the Unix-domain socket; null for TCP
 */
public record Endpoint(@Nullable String host, int port, @Nullable Path path) {
  /** All processes of a large group may connect at once. Java's default is 50. */
  private static final int BACKLOG = 1_024;

  /**
   * Checks that this is either a host with a port or a path.
   *
   * @throws IllegalArgumentException if it is both or neither, or the port is out of range
   */
  public Endpoint {
    if ((host == null) == (path == null)
        || port < 0
        || port > 65_535
        || (path != null && port > 0)) {
      throw new IllegalArgumentException(
          "an endpoint needs either a host and a port in 0..65535, or only the"
              + " path of a Unix socket");
    }
  }

  /** A port of a host. */
  public static Endpoint tcp(String host, int port) {
    return new Endpoint(Objects.requireNonNull(host), port, null);
  }

  /** A Unix-domain socket. */
  public static Endpoint unix(Path path) {
    return new Endpoint(null, 0, Objects.requireNonNull(path));
  }

  /**
   * Parses the form that {@link #toString} writes.
   *
   * @throws IllegalArgumentException if the text has another form; the message says what is wrong
   */
  public static Endpoint parse(String text) {
    if (text.startsWith("unix:") && text.length() > "unix:".length()) {
      return unix(Path.of(text.substring("unix:".length())));
    }
    int colon = text.lastIndexOf(':');
    if (text.startsWith("tcp:") && colon > "tcp:".length()) {
      String host = text.substring("tcp:".length(), colon);
      if (host.startsWith("[") && host.endsWith("]")) {
        host = host.substring(1, host.length() - 1);
      }
      try {
        return tcp(host, Integer.parseInt(text.substring(colon + 1)));
      } catch (NumberFormatException noNumber) {
        throw new IllegalArgumentException("no port number in \"" + text + "\"", noNumber);
      }
    }
    throw new IllegalArgumentException(
        "an address is tcp:HOST:PORT or unix:PATH, not \"" + text + "\"");
  }

  /** The form that {@link #parse} reads. */
  @Override
  public String toString() {
    if (path != null) {
      return "unix:" + path;
    }
    String name = String.valueOf(host);
    return "tcp:" + (name.indexOf(':') >= 0 ? "[" + name + "]" : name) + ":" + port;
  }

  /** Opens a non-blocking channel that listens here. */
  ServerSocketChannel listen() throws IOException {
    Path file = path;
    ServerSocketChannel channel =
        file == null
            ? Platform.current().sockets().openServerSocketChannel()
            : ServerSocketChannel.open(StandardProtocolFamily.UNIX);
    try {
      if (file == null) {
        channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      } else {
        removeIfDead(file);
      }
      channel.bind(address(), BACKLOG);
      channel.configureBlocking(false);
      return channel;
    } catch (IOException e) {
      channel.close();
      String advice =
          String.valueOf(e.getMessage()).contains("assign requested address")
              ? ". This machine does not have that address. Check the member's number. A new or"
                  + " moved machine needs all files that 'remora client machine' has named, such as"
                  + " group.machines. Only if NAT forwards that address here, set 'bind: 0.0.0.0'"
                  + " in the group file"
              : "";
      throw new IOException("cannot listen on " + this + ": " + e + advice, e);
    }
  }

  /** The endpoint at which {@code channel} listens, with the port that the system chose. */
  Endpoint of(ServerSocketChannel channel) throws IOException {
    return channel.getLocalAddress() instanceof InetSocketAddress bound && host != null
        ? tcp(host, bound.getPort())
        : this;
  }

  /** Makes TCP send small frames at once, and turns on keep-alive. */
  static void tune(SocketChannel channel) throws IOException {
    if (channel.supportedOptions().contains(StandardSocketOptions.TCP_NODELAY)) {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
      channel.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    }
  }

  /**
   * Removes the socket file of a listener that was closed, if this is a Unix-domain socket. A file
   * stays if another process listens there now, for example the one that has replaced this one.
   */
  void removeFile() throws IOException {
    if (path != null) {
      removeIfDead(path);
    }
  }

  private SocketAddress address() throws UnknownHostException {
    return path == null
        ? new InetSocketAddress(Platform.current().resolve(Objects.requireNonNull(host)), port)
        : UnixDomainSocketAddress.of(path);
  }

  /** Removes the socket file of a listener that was killed. A file whose listener lives stays. */
  private static void removeIfDead(Path file) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      probe.configureBlocking(false); // a blocking channel fails on an interrupted thread
      probe.connect(UnixDomainSocketAddress.of(file));
    } catch (ConnectException nobodyListens) {
      // Any other error, such as missing permission or descriptors, says nothing about the
      // listener.
      if (!Files.isRegularFile(file) && !Files.isDirectory(file)) {
        Files.delete(file);
      }
    }
  }
}
