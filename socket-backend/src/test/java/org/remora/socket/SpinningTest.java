package org.remora.socket;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.tests.support.Integration;

@Integration
class SpinningTest {
  private static final int LOOKS = 30;

  private long now;
  private final Spinning spinning = new Spinning(LOOKS, () -> now);

  /** One turn and the wait after it; work arrives after ten polls or never. True if it polled. */
  private boolean turn(boolean awaitsAnswer, boolean workArrivesSoon) {
    spinning.turnEnded(awaitsAnswer);
    boolean polls = spinning.looks() == LOOKS;
    for (int i = 0; i < (polls ? 10 : 1); i++) {
      spinning.looked();
    }
    if (!polls || !workArrivesSoon) {
      spinning.blocks();
    }
    return polls;
  }

  @Test
  void aFollowerPollsForItsAnswersButSeldomAfterThem() {
    int inVain = 0;
    for (int read = 0; read < 1_600; read++) {
      assertThat(turn(true, true)).isTrue();
      inVain += turn(false, false) ? 1 : 0;
    }
    assertThat(inVain).isBetween(100, 105);
  }

  @Test
  void pollingRestsAfterALongYieldOnly() {
    spinning.yielded(50_000);
    assertThat(turn(true, true)).isTrue();
    spinning.yielded(3_000_000);
    assertThat(spinning.looks()).isZero();
    now += 59_000_000;
    assertThat(turn(true, true)).isFalse();
    assertThat(turn(false, true)).isFalse();
    now += 1_000_000;
    assertThat(turn(true, true)).isTrue();
  }

  @Test
  void aPausedProcessSoonPollsAgain() {
    spinning.yielded(60_000_000_000L);
    now += 200_000_000;
    assertThat(turn(true, true)).isTrue();
  }

  @Test
  void pollingResumesWhenWorkArrivesSoonAgain() {
    for (int i = 0; i < 100; i++) {
      turn(false, false);
    }
    for (int i = 0; i < Spinning.SKIPS_MAX; i++) {
      turn(false, true);
    }
    for (int i = 0; i < 100; i++) {
      assertThat(turn(false, true)).isTrue();
    }
  }
}
