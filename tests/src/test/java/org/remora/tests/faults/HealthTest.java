package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.remora.store.StoreClient;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** Tests with real processes that a replica's health is what its clients find. */
@Integration
@Slow
final class HealthTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String LOG = "log:\n  heartbeat-micros: 50000\n  ring: 64\n  window: 16\n";

  @TempDir private Path directory;

  @AfterEach
  void keepLogs(TestInfo test) throws IOException {
    KeptLogs.keep(directory, test.getTestMethod().orElseThrow().getName());
  }

  /** The follower still reads every entry from the memory, so nothing else shows the fault. */
  @Test
  void aFollowerThatIsCutOffFromTheLeaderSaysSo() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, true, LOG)) {
      cluster.startAll();
      cluster.client(0, PATIENCE).set("colour", "red");
      int leader = cluster.awaitLeader();
      int follower = 3 - leader;
      cluster.awaitHealth(follower, "UP");

      // After the one memory come the replicas.
      List<Gate> link = List.of(cluster.way(1, 1 + 2), cluster.way(2, 1 + 1));
      link.forEach(Gate::shut);
      await("a follower that names the cause")
          .until(() -> {
            String both = cluster.status(1) + "" + cluster.status(2);
            // The two may change roles. The deposed one needs the link to become a follower.
            boolean changesRole = both.matches(".*(it knows of no leader|BEHIND).*");
            link.forEach(changesRole ? Gate::open : Gate::shut);
            return both.matches(".*NO_LEADER.*no answer from the leader, replica [12].*");
          });
      assertThat(cluster.logged("p1") + cluster.logged("p2")).contains("cannot serve clients");

      cluster.heal();
      cluster.awaitHealth(follower, "UP");
      assertThat(cluster.clientOf(follower, PATIENCE).set("colour", "blue").before())
          .isEqualTo("red");
    }
  }

  @Test
  void aReplicaWhoseStoreIsGoneSaysSo() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 1, 0, false, LOG)) {
      cluster.startAll();
      cluster.client(0, PATIENCE).set("colour", "red");
      Path store = directory.resolve("replica-1.store");
      Files.move(store, directory.resolve("away"));
      Files.createFile(store); // or the store would repair itself
      StoreClient hasty = cluster.client(0, Duration.ofSeconds(2));
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 1_000; i++) {
                  hasty.set("shape", Integer.toString(i));
                }
              })
          .isInstanceOf(StoreClient.NoAnswerException.class);
      cluster.awaitHealth(1, "DISK_FAILS");
      assertThat(cluster.status(1).orElseThrow().json()).contains("replica-1.store");

      Files.delete(store);
      cluster.awaitHealth(1, "UP");
      assertThat(cluster.client(0, PATIENCE).set("colour", "blue").before()).isEqualTo("red");
    }
  }

  /** The hosts file is a pipe that stays open and empty, so a lookup never ends. */
  @Test
  void aNameServerThatDoesNotAnswerHoldsUpNobody() throws Exception {
    Path hosts = directory.resolve("hosts");
    assertThat(new ProcessBuilder("mkfifo", hosts.toString()).start().waitFor()).isZero();
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, false, LOG)) {
      Path group = directory.resolve("group-1.yaml");
      String absent = "tcp:absent.invalid:" + Ports.reserve();
      Files.writeString(
          group, Files.readString(group).replace("unix:" + directory.resolve("p2"), absent));
      cluster.startMemories();
      cluster.javaOptions("-Djdk.net.hosts.file=" + hosts);
      cluster.launchReplica(1);
      // The pipe opens when the lookup has begun.
      try (OutputStream silent = Files.newOutputStream(hosts)) {
        cluster.awaitStart(1);
        StoreClient client = cluster.clientOf(1, PATIENCE);
        client.set("colour", "red");
        assertThat(client.get("colour")).contains("red");
        silent.flush();
      }
    }
  }
}
