package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.RegionTable;
import org.remora.sim.Fault;
import org.remora.testing.Order;
import org.remora.testing.Plan;
import org.remora.tests.support.Search;
import org.remora.tests.support.Slow;

/**
 * Tests how the plans of simulated runs are generated from seeds, parsed from replay lines, and
 * shrunk.
 */
@Slow
class HuntTest {
  private static final int SCHEDULES_MAX = 20_000;

  static List<String> algorithms() {
    return AgreeAlgorithm.names();
  }

  @Search
  @ParameterizedTest
  @MethodSource("algorithms")
  void aLineReplaysItsPlan(String algorithm) {
    Hunt hunt = Hunt.of(algorithm);
    for (long seed = 1; seed <= 300; seed++) {
      Plan drawn = hunt.plan(seed);
      Plan parsed = PlanLine.parse(hunt, drawn.toString());
      assertThat(parsed).isEqualTo(drawn).hasToString(drawn.toString());
      if (seed <= 5) {
        Execution one = hunt.run(drawn);
        Execution two = hunt.run(parsed);
        assertThat(two.decisions()).isEqualTo(one.decisions());
        assertThat(two.events()).isEqualTo(one.events());
        assertThat(two.costs()).isEqualTo(one.costs());
      }
    }
  }

  @Search
  @ParameterizedTest
  @CsvSource({
    "paxos, keep-own-value, 1",
    "disk-paxos, skip-final-read, 1",
    "hybrid-ben-or, skip-phase-p, 1",
    "hybrid-ben-or, vote-again, 1",
    "disk-paxos, forget-earlier-runs, 1",
    "fast-and-robust, panic-without-revoking, 4118",
  })
  void shrinkingKeepsWhatIsWrongAndLeavesNothingElse(String algorithm, String rule, long first) {
    Hunt hunt = mutant(algorithm, rule);
    long seed = hunt.sample(first, SCHEDULES_MAX).failure().orElseThrow().seed();
    Plan failing = hunt.plan(seed);
    Plan shrunk = hunt.shrink(failing);
    assertThat(hunt.run(shrunk).unsafe()).isNotEmpty();
    // Nothing can be left out: neither a fault, a leader or an input, nor an event of the schedule,
    // which the line holds.
    assertThat(shrunk.order()).isNotInstanceOf(Order.Adversarial.class);
    for (Plan simpler : hunt.counterexample(shrunk).orElseThrow().simpler()) {
      assertThat(hunt.run(simpler).unsafe()).as(simpler.toString()).isEmpty();
    }
    Plan parsed = PlanLine.parse(hunt, shrunk.toString());
    assertThat(parsed).isEqualTo(shrunk);
    assertThat(hunt.run(parsed).unsafe()).isEqualTo(hunt.run(shrunk).unsafe());
    // Without the mutation it was the rule, not the plan.
    assertThat(Hunt.of(algorithm).run(shrunk).unsafe()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("algorithms")
  void plansHaveRestartsAndTroubledLinks(String algorithm) {
    Hunt hunt = Hunt.of(algorithm);
    List<Fault> faults =
        LongStream.rangeClosed(1, 300)
            .mapToObj(hunt::plan)
            .flatMap(plan -> plan.faults().stream())
            .toList();
    assertThat(faults)
        .anyMatch(fault -> fault instanceof Fault.ProcessRestart again && again.awakeNanos() > 0)
        .anyMatch(fault -> fault instanceof Fault.ProcessRestart again && again.awakeNanos() == 0)
        .hasAtLeastOneElementOfType(Fault.Partition.class)
        .hasAtLeastOneElementOfType(Fault.SlowLink.class)
        .hasAtLeastOneElementOfType(Fault.MemoryRebirth.class);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "paxos;n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- propose=-",
        "disk-paxos;"
            + "n=3 m=3 seed=-7 flights=uneven order=adversarial:40 faults=p1@2500,p2#4,m3@0,m1#9,"
            + "slow:m2+700:0-5000,restart:p1@4000+500,cut:1.2:0-5000,broken:200 byzantine=p3:liar"
            + " torn=framed lead=2:1500>2,60000>1 propose=1:v1@0 propose=2:a+b%21@5000!9",
        "paxos;n=3 m=2 seed=1 flights=long-tailed order=p1,p2,p3,p1~m2,p2>p3,p3 faults=-"
            + " byzantine=- propose=1:v1@0",
        "hybrid-ben-or;"
            + "n=2 m=2 seed=3 flights=uniform order=in-time faults=- byzantine=- propose=1:v1@0"
            + " coin=local graph=1-2 objects=registers",
        "robust-backup;"
            + "n=3 m=1 seed=1 flights=one-delay order=in-time faults=- byzantine=p1:equivocate"
            + " propose=2:v2@0 patience=5000 tolerated=1",
      })
  void everyFieldOfALineIsRead(String algorithm, String line) {
    assertThat(PlanLine.parse(Hunt.of(algorithm), line)).hasToString(line);
  }

  /** Printed lines, and what their processes decided. */
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "paxos;skip-phase-1;n=3 m=1 seed=243 flights=uneven order=p1,p2,p3,p3+3,p1+3,p1+3"
            + " faults=- byzantine=- lead=1:60000>1 lead=2:60000>1 lead=3:560>3,60000>1"
            + " propose=1:v1@0 propose=3:v3@0;{1=v1, 2=v1, 3=v3}",
        "disk-paxos;skip-final-read;n=2 m=3 seed=299 flights=one-delay order=p1,p2,p2+2,p2,p2+3"
            + " faults=- byzantine=- lead=1:60000>1 lead=2:14950>2,60000>1 propose=1:v1@4000"
            + " propose=2:v2@27567;{1=v1, 2=v2}",
      })
  void aPrintedLineMeansTheSameRun(String algorithm, String rule, String line, String decisions) {
    Hunt hunt = mutant(algorithm, rule);
    assertThat(hunt.run(PlanLine.parse(hunt, line)).decisions()).hasToString(decisions);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "processes=3 memories=0",
        "n=0 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- n=3",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=m1@1 byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=p1 byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- lead=1:5>9",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- lead=1:9>1,5>2",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- lead=4:9>1",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- propose=1:%zz@0",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=p1:equivocate",
        "n=3 m=0 seed=99999999999999999999 flights=one-delay order=in-time faults=- byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=slow:m1+9:0-9 byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=broken:1000 byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- nonsense",
        "n=999999999 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=-",
        "n=3 m=999999999 seed=1 flights=one-delay order=in-time faults=- byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=p1,q faults=- byzantine=-",
        "n=3 m=0",
        "n=3 m=0 seed=1 flights=slow order=in-time faults=- byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=p4@1 byzantine=-",
        "n=3 m=0 seed=1 flights=one-delay order=in-time faults=- byzantine=- graph=1-2",
      })
  void whatIsNoPlanIsRefused(String line) {
    assertThatThrownBy(() -> PlanLine.parse(Hunt.of("paxos"), line))
        .isInstanceOf(BadScenarioException.class)
        .hasMessageMatching("invalid (field of the )?plan: .*");
  }

  private static Hunt mutant(String algorithm, String mutation) {
    return new Hunt(
        algorithm,
        Given.nothing(),
        new Execution.Mode(
            mutation, RegionTable.Enforcement.ENFORCED, Hunt.eventsMax(algorithm, true)));
  }
}
