package org.remora.byzantine.log.epoch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.byzantine.log.context.Rig.TIMEOUT;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.Rig;

/** Tests {@link Timeout} alone. */
class TimeoutTest {
  private final Rig rig = new Rig();
  private final Context context = rig.context(3);
  private final Timeout timeout = new Timeout(context);

  @Test
  void smallDelaysChangeNothing() {
    timeout.ranLate(TIMEOUT / 4);
    timeout.answered(TIMEOUT / 8);
    assertThat(timeout.nanos()).isEqualTo(TIMEOUT);
  }

  @Test
  void onePauseDoublesItOnce() {
    timeout.ranLate(1_000 * TIMEOUT);
    timeout.ranLate(1_000 * TIMEOUT);
    timeout.answered(1_000 * TIMEOUT);
    assertThat(timeout.nanos()).isEqualTo(2 * TIMEOUT);
  }

  @Test
  void itIsBoundedAndReturns() {
    for (int i = 0; i < 20; i++) {
      rig.pass(64 * TIMEOUT);
      timeout.answered(1_000 * TIMEOUT);
    }
    assertThat(timeout.nanos()).isEqualTo(32 * TIMEOUT);
    rig.pass(Timeout.CALM * TIMEOUT);
    assertThat(timeout.nanos()).isEqualTo(16 * TIMEOUT);
    rig.pass(10 * Timeout.CALM * TIMEOUT);
    assertThat(timeout.nanos()).isEqualTo(TIMEOUT);
  }

  /** A liar is active in two of three epochs, and lets those expire. */
  @Test
  void onlyAWholeCycleOfExpiriesDoublesIt() {
    for (int epoch = 1; epoch <= 30; epoch++) {
      if (epoch % 3 != 0) {
        timeout.late();
      }
      timeout.left();
    }
    assertThat(timeout.nanos()).isEqualTo(TIMEOUT);
    for (int epoch = 31; epoch <= 33; epoch++) {
      timeout.late();
      timeout.left();
    }
    assertThat(timeout.nanos()).isEqualTo(2 * TIMEOUT);
  }
}
