package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.remora.store.StoreClient;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Faults of processes, networks and disks while clients use the store. No change is lost or applied
 * twice, no two replicas differ, and the group recovers by itself.
 */
@Integration
@Slow
class StoreFaultsTest {
  private static final String LOG = "log:\n  ring: 256\n  window: 16\n  entry-bytes: 32768\n";
  private static final int CLIENTS = 4;

  @TempDir private Path directory;
  private final long seed = Seeds.SEED;

  /** The body of a test, with a cluster and its clients. */
  private interface Story {
    void happens(StoreCluster cluster, StoreLoad load) throws Exception;
  }

  private void tell(int spareMemories, int spareReplicas, boolean gated, Story story)
      throws Exception {
    try (StoreCluster cluster =
        new StoreCluster(directory, 3, spareMemories, 3, spareReplicas, gated, LOG)) {
      tell(cluster, story);
    }
  }

  private void tell(StoreCluster cluster, Story story) throws Exception {
    System.out.println("seed " + seed);
    cluster.startAll();
    try (StoreLoad load = new StoreLoad(cluster, CLIENTS, 3, seed)) {
      load.awaitAnswers(50);
      story.happens(cluster, load);
      load.nextRound();
      load.awaitAnswers(50);
      for (int p : cluster.members()) {
        cluster.awaitHealth(p, "UP|DEGRADED");
      }
      load.endAndCheck(cluster.members());
    }
  }

  @AfterEach
  void keepLogs(TestInfo test) throws IOException {
    KeptLogs.keep(directory, test.getTestMethod().orElseThrow().getName());
  }

  @Test
  @Nightly
  void aLeaderThatStopsForAWhile() throws Exception {
    tell(
        0,
        0,
        false,
        (cluster, load) -> {
          for (int i = 0; i < 10; i++) {
            load.nextRound();
            int leader = cluster.awaitLeader();
            load.takeLongestGapNanos();
            Processes.pause(cluster.replica(leader));
            load.awaitAnswers(50);
            gap("leader " + leader + " stopped", load);
            // It believes that it leads when it goes on, and is refused.
            Processes.resume(cluster.replica(leader));
            load.awaitAnswers(20);
            cluster.awaitHealth(leader, "UP");
          }
        });
  }

  @Test
  @Nightly
  void aMemoryThatStopsForAWhile() throws Exception {
    tell(
        0,
        0,
        false,
        (cluster, load) -> {
          for (int m = 1; m <= 3; m++) {
            load.nextRound();
            load.takeLongestGapNanos();
            Processes.pause(cluster.memory(m));
            // Longer than a process waits before it breaks the connection off.
            TimeUnit.SECONDS.sleep(4);
            load.awaitAnswers(50);
            gap("memory " + m + " stopped", load);
            Processes.resume(cluster.memory(m));
            cluster.awaitMemory(m);
          }
        });
  }

  /** Nothing can be decided meanwhile; nothing may be lost for that. */
  @Test
  void aMajorityOfTheMemoriesStopsForAWhile() throws Exception {
    tell(
        0,
        0,
        false,
        (cluster, load) -> {
          for (int i = 0; i < 3; i++) {
            load.nextRound();
            Processes.pause(cluster.memory(1));
            Processes.pause(cluster.memory(2 + i % 2));
            TimeUnit.SECONDS.sleep(1 + i);
            load.takeLongestGapNanos();
            Processes.resume(cluster.memory(1));
            Processes.resume(cluster.memory(2 + i % 2));
            load.awaitAnswers(20);
            gap("a majority back", load);
          }
        });
  }

  @Test
  void aLeaderThatIsCutOff() throws Exception {
    tell(
        0,
        0,
        true,
        (cluster, load) -> {
          for (int i = 0; i < 5; i++) {
            load.nextRound();
            int leader = cluster.awaitLeader();
            load.takeLongestGapNanos();
            cluster.around(leader).forEach(Gate::shut);
            load.awaitAnswers(50);
            gap("leader " + leader + " cut off", load);
            cluster.around(leader).forEach(Gate::open);
            load.awaitAnswers(20);
            cluster.awaitHealth(leader, "UP");
          }
        });
  }

  /** It still reaches one memory, in which all others see it live. */
  @Test
  void aLeaderThatReachesAMinorityOfTheMemories() throws Exception {
    tell(
        0,
        0,
        true,
        (cluster, load) -> {
          for (int i = 0; i < 3; i++) {
            load.nextRound();
            int leader = cluster.awaitLeader();
            load.takeLongestGapNanos();
            cluster.way(leader, 1).shut();
            cluster.way(leader, 2).shut();
            load.awaitAnswers(50);
            gap("leader " + leader + " reaches memory 3 only", load);
            cluster.way(leader, 1).open();
            cluster.way(leader, 2).open();
            load.awaitAnswers(20);
            cluster.awaitHealth(leader, "UP");
          }
        });
  }

  @Test
  void networksThatBreakAndSlowDownAtRandom() throws Exception {
    tell(
        0,
        0,
        true,
        (cluster, load) -> {
          SplittableRandom random = new SplittableRandom(seed);
          for (int i = 0; i < 30; i++) {
            if (i % 5 == 0) {
              load.nextRound();
            }
            Gate some = cluster.anyGate(random);
            switch (random.nextInt(3)) {
              case 0 -> some.shut();
              case 1 -> some.sever();
              default -> some.delay(TimeUnit.MILLISECONDS.toNanos(1 + random.nextInt(20)));
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(400));
            if (random.nextBoolean()) {
              cluster.heal();
              load.awaitAnswers(10);
            }
          }
          cluster.heal();
          load.awaitAnswers(20);
        });
  }

  @Test
  @Nightly
  void aMemoryIsKilledAndComesBackWithItsContents() throws Exception {
    try (StoreCluster cluster = new StoreCluster(directory, 3, 0, 3, 0, false, LOG)) {
      for (int m = 1; m <= 3; m++) {
        cluster.memoryOptions(
            m, "--store", directory.resolve("store" + m).toString(), "--fsync", "none");
      }
      tell(
          cluster,
          (same, load) -> {
            for (int m = 1; m <= 3; m++) {
              load.nextRound();
              load.takeLongestGapNanos();
              Processes.kill(cluster.memory(m));
              load.awaitAnswers(50);
              gap("memory " + m + " killed", load);
              cluster.startMemory(m);
              cluster.awaitMemory(m);
            }
          });
    }
  }

  /**
   * Each in turn, and twice: in the end nothing is left of the memories that the log began with.
   */
  @Test
  @Nightly
  void aMemoryIsKilledAndComesBackWithoutItsContents() throws Exception {
    tell(
        0,
        0,
        false,
        (cluster, load) -> {
          for (int i = 0; i < 6; i++) {
            int m = 1 + i % 3;
            load.nextRound();
            load.takeLongestGapNanos();
            Processes.kill(cluster.memory(m));
            load.awaitAnswers(50);
            cluster.startMemory(m);
            cluster.awaitMemory(m);
            load.awaitAnswers(20);
            gap("memory " + m + " killed, and back without its contents", load);
            int leader = cluster.awaitLeader();
            cluster.awaitHealth(leader, "UP");
            if (i == 3) {
              // One that begins with nothing, and so does a memory that it sees.
              Processes.kill(cluster.replica(leader));
              load.awaitAnswers(20);
              cluster.startReplica(leader);
              cluster.awaitCaughtUp(leader);
            }
          }
        });
  }

  /** Power fails, or everything is upgraded: after many more entries than the memories hold. */
  @Test
  void everythingIsKilledAtOnce() throws Exception {
    try (StoreCluster cluster =
        new StoreCluster(directory, 3, 0, 3, 0, false, "log:\n  ring: 64\n  window: 16\n")) {
      for (int m = 1; m <= 3; m++) {
        cluster.memoryOptions(m, "--store", directory.resolve("memory-" + m + ".store").toString());
      }
      tell(
          cluster,
          (same, load) -> {
            for (int i = 0; i < 5; i++) {
              load.nextRound();
              load.awaitAnswers(500);
              for (int member = 1; member <= 3; member++) {
                Processes.kill(cluster.replica(member));
                if (i % 2 == 0) {
                  Processes.kill(cluster.memory(member));
                }
              }
              load.takeLongestGapNanos();
              if (i % 2 == 0) {
                cluster.startMemories();
              }
              for (int p = 1; p <= 3; p++) {
                cluster.launchReplica(p);
              }
              for (int p = 1; p <= 3; p++) {
                cluster.awaitStart(p);
              }
              load.awaitAnswers(50);
              gap("everything killed and started", load);
            }
          });
    }
  }

  /** The replicas know everything that was answered, and go on by themselves. */
  @Test
  void mostMemoriesLoseTheirContentsAtOnce() throws Exception {
    tell(
        0,
        0,
        false,
        (cluster, load) -> {
          for (int p = 1; p <= 3; p++) {
            // Until it has opened a session, a new replica cannot rule out an earlier run.
            cluster.clientOf(p, Duration.ofMinutes(2)).set("opened", "p" + p);
            load.countChange();
          }
          for (int i = 0; i < 3; i++) {
            load.nextRound();
            load.awaitAnswers(200);
            int spared = 1 + i % 3;
            for (int m = 1; m <= 3; m++) {
              if (m != spared || i == 2) {
                Processes.kill(cluster.memory(m));
              }
            }
            load.takeLongestGapNanos();
            for (int m = 1; m <= 3; m++) {
              if (m != spared || i == 2) {
                cluster.startMemory(m);
              }
            }
            load.awaitAnswers(50);
            gap("most memories emptied", load);
            for (int p = 1; p <= 3; p++) {
              cluster.awaitHealth(p, "UP|DEGRADED");
            }
          }
        });
  }

  /** A memory is gone; another takes its place, one change at a time. */
  @Test
  void aMemoryIsLostAndReplaced() throws Exception {
    tell(
        1,
        0,
        false,
        (cluster, load) -> {
          Processes.kill(cluster.memory(2));
          load.awaitAnswers(50);
          StoreClient operator = cluster.client(0, Duration.ofSeconds(30));
          cluster.change(operator, "remove-memory", 2);
          load.nextRound();
          load.awaitAnswers(20);
          cluster.change(operator, "add-memory", 4);
          cluster.awaitMemory(4);
          // With the new one, a minority may be lost again.
          Processes.kill(cluster.memory(3));
          load.nextRound();
          load.awaitAnswers(50);
        });
  }

  @Test
  void aReplicaIsRemovedAndReplaced() throws Exception {
    tell(
        0,
        1,
        false,
        (cluster, load) -> {
          int leader = cluster.awaitLeader();
          StoreClient operator = cluster.client(leader % 3, Duration.ofSeconds(30));
          // While it runs and leads.
          cluster.change(operator, "remove-replica", leader);
          load.nextRound();
          load.awaitAnswers(50);
          Processes.kill(cluster.replica(leader));
          cluster.forget(leader);
          load.awaitAnswers(50);
          cluster.change(operator, "add-replica", 4);
          cluster.awaitCaughtUp(4);
          load.nextRound();
          load.awaitAnswers(50);
        });
  }

  /** The log has no place for them, and the replicas that run have never heard of them. */
  @Test
  void replicasAreAddedThatNobodyKnew() throws Exception {
    System.out.println("seed " + seed);
    try (StoreCluster cluster = new StoreCluster(directory, 3, 0, 2, 2, false, LOG)) {
      cluster.spares(StoreCluster.Spares.UNKNOWN);
      cluster.forget(3);
      cluster.forget(4);
      cluster.startMemories();
      cluster.startReplica(1);
      cluster.startReplica(2);
      try (StoreLoad load = new StoreLoad(cluster, CLIENTS, 2, seed)) {
        load.awaitAnswers(50);
        cluster.spares(StoreCluster.Spares.ADDED);
        for (int p = 1; p <= 2; p++) {
          Processes.terminate(cluster.replica(p));
          cluster.startReplica(p);
          cluster.awaitHealth(p, "UP");
        }
        for (int p = 3; p <= 4; p++) {
          cluster.startReplica(p);
          cluster.change(cluster.client(p % 2, Duration.ofSeconds(30)), "add-replica", p);
          cluster.remember(p);
          cluster.awaitHealth(p, "UP");
        }
        load.nextRound();
        load.awaitAnswers(50);
        // The new ones go on alone, and with a memory that they have to tell of the log.
        Processes.kill(cluster.replica(1));
        Processes.kill(cluster.replica(2));
        Processes.kill(cluster.memory(1));
        cluster.startMemory(1);
        cluster.awaitMemory(1);
        load.awaitAnswers(50);
        cluster.startReplica(1);
        cluster.startReplica(2);
        for (int p : cluster.members()) {
          cluster.awaitHealth(p, "UP|DEGRADED");
        }
        load.endAndCheck(cluster.members());
      }
    }
  }

  @Test
  void aDiskIsFullForAWhile() throws Exception {
    Path disk = Files.createDirectory(directory.resolve("disk"));
    int mounted =
        new ProcessBuilder("mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", disk.toString())
            .redirectErrorStream(true)
            .start()
            .waitFor();
    assumeThat(mounted).as("may mount").isZero();
    try (StoreCluster cluster = new StoreCluster(directory, 3, 0, 3, 0, false, LOG)) {
      Path filler = Files.write(disk.resolve("filler"), new byte[14 << 20]);
      cluster.memoryOptions(2, "--store", disk.resolve("store").toString(), "--fsync", "none");
      tell(
          cluster,
          (same, load) -> {
            StoreClient writer = cluster.client(0, Duration.ofSeconds(30));
            String large = "x".repeat(8_000);
            int written = 0;
            while (!cluster.logged("m2").contains("unanswered") && written < 5_000) {
              writer.set("large", large);
              load.countChange();
              written++;
            }
            assertThat(cluster.logged("m2")).contains("unanswered");
            load.nextRound();
            load.takeLongestGapNanos();
            load.awaitAnswers(200);
            gap("disk full after " + written + " large values", load);
            Files.delete(filler);
            cluster.awaitMemory(2);
          });
    } finally {
      new ProcessBuilder("umount", "-l", disk.toString()).inheritIO().start().waitFor();
    }
  }

  @Test
  void aMemoryThatIsSlow() throws Exception {
    tell(
        0,
        0,
        true,
        (cluster, load) -> {
          for (int m = 1; m <= 3; m++) {
            load.nextRound();
            cluster.toMemory(m).forEach(gate -> gate.delay(TimeUnit.MILLISECONDS.toNanos(50)));
            long before = load.acknowledged();
            load.takeLongestGapNanos();
            TimeUnit.SECONDS.sleep(2);
            gap("memory " + m + " slow, " + (load.acknowledged() - before) + " answers", load);
            cluster.heal();
            cluster.awaitMemory(m);
          }
        });
  }

  private static void gap(String what, StoreLoad load) {
    System.out.printf(
        "  %s: longest silence to all clients %d ms%n",
        what, TimeUnit.NANOSECONDS.toMillis(load.takeLongestGapNanos()));
  }
}
