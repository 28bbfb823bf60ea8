package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.Clock;

/** Tests timers with a clock that the test advances. */
final class TimersTest {
  private long now;
  private boolean stopped;
  private final List<String> ran = new ArrayList<>();
  private final Timers timers =
      new Timers(
          new Clock() {
            @Override
            public long now() {
              return now;
            }

            @Override
            public Timer after(long delayNanos, Runnable expiry) {
              throw new AssertionError("asked of the clock itself");
            }
          },
          () -> {},
          () -> stopped);

  private Clock.Timer set(long delay, String name) {
    return timers.after(delay, () -> ran.add(name));
  }

  @Test
  void theyExpireInTheOrderOfTheirDeadlines() {
    assertThat(timers.next()).isEqualTo(Timers.NEVER);
    set(20, "third");
    set(10, "first");
    set(10, "second");
    set(15, "cancelled").cancel();
    set(Long.MAX_VALUE, "never");
    assertThat(timers.next()).isEqualTo(10);
    now = 9;
    assertThat(timers.runDue()).isFalse();
    now = 20;
    assertThat(timers.runDue()).isTrue();
    assertThat(ran).containsExactly("first", "second", "third");
  }

  @Test
  void aTimerThatSetsItselfAgainDoesNotHoldTheRound() {
    Runnable[] again = new Runnable[1];
    again[0] =
        () -> {
          ran.add("again");
          timers.after(0, again[0]);
        };
    timers.after(0, again[0]);
    assertThat(timers.runDue()).isTrue();
    assertThat(ran).hasSize(1);
    assertThat(timers.runDue()).isTrue();
    assertThat(ran).hasSize(2);
  }

  @Test
  void aStoppedLoopRunsNoMore() {
    timers.after(0, () -> stopped = true);
    set(0, "late");
    assertThat(timers.runDue()).isTrue();
    assertThat(ran).isEmpty();
  }
}
