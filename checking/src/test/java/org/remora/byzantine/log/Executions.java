package org.remora.byzantine.log;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.adversary.Liar;
import org.remora.memory.Clock;
import org.remora.memory.ProcessSet;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;

/**
 * The random executions of the Byzantine log with every liar and every fault. A seed determines the
 * plan, and the plan alone determines the execution.
 */
final class Executions {
  /** Half of the liars are twins, which find the most. */
  static final List<Liar> LIARS =
      Stream.of(Liar.values()).flatMap(liar -> Stream.of(Liar.TWINS, liar)).toList();

  private static final int PROGRESS_EVERY = 10_000;

  private final int replicas;
  private final Trial trial;
  private boolean hasLearners;

  /** How many memories there are if f of them lie; else 0. */
  private int memories;

  private boolean wholeMachines;
  private boolean hasRemoved;

  Executions(int replicas, ByzantineLogRules rules) {
    this.replicas = replicas;
    trial = ReplicasProgram.trial(replicas, rules, LIARS);
  }

  /** Gives every plan {@link Learners} in place of other clients. */
  Executions withLearners() {
    hasLearners = true;
    return this;
  }

  /**
   * Gives every plan so many memories, of which f lie. With two more than 3f + 1, a correct one may
   * fail, too.
   */
  Executions withLyingMemories(int of) {
    memories = of;
    return this;
  }

  /** Gives every plan 3f + 1 machines, of which f lie with replica, disk and memory. */
  Executions withLyingMachines(int f) {
    wholeMachines = true;
    return withLyingMemories(3 * f + 1);
  }

  /** Removes one of the machines from every plan's log. It goes on as one liar more. */
  Executions withRemovedMachine() {
    wholeMachines = true;
    hasRemoved = true;
    return withLyingMemories(replicas);
  }

  /** Generates the plan of a seed. */
  Plan draw(long seed) {
    SplittableRandom random = new SplittableRandom(~seed);
    Worlds worlds = trial.worlds();
    if (random.nextInt(8) == 0) {
      worlds = worlds.setting("large", 1, 1);
    }
    if (hasLearners || (memories > 0 && random.nextInt(8) == 0)) {
      worlds = worlds.clients(Learners.PROCESSES).setting("learners", 1, 1);
    } else if (random.nextBoolean()) {
      worlds = worlds.clients(ChangingClients.PROCESSES).setting("clients", 1, 1);
    }
    if (random.nextInt(4) == 0) {
      worlds = worlds.setting("lost-checkpoints", 1, 1);
    }
    int f = Math.min((replicas - 1) / 2, (memories - 1) / 3);
    if (hasRemoved) {
      int liars = (memories - 2) / 3 + 1;
      worlds =
          worlds
              .memories(memories, memories)
              .setting(LyingMemories.SETTING, liars, liars)
              .setting(ReplicasProgram.REMOVED, 1, 1)
              .memoryCrashes(Worlds.none())
              .faulty(n -> liars)
              .atTheBounds();
    } else if (memories > 0) {
      worlds =
          worlds
              .memories(memories, memories)
              .setting(LyingMemories.SETTING, f, f)
              .memoryCrashes(m -> (m - 3 * f - 1) / 2);
      worlds =
          wholeMachines
              ? worlds.faulty(n -> f).atTheBounds()
              : worlds.setting(LyingMemories.APART, 1, 1);
    }
    Plan plan =
        atTheMemories(worlds, seed, memories == 0 || (memories >= 3 * f + 3 && !hasRemoved));
    return random.nextBoolean() ? RandomDisks.add(plan, replicas, random) : plan;
  }

  /** Generates a plan. A quarter has torn writes, and a quarter a {@link RollingRestart}. */
  private static Plan atTheMemories(Worlds worlds, long seed, boolean mayRoll) {
    SplittableRandom random = new SplittableRandom(seed).split();
    Plan plan;
    if (random.nextInt(4) > 0 || !mayRoll) {
      plan = worlds.draw(seed);
    } else {
      // The operator needs all other memories while he restarts one.
      plan =
          worlds
              .memoryCrashes(Worlds.none())
              .setting(RollingRestart.OPTION, 1, RollingRestart.MEMORIES_MAX)
              .draw(seed);
      List<Fault> faults = new ArrayList<>(plan.faults());
      List<Integer> correct = RollingRestart.correctMemories(plan);
      faults.add(
          new Fault.MemoryRebirth(
              correct.get(random.nextInt(correct.size())),
              random.nextLong(200 * Clock.DELAY_NANOS),
              ProcessSet.none()));
      plan = plan.withFaults(faults);
    }
    return random.nextInt(4) == 0 ? plan.withTearing(SimWorld.Tearing.FRAMED) : plan;
  }

  /** Whether one of the first seeds breaks safety. */
  boolean findsViolation(long seeds, long eventsMax) {
    Trial safety = trial.require(ReplicasProgram.SAFETY).eventsMax(eventsMax);
    for (long seed = 1; seed <= seeds; seed++) {
      if (safety.counterexample(draw(seed)).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /** The first step that the model rejects in one of the first seeds, in a run that stays safe. */
  Optional<String> rejectedStep(long seeds, long eventsMax) {
    Trial limited = trial.eventsMax(eventsMax);
    return LongStream.rangeClosed(1, seeds)
        .mapToObj(seed -> limited.run(draw(seed)))
        .filter(run -> limited.require(ReplicasProgram.SAFETY).counterexample(run).isEmpty())
        .flatMap(run -> limited.require(ReplicasProgram.MODEL).counterexample(run).stream())
        .map(Counterexample::wrong)
        .findFirst();
  }

  /**
   * The first plan with disks that fails here, by safety or by progress, but not if all rules are
   * kept.
   */
  Optional<Plan> failureWithDisks(long seeds, long eventsMax) {
    Trial kept = ReplicasProgram.trial(replicas, ByzantineLogRules.KEPT, LIARS);
    return LongStream.rangeClosed(1, seeds)
        .mapToObj(this::draw)
        .filter(plan -> plan.settings().containsKey(RandomDisks.SETTING))
        .filter(plan -> fails(trial.eventsMax(eventsMax), plan))
        .filter(plan -> !fails(kept.eventsMax(eventsMax), plan))
        .findFirst();
  }

  private static boolean fails(Trial trial, Plan plan) {
    return trial.counterexample(plan).isPresent();
  }

  /**
   * Runs consecutive seeds, and goes on after a failure. It prints a line that replays each
   * failure, and the counts of all faults. With the property {@code remora.plan} it runs that plan
   * instead.
   *
   * @return the lines of the failures
   */
  List<String> run(long from, long runs, PrintStream out) {
    if (System.getProperty(Counterexample.PLAN_PROPERTY) != null) {
      Trials.of(from, runs).check(trial);
      return new ArrayList<>();
    }
    List<String> failures = new ArrayList<>();
    Map<String, Long> counts = new TreeMap<>();
    long began = System.nanoTime();
    long events = 0;
    for (long done = 1; done <= runs; done++) {
      Plan plan = draw(from + done - 1);
      Run run = trial.run(plan);
      events += run.world().events();
      kinds(plan).distinct().forEach(kind -> counts.merge(kind, 1L, Long::sum));
      trial
          .counterexample(run)
          .ifPresent(found -> {
            String line =
                "%s is broken: %s; replay with -D%s='%s'"
                    .formatted(
                        found.requirement(), found.wrong(), Counterexample.PLAN_PROPERTY, plan);
            failures.add(line);
            out.println(line);
          });
      if (done % PROGRESS_EVERY == 0 || done == runs) {
        out.printf(
            Locale.ROOT,
            "n = %d: %,d executions from seed %d, %,d failed, %,d events, %.1f s%n",
            replicas,
            done,
            from,
            failures.size(),
            events,
            (System.nanoTime() - began) / 1e9);
      }
    }
    out.println("executions with " + counts);
    return failures;
  }

  private static Stream<String> kinds(Plan plan) {
    return Stream.of(
            plan.faults().stream().map(fault -> fault.getClass().getSimpleName()),
            Stream.of("torn writes").filter(kind -> plan.tearing() != SimWorld.Tearing.NONE),
            plan.byzantine().values().stream().map(liar -> "liar " + liar.name()),
            plan.settings().keySet().stream().filter(ReplicasProgram.OPTIONS::contains))
        .flatMap(kinds -> kinds);
  }
}
