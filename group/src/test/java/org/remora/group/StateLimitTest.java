package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.StateLimit.Vote;
import org.remora.log.Origin;
import org.remora.memory.Value;

class StateLimitTest {
  private static final long MIB = 1 << 20;

  private static final class Limited implements StateLimit.Machine {
    private final StateLimit limit = new StateLimit();

    @Override
    public StateLimit stateLimit() {
      return limit;
    }

    @Override
    public Value apply(long index, Value command) {
      return command;
    }

    @Override
    public Value query(Value question) {
      return question;
    }

    @Override
    public Value snapshot() {
      return limit.prepend(Value.EMPTY);
    }

    @Override
    public void restore(Value snapshot) {
      limit.restore(snapshot);
    }
  }

  private static StateLimit amongLiars(int replicas) {
    Limited machine = new Limited();
    StateLimit.amongLiars(machine, replicas);
    return machine.limit;
  }

  private static void vote(StateLimit limit, int replica, long bytes, long floor) {
    assertThat(limit.apply(Origin.replica(replica), new Vote(bytes, floor, 0).command(replica)))
        .isTrue();
  }

  @Test
  void aLiarNeitherLiftsTheLimitNorTakesAllRoom() {
    StateLimit byHeaps = amongLiars(3);
    vote(byHeaps, 1, 40 * MIB, 10 * MIB);
    vote(byHeaps, 2, 80 * MIB, 20 * MIB);
    StateLimit set = amongLiars(3);
    vote(set, 1, 40 * MIB, 40 * MIB);
    vote(set, 2, 40 * MIB, 40 * MIB);
    StateLimit off = amongLiars(3);
    long[] lies = {Long.MIN_VALUE, -1, 0, 1, 15 * MIB, 60 * MIB, Long.MAX_VALUE};
    for (long bytes : lies) {
      for (long floor : lies) {
        List.of(byHeaps, set, off).forEach(limit -> vote(limit, 3, bytes, floor));
        assertThat(byHeaps.bytes().orElseThrow()).isBetween(10 * MIB, 40 * MIB);
        assertThat(set.bytes()).hasValue(40 * MIB);
        assertThat(off.bytes()).isEmpty();
      }
    }
  }

  @Test
  void onlyAReplicaVotesAndOnlyForItself() {
    StateLimit limit = amongLiars(3);
    Value vote = new Vote(MIB, MIB, MIB).command(1);
    assertThat(limit.apply(Origin.client(1), vote)).isFalse();
    assertThat(limit.apply(Origin.replica(2), vote)).isFalse();
    assertThat(limit.apply(Origin.replica(1), vote.slice(0, 20))).isFalse();
    assertThat(limit.prepend(Value.of("state"))).isEqualTo(Value.of("state"));
  }

  @Test
  void aSmallerSuccessorIgnoresTheVotesOfFormerReplicas() {
    StateLimit old = amongLiars(5);
    for (int replica = 1; replica <= 5; replica++) {
      vote(old, replica, (10 - replica) * MIB, MIB);
    }
    Value state = old.prepend(Value.of("state"));
    StateLimit next = amongLiars(3);
    assertThat(next.restore(state)).isEqualTo(Value.of("state"));
    assertThat(next.prepend(Value.of("state"))).isEqualTo(state);
    assertThat(old.bytes()).hasValue(5 * MIB);
    assertThat(next.bytes()).hasValue(7 * MIB);
  }

  @ParameterizedTest
  @ValueSource(strings = {"0MiB", "200", "200MB", "-1GiB", "on", "9999999999GiB"})
  void aBadSettingIsNamed(String text) {
    assertThatThrownBy(() -> TestGroup.of(1, Limited::new).seed(1).set("state-limit", text).start())
        .isInstanceOf(GroupException.class)
        .hasMessageContainingAll("state-limit", "auto, off, or a size", text);
  }
}
