package org.remora.crash.log.leader;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.Clock;

class GroupCommitTest implements Clock {
  private static final long FORCE_NANOS = 400_000;

  private final List<Runnable> timers = new ArrayList<>();
  private long now;
  private long index;
  private int fills;
  private final GroupCommit commit = new GroupCommit(this, () -> fills++);

  @Override
  public long now() {
    return now;
  }

  @Override
  public Timer after(long delayNanos, Runnable expiry) {
    assertThat(delayNanos).isBetween(1L, FORCE_NANOS / 2);
    timers.add(expiry);
    return () -> timers.remove(expiry);
  }

  private void decide(int entries, long nanos, int clients) {
    for (int i = 0; i < entries; i++) {
      commit.proposed(++index);
      now += nanos;
      commit.decided(index, clients);
    }
  }

  @Test
  void fastMemoriesHoldNothingBack() {
    decide(20, 50_000, 64);
    assertThat(commit.holds(0, 1)).isFalse();
    assertThat(commit.holds(1, 1)).isFalse();
  }

  @Test
  void aSingleClientNeverWaits() {
    decide(20, FORCE_NANOS, 1);
    assertThat(commit.holds(0, 1)).isFalse();
  }

  @Test
  void answeredClientsShareTheNextEntry() {
    decide(20, FORCE_NANOS, 64);
    assertThat(commit.holds(0, 1)).isTrue();
    assertThat(commit.holds(0, 63)).isTrue();
    assertThat(commit.holds(0, 64)).isFalse();
    commit.proposed(++index);
    assertThat(timers).isEmpty();
    assertThat(commit.holds(1, 1_000)).isTrue();
  }

  @Test
  void aCommandAfterAnIdleTimeGoesAtOnce() {
    decide(20, FORCE_NANOS, 64);
    now += FORCE_NANOS;
    assertThat(commit.holds(0, 1)).isFalse();
  }

  @Test
  void clientsThatDoNotComeBackAreRarelyAwaited() {
    decide(20, FORCE_NANOS, 2);
    for (int i = 0; i < 1_000; i++) {
      if (commit.holds(0, 1)) {
        int before = fills;
        timers.remove(0).run();
        assertThat(fills).isEqualTo(before + 1);
        assertThat(commit.holds(0, 1)).isFalse();
      }
      decide(1, FORCE_NANOS, 2);
    }
    assertThat(fills).isBetween(10, 25);
  }
}
