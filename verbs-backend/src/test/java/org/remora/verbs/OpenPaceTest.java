package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OpenPaceTest {
  private static final long MILLI = 1_000_000;

  private final OpenPace pace = new OpenPace();
  private long now;

  /** Returns how long the request has waited. */
  private long ask(int process, long nanos) {
    long wait = pace.waitNanos(process, now);
    now += wait + nanos;
    pace.charge(process, now - nanos, now);
    return wait;
  }

  @Test
  void aProcessThatKeepsAskingGetsAQuarterOfTheTimeAndDelaysNoOther() {
    for (int i = 0; i < 10_000; i++) {
      long wait = ask(1, MILLI);
      assertThat(i > 200 || wait == 0).as("the first requests do not wait").isTrue();
    }
    assertThat(now).isBetween(38_000 * MILLI, 40_000 * MILLI);
    assertThat(ask(2, MILLI)).isZero();
  }

  @Test
  void oneSlowRequestCausesOnlyAShortWait() {
    ask(1, 60_000 * MILLI);
    assertThat(ask(1, MILLI)).isEqualTo(250 * MILLI);
  }
}
