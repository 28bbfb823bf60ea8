package org.remora.group.sparse;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.remora.group.config.Rdma;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketGuest;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.Tuning;
import org.remora.verbs.VerbsNode;
import org.remora.verbs.channel.ChannelLinks;
import org.remora.verbs.channel.ChannelOptions;
import org.remora.verbs.channel.PeerAuthentication;
import org.remora.verbs.channel.Transport;

/**
 * Nodes whose memories are behind RDMA cards, and answer from their journals. Messages go over TCP,
 * so a card holds only the connections of the plan. Only this class needs the optional module of
 * the RDMA backend.
 */
final class RdmaBackend implements Backend {
  /**
   * 13 buffers of 4 KiB for each connection. The pool grows on demand, and has room for all
   * processes and for the connections that are not authenticated yet.
   */
  private static final ChannelLinks.Settings LINKS =
      new ChannelLinks.Settings(
          ChannelOptions.DEFAULT.withBuffers(4_096, 4, 2).withPoolBuffers(1 << 17),
          ChannelLinks.Settings.DEFAULT.bytesMax(),
          ChannelLinks.Settings.DEFAULT.greetingMillis(),
          ChannelLinks.Settings.DEFAULT.retryMillis());

  @Override
  public Host memory(SparseCluster cluster, int number, NodeDirectory directory)
      throws IOException {
    return MemoryHost.of(number, cluster.founders(), resolved(cluster.memories().get(number - 1)))
        .authentication(authentication(cluster, cluster.founders() + number))
        .tuning(tuning(cluster))
        .growsTo(cluster.capacity())
        .expectsProcesses(cluster.graph().size(number))
        .definers(cluster.definers(number))
        .regions(cluster.sequence().regions(number))
        .incarnationFile(directory.incarnation())
        .store(
            new Durability(directory.journal(), Durability.Policy.EACH).open(number, false, null))
        .start();
  }

  @Override
  public Node process(SparseCluster cluster, int number) throws IOException {
    List<InetSocketAddress> processes = named(cluster.processes());
    processes.set(number - 1, resolved(cluster.processes().get(number - 1)));
    VerbsNode.Group group = new VerbsNode.Group(processes, named(cluster.memories()));
    return VerbsNode.of(number, group)
        .authentication(authentication(cluster, number))
        .hostsAfter(cluster.founders()) // Hosts keep their identities when the plan changes.
        .epoch(cluster.epoch(number))
        .onlyMemories(cluster.graph().set(number))
        .transport(Transport.tcp())
        .links(LINKS)
        .linksOnDemand()
        .tuning(tuning(cluster))
        .start();
  }

  @Override
  public Runnable serve(
      SparseCluster cluster, Node process, Function<Value, CompletableFuture<Value>> answers)
      throws IOException {
    return SocketGuest.Port.open(
            process,
            cluster.commands().get(process.self() - 1),
            cluster.security(),
            Commands.CALL_BYTES_MAX,
            answers)
        ::close;
  }

  private static Tuning tuning(SparseCluster cluster) {
    return cluster
        .files()
        .map(Deployment::rdmaSettings)
        .filter(Files::exists)
        .map(Rdma::tuningOfSparse)
        .orElse(Tuning.DEFAULT);
  }

  private static PeerAuthentication authentication(SparseCluster cluster, int member) {
    return PeerAuthentication.ofGroup(member, Value.of(cluster.derived("connections")));
  }

  /** The process looks these names up for each connection. */
  private static List<InetSocketAddress> named(List<Endpoint> endpoints) {
    List<InetSocketAddress> addresses = new ArrayList<>();
    for (Endpoint endpoint : endpoints) {
      addresses.add(InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()));
    }
    return addresses;
  }

  private static InetSocketAddress resolved(Endpoint endpoint) throws IOException {
    InetSocketAddress address = new InetSocketAddress(endpoint.host(), endpoint.port());
    if (address.isUnresolved()) {
      throw new IOException("cannot resolve this node's host " + endpoint.host());
    }
    return address;
  }
}
