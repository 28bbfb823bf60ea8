package org.remora.tests.verbs;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Objects;
import org.remora.memory.Value;
import org.remora.tests.support.Await;
import org.remora.verbs.nic.Access;
import org.remora.verbs.nic.Card;
import org.remora.verbs.nic.CompletionQueue;
import org.remora.verbs.nic.ConnectionEvent;
import org.remora.verbs.nic.Connections;
import org.remora.verbs.nic.ProtectionDomain;
import org.remora.verbs.nic.QueuePair;

/** A connection through the RDMA card, with both ends in this JVM. */
public final class Pair implements AutoCloseable {
  /** One end of the connection. */
  static final class End {
    final ProtectionDomain domain;
    final CompletionQueue queue;
    QueuePair pair;
    long id;

    End(Card card) throws IOException {
      domain = ProtectionDomain.of(card);
      queue = CompletionQueue.of(card, 256);
    }

    /** Waits for completions, and returns the status of the first. */
    int awaitFirst() throws IOException {
      Await.await("a completion").until(queue::poll, count -> count > 0);
      return queue.status(0);
    }

    /** Waits for one completion, and returns its status. */
    int awaitStatus() throws IOException {
      int count = Await.await("a completion").until(queue::poll, seen -> seen > 0);
      if (count > 1) {
        throw new AssertionError(count + " completions");
      }
      return queue.status(0);
    }
  }

  static final byte[] REQUEST = {1, 2, 3};
  static final byte[] REPLY = {4, 5, 6, 7};

  /** 1.1 s for an answer, seven times: a busy machine may take long to give one. */
  private static final int TIMEOUT = 18;

  final Connections connections = Connections.open();
  private final long listening;
  final End client;
  final End server;

  /** What the server saw of the client's private data, and the other way round. */
  final Value requestSeen;

  final Value replySeen;

  /** Connected; the server's queue pair allows {@code access}. */
  Pair(int access) throws IOException {
    listening = connections.listen(new InetSocketAddress(address(), 0), 8);
    long id = connections.resolveAddress(connections.localAddress(listening), 5_000);
    await(ConnectionEvent.Type.ADDRESS_RESOLVED);
    connections.resolveRoute(id, 5_000);
    await(ConnectionEvent.Type.ROUTE_RESOLVED);
    client = new End(connections.card(id));
    client.id = id;
    client.pair = QueuePair.ofConnection(id, client.domain, client.queue, 64, 64, 64);
    connections.connect(id, client.pair, REQUEST);
    ConnectionEvent request = await(ConnectionEvent.Type.CONNECT_REQUEST);
    requestSeen = request.privateData();
    server = new End(connections.card(request.id()));
    server.id = request.id();
    server.pair = QueuePair.create(server.domain, server.queue, 64, 64, 64);
    connections.prepare(request.id(), server.pair, access);
    connections.accept(request.id(), server.pair, REPLY);
    ConnectionEvent first = await(ConnectionEvent.Type.ESTABLISHED);
    ConnectionEvent second = await(ConnectionEvent.Type.ESTABLISHED);
    replySeen = first.id() == id ? first.privateData() : second.privateData();
  }

  /** The address of the card that the tests use. */
  public static String address() {
    return System.getProperty("remora.rdma.address", "10.77.0.1");
  }

  /** The address of node 1, 2, 3 or 4; all are the card's. */
  static String address(int node) {
    String first = address();
    return first.substring(0, first.lastIndexOf('.') + 1) + node;
  }

  ConnectionEvent await(ConnectionEvent.Type type) throws IOException {
    ConnectionEvent event = Await.await(type.name()).until(connections::next, Objects::nonNull);
    if (event.type() != type) {
      throw new AssertionError(event.toString());
    }
    return event;
  }

  /** Connects both ends anew, without the connection manager. */
  void restart(int access, int sequence) throws IOException {
    server.pair.restart(server.id, access, client.pair.number(), sequence, sequence + 1, TIMEOUT);
    client.pair.restart(
        client.id, Access.NONE, server.pair.number(), sequence + 1, sequence, TIMEOUT);
  }

  @Override
  public void close() throws IOException {
    for (End end : new End[] {client, server}) {
      connections.destroy(end.id, end.pair);
      end.queue.close();
      end.domain.close();
    }
    connections.destroy(listening, null);
    connections.close();
  }
}
