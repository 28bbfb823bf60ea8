package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.NullSource;
import org.remora.checking.crash.Journal;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.log.LeadershipListener;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.memory.Costs;
import org.remora.memory.ProcessContext;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.sim.SlowArchive;

/** The leadership events, the health and the terms of an idle log, in the simulator. */
class LeadershipTest {
  private static final long DELAY = LogWorld.DELAY;

  /** Memories are checked every 50 delays, so a leader is cut off after about 1,500. */
  private static final LogSettings SETTINGS = LossReportTest.SETTINGS;

  private final List<String> events = new ArrayList<>();
  private final List<Long> terms = new ArrayList<>();
  private final List<Integer> leadersAtFirst = new ArrayList<>();
  private final Journal journal = new Journal();
  private final List<Replica> replicas = new ArrayList<>();
  private final List<SlowArchive> disks = new ArrayList<>();
  private SimWorld world = SimWorld.of(1, 1).build();
  private @Nullable LogMutation mutation;

  /** The process whose replica is closed when it applies a resize, before it can lead again. */
  private int closesAtResize;

  /** Ω names process 1, except that process 2 names itself from the given time on. */
  private void start(int processes, long rivalFrom, Fault... faults) {
    world = SimWorld.of(processes, 3).faults(List.of(faults)).build();
    world.defineEverywhere(ReplicatedLog.region(SETTINGS, processes));
    for (int p = 1; p <= processes; p++) {
      disks.add(new SlowArchive(bound -> 0));
      replicas.add(join(world.process(p), p == 2 ? rivalFrom : 0));
    }
    world.onRestart(process -> {
      int place = process.self() - 1;
      disks.set(place, disks.get(place).afterCrash(bound -> 0));
      replicas.set(place, join(process, 0));
    });
  }

  private Replica join(ProcessContext process, long leadsFrom) {
    int self = process.self();
    List<ScriptedOmega.Change> changes =
        leadsFrom == 0 ? List.of() : List.of(new ScriptedOmega.Change(leadsFrom * DELAY, self));
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void leaderChanged(int leader, long proposal) {
            if (self == 1) {
              leadersAtFirst.add(leader);
            }
          }

          @Override
          public void resized(LogSettings settings) {
            if (closesAtResize == self) {
              closesAtResize = 0;
              var _ = replicas.get(self - 1).close(0);
            }
          }

          @Override
          public void memoryAwaited(int memory) {
            events.add("awaits memory " + memory);
          }
        };
    Omega omega = ScriptedOmega.start(process, 1, changes);
    StateMachine machine = journal.new Recorder(self);
    Configuration all = ReplicatedLog.everybody(process.processes(), 3);
    SlowArchive disk = disks.get(self - 1);
    Replica replica =
        mutation == null
            ? ReplicatedLog.join(process, omega, machine, SETTINGS, all, listener, disk)
            : mutation.join(process, omega, machine, SETTINGS, all, listener, disk);
    replica.watchLeadership(recorder(self));
    return replica;
  }

  private LeadershipListener recorder(int process) {
    return new LeadershipListener() {
      @Override
      public void began(long term) {
        events.add(process + " began");
        terms.add(term);
      }

      @Override
      public void ended(long term, Reason why) {
        events.add(process + " " + why + (terms.contains(term) ? "" : " in an unknown term"));
      }
    };
  }

  private void runTo(long delays) {
    world.run(() -> world.now() >= delays * DELAY, 1_000_000);
    assertThat(world.now()).isGreaterThanOrEqualTo(delays * DELAY);
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(world.run(future::isDone, 100_000)).isEqualTo(SimWorld.End.DONE);
    return future.join();
  }

  private LogStatus summary(int process) {
    return await(replicas.get(process - 1).summary());
  }

  private void append(long word) {
    journal.append(Value.ofWord(word));
    await(replicas.get(0).append(Value.ofWord(word)));
  }

  private static Fault slow(int memory, long since, long delays) {
    return new Fault.SlowMemory(memory, since * DELAY, (since + 500) * DELAY, delays * DELAY);
  }

  private static Fault restart(long at) {
    return new Fault.ProcessRestart(1, at * DELAY, 0);
  }

  @Test
  void anIdleLeaderWritesNothingAndKeepsItsTerm() {
    start(1, 0);
    runTo(100);
    Costs before = world.costs();
    runTo(5_000);
    assertThat(world.costs().memoryWrites()).isEqualTo(before.memoryWrites());
    assertThat(events).containsExactly("1 began");
    assertThat(summary(1)).isEqualTo(new LogStatus(1, true, 1, terms.get(0), 0, Health.UP, ""));
  }

  @Test
  void anIdleLeaderThatGetsNoMessagesFindsItsSuccessorInTheMemories() {
    start(2, 500, new Fault.Partition(ProcessSet.of(1), 100 * DELAY, 100_000 * DELAY));
    world.run(() -> events.size() == 3, 100_000);
    assertThat(events).containsExactly("1 began", "2 began", "1 DEPOSED");
    assertThat(leadersAtFirst).containsExactly(1, 0);
    assertThat(terms).isSorted().doesNotHaveDuplicates();
    assertThat(world.now()).isLessThan(900 * DELAY);
  }

  @Test
  void anIdleLeaderNoticesThatItIsCutOffAndLeadsAHigherTermAfterwards() {
    start(1, 0, slow(1, 100, 2_000), slow(2, 100, 2_000));
    runTo(2_000);
    assertThat(events).containsExactly("1 began", "1 CUT_OFF");
    assertThat(leadersAtFirst).containsExactly(1, 0);
    LogStatus status = summary(1);
    assertThat(status.leads()).isFalse();
    assertThat(status.health()).isEqualTo(Health.CUT_OFF);
    assertThat(status.detail()).contains("memories [1, 2] do not answer");
    assertThat(await(replicas.get(0).status()).leads()).isFalse();

    runTo(6_000);
    assertThat(events).containsExactly("1 began", "1 CUT_OFF", "1 began");
    assertThat(terms).isSorted().doesNotHaveDuplicates();
    assertThat(summary(1).health()).isEqualTo(Health.UP);
  }

  @Test
  void anIdleLeaderNoticesOneSilentMemory() {
    start(1, 0, new Fault.MemoryCrash(3, 100 * DELAY));
    runTo(2_000);
    assertThat(events).containsExactly("1 began");
    assertThat(summary(1).health()).isEqualTo(Health.DEGRADED);
  }

  @Test
  void memoriesThatAreSlowerThanTheChecksStillDecide() {
    Fault[] faults = new Fault[3];
    for (int m = 1; m <= 3; m++) {
      faults[m - 1] = new Fault.SlowMemory(m, 100 * DELAY, 1_000_000 * DELAY, 1_000 * DELAY);
    }
    start(1, 0, faults);
    runTo(100);
    append(1);
    append(2);
    assertThat(journal.size()).isEqualTo(2);
  }

  @Test
  void aFollowerThatReachesNoMemoryIsCutOff() {
    start(2, 0, slow(1, 100, 2_000), slow(2, 100, 2_000), slow(3, 100, 2_000));
    runTo(2_000);
    assertThat(summary(2).health()).isEqualTo(Health.CUT_OFF);
    runTo(6_000);
    assertThat(summary(2).health()).isEqualTo(Health.UP);
  }

  @Test
  void aNewLogSaysThatItWaitsForAllMemories() {
    start(
        1,
        0,
        new Fault.MemoryCrash(3, 0),
        new Fault.MemoryRebirth(3, 3_000 * DELAY, ProcessSet.none()));
    runTo(2_000);
    assertThat(events).containsExactly("awaits memory 3");
    assertThat(summary(1).detail()).contains("only when all its memories answer", "memories [3]");
    runTo(4_000);
    assertThat(events).containsExactly("awaits memory 3", "1 began");
  }

  @Test
  void closingIsAnEventAndALateListenerLearnsTheCurrentTerm() {
    start(1, 0);
    runTo(100);
    replicas.get(0).watchLeadership(recorder(9));
    await(replicas.get(0).close());
    assertThat(events).containsExactly("1 began", "9 began", "1 CLOSED", "9 CLOSED");
    assertThat(leadersAtFirst).containsExactly(1, 0);
  }

  @Test
  void termsGrowOverRestarts() {
    start(1, 0, restart(200), restart(400));
    runTo(600);
    assertTermsGrow(3);
  }

  private void resize() {
    LogSettings larger = SETTINGS.withRing(16, 4);
    world.defineEverywhere(ReplicatedLog.regionAfter(larger, world.processes(), 1));
    assertThat(await(replicas.get(0).resize(settings -> larger))).isTrue();
  }

  /** Asserts that so many terms began, and that they grew unless a rule is broken. */
  private void assertTermsGrow(int count) {
    assertThat(terms).hasSize(count);
    assertThat(terms.equals(List.copyOf(new TreeSet<>(terms))))
        .as("%s grow", terms)
        .isEqualTo(mutation == null);
  }

  /** The leader stops before the new region has a promise, and its next run knows no term. */
  @ParameterizedTest
  @NullSource
  @EnumSource(names = "FORGET_TERMS")
  void termsGrowOverAResizeAndARestart(@Nullable LogMutation broken) {
    mutation = broken;
    start(1, 0, restart(200), restart(400), restart(1_000));
    runTo(600);
    closesAtResize = 1;
    resize();
    runTo(1_200);
    assertThat(events).endsWith("1 RECONFIGURED", "1 began");
    assertTermsGrow(4);
  }

  /** Process 2 has missed a resize. It takes over the old region, which deposes nobody. */
  @ParameterizedTest
  @NullSource
  @EnumSource(names = "ANNOUNCE_ANY_TERM")
  void aTermInARegionThatTheLogHasLeftFencesNobody(@Nullable LogMutation broken) {
    mutation = broken;
    start(2, 500, new Fault.Partition(ProcessSet.of(1), 0, 100_000 * DELAY));
    runTo(100);
    closesAtResize = 2;
    resize();
    runTo(1_000);
    assertThat(closesAtResize).as("process 2 has learned of the resize").isZero();
    append(1);
    LogStatus status = summary(1);
    assertThat(status.leads()).isTrue();
    assertThat(status.term() == Collections.max(terms)).isEqualTo(broken == null);
  }

  @ParameterizedTest
  @NullSource
  @EnumSource(names = "FORGET_TERMS")
  void termsGrowOverTheLossOfAllMemoriesAndARestart(@Nullable LogMutation broken) {
    mutation = broken;
    List<Fault> faults = new ArrayList<>(List.of(restart(200), restart(400), restart(600)));
    for (long at : List.of(1_000L, 3_000L)) {
      faults.add(restart(at));
      for (int m = 1; m <= 3; m++) {
        faults.add(new Fault.MemoryRebirth(m, at * DELAY, ProcessSet.none()));
      }
    }
    start(1, 0, faults.toArray(Fault[]::new));
    for (long at : List.of(2_000L, 4_000L)) {
      runTo(at);
      assertThat(summary(1).leads()).isFalse();
      replicas.get(0).acceptLoss(await(replicas.get(0).loss()).newest());
      append(at);
    }
    assertTermsGrow(6);
  }
}
