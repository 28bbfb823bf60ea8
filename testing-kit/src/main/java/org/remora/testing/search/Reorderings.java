package org.remora.testing.search;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.LongFunction;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.testing.Behaviour;
import org.remora.testing.Behaviours;
import org.remora.testing.Plan;
import org.remora.testing.liar.Colluder;
import org.remora.testing.liar.Tactic;

/**
 * Chooses the plans in which the liars {@linkplain Behaviours#REORDERS reorder}. Their sides stay
 * the same through several rounds, because these liars choose the times themselves. So they also
 * suit a pipeline, which has no pauses between its rounds.
 */
final class Reorderings {
  private static final int ROUNDS = 8;
  private static final int ATTEMPTS_MAX = 12;
  private static final List<Tactic> WITHOUT_COUNTERS =
      List.of(Tactic.HOLD, Tactic.TWO_ACTS, Tactic.HOLD, Tactic.TWO_ACTS, Tactic.MIX);
  private static final List<Tactic> WITH_COUNTERS =
      List.of(
          Tactic.TAKE_TURNS,
          Tactic.CHANGE_SIDES,
          Tactic.TAKE_TURNS,
          Tactic.CHANGE_SIDES,
          Tactic.TAKE_TURNS,
          Tactic.CHANGE_SIDES,
          Tactic.MIX);

  private final SplittableRandom random;
  private final Splits splits;
  private final LongFunction<Plan> plans;
  private final Set<Integer> fixed;

  Reorderings(
      SplittableRandom random, Splits splits, LongFunction<Plan> plans, Set<Integer> fixed) {
    this.random = random;
    this.splits = splits;
    this.plans = plans;
    this.fixed = fixed;
  }

  Plan next(boolean withCounters, boolean withMemories) {
    List<Tactic> tactics = withCounters && random.nextInt(8) > 0 ? WITH_COUNTERS : WITHOUT_COUNTERS;
    Tactic tactic =
        withMemories && random.nextInt(3) == 0
            ? Tactic.MOVE
            : tactics.get(random.nextInt(tactics.size()));
    Plan plan = plans.apply(random.nextLong());
    // Two stories need a liar that leads, and most algorithms begin with process 1.
    boolean leads = !withCounters && tactic != Tactic.MOVE && random.nextInt(4) > 0;
    int wanted = leads ? 1 : 1 + random.nextInt(3);
    for (int i = 0; i < ATTEMPTS_MAX && !plan.isByzantine(wanted); i++) {
      plan = plans.apply(random.nextLong());
    }
    for (Map.Entry<Integer, Behaviour> liar : plan.byzantine().entrySet()) {
      if (liar.getValue() instanceof Colluder && !fixed.contains(liar.getKey())) {
        plan = plan.withByzantine(liar.getKey(), Behaviours.REORDERS);
      }
    }
    if (splits.allowsCuts(plan) && random.nextInt(tactic == Tactic.MOVE ? 2 : 16) == 0) {
      return stalled(tactic.in(plan));
    }
    // With n = 2f + 1, the liars and one correct process are a quorum.
    boolean isApart = random.nextInt(8) < (withCounters ? 7 : 1);
    Splits.Style style =
        isApart || random.nextInt(6) > 0 ? Splits.Style.EVEN : Splits.Style.EVERYWHERE;
    List<Plan.Split.Side> sides = splits.sides(plan, style, isApart && random.nextBoolean());
    Plan.Split.Kind kind =
        isApart && splits.delaysLinks ? Plan.Split.Kind.HOLD : Plan.Split.Kind.OPEN;
    return tactic
        .in(plan)
        .withSplits(Collections.nCopies(ROUNDS, new Plan.Split(kind, splits.nanosMax, sides)));
  }

  /**
   * One correct process is cut off after a few steps, so that stale contents can pass for its next
   * ones.
   */
  private Plan stalled(Plan plan) {
    List<Integer> correct = plan.correct();
    ProcessSet one =
        ProcessSet.of(correct.get(random.nextInt(4) > 0 ? 0 : random.nextInt(correct.size())));
    ProcessSet all = ProcessSet.all(plan.processes());
    Plan.Split.Side rest = new Plan.Split.Side(all.without(one), ProcessSet.all(plan.memories()));
    List<Plan.Split> list =
        new ArrayList<>(
            Collections.nCopies(
                ROUNDS, new Plan.Split(Plan.Split.Kind.HOLD, splits.nanosMax, List.of(rest))));
    long nanos = 1 + random.nextLong((random.nextBoolean() ? 2 : 8) * Clock.DELAY_NANOS);
    list.set(
        0,
        new Plan.Split(
            Plan.Split.Kind.OPEN,
            Math.min(nanos, splits.nanosMax),
            List.of(new Plan.Split.Side(all, ProcessSet.none()))));
    return plan.withSplits(list);
  }
}
