package org.remora.socket;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.memory.platform.Platform;
import org.remora.memory.remote.NamedAddress;
import org.remora.memory.remote.SilenceTimeout;

/** An endpoint to which an event loop connects. Connecting never waits for a name server. */
final class Destination {
  /** Outlasts the connections, so that the next one waits longer after an expiry. */
  final SilenceTimeout timeout;

  /** The last connection that was begun. */
  @Nullable Connection newest;

  private final Endpoint endpoint;

  /** Null for a Unix-domain socket. */
  private final @Nullable NamedAddress address;

  Destination(Endpoint endpoint, long silenceNanos) {
    timeout = new SilenceTimeout(silenceNanos);
    this.endpoint = endpoint;
    String host = endpoint.host();
    address =
        host == null
            ? null
            : NamedAddress.of(InetSocketAddress.createUnresolved(host, endpoint.port()));
  }

  /**
   * Opens a non-blocking channel. It is connected, or still connecting.
   *
   * @param own the address at which this process listens; the other end may learn it
   */
  SocketChannel connect(@Nullable InetAddress own) throws IOException {
    SocketChannel channel =
        address == null
            ? SocketChannel.open(StandardProtocolFamily.UNIX)
            : Platform.current().sockets().openSocketChannel();
    try {
      channel.configureBlocking(false);
      Endpoint.tune(channel);
      if (address == null) {
        channel.connect(UnixDomainSocketAddress.of(Objects.requireNonNull(endpoint.path())));
      } else {
        InetSocketAddress target = address.get();
        if (own != null && address.isName() && canCall(own, target.getAddress())) {
          // A machine with several addresses might otherwise call from one at which nobody listens.
          channel.bind(new InetSocketAddress(own, 0));
        }
        channel.connect(target);
      }
      return channel;
    } catch (IOException e) {
      channel.close();
      throw new IOException("cannot connect to " + endpoint + ": " + e, e);
    }
  }

  boolean isUnix() {
    return address == null;
  }

  private static boolean canCall(InetAddress from, InetAddress to) {
    return !from.isAnyLocalAddress()
        && from.getClass() == to.getClass()
        && from.isLoopbackAddress() == to.isLoopbackAddress();
  }

  /** As {@link NamedAddress#learn}. It ends an attempt that has reached nobody so far. */
  void learn(InetAddress source) {
    if (address != null
        && address.learn(source)
        && newest != null
        && !newest.channel.isConnected()) {
      newest.close("the member has moved to " + source.getHostAddress(), null);
    }
  }

  /** As {@link NamedAddress#hasMoved}. */
  boolean hasMoved() {
    return address != null && address.hasMoved();
  }

  /** As {@link NamedAddress#reached}. */
  void reached() {
    if (address != null) {
      address.reached();
    }
  }

  @Override
  public String toString() {
    return endpoint.toString();
  }
}
