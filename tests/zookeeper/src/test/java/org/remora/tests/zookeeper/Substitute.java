package org.remora.tests.zookeeper;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.zookeeper.server.ServerCnxn;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;
import org.remora.checking.adversary.Liar;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.LocalCoordination;
import org.remora.memory.internal.Names;
import org.remora.socket.Durability;
import org.remora.tests.support.Ports;

/**
 * Puts a {@link LocalCoordination} in the place of the server that a test of ZooKeeper or Curator
 * starts in its own JVM: the system property {@code zookeeper.serverCnxnFactory} names this class.
 * The test's own server runs beside it, and nobody can connect to it. With the property {@code
 * remora.liar}, the name of a {@link Liar}, a {@link LyingGroup} takes that place.
 */
public final class Substitute extends ServerCnxnFactory {
  /** The password of {@code super} is {@code test}, as ZooKeeper's tests expect. */
  private static final String SUPER = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=";

  private final CountDownLatch ended = new CountDownLatch(1);
  private InetSocketAddress address = new InetSocketAddress(0);
  private int connectionsMax;
  private Runnable stop = () -> {};

  @Override
  public void configure(InetSocketAddress asked, int max, int backlog, boolean secure)
      throws IOException {
    int port = asked.getPort() == 0 ? Ports.reserve() : asked.getPort();
    address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    connectionsMax = max;
  }

  @Override
  public void startup(ZooKeeperServer server, boolean start)
      throws IOException, InterruptedException {
    setZooKeeperServer(server);
    // What the test keeps, so that a restart finds it, and what it clears away.
    Path folder = server.getTxnLogFactory().getSnapDir().toPath().resolveSibling("service");
    CoordinationSettings settings =
        CoordinationSettings.DEFAULT
            .withTickMillis(server.getTickTime())
            .withSessionMillis(server.getMinSessionTimeout(), server.getMaxSessionTimeout())
            .withConnectionsPerAddress(Math.max(0, connectionsMax))
            .withQuotasEnforced(Boolean.getBoolean("zookeeper.enforceQuota"))
            .withSuperDigest(SUPER)
            .withSweepMillis(Integer.getInteger("znode.container.checkIntervalMs", 60_000));
    String liar = System.getProperty("remora.liar");
    stop =
        liar == null
            ? LocalCoordination.start(address, folder, Durability.Policy.NONE, settings)::close
            : new LyingGroup(address, folder, settings, Names.constant(Liar.class, liar))::close;
    if (start) {
      server.startdata();
      server.startup();
    }
  }

  @Override
  public void shutdown() {
    if (ended.getCount() > 0) {
      stop.run();
      if (getZooKeeperServer() != null) {
        getZooKeeperServer().shutdown();
      }
      ended.countDown();
    }
  }

  @Override
  public void join() throws InterruptedException {
    ended.await();
  }

  @Override
  public int getLocalPort() {
    return address.getPort();
  }

  @Override
  public InetSocketAddress getLocalAddress() {
    return address;
  }

  @Override
  public int getMaxClientCnxnsPerHost() {
    return connectionsMax;
  }

  @Override
  public void setMaxClientCnxnsPerHost(int max) {
    connectionsMax = max;
  }

  @Override
  public Iterable<ServerCnxn> getConnections() {
    return List.of();
  }

  @Override
  public Iterable<Map<String, Object>> getAllConnectionInfo(boolean brief) {
    return List.of();
  }

  @Override
  public int getSocketListenBacklog() {
    return -1;
  }

  @Override
  public void reconfigure(InetSocketAddress asked) {}

  @Override
  public void start() {}

  @Override
  public void closeAll(ServerCnxn.DisconnectReason reason) {}

  @Override
  public void resetAllConnectionStats() {}
}
