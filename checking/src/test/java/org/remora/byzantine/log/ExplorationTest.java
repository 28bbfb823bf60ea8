package org.remora.byzantine.log;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.checking.byzantine.BrokenRule;
import org.remora.sim.explore.Counterexample;
import org.remora.sim.explore.Explorer;
import org.remora.sim.explore.Report;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Explores the log's own classes in the worlds of {@link ExploredLog}, with one memory, and of
 * {@link ExploredLiar}.
 */
class ExplorationTest {
  /** A replica with a field that the explorer cannot compare would make the search endless. */
  private static final long STATES_MAX = 1_000_000;

  private static Explorer world(int replicas, ByzantineLogRules rules) {
    return new ExploredLog(replicas, rules).explorer(1).statesMax(STATES_MAX);
  }

  @Test
  void twoReplicasAgreeInEveryExecution() {
    Report report = world(2, ByzantineLogRules.KEPT).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
  }

  @Search
  @Test
  @Slow
  void threeReplicasAgreeInEveryExecutionOf34Events() {
    Report report = world(3, ByzantineLogRules.KEPT).depthMax(34).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.states()).isLessThan(STATES_MAX);
    assertThat(report.neverSeen()).isEmpty();
  }

  @Search
  @ParameterizedTest(name = "{0}, {1} replicas")
  @CsvSource({
    "FORGET_THE_TAIL, 2",
    "FORGET_THE_TAIL, 3",
    "WRITE_IN_ANY_EPOCH, 2",
    "WRITE_IN_ANY_EPOCH, 3"
  })
  @Slow
  void aBrokenRuleIsFoundAndReplayed(BrokenRule rule, int replicas) {
    Counterexample found = world(replicas, rule.rules()).run().violation().orElseThrow();
    assertThat(found.property()).isEqualTo("agreement");
    assertThat(world(replicas, rule.rules()).replay(found.schedule()).property())
        .isEqualTo("agreement");
  }

  @Search
  @Test
  void correctReplicasAgreeBesideALyingMachine() {
    assertExhausted(new ExploredLiar(4, 1, 0, ByzantineLogRules.KEPT).explorer(), 10_000);
  }

  /** The liar's wishes have reached the memories before the search begins. */
  @Nightly
  @Search
  @Test
  void theyAgreeIfTheFirstLeaderReachesEveryMemory() {
    Explorer world = new ExploredLiar(4, 1, 1, ByzantineLogRules.KEPT).explorer();
    assertExhausted(world.after("p1 p2 p3 p4 p2>m1 m1>p2 p2>m2 m2>p2 p2>m3 m3>p2"), 100_000);
  }

  @Test
  void oneLiarAmongThreeTrustedMemoriesForksTheLog() {
    assertForks(new ExploredLiar(3, 0, 0, ByzantineLogRules.KEPT));
  }

  @Search
  @ParameterizedTest
  @EnumSource(names = {"READ_AT_A_MINORITY", "FORGET_THE_TAIL", "WRITE_IN_ANY_EPOCH"})
  @Slow
  void aBrokenRuleIsFoundBesideALyingMachine(BrokenRule rule) {
    assertForks(new ExploredLiar(4, 1, 0, rule.rules()));
  }

  private static void assertExhausted(Explorer world, long statesMin) {
    Report report = world.statesMax(100 * statesMin).run();
    assertThat(report.violation()).isEmpty();
    assertThat(report.exhausted()).isTrue();
    assertThat(report.neverSeen()).isEmpty();
    assertThat(report.states()).isGreaterThan(statesMin);
    assertThat(report.depth()).isGreaterThan(70);
  }

  private static void assertForks(ExploredLiar world) {
    Counterexample found = world.explorer().statesMax(STATES_MAX).run().violation().orElseThrow();
    assertThat(found.property()).isEqualTo("agreement");
    assertThat(world.explorer().replay(found.schedule()).property()).isEqualTo("agreement");
  }
}
