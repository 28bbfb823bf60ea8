package org.remora.tests.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.remora.tests.upgrade.Jvms.Jvm;

/**
 * Upgrades a group of three coordination servers, one after the other. After each step, every
 * session moves to every running server, and all servers must show the same nodes.
 */
public final class CoordinationUpgrade {
  /** The ring is so short that a server that was down needs the snapshot of another one. */
  private static final String GROUP =
      """
      key-file: group.key
      memories:
        - {listen: "unix:m1", store: memory-1.store}
        - {listen: "unix:m2", store: memory-2.store}
        - {listen: "unix:m3", store: memory-3.store}
      replicas:
        - {listen: "unix:p1", clients: 0}
        - {listen: "unix:p2", clients: 0}
        - {listen: "unix:p3", clients: 0}
      log: {ring: 32, window: 4, entry-bytes: 4096, heartbeat-micros: 100000}
      """;

  /** With so long a tick, a slow machine closes no connection. */
  private static final String SERVER =
      "coordination --group group.yaml --with-memory --tick-millis 180000 --number ";

  private static final int EPHEMERAL_SEQUENTIAL = 3;

  private final Jvms jvms;
  private final Jvm[] servers = new Jvm[4];
  private final Map<Integer, InetSocketAddress> running = new TreeMap<>();

  /** The open sessions. Each has one ephemeral node. */
  private final List<String> sessions = new ArrayList<>();

  private int updates;

  private CoordinationUpgrade(Jvms jvms) {
    this.jvms = jvms;
  }

  /**
   * Runs the upgrade in an empty directory.
   *
   * @param old the classes of the earlier release
   */
  public static void run(Path directory, Path old) throws Exception {
    Files.writeString(directory.resolve("group.key"), "ab".repeat(32));
    Files.writeString(directory.resolve("group.yaml"), GROUP);
    try (Jvms jvms = new Jvms(directory)) {
      new CoordinationUpgrade(jvms).upgrade(old, directory);
    }
  }

  private void upgrade(Path old, Path today) throws Exception {
    for (int number = 1; number <= 3; number++) {
      servers[number] = jvms.remora(old, SERVER + number);
    }
    for (int number = 1; number <= 3; number++) {
      running.put(number, servers[number].awaitClientAddress());
    }
    try (ZooClient client = ZooClient.await(running.get(1), ZooClient.NEW_SESSION)) {
      client.create("/app", "", 0);
    }
    workAndCompare();
    restart(1, today);
    restart(2, today);
    restart(3, old); // Only upgraded servers can send it a snapshot.
    restart(3, today);
  }

  private void restart(int number, Path classes) throws Exception {
    servers[number].stop();
    running.remove(number);
    workAndCompare();
    servers[number] = jvms.remora(classes, SERVER + number);
    running.put(number, servers[number].awaitClientAddress());
    workAndCompare();
  }

  private void workAndCompare() throws Exception {
    for (InetSocketAddress server : running.values()) {
      try (ZooClient client = ZooClient.await(server, ZooClient.NEW_SESSION)) {
        sessions.add(client.session());
        client.create("/app/lock-", "", EPHEMERAL_SEQUENTIAL);
        // These are more log commands than the ring has room for.
        client.call(ZooClient.SET_DATA, "/app", "x".repeat(140_000 + updates), updates++);
      }
    }
    try (ZooClient oldest =
        ZooClient.await(running.values().iterator().next(), sessions.remove(0))) {
      oldest.call(ZooClient.CLOSE_SESSION);
    }
    List<List<String>> views = new ArrayList<>();
    for (InetSocketAddress server : running.values()) {
      for (String session : sessions) {
        ZooClient.await(server, session).close();
      }
      try (ZooClient client = ZooClient.await(server, sessions.get(0))) {
        views.add(client.dump("/app").stream().map(CoordinationUpgrade::shorten).toList());
      }
    }
    assertThat(views.get(0)).hasSize(1 + sessions.size());
    assertThat(views).containsOnly(views.get(0));
  }

  private static String shorten(String node) {
    return node.replace("x".repeat(1_000), "");
  }
}
