package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.internal.LossRecovery;
import org.remora.group.Member;
import org.remora.group.TestGroup;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.log.Sum;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Three whole members of the crash log, whose followers lack what the rings are to overwrite. */
class KeptEntriesTest {
  private static final Value ONE = Value.ofWord(1);
  private static final Duration LONG = Duration.ofSeconds(3);

  /** Several times the ring. */
  private static final int MANY = 80;

  private static final class Three implements AutoCloseable {
    final TestGroup<Member> group;
    final int leader;
    final int second;
    final int third;
    long answered;
    CompletableFuture<?> pending = CompletableFuture.completedFuture(null);

    Three(TestGroup.Builder<Member> builder) throws Exception {
      group = builder.start();
      leader = group.leader().number();
      second = leader % 3 + 1;
      third = second % 3 + 1;
    }

    /** Appends at the leader until {@link #MANY} are answered, or one waits long. */
    boolean appendsMany() {
      for (int i = 0; i < MANY; i++) {
        pending = group.member(leader).log().append(ONE).thenRun(() -> answered++);
        if (!group.simulation().runUntil(pending::isDone, LONG)) {
          return false;
        }
        pending.join();
      }
      return true;
    }

    /** The machine's memory goes on. */
    void breakStore(int number) {
      failWrites(number, "/replica");
    }

    void failWrites(int number, String files) {
      group
          .simulation()
          .machine(number)
          .onDisk((operation, path) -> {
            if (operation == SimDisk.Operation.WRITE && path.toString().contains(files)) {
              throw new IOException("No space left on device");
            }
          });
    }

    void repairStore(int number) {
      group.simulation().machine(number).onDisk((operation, path) -> {});
    }

    /** The leader's disk is lost, and the others restart with what they have stored. */
    void loseLeader() throws IOException {
      List.of(leader, second, third).forEach(group::kill);
      wipe(leader);
      for (int number : List.of(second, third)) {
        repairStore(number);
        group.restart(number);
      }
    }

    void wipe(int number) throws IOException {
      SimDisk disk = group.simulation().machine(number).disk();
      try (Stream<Path> files = Files.walk(disk.path("/data/member-" + number))) {
        for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
          Files.delete(file);
        }
      }
      disk.sync();
    }

    long sumAt(int number) {
      return group.member(number).log().read(Value.EMPTY).join().word();
    }

    LossRecovery recovery(int number) {
      return group.member(number).log().feature(LossRecovery.class).orElseThrow();
    }

    /** As the command, which asks each replica. */
    LossReport awaitGap(int... numbers) {
      for (int round = 0; round < 20; round++) {
        for (int number : numbers) {
          LossReport report = recovery(number).loss().join();
          if (report.loss() == LossReport.Loss.ENTRIES) {
            return report;
          }
        }
        group.simulation().runFor(Duration.ofMillis(250));
      }
      throw new AssertionError("no replica reports the gap");
    }

    @Override
    public void close() {
      group.close();
    }
  }

  private static TestGroup.Builder<Member> three(long seed) {
    return TestGroup.of(3, Sum::new).seed(seed);
  }

  @ParameterizedTest
  @MethodSource(Simulation.SEEDS)
  void commandsWaitForASecondStoreAndHealthNamesTheReplicas(long seed) throws Exception {
    try (Three three = new Three(three(seed))) {
      three.group.kill(three.third);
      assertThat(three.appendsMany()).as("with one member down").isTrue();
      three.breakStore(three.second);
      assertThat(three.appendsMany()).isFalse();

      LogStatus status = three.group.member(three.leader).log().summary().join();
      assertThat(status.health()).isEqualTo(LogStatus.Health.CUT_OFF);
      assertThat(status.detail())
          .contains(
              "commands wait until 1 of the replicas "
                  + List.of(
                      Math.min(three.second, three.third), Math.max(three.second, three.third)));
      assertThat(three.sumAt(three.leader)).as("a read meanwhile").isEqualTo(three.answered);

      three.repairStore(three.second);
      three.pending.join();
      assertThat(three.group.member(three.leader).log().summary().join().health().serves())
          .isTrue();
    }
  }

  @ParameterizedTest
  @MethodSource(Simulation.SEEDS)
  void aFetchedSnapshotCountsOnceItIsStored(long seed) throws Exception {
    try (Three three = new Three(three(seed))) {
      three.group.kill(three.second);
      assertThat(three.appendsMany()).isTrue();
      three.group.restart(three.second);
      three.breakStore(three.second);
      three.group.kill(three.third);
      assertThat(three.appendsMany()).isFalse();
      assertThat(three.sumAt(three.second)).as("its state").isEqualTo(three.answered);

      three.repairStore(three.second);
      three.pending.join();
      assertThat(three.appendsMany()).isTrue();
      three.loseLeader();
      assertThat(three.sumAt(three.third)).isEqualTo(three.answered);
    }
  }

  /** The log is idle, so no entry brings another attempt. */
  @ParameterizedTest
  @MethodSource(Simulation.SEEDS)
  void aFetchedSnapshotIsWrittenAgainAfterAFailure(long seed) throws Exception {
    try (Three three = new Three(three(seed))) {
      three.group.isolate(three.second);
      assertThat(three.appendsMany()).isTrue();
      three.group.simulation().runFor(LONG);
      three.failWrites(three.second, "/snapshot");
      three.group.heal();
      Log log = three.group.member(three.second).log();
      three.group.await(
          "the failure", () -> log.summary().join().health() == LogStatus.Health.DISK_FAILS);
      three.repairStore(three.second);
      three.group.await("a healthy member", () -> log.summary().join().health().serves());
    }
  }

  @ParameterizedTest
  @MethodSource(Simulation.SEEDS)
  void theReportOfAWipedReplicaNoLongerCounts(long seed) throws Exception {
    try (Three three = new Three(three(seed))) {
      three.breakStore(three.third);
      assertThat(three.appendsMany()).isTrue();
      three.group.kill(three.second);
      three.wipe(three.second);
      three.group.simulation().runFor(Duration.ofMillis(10));
      long before = three.answered;
      assertThat(three.appendsMany()).isFalse();
      assertThat(three.answered).isEqualTo(before);
    }
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theSecondStoreCostsNoSpeed(boolean isOneDown) throws Exception {
    assertThat(secondsForTwoRings("leader", isOneDown) / secondsForTwoRings("majority", isOneDown))
        .isGreaterThan(0.95);
  }

  private static double secondsForTwoRings(String keptBy, boolean isOneDown) throws Exception {
    try (Three three = new Three(three(Seeds.SEED).productionSizes().set("kept-by", keptBy))) {
      if (isOneDown) {
        three.group.kill(three.third);
      }
      Duration start = three.group.simulation().elapsed();
      while (three.answered < 4_096) {
        assertThat(three.appendsMany()).isTrue();
      }
      return three.group.simulation().elapsed().minus(start).toNanos() / 1e9;
    }
  }

  @ParameterizedTest
  @MethodSource(Simulation.SEEDS)
  void anAcceptedLossContinuesALogWithAGap(long seed) throws Exception {
    try (Three three = new Three(three(seed).set("kept-by", "leader"))) {
      assertThat(three.appendsMany()).isTrue();
      three.group.simulation().runFor(Duration.ofSeconds(1));
      three.breakStore(three.second);
      three.breakStore(three.third);
      assertThat(three.appendsMany()).as("the leader's store is enough").isTrue();
      three.loseLeader();

      LossReport report = three.awaitGap(three.second, three.third);
      assertThat(report.silentReplicas()).containsExactly(three.leader);
      assertThat(List.of(three.second, three.third))
          .map(number -> three.group.member(number).log().summary().join().detail())
          .anyMatch(detail -> detail.contains("accept-loss"));
      three.recovery(three.second).acceptLoss(report.newest());
      three.recovery(three.third).acceptLoss(report.newest());
      CompletableFuture<Value> append = three.group.member(three.second).log().append(ONE);
      assertThat(three.group.simulation().runUntil(append::isDone, LONG))
          .as("while a member may still have the entries")
          .isFalse();

      three.group.restart(three.leader);
      three.group.simulation().runFor(Duration.ofSeconds(1));
      assertThat(three.awaitGap(1, 2, 3).newest()).isEqualTo(report.newest());
      for (int number = 1; number <= 3; number++) {
        three.recovery(number).acceptLoss(report.newest());
      }
      assertThat(append.join().word()).isEqualTo(MANY + 1);

      three.group.restartAll();
      for (int number = 1; number <= 3; number++) {
        assertThat(three.group.member(number).log().append(ONE).join().word())
            .isEqualTo(MANY + 1 + number);
      }
    }
  }

  /** The log is idle from the failure on, so no later entry brings another snapshot. */
  @Test
  void aMemberIsHealthyAgainAfterAFailedSnapshot() throws Exception {
    try (TestGroup<Member> group = TestGroup.of(1, Sum::new).seed(Seeds.SEED).start()) {
      Log log = group.member(1).log();
      SimMachine machine = group.simulation().machine(1);
      machine.onDisk((operation, path) -> {
        if (operation == SimDisk.Operation.WRITE && path.toString().contains("snapshot")) {
          throw new IOException("No space left on device");
        }
      });
      for (int i = 0; i < 100 && log.summary().join().health().serves(); i++) {
        log.append(Value.ofWord(1)).join();
        group.simulation().runFor(Duration.ofMillis(200));
      }
      assertThat(log.summary().join().health()).isEqualTo(LogStatus.Health.DISK_FAILS);
      machine.onDisk((operation, path) -> {});
      group.await("a healthy member", () -> log.summary().join().health().serves());
    }
  }
}
