package org.remora.ordering.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.Grpc;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.platform.PortBudget;

/** The choice of the connection that is closed. */
class ConnectionsTest {
  private static final InetSocketAddress LOCAL = InetSocketAddress.createUnresolved("orderer", 1);

  private Connections connections = new Connections(3, new PortBudget(100));
  private final List<String> closed = new ArrayList<>();

  private Runnable connect(String host, int port) {
    return connections.add(
        InetSocketAddress.createUnresolved(host, port), LOCAL, () -> closed.add(host + port));
  }

  private Runnable authorise(String host, int port) {
    return connections.hold(
        Attributes.newBuilder()
            .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, InetSocketAddress.createUnresolved(host, port))
            .set(Grpc.TRANSPORT_ATTR_LOCAL_ADDR, LOCAL)
            .build());
  }

  @Test
  void aFloodFromOneHostClosesOnlyItsOwnConnections() {
    connect("peer", 1);
    for (int port = 1; port <= 5; port++) {
      connect("flood", port);
    }
    assertThat(closed).containsExactly("flood1", "flood2", "flood3");
  }

  @Test
  void aFloodFromManyHostsSparesAuthorisedAndIdleConnections() {
    connect("peer", 1);
    authorise("peer", 1);
    connect("client", 1);
    authorise("client", 1).run();
    List.of("a", "b", "c", "d", "e").forEach(host -> connect(host, 1));
    assertThat(closed).containsExactly("a1", "b1");
  }

  @Test
  void idleConnectionsAreLimitedAndDisplaceNoNewcomer() {
    connect("peer", 1);
    connect("client", 0);
    authorise("client", 0);
    authorise("client", 0).run(); // its first stream goes on
    for (int port = 1; port <= 5; port++) {
      connect("client", port);
      authorise("client", port).run();
    }
    assertThat(closed).containsExactly("client1", "client2");
  }

  @Test
  void withoutDescriptorsOnlyAFewNewConnectionsStay() {
    connections = new Connections(100, new PortBudget(2));
    for (int port = 1; port <= 2; port++) {
      assertThat(connections.isFull()).isFalse();
      connect("peer", port);
      authorise("peer", port);
    }
    assertThat(connections.isFull()).isTrue();
    for (int port = 0; port <= PortBudget.SPARE; port++) {
      connect("flood", port);
    }
    assertThat(closed).containsExactly("flood0");
  }

  @Test
  void aClosedConnectionNoLongerCounts() {
    for (int port = 1; port <= 5; port++) {
      connect("a", port).run();
      Runnable close = connect("b", port);
      Runnable endOfStream = authorise("b", port);
      close.run();
      endOfStream.run();
    }
    assertThat(closed).isEmpty();
  }
}
