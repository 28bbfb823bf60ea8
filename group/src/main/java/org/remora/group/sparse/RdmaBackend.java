package org.remora.group.sparse;

import org.remora.socket.SocketGuest;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.VerbsNode;
import org.remora.verbs.channel.PeerAuthentication;

/** Nodes over RDMA. Only this class needs the optional module of that backend. */
final class RdmaBackend implements Backend {
  @Override
  public Host memory(SparseCluster cluster, int number, NodeDirectory directory)
      throws IOException {
    return MemoryHost.of(number, cluster.nodes(), resolved(cluster.memories().get(number - 1)))
        .authentication(authentication(cluster, cluster.nodes() + number))
        .definers(cluster.definers(number))
        .regions(cluster.sequence().regions(number))
        .incarnationFile(directory.incarnation())
        .start();
  }

  @Override
  public Node process(SparseCluster cluster, int number) throws IOException {
    VerbsNode.Group group =
        new VerbsNode.Group(resolved(cluster.processes()), resolved(cluster.memories()));
    return VerbsNode.of(number, group)
        .authentication(authentication(cluster, number))
        .onlyMemories(cluster.graph().set(number))
        .start();
  }

  @Override
  public Runnable serve(SparseCluster cluster, Node process, Function<Value, CompletableFuture<Value>> answers) throws IOException {
    return SocketGuest.Port.open(process, cluster.commands(process.self()), cluster.security(), Commands.CALL_BYTES_MAX, answers)::close;
  }

  private static PeerAuthentication authentication(SparseCluster cluster, int member) {
    return PeerAuthentication.ofGroup(member, Value.of(cluster.derived("connections")));
  }

  private static List<InetSocketAddress> resolved(List<Endpoint> endpoints) throws IOException {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      addresses.add(resolved(endpoint));
    }
    return addresses;
  }

  private static InetSocketAddress resolved(Endpoint endpoint) throws IOException {
    InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
    if (address.isUnresolved()) {
      throw new IOException(
          "cannot resolve the host " + endpoint.host() + "; over RDMA every name must resolve");
    }
    return address;
  }
}
