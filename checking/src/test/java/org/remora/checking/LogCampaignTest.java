package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.checking.plan.LogPlans.Kind;
import org.remora.checking.program.LogEvents;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The properties of the log with all their tries, and with {@code remora.campaign.schedules}
 * further plans.
 */
@Search
@Slow
class LogCampaignTest extends LogProperties {
  private static final long SCHEDULES = Long.getLong("remora.campaign.schedules", 100_000);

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
    int foundedInUse = 0;
    for (long seed = 121; seed <= 720; seed++) {
      LogEvents lost = check(Kind.LOST, seed);
      founded += lost.healed > 0 && !lost.stuck ? 1 : 0;
    }
    for (long seed = 121; seed <= 180; seed++) {
      foundedInUse += check(lostWhileInUse(seed)).healed > 0 ? 1 : 0;
      resized += check(Kind.RESIZED, seed).resized > 1 ? 1 : 0;
    }
    assertThat(resized).as("logs that moved to another region").isGreaterThan(30);
    // About one in seven does. The bound is three standard deviations below that.
    assertThat(founded).as("young logs that went on from the replicas' state").isGreaterThan(60);
    assertThat(foundedInUse).as("logs in use that did so").isGreaterThan(50);
    assertThat(wrapped).as("rings that wrapped around twice").isGreaterThan(40);
    assertThat(behind).as("replicas that missed entries").isGreaterThan(20);
    assertThat(restored).as("installed snapshots").isGreaterThan(10);
    assertThat(leftBehind).as("replicas that the leader left behind").isGreaterThan(20);
    assertThat(unanswered).as("requests without an answer").isGreaterThan(3);
    assertThat(changed).as("changes of the membership").isGreaterThan(20);
    assertThat(stuck).as("logs whose entries are lost").isLessThan(4);
    assertThat(healed).as("memories that were members again").isGreaterThan(10);
  }

  /** The weaker requirements for faults that cannot be noticed must not cover all rollbacks. */
  @Test
  void mostRollbacksMustBeNoticed() {
    int healed = 0;
    int misled = 0;
    for (long seed = 1; seed <= 100; seed++) {
      LogEvents events = check(Kind.RESTORED, seed);
      healed += events.wentBack > 0 && !events.unnoticeable && events.healed > 0 ? 1 : 0;
      misled += events.misled ? 1 : 0;
    }
    assertThat(healed).as("memories that went back and were replaced").isGreaterThan(30);
    assertThat(misled).as("logs that split before anybody could notice").isPositive();
  }

  @Test
  void holdsOverManySchedules() {
    Kind[] kinds = {
      Kind.MEMBERS, Kind.RIVALS, Kind.REBORN, Kind.TAKEOVER, Kind.FAULTS, Kind.FAULTS
    };
    int stuck = 0;
    for (long seed = Seeds.SEED; seed < Seeds.SEED + SCHEDULES; seed++) {
      stuck += check(kinds[(int) (seed % kinds.length)], seed).stuck ? 1 : 0;
    }
    // One in a hundred, and three standard deviations more, because a few schedules may be unlucky.
    double most = SCHEDULES / 100.0;
    assertThat(stuck)
        .as("logs whose entries are lost")
        .isLessThan((int) (1 + most + 3 * Math.sqrt(most)));
  }

  @Test
  void holdsOverManyLossesAndRestarts() {
    for (long seed = Seeds.SEED; seed < Seeds.SEED + SCHEDULES / 5; seed++) {
      check(Kind.LOST, seed);
      check(Kind.DISKS, seed);
      check(Kind.RESTORED, seed);
      assertThat(check(Kind.RESTARTED, seed).finished).isTrue();
    }
  }
}
