package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.checking.crash.LogMutation;
import org.remora.checking.plan.LogPlans;
import org.remora.memory.RegionTable;
import org.remora.testing.Counterexample;
import org.remora.testing.Plan;
import org.remora.testing.Run;
import org.remora.testing.Trial;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

@Slow
class LogHuntTest {
  private static final LogHunt LOG = LogHunt.of();

  @Test
  void aPlanIsParsedAsItWasPrinted() {
    for (long seed = 1; seed <= 100; seed++) {
      Plan plan = LOG.plan(seed);
      assertThat(LOG.parse(plan.toString())).isEqualTo(plan);
    }
  }

  /** The line replays in a trial of the testing kit, as a user's test has it. */
  @Search
  @ParameterizedTest
  @EnumSource(names = {"READ_BEFORE_PERMISSION", "APPLY_AGAIN"})
  void aBrokenRuleIsFoundShrunkAndReplayed(LogMutation rule) {
    LogHunt broken = LOG.breaking(rule);
    long seed = broken.sample(1, 5_000, done -> {}).failure().orElseThrow().seed();
    Plan shrunk = broken.shrink(broken.plan(seed));
    for (Plan simpler : broken.counterexample(shrunk).orElseThrow().simpler()) {
      assertThat(broken.violation(simpler)).as("%s", simpler).isEmpty();
    }

    Trial trial = broken.trial();
    Counterexample again = trial.counterexample(trial.parse(shrunk.toString())).orElseThrow();
    assertThat(again.requirement()).isEqualTo("safety");
    assertThat(broken.violation(shrunk)).isEqualTo(again.wrong());
    assertThat(LOG.violation(shrunk)).isEmpty();
  }

  /** Too many requests for the limit on events. They do not become a log that cannot answer any. */
  @Search
  @ParameterizedTest
  @ValueSource(
      strings = {
        "n=1 m=3 seed=1 flights=one-delay order=in-time faults=m1@0 byzantine=- requests=1000",
        "n=2 m=1 seed=1 flights=one-delay order=in-time faults=- byzantine=- lead=1:0>2 lead=2:0>2"
            + " requests=1000"
      })
  void shrinkingKeepsAMajorityAndALeader(String line) {
    LogHunt hurried =
        new LogHunt(Given.nothing(), null, RegionTable.Enforcement.ENFORCED, /* eventsMax= */ 500);
    Plan failing = hurried.parse(line);
    assertThat(hurried.violation(failing)).startsWith("no progress");
    Plan shrunk = hurried.shrink(failing);
    assertThat(hurried.violation(shrunk)).startsWith("no progress");
    assertThat(LOG.violation(shrunk)).as("%s", shrunk).isEmpty();
  }

  /** The limit also counts the events in which replicas catch up after the last answer. */
  @Search
  @Test
  void aRunHasNoMoreEventsThanItsLimit() {
    int limited = 0;
    for (long seed = 1; seed <= 20; seed++) {
      Plan plan = LOG.plan(seed);
      Run whole = LOG.trial(plan).run(plan);
      long answered = whole.world().events();
      LogProgram.judged(whole);
      if (whole.world().events() > answered + 1) {
        LogHunt hunt =
            new LogHunt(Given.nothing(), null, RegionTable.Enforcement.ENFORCED, answered + 1);
        Run run = hunt.trial(plan).run(plan);
        assertThat(LogProgram.judged(run).events().finished).isFalse();
        assertThat(run.world().events()).isEqualTo(answered + 1);
        limited++;
      }
    }
    assertThat(limited).isPositive();
  }

  /** A replica was paused and replaced, and nothing refuses what it sends when it wakes. */
  @Test
  void aReplacedRunThatGoesOnIsCaught() {
    Trial unfenced =
        LOG.trial()
            .unfenced()
            .require(LogProgram.safety())
            .eventsMax(LogProgram.EVENTS_MAX_OF_MUTANTS);
    assertThat(LongStream.rangeClosed(1, 5_000).boxed())
        .anyMatch(seed ->
            unfenced
                .counterexample(
                    new LogPlans().random(LogPlans.Kind.RESTARTED, seed, Given.nothing()))
                .isPresent());
  }

  /** More memories crash than the log tolerates. */
  @Search
  @Test
  void aLogWithoutAMajorityOfItsMemoriesIsStuck() {
    Plan plan =
        LOG.parse(
            "n=2 m=3 seed=1 flights=one-delay order=in-time faults=m1@9000,m3@9000 byzantine=-");
    assertThat(LOG.violation(plan))
        .startsWith("no progress: the log has stalled; number of applied commands per replica: [");
  }

  /** The trial also draws plans of its own, for a test over seeds. */
  @Search
  @Test
  void theTrialHoldsInItsOwnWorlds() {
    assertThat(LOG.trial().hunt(1, 50)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "n=2 m=0                       | a log needs at least one memory",
        "n=2 m=1 ring=x                | invalid field of the plan: ring=x",
        "n=2 m=1 ring=1 window=2       | 1 <= window <= ring",
        "n=2 m=1 changes=p1:fly@5      | invalid field of the plan: changes=p1:fly@5",
        "n=2 m=1 replicas=a            | invalid field of the plan: replicas=a",
        "n=2 m=1 sick=2                | invalid field of the plan: sick=2",
        "n=2 m=1 calls=p1:fly@5        | invalid field of the plan: calls=p1:fly@5",
        "n=2 m=1 graph=1-2             | graph=1-2",
        "n=2 m=1 lead=1:5>3            | invalid list of leader changes",
      })
  void aMistakeInALineIsNamed(String line, String message) {
    String[] parts = line.strip().split(" ", 3);
    String plan =
        String.join(
            " ",
            parts[0],
            parts[1],
            "seed=1 flights=one-delay order=in-time faults=- byzantine=-",
            parts.length < 3 ? "" : parts[2]);
    assertThatThrownBy(() -> LOG.parse(plan.strip()))
        .isInstanceOf(BadScenarioException.class)
        .hasMessageContaining(message);
  }
}
