package org.remora.tests.zookeeper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import org.apache.curator.test.InstanceSpec;
import org.apache.curator.test.compatibility.Timing2;
import org.remora.coordination.CoordinationServer;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.CoordinationState;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Archive;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

/**
 * One server of a group in this JVM, with its memory and its stores. It uses the ports and the
 * directory that Curator has chosen for a ZooKeeper server, and talks to the others over TCP.
 */
public final class Member {
  private static final String LOOPBACK = "127.0.0.1";
  private static final LogSettings LOG = LogSettings.of(1).withTiming(LogSettings.Timing.NETWORK);

  /** Slow, because all servers and their clients share the processors. */
  private static final HeartbeatOmega.Settings HEARTBEATS =
      HeartbeatOmega.Settings.NETWORK.withPeriod(50_000_000);

  private final int number;
  private final List<InstanceSpec> all;
  private final SocketProcess.Group group;
  private final PreSharedKeys keys;

  private MemoryHost memory;
  private Archive archive;
  private SocketProcess process;
  private Replica replica;

  /** Null while this member does not run. */
  private CoordinationServer server;

  private Member(
      int number, List<InstanceSpec> all, SocketProcess.Group group, PreSharedKeys keys) {
    this.number = number;
    this.all = all;
    this.group = group;
    this.keys = keys;
  }

  /**
   * Creates the members of a new group, and does not start them.
   *
   * @param observers how many of them, at the end of the list, have no memory
   */
  public static List<Member> group(List<InstanceSpec> all, int observers) {
    byte[] secret = new byte[32];
    new SecureRandom().nextBytes(secret);
    SocketProcess.Group group =
        new SocketProcess.Group(
            all.stream().map(spec -> Endpoint.tcp(LOOPBACK, spec.getElectionPort())).toList(),
            all.stream()
                .limit(all.size() - observers)
                .map(spec -> Endpoint.tcp(LOOPBACK, spec.getQuorumPort()))
                .toList());
    List<Member> members = new ArrayList<>();
    for (int number = 1; number <= all.size(); number++) {
      members.add(new Member(number, all, group, PreSharedKeys.ofGroup(secret)));
    }
    return members;
  }

  public InstanceSpec spec() {
    return all.get(number - 1);
  }

  public String connectString() {
    return LOOPBACK + ":" + spec().getPort();
  }

  private static InetSocketAddress clients(InstanceSpec spec) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), spec.getPort());
  }

  public boolean isObserver() {
    return number > group.memories().size();
  }

  /** The number of the leader, as far as this running member knows; 0 for none. */
  public int leader() {
    return replica.leader().join();
  }

  /** Starts with the state that the stores have. Does not wait for the other members. */
  public synchronized void start() throws IOException {
    if (server != null) {
      return;
    }
    Path folder = spec().getDataDirectory().toPath();
    archive = FileArchive.open(folder.resolve("replica"), false);
    if (!isObserver()) {
      memory =
          MemoryHost.of(number, group.memories().get(number - 1), keys)
              .durable(new Durability(folder.resolve("memory"), Durability.Policy.NONE))
              .start();
    }
    process = SocketProcess.of(number, group, keys).callerRuns().start();
    CoordinationState state = new CoordinationState();
    replica =
        ReplicatedLog.starter(process, state, LOG).heartbeats(HEARTBEATS).archive(archive).start();
    int tick = spec().getTickTime() >= 0 ? spec().getTickTime() : new Timing2().tickTime();
    CoordinationSettings settings =
        CoordinationSettings.DEFAULT
            .withTickMillis(tick)
            .withSessionMillis(tick, 20 * tick) // as Curator configures ZooKeeper
            .withServers(all.stream().map(Member::clients).toList(), false);
    server = CoordinationServer.start(process, replica, state, LOG, clients(spec()), settings);
  }

  /** Stops in good order: a leader hands over. */
  public synchronized void stop() {
    if (server != null) {
      replica.close().join();
      kill();
    }
  }

  /** Stops without notifying the other members. */
  public synchronized void kill() {
    if (server != null) {
      server.close();
      server = null;
      process.close();
      if (memory != null) {
        memory.close();
      }
      archive.close();
    }
  }
}
