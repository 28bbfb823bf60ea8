package org.remora.byzantine.contenders;

import java.util.List;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.memory.Clock;
import org.remora.testing.Behaviour;
import org.remora.testing.Flights;
import org.remora.testing.Plan;
import org.remora.testing.Worlds;

/** The kit's worlds and the log settings that the random runs of all Byzantine logs share. */
public final class LogWorlds {
  private LogWorlds() {}

  /**
   * Worlds in which f replicas lie or restart, links are slow or partitioned, and a minority of the
   * memories crashes or restarts empty. A restarted replica counts as one of the f.
   */
  public static Worlds of(int replicas, int memories, int f, List<Behaviour> liars) {
    return Worlds.of(replicas, memories)
        .faulty(n -> f)
        .byzantine(n -> f, liars)
        .restarts(n -> f, 3)
        .memoryCrashes(Worlds.minority())
        .memoriesComeBackDespiteRestarts()
        .troubledLinksAtAnyTime()
        .unstable(200 * Clock.DELAY_NANOS)
        .adversarial(0)
        .flights(Flights.HEAVY_TAILED, Flights.HEAVY_TAILED, Flights.UNEVEN, Flights.WIDE)
        .setting("checkpoint-every", 1, 4)
        .setting("checkpoints-ahead", 2, 4)
        .setting("chunk-bytes", 8, 67)
        .setting("ring", 2, 5)
        .setting("timeout-delays", 60, 159);
  }

  /** Applies the settings of a plan to a log. */
  public static ByzantineLog configured(ByzantineLog log, Plan plan) {
    int every = plan.number("checkpoint-every");
    return log.withRing(plan.number("ring"))
        .withCheckpoints(every, plan.number("checkpoints-ahead") * every)
        .withChunkBytes(plan.number("chunk-bytes"))
        .withPatienceNanos(plan.number("timeout-delays") * Clock.DELAY_NANOS);
  }
}
