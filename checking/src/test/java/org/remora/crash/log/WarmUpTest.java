package org.remora.crash.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.Costs;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/**
 * Tests that the warm-up of the leader takeover code ({@link WarmUp}) reaches no real memory and no
 * other replica.
 */
class WarmUpTest {
  @Test
  void aWarmUpReachesNoRealMemoryAndNoOtherReplica() {
    LogWorld log =
        new LogWorld(SimWorld.of(3, 3), LogWorld.quiet(256, 8), LogWorld.scripted(0, 0, 0), null);
    log.appendNow(1, 1);
    log.runTo(100);
    Costs before = log.world.process(1).costs();
    List<WarmUp> warmUps = new ArrayList<>();

    log.world.process(1).execute(() -> warmUps.add(WarmUp.start(log.world.process(1))));
    log.run(() -> !warmUps.isEmpty() && warmUps.get(0).takeovers() == WarmUp.TAKEOVERS, 10_000_000);

    assertThat(warmUps.get(0).takeovers()).isEqualTo(WarmUp.TAKEOVERS);
    assertThat(log.world.process(1).costs()).isEqualTo(before);
    assertThat(log.appendNow(1, 2)).isEqualTo(Value.ofWord(1));
    assertThat(log.journal.violations()).isEmpty();
  }
}
