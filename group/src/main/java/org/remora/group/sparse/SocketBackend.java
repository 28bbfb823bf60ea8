package org.remora.group.sparse;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.socket.MemoryHost;
import org.remora.socket.SocketProcess;

/** Nodes over sockets. Their memories keep their contents in a journal. */
final class SocketBackend implements Backend {
  @Override
  public Host memory(SparseCluster cluster, int number, NodeDirectory directory)
      throws IOException {
    return MemoryHost.of(number, cluster.memories().get(number - 1), cluster.security())
        .definers(cluster.definers(number))
        .regions(cluster.sequence().regions(number))
        .connectionsMax(SparseCluster.SMALL_NODES_MAX)
        .durable(new Durability(directory.journal(), Durability.Policy.EACH))
        .incarnationFile(directory.incarnation())
        .start();
  }

  @Override
  public Node process(SparseCluster cluster, int number) throws IOException {
    SocketProcess.Group group = new SocketProcess.Group(cluster.processes(), cluster.memories());
    return SocketProcess.of(number, group, cluster.security())
        .onlyMemories(cluster.graph().set(number))
        .epoch(cluster.epoch(number))
        .linksOnDemand()
        .looks(0) // a decision is too rare to poll for
        .start();
  }

  @Override
  public Runnable serve(
      SparseCluster cluster, Node process, Function<Value, CompletableFuture<Value>> answers) {
    ((SocketProcess) process).serveGuests(Commands.CALL_BYTES_MAX, answers);
    return () -> {};
  }
}
