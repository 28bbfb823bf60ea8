package org.remora.tests.faults;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** Clients that read nothing. Fifty of them share a loopback address, which needs Linux. */
public final class Crowd implements AutoCloseable {
  public static final int SIZE = 2000;

  private record Client(SocketChannel channel, ByteBuffer rest) {}

  private final List<Client> clients = new ArrayList<>();

  /** Connects all clients. Each sends its bytes as far as its socket takes them. */
  public Crowd(InetSocketAddress server, IntFunction<byte[]> bytes) throws IOException {
    for (int number = 0; number < SIZE; number++) {
      SocketChannel channel = SocketChannel.open();
      Client client = new Client(channel, ByteBuffer.wrap(bytes.apply(number)));
      clients.add(client);
      channel.setOption(StandardSocketOptions.SO_RCVBUF, 4096);
      channel.setOption(StandardSocketOptions.SO_SNDBUF, 32 * 1024);
      channel.bind(address(number / 50));
      channel.connect(server);
      channel.configureBlocking(false);
      send(client);
    }
  }

  /** Any port of one of the crowd's hosts. */
  public static InetSocketAddress address(int host) throws IOException {
    return new InetSocketAddress(
        InetAddress.getByAddress(new byte[] {127, 0, 1, (byte) (1 + host)}), 0);
  }

  /** Lets each client send more. */
  public void push() {
    clients.forEach(Crowd::send);
  }

  private static void send(Client client) {
    ByteBuffer rest = client.rest;
    try {
      // The JDK would copy the whole rest for each attempt.
      int part = Math.min(rest.remaining(), 64 * 1024);
      if (part > 0) {
        rest.position(rest.position() + client.channel.write(rest.slice(rest.position(), part)));
      }
    } catch (IOException closedByTheServer) {
      rest.position(rest.limit());
    }
  }

  @Override
  public void close() throws IOException {
    for (Client client : clients) {
      client.channel.close();
    }
  }
}
