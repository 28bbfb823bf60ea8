package org.remora.byzantine.log;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.core.Invariants;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.sim.SimWorld;

/**
 * Checks the {@link Invariants} of the newest run of each replica that keeps all rules, or breaks
 * one that only they notice.
 */
final class InvariantChecker {
  private final Map<Integer, Invariants> byProcess = new TreeMap<>();

  /** Includes a replica, in place of its earlier runs, and returns it. */
  ByzantineReplica watch(ByzantineReplica replica) {
    ByzantineLogRules rules = replica.core.context.rules();
    if (rules.equals(ByzantineLogRules.KEPT)
        || rules.equals(BrokenRule.KEEP_ALL_REQUESTS.rules())) {
      byProcess.put(replica.process(), new Invariants(replica.core));
    }
    return replica;
  }

  /** Checks all replicas. Returns a broken invariant; null if there is none. */
  @Nullable String violation() {
    for (Invariants invariants : byProcess.values()) {
      String violation = invariants.check();
      if (violation != null) {
        return violation;
      }
    }
    return null;
  }

  /** Checks one replica, which suffices after an event that ran only its code. */
  @Nullable String violation(int process) {
    Invariants invariants = byProcess.get(process);
    return invariants == null ? null : invariants.check();
  }

  /** Runs a world until {@code done}, and fails at the first event that breaks an invariant. */
  SimWorld.End run(SimWorld world, BooleanSupplier done, long eventsMax) {
    return world.run(
        () -> {
          String violation = violation();
          if (violation != null) {
            throw new AssertionError("after event " + world.events() + ", " + violation);
          }
          return done.getAsBoolean();
        },
        eventsMax);
  }
}
