package org.remora.group;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.internal.Reconfigurable;
import org.remora.group.ContextTest.Alarms;
import org.remora.group.ContextTest.Arm;
import org.remora.group.ContextTest.Draw;
import org.remora.group.ContextTest.Ring;
import org.remora.group.ContextTest.Rung;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimCluster;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** The cost of a group without work, and how fast it serves and recovers after such a time. */
class IdleTest {
  private static final String SEEDS = "org.remora.group.Site#seeds";

  /** What a machine receives in a second. At the fast pace it is 25 times as much. */
  private static final long BYTES_MAX = 1_500;

  private static TestGroup<Member> idle(long seed) throws Exception {
    TestGroup<Member> group = TestGroup.of(3, Sum::new).seed(seed).productionSizes().start();
    Site.add(group.any(), 3);
    group.simulation().runFor(ofMillis(8_000 + new Random(seed).nextInt(500)));
    return group;
  }

  private static void assertQuiet(TestGroup<?> group) {
    SimCluster cluster = group.simulation();
    List<String> operations = new ArrayList<>();
    long before = received(cluster);
    for (int n = 1; n <= 3; n++) {
      cluster.machine(n).onDisk((operation, path) -> operations.add(operation + " " + path));
    }
    cluster.runFor(ofSeconds(60));
    assertThat(operations).isEmpty();
    assertThat((received(cluster) - before) / 60 / 3).isLessThan(BYTES_MAX);
  }

  private static long received(SimCluster cluster) {
    return IntStream.rangeClosed(1, 3).mapToLong(n -> cluster.machine(n).bytesReceived()).sum();
  }

  private static Duration time(TestGroup<?> group, Future<?> request) throws Exception {
    Duration from = group.simulation().elapsed();
    Site.get(request);
    return group.simulation().elapsed().minus(from);
  }

  private static LogStatus summary(Member member) throws Exception {
    return Site.get(member.log().summary());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIdleGroupSendsLittleAndUsesNoDisk(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Sum::new).seed(Seeds.SEED).productionSizes();
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      Site.add(group.any(), 3);
      group.simulation().runFor(ofSeconds(15));
      assertQuiet(group);
    }
  }

  @Search
  @ParameterizedTest
  @MethodSource(SEEDS)
  void aServiceWithoutDueTimersIsQuietAndKeepsItsTime(long seed) throws Exception {
    var alarms = Service.of(Alarms::new, Draw.class, Arm.class, Ring.class, Rung.class);
    try (var group = TestGroup.of(3, alarms).seed(seed).productionSizes().start()) {
      Site.get(group.any().submit(new Arm("late", 90, 1)));
      group.simulation().runFor(ofSeconds(15));
      assertQuiet(group);
      var drawn = group.member(2).submit(new Draw());
      assertThat(time(group, drawn)).isLessThan(ofMillis(20));
      var now = group.simulation().machine(1).wallClock();
      assertThat(drawn.get().now()).isBetween(now.minusMillis(50), now);
      group.simulation().runFor(ofSeconds(17));
      assertThat(Site.get(group.any().read(new Rung()))).containsExactly("late");
    }
  }

  @Search
  @Test
  void aMigrationThatHasWaitedGetsARecentTime() throws Exception {
    var alarms = Service.of(Alarms::new, Draw.class, Rung.class);
    var second = alarms.version(2, (state, context) -> state.rung.add(context.now().toString()));
    try (var group = TestGroup.of(3, alarms).seed(Seeds.SEED).productionSizes().start()) {
      Site.get(group.any().submit(new Draw()));
      group.upgrade(1, second).awaitReady(ofSeconds(60));
      group.upgrade(2, second).awaitReady(ofSeconds(60));
      group.simulation().runFor(ofSeconds(15));
      assertQuiet(group);
      group.kill(3);
      group.simulation().runFor(ofSeconds(30));
      Site.get(group.member(1).upgradeWithout(3));
      Instant now = group.simulation().machine(1).wallClock();
      assertThat(Instant.parse(Site.get(group.member(1).read(new Rung())).get(0)))
          .isBetween(now.minusSeconds(2), now);
    }
  }

  @Test
  void aReplicaThatIsNoMemberGetsARecentTimeForItsCommand() throws Exception {
    var alarms = Service.of(Alarms::new, Draw.class);
    try (var group = TestGroup.of(3, alarms).seed(Seeds.SEED).productionSizes().start()) {
      Site.get(group.any().submit(new Draw()));
      var leaving = new Configuration.Change(Configuration.Change.Kind.REMOVE_REPLICA, 3);
      Site.get(group.member(1).log().feature(Reconfigurable.class).orElseThrow().change(leaving));
      group.simulation().runFor(ofSeconds(30));
      var drawn = group.member(3).submit(new Draw());
      assertThat(time(group, drawn)).isLessThan(ofMillis(500));
      Instant now = group.simulation().machine(1).wallClock();
      assertThat(drawn.get().now()).isBetween(now.minusSeconds(1), now);

      group.simulation().runFor(ofSeconds(60));
      Instant called = group.simulation().machine(1).wallClock();
      assertThat(Site.get(group.restart(3).submit(new Draw())).now())
          .isAfter(called.minusSeconds(3));
    }
  }

  @Search
  @ParameterizedTest
  @MethodSource(SEEDS)
  void theFirstRequestWaitsForNoPoll(long seed) throws Exception {
    try (var group = idle(seed)) {
      long term = summary(group.any()).term();
      for (int n = 1; n <= 3; n++) {
        var log = group.member(n).log();
        assertThat(time(group, log.read(Value.EMPTY))).isLessThan(ofMillis(10));
        group.simulation().runFor(ofSeconds(4));
        assertThat(time(group, log.append(Value.EMPTY))).isLessThan(ofMillis(20));
        group.simulation().runFor(ofMillis(10));
        assertThat(Site.get(group.member(n % 3 + 1).log().readStale(Value.EMPTY)).asText())
            .isEqualTo(String.valueOf(3 + n));
        group.simulation().runFor(ofSeconds(4));
      }
      assertThat(summary(group.any()).term()).isEqualTo(term);
    }
  }

  @Search
  @ParameterizedTest
  @MethodSource(SEEDS)
  void aLeaderIsReplacedInASecondWhenIdleAndAtOnceUnderLoad(long seed) throws Exception {
    assertThat(failover(seed, false, false)).isLessThan(ofMillis(600));
    assertThat(failover(seed, false, true)).isLessThan(ofMillis(700));
    assertThat(failover(seed, true, false)).isLessThan(ofMillis(80));
    assertThat(failover(seed, true, true)).isLessThan(ofMillis(200));
  }

  /** The time that a follower's command takes, right after the leader has failed. */
  private static Duration failover(long seed, boolean loaded, boolean silently) throws Exception {
    try (var group = idle(seed)) {
      int leader = group.leader().number();
      Member follower = group.member(leader % 3 + 1);
      for (int i = 0; loaded && i < 30; i++) {
        Site.count(follower);
        group.simulation().runFor(ofMillis(100));
      }
      if (silently) {
        group.simulation().machine(leader).powerCut();
      }
      group.kill(leader);
      return time(group, follower.log().append(Value.EMPTY));
    }
  }

  @Search
  @ParameterizedTest
  @MethodSource(SEEDS)
  void theRestReplaceACutOffLeaderWithoutARequest(long seed) throws Exception {
    try (var group = idle(seed)) {
      Member leader = group.leader();
      group.isolate(leader.number());
      group.simulation().runFor(ofMillis(1_200));
      assertThat(summary(group.member(leader.number() % 3 + 1)).leader())
          .isNotIn(0, leader.number());
      group.simulation().runFor(ofMillis(500));
      assertThat(Site.status(leader).cutOff()).isTrue();
      group.heal();
      group.simulation().runFor(ofSeconds(15));
      assertQuiet(group);
    }
  }

  @Search
  @ParameterizedTest
  @MethodSource(SEEDS)
  void troublesOfAFollowerDoNotDeposeAnIdleLeader(long seed) throws Exception {
    Random random = new Random(seed);
    try (var group = idle(seed)) {
      int leader = group.leader().number();
      long term = summary(group.leader()).term();
      for (int i = 0; i < 8; i++) {
        int follower = (leader + random.nextInt(2)) % 3 + 1;
        Duration length = ofMillis(random.nextInt(1, 1_500));
        switch (i % 4) {
          case 0 -> group.simulation().machine(follower).pause(length);
          case 1 -> group.isolate(follower);
          case 2 -> group.kill(follower);
          default -> group.stop(follower);
        }
        group.simulation().runFor(length);
        group.heal();
        if (i % 4 >= 2) {
          group.restart(follower);
        }
        group.simulation().runFor(ofMillis(random.nextInt(2_000, 6_000)));
      }
      assertThat(summary(group.leader()).term()).isEqualTo(term);
    }
  }
}
