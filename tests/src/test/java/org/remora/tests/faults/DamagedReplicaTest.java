package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.group.config.StoreReport;
import org.remora.memory.Value;
import org.remora.store.StoreClient;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/** The only replica of a group, as a real process, finds a flipped bit in its snapshot. */
@Integration
@Slow
final class DamagedReplicaTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String LOG = "log:\n  heartbeat-micros: 50000\n  ring: 64\n  window: 16\n";
  private static final int KEYS = 160;

  @TempDir private Path directory;

  @Test
  void itNamesTheDamageAndDestroysNothing() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 1, 0, false, LOG)) {
      // With these, the replica forces its store, and writes a snapshot after a crash.
      Path group = directory.resolve("group-1.yaml");
      Files.writeString(group, "directory: data\n" + Files.readString(group));
      cluster.memoryOptions(1, "--store", directory.resolve("journal").toString());
      cluster.startAll();
      StoreClient client = cluster.client(0, PATIENCE);
      for (int i = 0; i < KEYS; i++) {
        if (i == KEYS - 10) {
          Processes.kill(cluster.replica(1));
          cluster.startReplica(1);
        }
        client.set("key" + i, "value" + i);
      }
      Path store = directory.resolve("replica-1.store");
      await("a snapshot").until(() -> !snapshots(store).isEmpty());
      Processes.terminate(cluster.replica(1));

      Path snapshot = store.resolve(snapshots(store).get(0));
      byte[] intact = Files.readAllBytes(snapshot);
      byte[] damaged = intact.clone();
      damaged[damaged.length / 2] ^= 1;
      Files.write(snapshot, damaged);
      List<Value> before = StoreFiles.contents(store);
      cluster.launchReplica(1);
      assertThat(cluster.replica(1).waitFor(120, TimeUnit.SECONDS)).isTrue();
      assertThat(cluster.replica(1).exitValue()).isEqualTo(2);
      assertThat(cluster.logged("p1")).contains(snapshot + " is damaged", "Nothing was changed");
      assertThat(StoreFiles.contents(store)).isEqualTo(before);
      assertThat(StoreReport.of(store).problems().get(0)).startsWith(snapshot + " is damaged");

      Files.write(snapshot, intact);
      cluster.startReplica(1);
      for (int i = 0; i < KEYS; i++) {
        assertThat(client.get("key" + i)).contains("value" + i);
      }
    }
  }

  private static List<String> snapshots(Path store) {
    return List.of(store.toFile().list((in, name) -> name.matches("snapshot-\\d+")));
  }
}
