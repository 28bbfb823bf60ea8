package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.LogMutation;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** The rules for addresses in the log, each with its mutation. */
class AddressBookTest {
  private static LogWorld log(@Nullable LogMutation mutation) {
    LogWorld log =
        new LogWorld(
            SimWorld.of(2, 3).firstIncarnation(1),
            LossReportTest.SETTINGS,
            LogWorld.scripted(0, 0),
            mutation);
    log.appendNow(1, 1);
    return log;
  }

  private static boolean publish(LogWorld log, int at, int leaving) {
    return log.await(log.replicas.get(at - 1).publish(1, Value.of("of " + at), leaving));
  }

  private static boolean takesAVersionTwice(LogWorld log) {
    assertThat(publish(log, 1, 0)).isTrue();
    return publish(log, 2, 0);
  }

  @Test
  void theFirstChangeOfAVersionWins() {
    assertThat(takesAVersionTwice(log(null))).isFalse();
    assertThat(takesAVersionTwice(log(LogMutation.LAST_ADDRESSES_WIN))).isTrue();
  }

  private static Value inSnapshot(@Nullable LogMutation mutation) {
    LogWorld from = log(mutation);
    publish(from, 1, 0);
    var source = from.replicas.get(0).core.state;
    return source.decode(source.frame()).addresses().content();
  }

  @Test
  void aSnapshotHasTheAddresses() {
    assertThat(inSnapshot(null)).isEqualTo(Value.of("of 1"));
    assertThat(inSnapshot(LogMutation.SNAPSHOT_WITHOUT_ADDRESSES)).isEqualTo(Value.EMPTY);
  }

  @Test
  void theEntryEndsTheTerm() {
    LogWorld log = log(null);
    long before = log.await(log.replicas.get(0).status()).proposal();
    publish(log, 1, 0);
    log.appendNow(1, 2);
    assertThat(log.await(log.replicas.get(0).status()).proposal()).isGreaterThan(before);
  }

  @Test
  void aLiveMemoryDoesNotLeaveWhileAnotherIsDead() {
    LogWorld log = log(null);
    log.world.crashMemory(3);
    assertThatThrownBy(() -> publish(log, 1, 2))
        .hasMessageContaining("cannot do without machine 2");
    assertThat(publish(log, 1, 3)).isTrue();

    LogWorld broken = log(LogMutation.CHANGE_UNGUARDED);
    broken.world.crashMemory(3);
    assertThat(publish(broken, 1, 2)).isTrue();
    broken.world.crashMemory(2);
    assertThat(broken.run(broken.append(1, 2)::isDone, 20_000)).isNotEqualTo(SimWorld.End.DONE);
  }
}
