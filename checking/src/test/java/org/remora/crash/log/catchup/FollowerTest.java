package org.remora.crash.log.catchup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.crash.log.LogWorld;
import org.remora.sim.SimWorld;

/** Tests that followers keep up with a fast leader by reading the entries from a memory. */
class FollowerTest {
  private int last;
  private int submitted = 1;
  private int answered = 1;

  /**
   * Each command is an entry of its own here. A follower reads its memory every 4 delays, or every
   * 20 if there was nothing new. It must not fall further and further behind: then the leader would
   * have to wait for it, and to send it the entries.
   *
   * @param ring half the positions at a memory. If there are more commands than positions, the last
   *     entries before the end must not wait until the ring is full
   * @param outstanding how many entries the leader has outstanding; 300 are more than a follower
   *     reads at once
   * @param behindMax how many entries a follower may be behind: those of one long interval, and of
   *     the reads that follow it; at the end of the ring also a window of 300
   */
  @ParameterizedTest
  @CsvSource({
    "4096, 1, 1000, 20",
    "4096, 8, 3000, 150",
    "4096, 40, 6000, 700",
    "4096, 300, 20000, 10000",
    "512, 2, 1500, 400",
    "512, 3, 1500, 400"
  })
  void followersKeepUpByReadingTheirMemory(int ring, int outstanding, int commands, int behindMax) {
    LogWorld log =
        new LogWorld(
            SimWorld.of(3, 3),
            LogWorld.quiet(ring, 300).withPartialEntries(300),
            LogWorld.scripted(0, 0, 0),
            null);
    log.appendNow(1, 1);
    log.runTo(100);

    last = commands;
    for (int i = 0; i < outstanding; i++) {
      submit(log);
    }
    int behind = 0;
    for (int step = 1; answered < last; step++) {
      log.runTo(100 + 2 * step);
      behind = Math.max(behind, log.machines.get(0).size() - log.machines.get(1).size());
    }

    assertThat(behind).isLessThan(behindMax);
    log.runUntilAllApplied(last);
    assertThat(log.journal.violations()).isEmpty();
  }

  private void submit(LogWorld log) {
    if (submitted < last) {
      var _ =
          log.append(1, ++submitted)
              .whenComplete((result, failure) -> {
                answered++;
                submit(log);
              });
    }
  }
}
