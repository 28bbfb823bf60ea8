package org.remora.byzantine.log.context;

import java.util.List;
import org.remora.byzantine.common.Statement;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.SimWorld;

/** A simulated world in which a test makes single parts of replicas. Nothing else runs there. */
public final class Rig {
  public static final long TIMEOUT = 100 * Clock.DELAY_NANOS;

  /** Three replicas, of which one may lie, with chunks of 4 bytes. */
  public static final Config CONFIG =
      new Config(
          0,
          3,
          1,
          4,
          1024,
          TIMEOUT,
          5,
          10,
          4096,
          4,
          0,
          0,
          0,
          "log",
          ProcessSet.none(),
          ProcessSet.none(),
          List.of());

  public final SimWorld world = SimWorld.of(3, 3).build();
  public final History history = new History(Statement.digest(Value.EMPTY));

  public Rig() {
    world.defineEverywhere(CONFIG.region());
  }

  /** A new context for a process. */
  public Context context(int process) {
    return context(process, ByzantineLogRules.KEPT);
  }

  /** As above, under other rules. */
  public Context context(int process, ByzantineLogRules rules) {
    return Context.of(CONFIG, world.process(process), rules, history, why -> {});
  }

  /** Lets time pass. */
  public void pass(long nanos) {
    boolean[] over = {false};
    world.process(1).clock().after(nanos, () -> over[0] = true);
    world.run(() -> over[0], 10_000);
  }
}
