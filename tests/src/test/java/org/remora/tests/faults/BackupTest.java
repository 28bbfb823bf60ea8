package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.store.StoreClient;
import org.remora.store.machine.StoreBackup;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/**
 * A backup is made while the store changes. Then everything else is lost, and a new group restores
 * the backup.
 */
@Slow
class BackupTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final String LOG = "log:\n  ring: 256\n  window: 16\n  entry-bytes: 16384\n";

  @TempDir private Path directory;

  @Integration
  @Test
  void everythingIsThereAgainAfterTheLossOfAllStores() throws Exception {
    Path backup = directory.resolve("backup");
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, false, LOG)) {
      cluster.startAll();
      StoreClient client = cluster.client(1, PATIENCE);
      client.set("kept", "ключ");
      AtomicInteger written = new AtomicInteger();
      CompletableFuture<?> load = CompletableFuture.runAsync(() -> write(cluster, written));
      await("some changes").until(() -> written.get(), seen -> seen >= 20);

      int before = written.get();
      client.backup(backup, bytes -> {});
      int after = written.get();
      await("further changes").until(() -> written.get() > after || load.isDone());
      written.set(-1);
      load.join();
      assertThat(StoreBackup.open(backup).check().keys()).isEqualTo(3);

      String original = cluster.awaitSame(1, 2).log();
      assertThat(StoreBackup.open(backup).file().log()).isNotEmpty().isEqualTo(original);

      cluster.wipe();
      cluster.replicaOptions(1, "--restore", backup.toString());
      cluster.replicaOptions(2, "--restore", backup.toString());
      cluster.startAll();

      assertThat(client.get("kept")).contains("ключ");
      int first = Integer.parseInt(client.get("first").orElseThrow());
      int second = Integer.parseInt(client.get("second").orElseThrow());
      assertThat(second).as("written before the backup").isGreaterThanOrEqualTo(before);
      assertThat(first).as("of one moment").isBetween(second, second + 1);
      StoreClient another = cluster.client(0, PATIENCE);
      assertThat(another.setIf("first", Integer.toString(first), "0").done()).isTrue();
      assertThat(cluster.awaitSame(1, 2).log()).isNotEmpty().isNotEqualTo(original);
      for (int p = 1; p <= 2; p++) {
        // A replica serves keys only after it has logged the outcome of its restoration.
        assertThat(cluster.clientOf(p, PATIENCE).get("kept")).contains("ключ");
      }
      assertThat(cluster.logged("p1") + cluster.logged("p2")).contains("original log " + original);

      // A log that goes on takes no other backup.
      Path newer = directory.resolve("newer");
      another.backup(newer, bytes -> {});
      Processes.kill(cluster.replica(2));
      cluster.replicaOptions(2, "--restore", newer.toString());
      cluster.launchReplica(2);
      assertThat(cluster.replica(2).waitFor()).isEqualTo(2);
      assertThat(cluster.logged("p2")).contains("--restore: the log already has data");
      assertThat(another.get("first")).contains("0");
    }
  }

  /** The same numbers under two keys, one after the other, until told to end. */
  private static void write(StoreCluster cluster, AtomicInteger written) {
    try {
      StoreClient client = cluster.client(0, PATIENCE);
      for (int i = 1; written.get() == i - 1; i++) {
        client.set("first", Integer.toString(i));
        client.set("second", Integer.toString(i));
        written.compareAndSet(i - 1, i);
      }
    } catch (StoreClient.NoAnswerException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
