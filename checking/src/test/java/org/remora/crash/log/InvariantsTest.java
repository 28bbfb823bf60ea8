package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.remora.checking.crash.LogMutation;
import org.remora.sim.SimWorld;

/** Tests that a violated invariant is reported, in the step that violates it. */
class InvariantsTest {
  private static final int COMMANDS = 20;

  /** Appends more commands at once than the window holds; each is an entry of its own. */
  private static void appendMany(@Nullable LogMutation mutation) {
    LogSettings settings = LogWorld.quiet(8, 2).withPartialEntries(COMMANDS);
    LogWorld log = new LogWorld(SimWorld.of(3, 3), settings, LogWorld.scripted(0, 0, 0), mutation);
    for (int i = 1; i <= COMMANDS; i++) {
      log.append(1, i);
    }
    log.world.run(
        () -> {
          log.checkInvariants();
          return log.machines.get(0).size() == COMMANDS;
        },
        100_000);
  }

  @Test
  void theIntactLogViolatesNone() {
    assertThatCode(() -> appendMany(null)).doesNotThrowAnyException();
  }

  @Test
  void aLeaderThatIgnoresTheWindowViolatesOne() {
    assertThatThrownBy(() -> appendMany(LogMutation.REUSE_UNDECIDED))
        .hasMessage("replica 1 violates an invariant: at most a window of entries is undecided");
  }
}
