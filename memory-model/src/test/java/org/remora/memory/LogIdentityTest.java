package org.remora.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The warnings of a process that starts without a store. */
class LogIdentityTest {
  private static final long GROUP = LogIdentity.ofGroup(7);
  private static final long LOG = GROUP + 1;
  private static final long LATE = Run.SETTLING_NANOS;

  private final LogIdentity identity = new LogIdentity(GROUP, 3, 3, ProcessSet.all(3));

  @Test
  void aLateRefusalByItsOwnLogIsNoAlarm() {
    identity.metMemory(1, LOG, 0);
    assertThat(identity.refusal(GROUP, LOG, 0)).isEmpty();
    assertThat(identity.refusal(GROUP, LOG, LATE))
        .contains("of this group")
        .doesNotContain("Check");

    identity.metMemory(2, LOG, LATE);

    assertThat(identity.refusal(GROUP, LOG, LATE)).isEmpty();
  }

  @Test
  void aRefusalByAnotherLogIsOne() {
    assertThat(identity.refusal(GROUP, LogIdentity.ofGroup(8) + 1, 0))
        .contains("Check its address");
    assertThat(identity.refusal(LOG, LOG + 1, 0)).contains("Check its address");
  }
}
