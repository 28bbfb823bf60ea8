package org.remora.socket;

import java.io.IOException;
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

  /** Opens a non-blocking channel. It is connected, or still connecting. */
  SocketChannel connect() throws IOException {
    SocketChannel channel =
        address == null
            ? SocketChannel.open(StandardProtocolFamily.UNIX)
            : Platform.current().sockets().openSocketChannel();
    try {
      channel.configureBlocking(false);
      Endpoint.tune(channel);
      channel.connect(
          address == null
              ? UnixDomainSocketAddress.of(Objects.requireNonNull(endpoint.path()))
              : address.get());
      return channel;
    } catch (IOException e) {
      channel.close();
      throw new IOException("cannot connect to " + endpoint + ": " + e, e);
    }
  }

  @Override
  public String toString() {
    return endpoint.toString();
  }
}
