package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.remora.checking.plan.LogPlans;
import org.remora.checking.plan.LogPlans.Kind;
import org.remora.checking.program.LogEvents;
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
class LogPropertyTest {
  private static final long SCHEDULES = Long.getLong("remora.campaign.schedules", 100_000);
  private static final LogHunt LOG = LogHunt.of();

  /** Runs the plan of a seed, which must meet all requirements. */
  private static LogEvents check(Kind kind, long seed) {
    return check(new LogPlans().random(kind, seed, Given.nothing()));
  }

  private static LogEvents check(Plan plan) {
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

  /** The outage of this seed spares only memory 2, and the log begins with memories 1 and 3. */
  @Test
  void oneInitialMemberKeepsItsContents() {
    Plan plan = new LogPlans().random(Kind.REBORN, -9_026_581, Given.nothing());
    assertThat(plan.toString()).contains("members=1.3", "reborn:m3").doesNotContain("reborn:m1");
    check(plan);
  }

  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileMostMemoriesLoseTheirContentsAtOnce(@ForAll long seed) {
    check(Kind.LOST, seed);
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

  /** Commands fail, at all replicas or at one alone. */
  @Property(tries = 200, edgeCases = EdgeCasesMode.NONE)
  void holdsWhileCommandsFail(@ForAll long seed) {
    check(Kind.REFUSING, seed);
    check(Kind.SICK, seed);
  }

  /** The same seeds every time: what the properties are about does happen. */
  @Test
  void whatRandomExecutionsAreForHappens() {
    int wrapped = 0;
    int behind = 0;
    int restored = 0;
    int leftBehind = 0;
    int unanswered = 0;
    int changed = 0;
    int stuck = 0;
    int healed = 0;
    for (long seed = 1; seed <= 120; seed++) {
      healed += check(Kind.REBORN, seed).healed > 0 ? 1 : 0;
      LogEvents events = check(seed % 3 == 0 ? Kind.MEMBERS : Kind.FAULTS, seed);
      wrapped += events.wrapped ? 1 : 0;
      behind += events.behind > 0 ? 1 : 0;
      restored += events.restored > 0 ? 1 : 0;
      leftBehind += events.leftBehind > 0 ? 1 : 0;
      unanswered += events.unanswered > 0 ? 1 : 0;
      changed += events.changed > 0 ? 1 : 0;
      stuck += events.stuck ? 1 : 0;
    }
    int resized = 0;
    int founded = 0;
    for (long seed = 121; seed <= 180; seed++) {
      LogEvents lost = check(Kind.LOST, seed);
      founded += lost.healed > 0 && !lost.stuck ? 1 : 0;
      resized += check(Kind.RESIZED, seed).resized > 1 ? 1 : 0;
    }
    assertThat(resized).as("logs that moved to another region").isGreaterThan(30);
    assertThat(founded).as("logs that went on from the replicas' state").isGreaterThan(8);
    assertThat(wrapped).as("rings that wrapped around twice").isGreaterThan(40);
    assertThat(behind).as("replicas that missed entries").isGreaterThan(20);
    assertThat(restored).as("installed snapshots").isGreaterThan(10);
    assertThat(leftBehind).as("replicas that the leader left behind").isGreaterThan(20);
    assertThat(unanswered).as("requests without an answer").isGreaterThan(3);
    assertThat(changed).as("changes of the membership").isGreaterThan(20);
    assertThat(stuck).as("logs whose entries are lost").isLessThan(4);
    assertThat(healed).as("memories that were members again").isGreaterThan(10);
  }

  @Test
  @Tag("campaign")
  void holdsOverManySchedules() {
    Kind[] kinds = {
      Kind.MEMBERS, Kind.RIVALS, Kind.REBORN, Kind.TAKEOVER, Kind.FAULTS, Kind.FAULTS
    };
    int stuck = 0;
    for (long seed = 1; seed <= SCHEDULES; seed++) {
      stuck += check(kinds[(int) (seed % kinds.length)], seed).stuck ? 1 : 0;
    }
    // One in a hundred, and three standard deviations more, because a few schedules may be unlucky.
    double most = SCHEDULES / 100.0;
    assertThat(stuck)
        .as("logs whose entries are lost")
        .isLessThan((int) (1 + most + 3 * Math.sqrt(most)));
  }

  @Test
  @Tag("campaign")
  void holdsOverManyLossesAndRestarts() {
    for (long seed = 1; seed <= SCHEDULES / 5; seed++) {
      check(Kind.LOST, seed);
      assertThat(check(Kind.RESTARTED, seed).finished).isTrue();
    }
  }
}
