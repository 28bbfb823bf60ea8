package org.remora.tests.zookeeper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.remora.checking.adversary.Liar;
import org.remora.coordination.CoordinationLiar;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.coordination.ServerRights;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Member;
import org.remora.group.config.ByzantineGroup;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Starts;
import org.remora.log.Log;
import org.remora.log.Origin;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Ports;

/**
 * A Byzantine group in this JVM, with a learner that serves the clients. Replica 2 signs in the
 * first epoch. It lies in the log, and forges all commands of {@link CoordinationLiar}.
 */
final class LyingGroup implements AutoCloseable {
  private static final int REPLICAS = 3;
  private static final int LIAR = 2;
  private static final int ADMINISTRATOR = 1;
  private static final int LEARNER = 2;
  private static final List<String> RIGHTS = List.of("digest:*", "ip:*", "sasl:*", "super");
  private static final InetSocketAddress UNUSED =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  /** The stops of the running parts, the newest first. */
  private final Deque<Runnable> stops = new ArrayDeque<>();

  private final CoordinationSettings settings;

  /** Starts all members with the state that the folder has, and returns when clients are served. */
  LyingGroup(InetSocketAddress clients, Path folder, CoordinationSettings settings, Liar liar)
      throws IOException {
    this.settings = settings;
    GroupBuilder builder = Group.builder().key(new byte[32]).directory(folder);
    for (int number = 1; number <= REPLICAS; number++) {
      builder.member(free(), free()).set("memories." + number + ".fsync", "none");
    }
    Group group = builder.byzantineTrial(folder.resolve("keys"), LEARNER).build();
    for (int number = 1; number <= REPLICAS; number++) {
      stops.push(group.startMemory(number)::close);
    }
    for (int number = 1; number <= REPLICAS; number++) {
      if (number == LIAR) {
        lie((GroupFile) group, liar);
      } else {
        CoordinationState state = state();
        Member replica = group.member(number).withMemory(false).start(state);
        stops.push(replica::abort);
        serve(replica.node(), replica.log(), state, UNUSED);
      }
    }
    try (Member administrator = group.learner(ADMINISTRATOR).start(state())) {
      Value command = ServerRights.command(Origin.client(LEARNER), RIGHTS);
      if (!ServerRights.isAccepted(administrator.log().append(command).join())) {
        throw new IOException("the service has refused the rights of the learner");
      }
    }
    CoordinationState state = state();
    Member learner = group.learner(LEARNER).callerRuns().start(state);
    stops.push(learner::abort);
    learner.log().read(Value.EMPTY).join();
    serve(learner.node(), learner.log(), state, clients);
  }

  private static Endpoint free() {
    return Endpoint.tcp("127.0.0.1", Ports.reserve());
  }

  private static CoordinationState state() {
    return new CoordinationState(REPLICAS, ADMINISTRATOR, 0);
  }

  private CoordinationServer serve(
      Node node, Log log, CoordinationState state, InetSocketAddress at) throws IOException {
    CoordinationServer server = CoordinationServer.listen(node, log, state, at, settings);
    stops.push(server::close);
    server.serve(null);
    return server;
  }

  private void lie(GroupFile group, Liar liar) throws IOException {
    ByzantineGroup keys = group.byzantine();
    Node node = Starts.process(group, LIAR, keys.ofReplica(LIAR), false);
    stops.push(node::close);
    List<CoordinationState> states = new ArrayList<>();
    Liar.Running running =
        liar.run(
            keys.log(),
            node,
            () -> {
              states.add(state());
              return states.get(states.size() - 1);
            });
    ((SocketProcess) node).serveGuests(keys.log().entryBytes(), running.answers());
    if (!states.isEmpty()) {
      Log log = running.replicas().get(0).asLog();
      List.of(CoordinationLiar.values()).forEach(serve(node, log, states.get(0), UNUSED)::lie);
    }
  }

  /** Stops all members at once, as a crash would. */
  @Override
  public void close() {
    while (!stops.isEmpty()) {
      stops.pop().run();
    }
  }
}
