package org.remora.log.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.Clock;

class BatchWaitTest {
  private final List<Runnable> timers = new ArrayList<>();
  private int retries;

  private final BatchWait wait =
      new BatchWait(
          new Clock() {
            @Override
            public long now() {
              return 0;
            }

            @Override
            public Timer after(long delayNanos, Runnable expiry) {
              timers.add(expiry);
              return () -> timers.remove(expiry);
            }
          },
          () -> retries++);

  @Test
  void aBatchWaitsOnlyForTheClientsThatWereAnswered() {
    wait.expect(1, 1_000);
    assertThat(wait.holds(1)).isFalse();
    wait.expect(64, 1_000);
    assertThat(wait.holds(63)).isTrue();
    assertThat(wait.holds(64)).isFalse();
    wait.sent();
    wait.expect(64, 1_000);
    assertThat(wait.holds(2)).isTrue();
    wait.sent();
    assertThat(timers).isEmpty();
  }

  @Test
  void afterADelayInVainTheNextOneIsSkipped() {
    wait.expect(64, 1_000);
    assertThat(wait.holds(1)).isTrue();
    timers.remove(0).run();
    assertThat(retries).isOne();
    assertThat(wait.holds(1)).isFalse();
    wait.expect(64, 1_000);
    assertThat(wait.holds(1)).isFalse();
    wait.expect(64, 1_000);
    assertThat(wait.holds(1)).isTrue();
  }
}
