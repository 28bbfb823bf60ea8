package org.remora.memory.internal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.memory.ProcessSet;
import org.remora.memory.Run;

/** The log that a process without a store adopts, and its warnings. */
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
  void announcementsCountOnlyOnceAMemberNamesTheirLog() {
    for (int memory = 2; memory <= 3; memory++) {
      identity.foundAnnounced(memory, LOG);
      identity.metMemory(memory, GROUP, 0);
    }
    assertThat(identity.value()).isEqualTo(GROUP);
    identity.metMemory(2, LOG, 0);
    assertThat(identity.value()).isEqualTo(LOG);
  }

  @Test
  void anAnnouncementDoesNotCountTwiceOrForAnotherLog() {
    identity.foundAnnounced(2, LOG);
    identity.foundAnnounced(3, LOG + 1);
    identity.metMemory(2, LOG, 0);
    assertThat(identity.value()).isEqualTo(GROUP);
  }

  @Test
  void anAnnouncementDoesNotCountInAMemoryOfAnotherLog() {
    identity.foundAnnounced(3, LOG);
    identity.metMemory(3, LOG + 1, 0);
    identity.metMemory(2, LOG, 0);
    assertThat(identity.value()).isEqualTo(GROUP);
  }

  @Test
  void aRefusalByAnotherLogIsOne() {
    assertThat(identity.refusal(GROUP, LogIdentity.ofGroup(8) + 1, 0))
        .contains("Check its address");
    assertThat(identity.refusal(LOG, LOG + 1, 0)).contains("Check its address");
  }
}
