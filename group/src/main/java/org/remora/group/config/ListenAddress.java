package org.remora.group.config;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.remora.socket.Endpoint;

/**
 * The address at which a memory listens: an {@link Endpoint} for sockets, or {@code HOST:PORT} of
 * an RDMA card. The address is kept as text until the transport is known, because another option or
 * a file may set the transport.
 *
 * @param text the address as it was written
 */
public record ListenAddress(Endpoint endpoint, String text) {
  /** Parses an endpoint, or {@code HOST:PORT}. */
  public static ListenAddress parse(String text) {
    boolean isHostAndPort = text.matches("(?!tcp:|unix:).+:[0-9]+");
    return new ListenAddress(Endpoint.parse(isHostAndPort ? "tcp:" + text : text), text);
  }

  /** Resolves this as the address of an RDMA card. */
  InetSocketAddress card() {
    String host = endpoint.host();
    if (host == null) {
      throw new IllegalArgumentException(
          "must be HOST:PORT (HOST is the address of an RDMA card), not " + text);
    }
    InetSocketAddress address = new InetSocketAddress(host, endpoint.port());
    if (address.isUnresolved()) {
      throw new IllegalArgumentException("cannot resolve the address " + text);
    }
    return address;
  }

  @Override
  public String toString() {
    return text;
  }

  /** Parses an address for clients: a port of this machine, or {@code tcp:HOST:PORT}. */
  public static InetSocketAddress forClients(String text) {
    if (text.matches("[0-9]{1,9}")) {
      // Without a host, only clients on this machine can connect.
      return new InetSocketAddress(
          InetAddress.getLoopbackAddress(),
          Endpoint.tcp("localhost", Integer.parseInt(text)).port());
    }
    Endpoint endpoint = Endpoint.parse(text);
    String host = endpoint.host();
    if (host == null) {
      throw new IllegalArgumentException(
          "the address for clients must be PORT or tcp:HOST:PORT, not " + text);
    }
    return new InetSocketAddress(host, endpoint.port());
  }
}
