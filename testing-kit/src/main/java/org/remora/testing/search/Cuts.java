package org.remora.testing.search;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.testing.Plan;
import org.remora.testing.liar.Network;

/**
 * Builds the splits of one plan, in which rounds are cut short: one step reaches only some
 * processes. So one process locks or decides a value, and the others time out. Most rules for a
 * change of leader matter only then, and splits between sides rarely lead there.
 */
final class Cuts {
  private static final int ROUNDS_MAX = 40;

  /** The courses of a fresh plan. The methods of the same names describe them. */
  enum Scenario {
    LONE_DECISION(55, 30, 90),
    STALE_LOCK(10, 30, 90),
    TURMOIL(40, 80, 55),
    PAUSE(75, 80, 55),
    FAILED_ROUND(20, 15, 50);

    /** The percentage of its plans in which process 1 should be correct. */
    final int correctLeader;

    /** Of those in which the messages of a step arrive in any order. */
    final int jittered;

    /** Of those in which the liars edit only after a decision. */
    final int overturning;

    Scenario(int correctLeader, int jittered, int overturning) {
      this.correctLeader = correctLeader;
      this.jittered = jittered;
      this.overturning = overturning;
    }
  }

  private final SplittableRandom random;
  private final Splits generator;
  private final Experience experience;
  private final Plan plan;
  private final ProcessSet correct;
  private final List<Plan.Split> splits = new ArrayList<>();
  private int round;

  /** The percentage of cuts whose messages arrive a few rounds later, and not at the end. */
  private int releasing;

  /** The side of the correct processes. The liars' copies on the other side hear nothing. */
  private int side;

  /** Whether these other copies hear everything later, when the correct processes join them. */
  private final boolean copiesCatchUp;

  private boolean changesCopies;
  private final boolean isolates;

  /** The process that alone has heard the last cut step; none after any other round. */
  private ProcessSet ahead = ProcessSet.none();

  Cuts(SplittableRandom random, Splits generator, Experience experience, Plan plan) {
    this.random = random;
    this.generator = generator;
    this.experience = experience;
    this.plan = plan;
    correct = ProcessSet.all(plan.processes()).without(plan.liars());
    isolates = chance(50);
    changesCopies = chance(50);
    copiesCatchUp = !changesCopies || chance(experience.isLog() ? 85 : 40);
  }

  Plan of(Scenario scenario) {
    return switch (scenario) {
      case LONE_DECISION -> loneDecision();
      case STALE_LOCK -> staleLock();
      case TURMOIL -> turmoil();
      case PAUSE -> pause();
      case FAILED_ROUND -> failedRound();
    };
  }

  /** One process decides, and the others go through further rounds. */
  private Plan loneDecision() {
    skipRounds();
    while (chance(15)) {
      cut(false);
      changeCopies();
    }
    cut(true);
    return afterDecision();
  }

  /**
   * One process locks a value, or only the liars do. The next round begins without it, and one
   * process decides there. Then the older lock returns.
   */
  private Plan staleLock() {
    skipRounds();
    boolean ofLiars = chance(50);
    ProcessSet absent = ofLiars || chance(30) ? one(correct) : ProcessSet.none();
    ProcessSet witness = one(correct.without(absent));
    // Process 2 is likely to lead the next round, which should not fail.
    witness = witness.contains(2) ? one(correct.without(absent)) : witness;
    long step =
        Math.max(
            chance(85) ? 1 : 0,
            experience.step(round, true) - (chance(70) ? 1 : random.nextInt(3)));
    ProcessSet deaf = ofLiars ? correct : correct.without(witness);
    add(Plan.Split.Kind.LATE, step, apart(absent), ProcessSet.none());
    add(Plan.Split.Kind.LATE, Long.MAX_VALUE, apart(absent), deaf);
    round++;
    side ^= 1;
    add(Plan.Split.Kind.LATE, 1, apart(witness), ProcessSet.none());
    ProcessSet isolated = chance(ofLiars ? 65 : 40) ? ProcessSet.none() : witness;
    ahead = one(correct.without(witness));
    add(Plan.Split.Kind.LATE, experience.step(round, true) - 1, apart(isolated), ProcessSet.none());
    add(
        Plan.Split.Kind.LATE,
        Long.MAX_VALUE,
        apart(isolated),
        chance(75) ? correct.without(ahead) : ProcessSet.none());
    side ^= chance(75) ? 1 : 0;
    changesCopies = false;
    return finish();
  }

  /** Repeats a run up to a decision, which then only its process makes. */
  Plan loneDecision(Course.Action decision) {
    Plan.Split last = resume(decision.moment());
    add(last.kind(), decision.moment().stepOfSplit() - 1, last.sides(), last.deaf());
    ahead = ProcessSet.of(decision.process());
    add(
        Plan.Split.Kind.LATE,
        Long.MAX_VALUE,
        last.kind() == Plan.Split.Kind.OPEN ? connected(last.sides()) : last.sides(),
        correct.without(ahead));
    return afterDecision();
  }

  /**
   * Repeats a run up to a round in which processes spoke for two values, and cuts the next ones.
   */
  Plan afterConflict(Course.Action conflict) {
    Plan.Split last = resume(conflict.moment());
    add(last.kind(), Long.MAX_VALUE, last.sides(), last.deaf());
    do {
      cut(chance(50));
    } while (chance(15));
    return finish();
  }

  /** A few rounds, each of which is cut, or has liars that tell two stories. */
  private Plan turmoil() {
    skipRounds();
    releasing = chance(experience.isLog() ? 75 : 25) ? 90 : 0;
    int cutting = chance(65) ? 70 : 25;
    for (int left =
            releasing > 0
                ? Math.max(2, Math.min(ROUNDS_MAX, experience.rounds()) - round)
                : 1 + random.nextInt(4);
        left > 0;
        left--) {
      if (chance(cutting)) {
        changeCopies();
        cut(false);
      } else {
        twoStories();
      }
    }
    return finish();
  }

  /**
   * One process stands still between two steps, so that its operations land amid those of others.
   */
  private Plan pause() {
    ProcessSet paused = correct.contains(1) && chance(70) ? ProcessSet.of(1) : one(correct);
    open(chance(60) ? 0 : experience.step(0, false));
    long steps = chance(25) ? Long.MAX_VALUE : experience.lateStep() + random.nextInt(-3, 1);
    add(Plan.Split.Kind.HOLD, steps, apart(ProcessSet.none()), paused);
    return finish();
  }

  /** The first round fails, so that the liars hear how a leader is changed. */
  private Plan failedRound() {
    changesCopies = false;
    open(chance(40) ? 0 : experience.step(0, true));
    // The liars' copies must not decide either, or they may stop.
    add(
        Plan.Split.Kind.LATE,
        Long.MAX_VALUE,
        List.of(
            new Plan.Split.Side(correct, ProcessSet.none()),
            new Plan.Split.Side(plan.liars(), ProcessSet.none())),
        correct);
    return finish();
  }

  private Plan.Split resume(Network.Moment moment) {
    splits.addAll(plan.splits().subList(0, moment.split()));
    round = moment.round() + 1;
    Plan.Split last = plan.splits().get(moment.split());
    side = last.sides().get(0).processes().size() < last.sides().get(1).processes().size() ? 1 : 0;
    return last;
  }

  /** Begins in a later round: a log may have a bug only after a checkpoint, say. */
  private void skipRounds() {
    for (int left = chance(30) ? random.nextInt(1 + Math.min(ROUNDS_MAX, experience.rounds())) : 0;
        left > 0;
        left--) {
      whole(ProcessSet.none());
    }
  }

  private Plan afterDecision() {
    // Some rounds fail, so that the liar's turn to lead comes.
    while (chance(25)) {
      changeCopies();
      cut(experience.step(round, false), ProcessSet.none(), correct.without(ahead));
    }
    return finish();
  }

  /** Adds quiet rounds, in which the late messages are still missing. */
  private Plan finish() {
    changeCopies();
    ProcessSet isolated = isolates && chance(60) ? ahead : ProcessSet.none();
    for (int left = 2 + random.nextInt(4); left > 0; left--) {
      whole(isolated);
    }
    if (chance(30)) {
      twoStories();
    } else {
      whole(ProcessSet.none());
    }
    return plan.withSplits(splits);
  }

  /** All processes are connected for some steps. */
  private void open(long steps) {
    add(Plan.Split.Kind.OPEN, steps, apart(ProcessSet.none()), ProcessSet.none());
  }

  /** Sometimes lets the other copies speak for the liars. These have not heard the cut step. */
  private void changeCopies() {
    side ^= changesCopies && chance(70) ? 1 : 0;
  }

  private void twoStories() {
    Splits.Style style = chance(65) ? Splits.Style.EVERYWHERE : Splits.Style.EVEN;
    add(
        chance(50) ? Plan.Split.Kind.OPEN : Plan.Split.Kind.HOLD,
        Long.MAX_VALUE,
        generator.sides(plan, style, chance(25)),
        ProcessSet.none());
    round++;
  }

  private void whole(ProcessSet isolated) {
    add(kind(isolated), Long.MAX_VALUE, apart(isolated), ProcessSet.none());
    round++;
  }

  /** Cuts a round. Often the process that is ahead takes no part, or the smallest quorum acts. */
  private void cut(boolean decisive) {
    ProcessSet isolated =
        !isolates || !chance(ahead.isEmpty() ? 45 : 70)
            ? ProcessSet.none()
            : ahead.isEmpty() ? one(correct) : ahead;
    ProcessSet chosen = one(correct.without(isolated));
    int dice = decisive ? 0 : random.nextInt(8);
    ahead = dice < 6 ? chosen : ProcessSet.none();
    cut(experience.step(round, decisive), isolated, dice == 6 ? chosen : correct.without(ahead));
  }

  private void cut(long step, ProcessSet isolated, ProcessSet deaf) {
    add(kind(isolated), step, apart(isolated), ProcessSet.none());
    add(Plan.Split.Kind.LATE, Long.MAX_VALUE, apart(isolated), deaf);
    round++;
  }

  private Plan.Split.Kind kind(ProcessSet isolated) {
    return !copiesCatchUp
        ? Plan.Split.Kind.LATE
        : isolated.isEmpty() ? Plan.Split.Kind.OPEN : Plan.Split.Kind.HOLD;
  }

  /**
   * Two sides with the liars on both. The isolated processes are apart from the other correct ones.
   */
  private List<Plan.Split.Side> apart(ProcessSet isolated) {
    Plan.Split.Side most =
        new Plan.Split.Side(ProcessSet.all(plan.processes()).without(isolated), ProcessSet.none());
    Plan.Split.Side few = new Plan.Split.Side(plan.liars().union(isolated), ProcessSet.none());
    return side == 0 ? List.of(most, few) : List.of(few, most);
  }

  /**
   * The sides of an open split for a kind that delays: with one side that has all correct
   * processes.
   */
  private List<Plan.Split.Side> connected(List<Plan.Split.Side> sides) {
    return sides.stream().anyMatch(each -> correct.without(each.processes()).isEmpty())
        ? sides
        : List.of(sides.get(0), sides.get(1), new Plan.Split.Side(correct, ProcessSet.none()));
  }

  private void add(Plan.Split.Kind kind, long steps, List<Plan.Split.Side> sides, ProcessSet deaf) {
    if (steps > 0) {
      splits.add(
          new Plan.Split(
              kind,
              steps > generator.nanosMax / Clock.DELAY_NANOS
                  ? generator.nanosMax
                  : steps * Clock.DELAY_NANOS,
              sides,
              deaf,
              kind == Plan.Split.Kind.LATE && chance(releasing)
                  ? (chance(20) ? 1 : 2 + random.nextInt(2))
                  : 0));
    }
  }

  private ProcessSet one(ProcessSet of) {
    return ProcessSet.of(of.stream().toArray()[random.nextInt(of.size())]);
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }
}
