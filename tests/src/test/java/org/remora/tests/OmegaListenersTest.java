package org.remora.tests;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.RotatingOmega;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.Clock;
import org.remora.sim.SimWorld;

/** What every leader detector allows its listeners. */
class OmegaListenersTest {
  private static final long TURN = 100 * Clock.DELAY_NANOS;

  @Test
  void aListenerMayAddAnother() {
    SimWorld world = SimWorld.of(2, 3).build();
    List<Omega> omegas =
        List.of(
            HeartbeatOmega.install(world, new HeartbeatOmega.Settings(TURN / 5, 15, 6, 2, false))
                .get(1),
            RotatingOmega.start(world.process(2), TURN),
            ScriptedOmega.start(world.process(2), 1, List.of(new ScriptedOmega.Change(TURN, 2))));
    List<Omega> changed = new ArrayList<>();
    for (Omega omega : omegas) {
      omega.onChange(() -> omega.onChange(() -> {}));
      omega.onChange(() -> changed.add(omega));
    }
    world.crashProcess(1);
    world.run(() -> changed.containsAll(omegas), 100_000);
    assertThat(changed).containsAll(omegas);
  }
}
