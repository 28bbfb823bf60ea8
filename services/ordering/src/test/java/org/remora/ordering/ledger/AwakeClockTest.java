package org.remora.ordering.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class AwakeClockTest {
  @Test
  void aPauseCountsAsOneStep() {
    AwakeClock clock = new AwakeClock(List.of(-5L, 2L, 900L, 903L).iterator()::next, 10);

    assertThat(List.of(clock.now(), clock.now(), clock.now())).containsExactly(7L, 17L, 20L);
  }
}
