package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.remora.store.StoreClient;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Slow;

/**
 * Tests incidents in the operation of a running group, such as replaced members, restarts, and full
 * or read-only disks. Each test uses the smallest group that shows the effect.
 */
@Integration
@Slow
class OperatorFaultsTest {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String LOG = "log:\n  ring: 256\n  window: 16\n  entry-bytes: 16384\n";

  @TempDir private Path directory;

  @AfterEach
  void keepLogs(TestInfo test) throws IOException {
    KeptLogs.keep(directory, test.getTestMethod().orElseThrow().getName());
  }

  /**
   * The paused replica leads, and so does its successor, to which the memories give the same
   * rights. Only the later one may use them.
   */
  @Test
  void aPausedReplicaDoesNothingMoreOnceItWasReplaced() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, false, LOG)) {
      cluster.startMemories();
      cluster.startReplica(1);
      cluster.client(0, PATIENCE).set("colour", "red");
      Process paused = cluster.replica(1);
      Processes.pause(paused);
      StoreClient ofPaused = cluster.replaceReplica(1, Duration.ofSeconds(2));
      StoreClient client = cluster.client(0, PATIENCE);
      assertThat(client.set("colour", "blue").before()).isEqualTo("red");

      CompletableFuture<List<String>> late =
          CompletableFuture.supplyAsync(() -> writeWhileAnswered(ofPaused));
      Processes.resume(paused);
      for (int i = 0; !late.isDone(); i++) {
        client.set("shape", Integer.toString(i));
      }

      for (String key : late.join()) {
        assertThat(client.get(key)).as("acknowledged by the paused replica").isPresent();
      }
      assertThat(client.get("colour")).contains("blue");
      assertThat(paused.waitFor(120, TimeUnit.SECONDS)).isTrue();
      assertThat(cluster.logged("p1")).contains("process 1 was replaced by a newer run");

      // The successor can still be reached at the address that both had.
      assertThat(directory.resolve("p1")).exists();
      cluster.startReplica(2);
      cluster.awaitSame(1, 2);
    }
  }

  /** Returns the keys whose change was acknowledged: all, if nothing stops that replica. */
  private static List<String> writeWhileAnswered(StoreClient client) {
    List<String> acknowledged = new ArrayList<>();
    try {
      for (int i = 0; i < 200; i++) {
        String key = "late-" + i;
        client.set(key, "x");
        acknowledged.add(key);
      }
      return acknowledged;
    } catch (StoreClient.NoAnswerException ended) {
      return acknowledged;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Memories 2 and 3 are added while only replica 1 has them in its group file. */
  @Test
  void memoriesThatOneReplicaKnowsAreMembersForAll() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 1, 2, 2, 0, false, LOG)) {
      cluster.hideSpareMemories(2);
      cluster.startAll();
      StoreClient client = cluster.client(0, PATIENCE);
      client.set("colour", "red");
      StoreClient operator = cluster.clientOf(1, PATIENCE);
      operator.change("add-memory", 2);
      operator.change("add-memory", 3);
      while (cluster.awaitLeader() != 1) {
        // Only a leader that knows the memories can take them in.
        Processes.terminate(cluster.replica(2));
        cluster.startReplica(2);
      }
      awaitMemories(cluster, 1);
      awaitMemories(cluster, 2);

      // The other two are a majority.
      Processes.pause(cluster.memory(1));
      for (int i = 0; i < 20; i++) {
        client.set("colour", "blue-" + i);
      }
      Processes.kill(cluster.replica(1));
      Processes.resume(cluster.memory(1));

      // Replica 2 reaches memory 1 alone, which lacks these changes.
      CompletableFuture<String> read =
          CompletableFuture.supplyAsync(() -> get(cluster.client(1, PATIENCE), "colour"));
      cluster.startReplica(1);
      assertThat(read.join()).isEqualTo("blue-19");
      cluster.awaitSame(1, 2);
    }
  }

  private static void awaitMemories(StoreCluster cluster, int p) throws InterruptedException {
    await("all three memories to be members for replica " + p)
        .until(
            () -> cluster.status(p).map(StoreCluster.Status::memories).orElse("").equals("1,2,3"));
  }

  private static String get(StoreClient client, String key) {
    try {
      return client.get(key).orElse("");
    } catch (StoreClient.NoAnswerException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** The memory has no store. That of the killed replica may lack the last changes. */
  @Test
  void acceptLossSaysWhatCouldBeMissing() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, false, LOG)) {
      cluster.startAll();
      cluster.clientOf(1, PATIENCE).set("colour", "red");
      cluster.clientOf(2, PATIENCE).set("shape", "round");
      assertThat(cluster.runClient(0, "accept-loss"))
          .isEqualTo(
              """
              The log is not blocked by lost data, so there is no loss to accept.
              Nothing was changed.
              """);

      Processes.kill(cluster.replica(2));
      Processes.kill(cluster.memory(1));
      cluster.startMemory(1);
      cluster.launchReplica(2);
      cluster.awaitHealth(1, "CUT_OFF");
      cluster.awaitHealth(2, "CUT_OFF");
      long entry = cluster.awaitSame(1, 2).applied();

      String loss =
          """
          Half of the memories or more have lost their contents: 1.
            replica 1: has applied the log up to entry %1$d
          * replica 2: has applied the log up to entry %1$d; \
          it restarted, so it may have lost its most recent log entries
          The log can be restored from replica 1, \
          which has all acknowledged changes up to entry %1$d.
          A later change may be lost, unless a replica without a * has applied that change.
          """
              .formatted(entry);
      assertThat(cluster.runClient(1, "accept-loss"))
          .isEqualTo(
              loss
                  + "Nothing was changed. To accept the possible loss and continue, add"
                  + " --yes.\n");
      assertThat(cluster.status(1).orElseThrow().health()).isEqualTo("CUT_OFF");
      assertThat(cluster.runClient(0, "accept-loss", "--yes")).isEqualTo(loss + "Accepted.\n");
      assertThat(cluster.client(1, PATIENCE).set("colour", "blue").before()).isEqualTo("red");
    }
  }

  /** The store of replica 1 is a link to a directory on a small disk. */
  @Test
  void aReplicaWhoseDiskIsFullLeavesTheLeadUntilThereIsRoom() throws Exception {
    Path disk = Files.createDirectory(directory.resolve("disk"));
    assumeThat(run("mount", "-t", "tmpfs", "-o", "size=16m", "tmpfs", disk.toString()))
        .as("exit code of mount")
        .isZero();
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, false, LOG)) {
      Path store = Files.createDirectory(disk.resolve("store"));
      Files.createSymbolicLink(directory.resolve("replica-1.store"), store);
      cluster.startAll();
      StoreClient client = cluster.client(1, PATIENCE);
      // The filler leaves nothing, because early snapshots let a small state live in little room.
      Path filler = disk.resolve("filler");
      assertThatThrownBy(() -> Files.write(filler, new byte[16 << 20]))
          .hasMessageContaining("No space left");
      int written = 0;
      while (!cluster.logged("p1").contains("replica 1 cannot write to its store")) {
        client.set("large", written++ + "x".repeat(7_000));
        assertThat(written).isLessThan(5_000);
      }
      await("replica 2 to lead").until(() -> cluster.leader().orElse(0), seen -> seen == 2);

      Files.delete(filler);
      while (!cluster.logged("p1").contains("replica 1 can write to its store on disk again")) {
        client.set("large", written++ + "x");
        assertThat(written).isLessThan(500_000);
      }
      Processes.kill(cluster.replica(1));
      Processes.kill(cluster.replica(2));
      cluster.launchReplica(1);
      cluster.startReplica(2);
      assertThat(get(client, "large")).isEqualTo(written - 1 + "x");
      cluster.awaitSame(1, 2);
    } finally {
      run("umount", "-l", disk.toString());
    }
  }

  @Test
  void aMemoryOnAReadOnlyDiskSaysSoAndLosesNothing() throws Exception {
    Path disk = Files.createDirectory(directory.resolve("disk"));
    assumeThat(run("mount", "-t", "tmpfs", "-o", "size=160m", "tmpfs", disk.toString()))
        .as("exit code of mount")
        .isZero();
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 1, 0, false, LOG)) {
      cluster.withoutReplicaStores();
      cluster.memoryOptions(1, "--store", disk.resolve("store").toString());
      cluster.startAll();
      cluster.client(0, PATIENCE).set("colour", "red");
      Processes.kill(cluster.replica(1));
      Processes.kill(cluster.memory(1));
      int logged = cluster.logged("m1").length();

      assertThat(run("mount", "-o", "remount,ro", disk.toString())).isZero();
      cluster.launchMemory(1);
      assertThat(cluster.memory(1).waitFor(120, TimeUnit.SECONDS)).isTrue();
      assertThat(cluster.memory(1).exitValue()).isEqualTo(2);
      assertThat(cluster.logged("m1").substring(logged))
          .containsOnlyOnce("Read-only file system")
          .doesNotContain("Exception");

      assertThat(run("mount", "-o", "remount,rw", disk.toString())).isZero();
      cluster.startAll();
      assertThat(cluster.client(0, PATIENCE).get("colour")).contains("red");
    } finally {
      run("umount", "-l", disk.toString());
    }
  }

  /** The memory has the last entries, and no replica has those before them. */
  @Test
  void aLogWhoseBeginningNobodyHasSaysSo() throws Exception {
    String log = "log:\n  ring: 64\n  window: 16\n  entry-bytes: 16384\n";
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 1, 0, false, log)) {
      cluster.memoryOptions(1, "--store", directory.resolve("m1.store").toString());
      cluster.startAll();
      StoreClient client = cluster.client(0, PATIENCE);
      for (int i = 0; i < 200; i++) {
        client.set("colour", "blue-" + i);
      }
      cluster.wipe();
      cluster.startAll();
      String way = "create a new group from a backup";
      for (int i = 0; i < 1_200 && !cluster.logged("p1").contains(way); i++) {
        assertThat(cluster.replica(1).waitFor(100, TimeUnit.MILLISECONDS)).isFalse();
      }
      assertThat(cluster.logged("p1")).containsOnlyOnce(way);
    }
  }

  /** A new leader would write something, so heartbeats are slow enough to keep the first one. */
  @Test
  void aReplicaThatRestartsWhereNobodyWritesIsReady() throws Exception {
    String log = LOG + "  heartbeat-micros: 1000000\n";
    try (StoreCluster cluster = new StoreCluster(directory, 1, 0, 2, 0, false, log)) {
      cluster.startAll();
      cluster.client(0, PATIENCE).set("colour", "red");
      int follower = 3 - cluster.awaitLeader();
      cluster.awaitCaughtUp(follower);

      Processes.terminate(cluster.replica(follower));
      cluster.startReplica(follower);

      cluster.awaitHealth(follower, "UP");
      cluster.awaitSame(1, 2);
    }
  }

  /**
   * No member has a store, and no client writes. Each memory is killed as soon as the previous one
   * is reported as complete: by the leader's status and by {@code --wait-ready} in turn.
   */
  @Test
  void memoriesWithoutStoresRestartOneAfterTheOther() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 3, 0, 3, 0, false, LOG)) {
      cluster.withoutReplicaStores();
      cluster.startAll();
      StoreClient client = cluster.client(0, PATIENCE);
      client.set("colour", "red");
      client.awaitReady();
      for (int restart = 0; restart < 4; restart++) {
        int memory = 1 + restart % 3;
        Processes.kill(cluster.memory(memory));
        cluster.launchMemory(memory);
        if (restart % 2 == 0) {
          cluster.awaitMemory(memory);
        } else {
          cluster.runClient(0, "status", "--wait-ready", "--patience", "120");
        }
      }
      assertThat(client.set("colour", "blue").before()).isEqualTo("red");
      cluster.awaitSame(1, 2, 3);
      for (int p = 1; p <= 3; p++) {
        // The log would also recover from a lost majority, which would hide a wrong status.
        assertThat(cluster.logged("p" + p)).doesNotContain("a majority have lost their contents");
      }
    }
  }

  private static int run(String... command) throws Exception {
    return new ProcessBuilder(command).redirectErrorStream(true).start().waitFor();
  }
}
