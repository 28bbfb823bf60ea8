package org.remora.memory.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ForceDeferralTest {
  private final ForceDeferral deferral = new ForceDeferral();

  @Test
  void theNextBatchIsForcedOnceDeferralIsForbidden() {
    deferral.bytesMin = 1000;
    deferral.snapshotBytes = 10;
    assertThat(defersLargeBatch()).isFalse();
    deferral.isAllowed = true;
    assertThat(defersLargeBatch()).isTrue();
    deferral.isAllowed = false;
    assertThat(defersLargeBatch()).isFalse();
  }

  private boolean defersLargeBatch() {
    deferral.added(5000);
    return deferral.defers(5000, 1, 1, 100, 0);
  }
}
