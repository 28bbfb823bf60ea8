package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.support.Await.await;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.disk.IdentityFile;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Seeds;
import org.remora.tests.upgrade.CoordinationUpgrade;
import org.remora.tests.upgrade.TypedUpgrade;

/**
 * A group of an earlier release is upgraded member by member while clients use it, as
 * docs/UPGRADING.md describes. No acknowledged change is lost, and none is applied twice. The log
 * gets its identity on the way.
 */
@Integration
class RollingUpgradeTest {
  /**
   * The ring is so short that a replica that restarts needs a snapshot. The failure detector of
   * that release does not adapt to a busy machine, so it gets time.
   */
  private static final String LOG =
      "log:\n  ring: 256\n  window: 16\n  entry-bytes: 32768\n  heartbeat-micros: 100000\n";

  private static final String TODAY = System.getProperty("java.class.path");

  @TempDir private static Path release;
  private static String old = "";

  @TempDir private static Path recordedRelease;
  private static String recorded = "";

  @TempDir private Path directory;
  private final long seed = Seeds.SEED;
  private final SplittableRandom random = new SplittableRandom(seed);

  @BeforeAll
  static void build() throws Exception {
    old = EarlierRelease.build(EarlierRelease.RELEASE_01, release);
  }

  /** The class path of commit 7143f597, which is built once. */
  private static String recorded() throws Exception {
    if (recorded.isEmpty()) {
      recorded = EarlierRelease.build(EarlierRelease.RECORDED, recordedRelease);
    }
    return recorded;
  }

  @AfterEach
  void keepLogs(TestInfo test) throws IOException {
    KeptLogs.keep(directory, test.getTestMethod().orElseThrow().getName());
  }

  @Test
  @Nightly
  void replicasFirst() throws Exception {
    upgrade(old, List.of(-1, -2, -3, 1, 2, 3));
  }

  @Test
  @Nightly
  void memoriesFirst() throws Exception {
    upgrade(old, List.of(1, 2, 3, -1, -2, -3));
  }

  /** As where each machine has one of both. */
  @Test
  void memoryAndReplicaInTurn() throws Exception {
    upgrade(old, List.of(1, -1, 2, -2, 3, -3));
  }

  @Test
  void fromCommit7143f597() throws Exception {
    upgrade(recorded(), List.of(1, -1, 2, -2, 3, -3));
  }

  @Test
  void theCoordinationServiceFromCommit7143f597() throws Throwable {
    CoordinationUpgrade.run(directory, Path.of(recorded().split(File.pathSeparator, 2)[0]));
  }

  @Test
  void fromCommit45a2114b(@TempDir Path built) throws Exception {
    upgrade(EarlierRelease.build("45a2114b", built), List.of(1, -1, 2, -2, 3, -3));
  }

  @Test
  void aTypedServiceFromCommit45a2114b(@TempDir Path built) throws Exception {
    Path classes = Path.of(EarlierRelease.build("45a2114b", built).split(File.pathSeparator, 2)[0]);
    TypedUpgrade.run(Files.createDirectory(directory.resolve("crash")), classes, false);
    TypedUpgrade.run(Files.createDirectory(directory.resolve("byzantine")), classes, true);
  }

  /** The log is named while its memories cannot record that yet. */
  @Test
  @Nightly
  void replicasFirstFromCommit7143f597() throws Exception {
    upgrade(recorded(), List.of(-3, -2, -1, 1, 2, 3));
  }

  /**
   * Upgrades members in this order.
   *
   * @param from the class path of the earlier release
   * @param order memory m as m, replica p as -p
   */
  private void upgrade(String from, List<Integer> order) throws Exception {
    System.out.println("seed " + seed);
    try (StoreCluster cluster = StoreCluster.ofRelease01(directory, from, LOG)) {
      cluster.startAll();
      try (StoreLoad load = new StoreLoad(cluster, 4, 3, seed)) {
        load.awaitAnswers(300);
        for (int i = 0; i < order.size(); i++) {
          restart(cluster, load, order.get(i), TODAY);
          if (i + 1 < order.size()) {
            // One that is still to be upgraded crashes, and comes back among newer ones.
            restart(cluster, load, order.get(random.nextInt(i + 1, order.size())), from);
          }
        }
        load.endAndCheck(1, 2, 3);
      }
      checkIdentity(cluster);
    }
  }

  /** All stores name one log, and a replica that has lost its store gets that name again. */
  private void checkIdentity(StoreCluster cluster) throws Exception {
    await("an identity").until(() -> !cluster.awaitSame(1, 2, 3).log().isEmpty());
    String log = cluster.awaitSame(1, 2, 3).log();
    Processes.kill(cluster.replica(2));
    Files.move(directory.resolve("replica-2.store"), directory.resolve("lost"));
    cluster.startReplica(2);
    cluster.client(0, Duration.ofMinutes(2)).awaitReady();
    for (int n = 1; n <= 3; n++) {
      assertThat(IdentityFile.read(directory.resolve("replica-" + n + ".store"))).contains(log);
      assertThat(cluster.logged("m" + n)).contains("now belongs to log " + log);
      assertThat(cluster.logged("p" + n)).doesNotContain("has stopped participating");
    }
    cluster.awaitSame(1, 2, 3);
  }

  private void restart(StoreCluster cluster, StoreLoad load, int member, String classPath)
      throws Exception {
    load.nextRound();
    load.takeLongestGapNanos();
    Process process = member > 0 ? cluster.memory(member) : cluster.replica(-member);
    if (random.nextBoolean()) {
      Processes.terminate(process);
    } else {
      Processes.kill(process);
    }
    load.awaitAnswers(100);
    cluster.release(classPath);
    if (member > 0) {
      cluster.startMemory(member);
    } else {
      cluster.startReplica(-member);
    }
    cluster.client(0, Duration.ofMinutes(2)).awaitReady();
    System.out.printf(
        "  %s %d %s: longest silence to all clients %d ms%n",
        member > 0 ? "memory" : "replica",
        Math.abs(member),
        classPath.equals(TODAY) ? "upgraded" : "restarted",
        TimeUnit.NANOSECONDS.toMillis(load.takeLongestGapNanos()));
  }
}
