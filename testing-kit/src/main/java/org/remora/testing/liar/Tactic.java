package org.remora.testing.liar;

import java.util.List;
import org.remora.testing.Plan;

/** The way in which the reordering liars of a run act. The plan's seed determines it. */
public enum Tactic {
  /** They hold back messages and writes. Often one copy sleeps meanwhile. */
  HOLD,
  /** One side hears parts of one story. Before or after that, all hear the other story. */
  TWO_ACTS,
  /** They withhold messages, and move contents between registers. */
  MOVE,
  /**
   * The copies take turns at one counter, and each side gets the other's certified messages late.
   */
  TAKE_TURNS,
  /**
   * One copy certifies, helps one side, and later lies to the other. The second copy only lends its
   * timeouts.
   */
  CHANGE_SIDES,
  /** A random subset of all this. */
  MIX;

  private static final List<Tactic> ALL = List.of(values());

  static Tactic of(Plan plan) {
    return ALL.get(Math.floorMod(plan.seed(), ALL.size()));
  }

  /** The plan with a near seed that gives this tactic. */
  public Plan in(Plan plan) {
    return plan.withSeed(plan.seed() - ALL.indexOf(of(plan)) + ALL.indexOf(this));
  }
}
