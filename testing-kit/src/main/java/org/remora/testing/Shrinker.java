package org.remora.testing;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.remora.sim.Choice;

/**
 * Shrinks a counterexample in three steps.
 *
 * <ol>
 *   <li>Simplify the plan of the run: its faults, sizes and settings. In this step a seeded
 *       adversary chooses the order of events. Try each simpler plan with the original seed and
 *       with other seeds. If it still breaks the same requirement, keep it and simplify further.
 *   <li>Record the adversary's choices. Remove choices as long as the same requirement breaks
 *       [Zeller 2002, ddmin]. Do the same with the edits of liars.
 *   <li>Simplify the plan again, now with the recorded choices and without trying other seeds. Stop
 *       when no simpler plan breaks the requirement.
 * </ol>
 */
final class Shrinker {
  /** Number of other seeds to try with a simpler shape. */
  private static final int OTHER_SEEDS = 100;

  private final Trial trial;
  private final Counterexample found;
  private Counterexample best;
  private int runs;
  private long events;

  Shrinker(Counterexample found) {
    this.found = found;
    trial = found.trial();
    best = found;
  }

  Counterexample shrink() {
    // Plans with edits have many splits, and most of those can go without another seed.
    double share = found.edits().isEmpty() ? 1 : 0.6;
    if (share < 1) {
      simplify(false, share);
    }
    simplify(true, share);
    writeDown();
    leaveOut();
    while (foundShorter()) {
      writeDown();
      leaveOut();
    }
    leaveOutEdits();
    boolean minimal = simplify(false, 1);
    return new Counterexample(
        trial,
        best.plan(),
        best.requirement(),
        best.wrong(),
        best.cause(),
        found.drawn(),
        minimal,
        runs,
        best.edits(),
        null);
  }

  /**
   * Moves to simpler plans as long as one fails. Returns false if this share of the limit on runs
   * was reached.
   */
  private boolean simplify(boolean withOtherSeeds, double share) {
    SplittableRandom seeds = new SplittableRandom(best.plan().seed());
    for (boolean simplified = true; simplified; ) {
      simplified = false;
      if (!isWithin(share)) {
        return false;
      }
      for (Plan simpler : trial.simpler(best.plan())) {
        if (!isWithin(share)) {
          return false;
        }
        if (fails(simpler) || (withOtherSeeds && failsWithAnotherSeed(simpler, seeds))) {
          simplified = true;
          break;
        }
      }
    }
    return true;
  }

  private boolean failsWithAnotherSeed(Plan plan, SplittableRandom seeds) {
    boolean sameShape = plan.withOrder(best.plan().order()).equals(best.plan());
    if (sameShape && !isMuchShorter(plan.order(), best.plan().order())) {
      return false;
    }
    for (int i = 0; i < OTHER_SEEDS && isWithin(0.5); i++) {
      if (fails(plan.withSeed(seeds.nextLong(1_000_000_000)))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether an adversary orders at most half of the events that it did before, or none. A recorded
   * order must not be replaced by the random order of another seed.
   */
  private static boolean isMuchShorter(Order order, Order before) {
    return before instanceof Order.Adversarial many
        && (order instanceof Order.InTime
            || (order instanceof Order.Adversarial few && few.events() <= many.events() / 2));
  }

  /** Replaces the adversary by a list of the choices that it made. */
  private void writeDown() {
    if (best.plan().order() instanceof Order.Adversarial) {
      List<Choice> choices = new ArrayList<>();
      Run.of(trial, best.plan(), choices::add, null);
      fails(best.plan().withOrder(Order.of(choices)));
    }
  }

  /** Lists the liars' edits in the plan, and removes ever shorter sequences of them. */
  private void leaveOutEdits() {
    if (best.edits().isEmpty()
        || !fails(best.plan().withEdits(trial.run(best.plan()).forgery().numbers()))) {
      return;
    }
    for (int length = best.plan().edits().size(); length >= 1; length /= 2) {
      for (int end = best.plan().edits().size(); end > 0 && !exhausted(); end -= length) {
        fails(Simpler.withoutEdits(best.plan(), Math.max(0, end - length), end));
      }
    }
  }

  /** Removes sequences of choices, from the end on, with ever shorter sequences. */
  private void leaveOut() {
    if (!(best.plan().order() instanceof Order.Chosen chosen)) {
      return;
    }
    for (int length = Math.max(1, chosen.choices().size() / 2); length >= 1; length /= 2) {
      int end = choices().size();
      while (end > 0 && !exhausted()) {
        int begin = Math.max(0, end - length);
        List<Choice> choices = choices();
        boolean left = fails(best.plan().withOrder(Order.of(Simpler.later(choices, begin, end))));
        if (!left && !exhausted()) {
          fails(best.plan().withOrder(Order.of(Simpler.without(choices, begin, end))));
        }
        end = begin;
      }
    }
  }

  /**
   * Searches for a seed whose adversary breaks the requirement in fewer events than there are
   * choices.
   */
  private boolean foundShorter() {
    Plan plan = best.plan();
    int length = choices().size();
    SplittableRandom seeds = new SplittableRandom(plan.seed());
    for (int i = 0; length > 4 && i < 5 * OTHER_SEEDS && isWithin(0.75); i++) {
      Order shorter = Order.adversarial(length / 2 + seeds.nextInt(length / 2));
      if (exhausted() || fails(plan.withOrder(shorter).withSeed(seeds.nextLong(1_000_000_000)))) {
        return !exhausted();
      }
    }
    return false;
  }

  private List<Choice> choices() {
    return best.plan().order() instanceof Order.Chosen chosen ? chosen.choices() : List.of();
  }

  private boolean exhausted() {
    return !isWithin(1);
  }

  /**
   * Whether less than this share of the runs and events is used up. The search with other seeds
   * leaves some of both for the steps after it, without which the plan would not be minimal.
   */
  private boolean isWithin(double share) {
    return runs < share * trial.shrinkRunsMax && events < share * trial.shrinkEventsMax;
  }

  /** Runs a plan. If it breaks the same requirement, it becomes the best so far. */
  private boolean fails(Plan plan) {
    Run run = trial.run(plan);
    runs++;
    events += run.world().events();
    Counterexample other = trial.judge(run);
    if (other == null || !other.requirement().equals(found.requirement())) {
      return false;
    }
    best = other;
    return true;
  }
}
