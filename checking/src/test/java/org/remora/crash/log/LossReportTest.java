package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.remora.log.LogStatus;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/**
 * Tests the {@link LossReport} after a data loss. Memories 1 and 2 of three lose their contents
 * after 1000 simulated message delays, and other members fail with them.
 */
class LossReportTest {
  private static final long DELAY = LogWorld.DELAY;

  static final LogSettings SETTINGS =
      LogWorld.quiet(8, 2)
          .withEntryBytes(256)
          .withTiming(
              new LogSettings.Timing(
                  4 * DELAY,
                  20 * DELAY,
                  3 * DELAY,
                  4 * DELAY,
                  60 * DELAY,
                  200 * DELAY,
                  50 * DELAY,
                  1_000 * DELAY));

  /**
   * Three replicas of which each has answered a command, and so knows all that it ever answered.
   */
  private static LogWorld world(Fault... others) {
    List<Fault> faults = new ArrayList<>(List.of(others));
    faults.add(new Fault.MemoryRebirth(1, 1_000 * DELAY, ProcessSet.none()));
    faults.add(new Fault.MemoryRebirth(2, 1_000 * DELAY, ProcessSet.none()));
    LogWorld log =
        new LogWorld(SimWorld.of(3, 3).faults(faults), SETTINGS, LogWorld.scripted(0, 0, 0), null);
    for (int p = 1; p <= 3; p++) {
      log.appendNow(p, p);
    }
    log.runTo(500);
    return log;
  }

  private static LossReport report(LogWorld log, int replica) {
    return log.await(log.replicas.get(replica - 1).loss());
  }

  private static long applied(LogWorld log, int replica) {
    return log.await(log.replicas.get(replica - 1).status()).applied();
  }

  @Test
  void saysWhatIsThereAndWhoMayHaveHadMore() {
    LogWorld log = world(new Fault.ProcessRestart(3, 1_000 * DELAY, 0));
    assertThat(report(log, 1).loss()).isEqualTo(LossReport.Loss.NONE);
    long last = applied(log, 1);
    assertThat(log.world.now()).isLessThan(1_000 * DELAY);
    log.runTo(3_000);

    CompletableFuture<Value> append = log.append(1, 4);
    log.runTo(6_000);
    assertThat(append).isNotDone();
    for (int p = 1; p <= 3; p++) {
      LossReport report = report(log, p);
      assertThat(report)
          .isEqualTo(
              new LossReport(
                  LossReport.Loss.MEMORIES,
                  List.of(1, 2, 3),
                  List.of(last, last, last),
                  List.of(3),
                  List.of(1, 2),
                  List.of()));
      assertThat(report.newest()).isEqualTo(last);
      assertThat(report.source()).isEqualTo(1);
    }

    // A newer state than there is: the loss of the difference was not accepted.
    log.replicas.forEach(replica -> replica.acceptLoss(last + 1));
    log.runTo(12_000);
    assertThat(append).isNotDone();

    log.replicas.forEach(replica -> replica.acceptLoss(last));
    log.await(append);
    log.runTo(15_000);
    assertThat(log.journal.violations()).isEmpty();
    assertThat(report(log, 2).loss()).isEqualTo(LossReport.Loss.NONE);
  }

  /** Memory 1 comes back empty, and memory 2 is gone until an empty one takes its place. */
  @Test
  void aLogThatWaitsForAMemoryGoesOnWithAnEmptyOneInItsPlace() {
    LogWorld log =
        new LogWorld(
            SimWorld.of(3, 3)
                .faults(
                    List.of(
                        new Fault.MemoryCrash(2, 1_000 * DELAY),
                        new Fault.MemoryRebirth(1, 1_010 * DELAY, ProcessSet.none()),
                        new Fault.MemoryRebirth(2, 20_000 * DELAY, ProcessSet.none()))),
            SETTINGS,
            LogWorld.scripted(0, 0, 0),
            null);
    for (int p = 1; p <= 3; p++) {
      log.appendNow(p, p);
    }
    log.runTo(1_020);
    CompletableFuture<Value> append = log.append(1, 4);
    log.runTo(12_000);

    assertThat(append).isNotDone();
    LossReport report = report(log, 1);
    assertThat(report.loss()).isEqualTo(LossReport.Loss.UNREACHABLE);
    assertThat(report.emptiedMemories()).containsExactly(1);
    assertThat(report.silentMemories()).containsExactly(2);
    ReplicaStatus status = log.await(log.replicas.get(0).status());
    assertThat(status.summary().health()).isEqualTo(LogStatus.Health.CUT_OFF);
    assertThat(status.silentMemories()).containsExactly(2);
    assertThat(status.emptiedMemories()).containsExactly(1);
    assertThat(log.world.now()).isLessThan(20_000 * DELAY);

    log.await(append);
    log.runTo(30_000);
    assertThat(report(log, 1).loss()).isEqualTo(LossReport.Loss.NONE);
    assertThat(log.journal.violations()).isEmpty();
  }

  /** The report would advise an operator to replace memories that still have the log. */
  @Test
  void slowMemoriesAreNotReportedAsSilent() {
    long slow = 3 * SETTINGS.timing().silenceNanos();
    List<Fault> faults =
        List.of(
            new Fault.SlowMemory(1, 1_000 * DELAY, 5_000 * DELAY, slow),
            new Fault.SlowMemory(2, 1_000 * DELAY, 5_000 * DELAY, slow));
    LogWorld log =
        new LogWorld(SimWorld.of(3, 3).faults(faults), SETTINGS, LogWorld.scripted(0, 0, 0), null);
    log.appendNow(1, 1);
    log.runTo(1_100);

    LossReport report = report(log, 1);
    assertThat(report.silentMemories()).isEmpty();
    assertThat(report.loss()).isEqualTo(LossReport.Loss.NONE);
  }

  @Test
  void namesThoseThatDoNotAnswer() {
    LogWorld log =
        world(new Fault.ProcessCrash(2, 1_000 * DELAY), new Fault.MemoryCrash(3, 1_000 * DELAY));
    long last = applied(log, 1);
    assertThat(log.world.now()).isLessThan(1_000 * DELAY);
    log.runTo(3_000);

    LossReport report = report(log, 3);
    assertThat(report.loss()).isEqualTo(LossReport.Loss.MEMORIES);
    assertThat(report.entries()).containsExactly(last, -1L, last);
    assertThat(report.incomplete()).isEmpty();
    assertThat(report.silentReplicas()).containsExactly(2);
    assertThat(report.silentMemories()).containsExactly(3);
  }
}
