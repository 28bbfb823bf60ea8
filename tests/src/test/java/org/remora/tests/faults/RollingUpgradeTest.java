package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.faults.EarlierRelease.RELEASE_01;
import static org.remora.tests.faults.EarlierRelease.RELEASE_02;
import static org.remora.tests.faults.EarlierRelease.RELEASE_03;
import static org.remora.tests.faults.EarlierRelease.RELEASE_04;
import static org.remora.tests.support.Await.await;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.disk.IdentityFile;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.support.Seeds;
import org.remora.tests.upgrade.CoordinationUpgrade;
import org.remora.tests.upgrade.TypedUpgrade;

/**
 * A group of an earlier release is upgraded member by member while clients use it, as
 * docs/UPGRADING.md describes. No acknowledged change is lost, and none is applied twice. A log
 * without an identity gets one on the way.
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

  /** As where each machine has a memory and a replica. */
  private static final List<Integer> IN_TURN = List.of(1, -1, 2, -2, 3, -3);

  /** The class paths of the releases that have been built, by commit. */
  private static final Map<String, String> BUILT = new HashMap<>();

  @TempDir private static Path releases;

  @TempDir private Path directory;
  private final long seed = Seeds.SEED;
  private final SplittableRandom random = new SplittableRandom(seed);

  /** The class path of a release. The first test that needs it builds it. */
  private static synchronized String release(String commit) throws Exception {
    if (!BUILT.containsKey(commit)) {
      BUILT.put(commit, EarlierRelease.build(commit, Files.createTempDirectory(releases, commit)));
    }
    return BUILT.get(commit);
  }

  /** The classes of a release, without its libraries. */
  private static Path classes(String commit) throws Exception {
    return Path.of(release(commit).split(File.pathSeparator, 2)[0]);
  }

  @AfterEach
  void keepLogs(TestInfo test) throws IOException {
    KeptLogs.keep(directory, test.getTestMethod().orElseThrow().getName());
  }

  @Test
  @Nightly
  void replicasFirst() throws Exception {
    upgrade(release(RELEASE_01), List.of(-1, -2, -3, 1, 2, 3));
  }

  @Test
  @Nightly
  void memoriesFirst() throws Exception {
    upgrade(release(RELEASE_01), List.of(1, 2, 3, -1, -2, -3));
  }

  @Test
  void memoryAndReplicaInTurn() throws Exception {
    upgrade(release(RELEASE_01), IN_TURN);
  }

  @Test
  void fromCommit7143f597() throws Exception {
    upgrade(release(RELEASE_02), IN_TURN);
  }

  @Test
  void theCoordinationServiceFromCommit7143f597() throws Throwable {
    CoordinationUpgrade.run(directory, classes(RELEASE_02));
  }

  @Test
  void fromCommit45a2114b() throws Exception {
    upgrade(release(RELEASE_03), IN_TURN);
  }

  @Test
  void aTypedServiceFromCommit45a2114b() throws Exception {
    TypedUpgrade.fromUnversioned(directory.resolve("crash"), classes(RELEASE_03), false);
    TypedUpgrade.fromUnversioned(directory.resolve("byzantine"), classes(RELEASE_03), true);
  }

  @Test
  void fromCommit8c2d4b42() throws Exception {
    upgrade(release(RELEASE_04), IN_TURN);
  }

  /** The short form of this class. Only one old member crashes, when two machines are upgraded. */
  @Test
  void aGroupOfThePreviousReleaseIsUpgradedUnderLoad() throws Exception {
    upgrade(release(RELEASE_04), IN_TURN, upgraded -> upgraded == 4);
  }

  @Test
  void theCoordinationServiceFromCommit8c2d4b42() throws Exception {
    CoordinationUpgrade.run(directory, classes(RELEASE_04));
  }

  @Test
  void aTypedServiceFromCommit8c2d4b42() throws Exception {
    TypedUpgrade.fromVersioned(directory.resolve("crash"), classes(RELEASE_04), false);
    TypedUpgrade.fromVersioned(directory.resolve("byzantine"), classes(RELEASE_04), true);
  }

  @ParameterizedTest(name = "{0}, Byzantine: {1}")
  @CsvSource({
    "store, false",
    "store, true",
    "coordination, false",
    "coordination, true",
    "ordering, false",
    "ordering, true"
  })
  void everyServiceFromCommit8c2d4b42(String service, boolean byzantine) throws Exception {
    try (ServiceUpgrade upgrade = new ServiceUpgrade(directory, service, byzantine)) {
      upgrade.from(release(RELEASE_04));
    }
  }

  /** The log is named while its memories cannot record that yet. */
  @Test
  @Nightly
  void replicasFirstFromCommit7143f597() throws Exception {
    upgrade(release(RELEASE_02), List.of(-3, -2, -1, 1, 2, 3));
  }

  private void upgrade(String from, List<Integer> order) throws Exception {
    upgrade(from, order, upgraded -> upgraded < order.size());
  }

  /**
   * Upgrades members in this order.
   *
   * @param from the class path of the earlier release
   * @param order memory m as m, replica p as -p
   * @param crashesAfter whether an old member crashes when so many members are upgraded
   */
  private void upgrade(String from, List<Integer> order, IntPredicate crashesAfter)
      throws Exception {
    System.out.println("seed " + seed);
    try (StoreCluster cluster = StoreCluster.ofRelease01(directory, from, LOG)) {
      cluster.startAll();
      try (StoreLoad load = new StoreLoad(cluster, 4, 3, seed)) {
        load.awaitAnswers(300);
        for (int i = 0; i < order.size(); i++) {
          restart(cluster, load, order.get(i), TODAY);
          if (crashesAfter.test(i + 1)) {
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
