package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class TuningTest {
  @Test
  void theResendTimeIsRoundedUpToAStepOfTheCard() {
    assertThat(Tuning.DEFAULT.resendNanos()).isEqualTo(1_073_741_824);
    assertThat(Tuning.DEFAULT.withResendNanos(1_000_000_000).resendNanos())
        .isEqualTo(1_073_741_824);
    assertThat(Tuning.DEFAULT.withResendNanos(8_000).resendNanos()).isEqualTo(8_192);
    assertThat(Tuning.DEFAULT.withResendNanos(8_192).resendNanos()).isEqualTo(8_192);
    assertThat(Tuning.DEFAULT.withResendNanos(8_193).resendNanos()).isEqualTo(16_384);
  }

  @Test
  void eachSettingKeepsTheOthers() {
    assertThat(Tuning.DEFAULT.trafficClass()).isEmpty();
    assertThat(Tuning.DEFAULT.withSpinNanos(0).withResendNanos(8_192).withTrafficClass(255))
        .isEqualTo(Tuning.DEFAULT.withTrafficClass(255).withResendNanos(8_192).withSpinNanos(0))
        .hasToString("spin 0 ns, resend 8192 ns, traffic class 255");
  }

  @Test
  void valuesOutOfRangeAreRefused() {
    for (long nanos : new long[] {-1, 1_000_000_001}) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Tuning.DEFAULT.withSpinNanos(nanos))
          .withMessage("the spin time must be between 0 and 1 second, not %s ns", nanos);
    }
    for (long nanos : new long[] {7_999, 60_000_000_001L}) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Tuning.DEFAULT.withResendNanos(nanos))
          .withMessageContaining("between 8 microseconds and 60 seconds");
    }
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Tuning.DEFAULT.withServiceLevel(16))
        .withMessage("the service level must be between 0 and 15, not 16");
    for (int value : new int[] {-1, 256}) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Tuning.DEFAULT.withTrafficClass(value))
          .withMessage("the traffic class must be between 0 and 255, not %s", value);
    }
  }
}
