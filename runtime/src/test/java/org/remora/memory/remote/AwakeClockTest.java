package org.remora.memory.remote;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class AwakeClockTest {
  @Test
  void aPauseCountsAsOneStep() {
    AwakeClock clock = new AwakeClock(-5, 10);

    assertThat(Stream.of(2L, 900L, 899L, 903L).map(clock::advance))
        .containsExactly(7L, 17L, 17L, 20L);
  }
}
