package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.remora.checking.plan.LogPlans;
import org.remora.checking.plan.LogPlans.Kind;
import org.remora.checking.program.LogEvents;
import org.remora.memory.Clock;
import org.remora.sim.Fault;
import org.remora.testing.Counterexample;
import org.remora.testing.LeaderChange;
import org.remora.testing.Outage;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;

/**
 * Checks random executions of the log. All replicas apply prefixes of one sequence, which contains
 * every acknowledged command and no command twice. Reads and commands together are linearizable.
 * Once the schedule is fair, every request is answered and every replica catches up.
 */
abstract class LogProperties {
  private static final LogHunt LOG = LogHunt.of();

  /** Runs the plan of a seed, which must meet all requirements. */
  static LogEvents check(Kind kind, long seed) {
    return check(new LogPlans().random(kind, seed, Given.nothing()));
  }

  static LogEvents check(Plan plan) {
    Trial trial = LOG.trial(plan);
    Run run = trial.run(plan);
    Optional<String> wrong = trial.counterexample(run).map(Counterexample::wrong);
    assertThat(wrong).as("%s", plan).isEmpty();
    return LogProgram.judged(run).events();
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void holds(@ForAll long seed) {
    check(Kind.FAULTS, seed);
  }

  @Property(tries = 120, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileMembersChange(@ForAll long seed) {
    check(Kind.MEMBERS, seed);
  }

  /** A memory and a link are slower than in other plans: answers take longer than a time-out. */
  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileAMemoryAndALinkAreTooSlow(@ForAll long seed) {
    Kind kind = (seed & 1) == 0 ? Kind.FAULTS : Kind.MEMBERS;
    Plan plan = new LogPlans().random(kind, seed, Given.nothing());
    List<LeaderChange> leaders = plan.leaders().get(0);
    long until = leaders.get(leaders.size() - 1).nanos();
    Outage outage = Outage.memoryAndLinkTooSlow(until);
    List<Fault> faults = new ArrayList<>(plan.faults());
    faults.addAll(outage.draw(plan.processes(), plan.memories(), new SplittableRandom(seed)));
    check(plan.withFaults(faults));
  }

  @Property(tries = 400, edgeCases = EdgeCasesMode.NONE)
  void holdsAmongRivals(@ForAll long seed) {
    check(Kind.RIVALS, seed);
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileMemoriesLoseTheirContents(@ForAll long seed) {
    check((seed & 7) == 7 ? Kind.TAKEOVER : Kind.REBORN, seed);
  }

  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileMostMemoriesLoseTheirContentsAtOnce(@ForAll long seed) {
    check(Kind.LOST, seed);
  }

  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void goesOnWhenALogInUseLosesMostMemories(@ForAll long seed) {
    assertThat(check(lostWhileInUse(seed)).finished).isTrue();
  }

  /**
   * A plan of {@link Kind#LOST} whose faults begin when every replica has opened a session. Before
   * that, a replica cannot tell its first start from a lost store, so the log may wait for an
   * operator.
   */
  static Plan lostWhileInUse(long seed) {
    long start = 450 * Clock.DELAY_NANOS;
    Plan plan = new LogPlans().random(Kind.LOST, seed, Given.nothing());
    List<Fault> faults = new ArrayList<>();
    for (Fault fault : plan.faults()) {
      if (fault instanceof Fault.SlowMemory slow) {
        faults.add(new Fault.SlowMemory(slow.memory(), start, start + slow.until(), slow.nanos()));
      } else {
        var loss = (Fault.MemoryRebirth) fault;
        faults.add(new Fault.MemoryRebirth(loss.memory(), start + loss.nanos(), loss.unaware()));
      }
    }
    return plan.withFaults(faults);
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileAllReplicasRestart(@ForAll long seed) {
    assertThat(check(Kind.RESTARTED, seed).finished).isTrue();
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileTheLogMovesToOtherRegions(@ForAll long seed) {
    check(Kind.RESIZED, seed);
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileReplicasAreAdded(@ForAll long seed) {
    check(Kind.GROWN, seed);
  }

  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileOneReplicaAloneListsNewMemories(@ForAll long seed) {
    check((seed & 7) == 7 ? Kind.LISTED_APART : Kind.LISTED_ONCE, seed);
  }

  @Property(tries = 400, edgeCases = EdgeCasesMode.NONE)
  void holdsWhenALeaderIsDeposedWithAWriteInFlight(@ForAll long seed) {
    check(Kind.DEPOSED, seed);
  }

  @Property(tries = 100, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileMoreCommandsWaitThanTheRingHolds(@ForAll long seed) {
    check(Kind.CROWDED, seed);
  }

  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileDisksLie(@ForAll long seed) {
    check((seed & 1) == 0 ? Kind.RESTORED : Kind.DISKS, seed);
  }

  @Property(tries = 100, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileMembersChangeAfterACrash(@ForAll long seed) {
    assertThat(check(Kind.SHRINKING, seed).finished).isTrue();
  }

  /** Commands fail, at all replicas or at one alone. */
  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileCommandsFail(@ForAll long seed) {
    check(Kind.REFUSING, seed);
    check(Kind.SICK, seed);
  }
}
