package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.checking.crash.LogMutation;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.Configuration.Change.Kind;
import org.remora.memory.ProcessSet;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** A change of the members never leaves the log without a majority of live memories. */
class ChangeGuardTest {
  private static final long DELAY = LogWorld.DELAY;

  /** Two replicas and four memories, of which the first ones are members. Process 1 leads. */
  private static LogWorld log(int members, @Nullable LogMutation mutation, Fault... faults) {
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 4).firstIncarnation(1).faults(List.of(faults)),
            LossReportTest.SETTINGS,
            LogWorld.scripted(0, 0),
            new Configuration(0, ProcessSet.all(2), ProcessSet.all(members)),
            mutation);
    log.appendNow(1, 1);
    return log;
  }

  private static CompletableFuture<Boolean> change(LogWorld log, int at, Kind kind, int number) {
    return log.replicas.get(at - 1).change(new Change(kind, number));
  }

  private static boolean answers(LogWorld log, long command) {
    return log.run(log.append(1, command)::isDone, 20_000) == SimWorld.End.DONE;
  }

  private static ProcessSet deciding(LogWorld log) {
    return log.await(log.replicas.get(0).members()).deciding();
  }

  @Test
  void aSecondMemoryThatIsDownIsRefused() {
    LogWorld log = log(1, null, new Fault.MemoryCrash(2, 0));
    assertThatThrownBy(() -> log.await(change(log, 2, Kind.ADD_MEMORY, 2)))
        .hasCauseInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("cannot add memory 2: the log would need 2 of the memories [1, 2]")
        .hasMessageContaining("[2] do not answer");
    assertThat(answers(log, 2)).isTrue();
    assertThat(log.await(change(log, 2, Kind.REMOVE_MEMORY, 2))).isFalse();
  }

  @Test
  void aLiveMemoryIsNotRemovedWhileAnotherIsDead() {
    LogWorld log = log(3, null);
    log.world.crashMemory(3);
    assertThatThrownBy(() -> log.await(change(log, 1, Kind.REMOVE_MEMORY, 2)))
        .hasMessageContaining("cannot remove memory 2")
        .hasMessageContaining("[3] do not answer");
    assertThat(log.await(change(log, 1, Kind.REMOVE_MEMORY, 3))).as("the dead one").isTrue();
    assertThat(answers(log, 2)).isTrue();
  }

  @Test
  void withoutTheGuardTheLogStandsStill() {
    LogWorld log = log(3, LogMutation.CHANGE_UNGUARDED);
    log.world.crashMemory(3);
    assertThat(log.await(change(log, 1, Kind.REMOVE_MEMORY, 2))).isTrue();
    assertThat(answers(log, 2)).isFalse();
  }

  @Test
  void twoChangesAtOnceAreCheckedInTurn() {
    LogWorld log = log(4, null);
    log.world.crashMemory(4);
    CompletableFuture<Boolean> first = change(log, 2, Kind.REMOVE_MEMORY, 1);
    CompletableFuture<Boolean> second = change(log, 2, Kind.REMOVE_MEMORY, 2);
    assertThat(log.await(first)).isTrue();
    assertThatThrownBy(() -> log.await(second)).hasMessageContaining("cannot remove memory 2");
    assertThat(answers(log, 2)).isTrue();
  }

  /**
   * The leader's change begins so many delays after the follower's, so that their checks overlap.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
  void aChangeIsCheckedAgainAfterOneAtAnotherReplica(int delays) {
    for (boolean isOneDead : List.of(false, true)) {
      LogWorld log = log(4, null);
      if (isOneDead) {
        log.world.crashMemory(4);
      }
      List<CompletableFuture<Boolean>> both = new ArrayList<>();
      both.add(change(log, 2, Kind.REMOVE_MEMORY, 2));
      log.world.after(delays * DELAY, () -> both.add(change(log, 1, Kind.REMOVE_MEMORY, 1)));
      var _ = log.run(() -> both.stream().filter(CompletableFuture::isDone).count() == 2, 20_000);

      assertThat(both)
          .filteredOn(CompletableFuture::isCompletedExceptionally)
          .hasSize(isOneDead ? 1 : 0);
      assertThat(answers(log, 2)).isTrue();
      assertThat(deciding(log).size()).isEqualTo(isOneDead ? 3 : 2);
    }
  }

  @Test
  void theLastLiveReplicaIsNotRemoved() {
    LogWorld log = log(3, null, new Fault.Partition(ProcessSet.of(1), 0, 5_000 * DELAY));
    assertThatThrownBy(() -> log.await(change(log, 1, Kind.REMOVE_REPLICA, 1)))
        .hasMessageContaining("none of the remaining replicas [2] answers");
    log.runTo(5_000);
    assertThat(log.await(change(log, 1, Kind.REMOVE_REPLICA, 1))).isTrue();
  }

  @Test
  void aMemoryCountsOnlyOnceItIsFilled() {
    LogWorld log = log(2, null, new Fault.SlowMemory(3, 0, 500 * DELAY, 1_000 * DELAY));
    assertThat(log.await(change(log, 1, Kind.ADD_MEMORY, 3))).isTrue();
    log.runTo(600);
    assertThat(answers(log, 2)).isTrue();
    assertThat(deciding(log)).isEqualTo(ProcessSet.all(2));
    log.runTo(2_000);
    assertThat(deciding(log)).isEqualTo(ProcessSet.all(3));
    log.world.crashMemory(1);
    assertThat(answers(log, 3)).isTrue();
  }

  /** Memory 4 was added while it was down. One of the three others may still fail. */
  private static boolean survivesACrash(@Nullable LogMutation mutation) {
    LogWorld log = log(3, mutation, new Fault.MemoryCrash(4, 0));
    assertThat(log.await(change(log, 1, Kind.ADD_MEMORY, 4))).isTrue();
    log.runTo(1_000);
    log.world.crashMemory(1);
    return answers(log, 2);
  }

  @Test
  void aMemoryThatIsDownDoesNotEnlargeTheMajority() {
    assertThat(survivesACrash(null)).isTrue();
    assertThat(survivesACrash(LogMutation.JOIN_UNFILLED)).isFalse();
  }

  @Test
  void theOnlyMemoryIsRemovedOnceItsSuccessorIsFilled() {
    LogWorld log = log(1, null);
    var _ = change(log, 2, Kind.ADD_MEMORY, 2);
    assertThat(log.await(change(log, 2, Kind.REMOVE_MEMORY, 1))).isTrue();
    log.world.crashMemory(1);
    assertThat(answers(log, 2)).isTrue();
    assertThat(log.journal.violations()).isEmpty();
  }

  @Test
  void aPendingChangeFailsWhenTheReplicaCloses() {
    LogWorld log = log(1, null, new Fault.MemoryCrash(2, 0));
    CompletableFuture<Boolean> first = change(log, 1, Kind.ADD_MEMORY, 2);
    CompletableFuture<Boolean> second = change(log, 1, Kind.ADD_MEMORY, 3);
    log.runTo(100);
    log.await(log.replicas.get(0).close(DELAY));
    assertThatThrownBy(first::join).hasCauseInstanceOf(ClosedReplicaException.class);
    assertThatThrownBy(second::join).hasCauseInstanceOf(ClosedReplicaException.class);
  }
}
