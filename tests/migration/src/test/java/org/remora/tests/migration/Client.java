package org.remora.tests.migration;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.data.Stat;

/** ZooKeeper's own client, with what the tests do again and again. */
final class Client implements AutoCloseable {
  final ZooKeeper zk;

  Client(int port) throws Exception {
    this(port, 120_000, false);
  }

  /** Connects, and presents the password {@code user:secret}. */
  Client(int port, int timeoutMillis, boolean withSasl) throws Exception {
    ZKClientConfig config = new ZKClientConfig();
    config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "" + withSasl);
    config.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, "zookeeper/localhost");
    zk = new ZooKeeper("127.0.0.1:" + port, timeoutMillis, event -> {}, config);
    if (!withSasl) {
      zk.addAuthInfo("digest", "user:secret".getBytes(UTF_8));
      awaitConnection();
    }
  }

  /** Waits until a request is answered. Fails if the session has expired. */
  void awaitConnection() {
    await("a connection")
        .ignoring(KeeperException.ConnectionLossException.class)
        .until(() -> zk.exists("/zookeeper", false) != null);
  }

  String create(String path, byte[] data, CreateMode mode)
      throws KeeperException, InterruptedException {
    return zk.create(path, data, ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
  }

  /** Creates the nodes {@code PREFIX0} and so on. */
  void fill(String prefix, int nodes) throws KeeperException, InterruptedException {
    for (int i = 0; i < nodes; i++) {
      create(prefix + i, ("value " + i).getBytes(UTF_8), CreateMode.PERSISTENT);
    }
  }

  /** The data, the stat and the access list of each node but the list of servers, by path. */
  Map<String, String> tree() throws KeeperException, InterruptedException {
    Map<String, String> nodes = new TreeMap<>();
    Deque<String> open = new ArrayDeque<>(List.of("/"));
    while (!open.isEmpty()) {
      String path = open.pop();
      Stat stat = new Stat();
      byte[] data = zk.getData(path, false, stat);
      String text = data == null ? "null" : HexFormat.of().formatHex(data);
      nodes.put(path, text + " " + stat + zk.getACL(path, null));
      for (String name :
          stat.getNumChildren() == 0 ? List.<String>of() : zk.getChildren(path, false)) {
        open.push((path.equals("/") ? "" : path) + "/" + name);
      }
      open.remove(ZooDefs.CONFIG_NODE);
    }
    return nodes;
  }

  @Override
  public void close() throws IOException {
    try {
      zk.close();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException(e);
    }
  }
}
