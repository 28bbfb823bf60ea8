package org.remora.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.statistics.Statistics;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.tests.support.Seeds;

/** Tests lost and repeated messages, and restarts without overlap. */
class UnreliableLinksTest {
  private static final Worlds WORLDS =
      Worlds.of(3, 0)
          .lostMessages()
          .repeatedMessages()
          .restarts(n -> n, 2)
          .outages(Outage.allProcessesRestart(0, 100_000))
          .restartsWithoutOverlap();
  private static final Trial TRIAL = Trial.of(Greetings::new).worlds(WORLDS);

  /** Each process broadcasts once, at time 5,000. */
  private static final class Greetings implements Program {
    final List<String> heard = new ArrayList<>();

    @Override
    public List<Region> regions(int processes, int memories) {
      return List.of();
    }

    @Override
    public void start(ProcessContext process, Value input, Consumer<Value> decide) {
      Links links = process.links(1, Value::toString);
      links.onReceive((from, message) -> heard.add(from + ">" + process.self()));
      process.clock().after(5_000, () -> links.broadcast(input));
    }
  }

  private static List<String> heard(Run run) {
    return ((Greetings) run.program()).heard;
  }

  private static Run run(int n, String fault) {
    String plan = " m=0 flights=one-delay order=in-time byzantine=- faults=" + fault;
    return TRIAL.run(TRIAL.parse("n=" + n + " seed=" + Seeds.SEED + plan));
  }

  @Test
  void onlyTheLinksOfTheProcessLoseAndOnlyInThePeriod() {
    assertThat(heard(run(3, "lose:p2:1000:5000-5001")))
        .containsExactlyInAnyOrder("1>1", "1>3", "2>2", "3>1", "3>3");
    assertThat(heard(run(3, "lose:p2:1000:0-5000,lose:p2:1000:5001-9000"))).hasSize(9);
    assertThat(101 * 101 - heard(run(101, "lose:p2:250:0-9000")).size()).isBetween(15, 90);
  }

  @Test
  void copiesArriveWithinThePeriod() {
    Run run = run(20, "repeat:p2:1000:0-50000");
    assertThat(heard(run)).hasSize(20 * 20 + 2 * 19).containsOnlyOnce("2>2", "1>3");
    assertThat(run.world().now()).isBetween(7_000L, 50_000L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "lose:p4:1:0-1",
        "lose:p1:0:0-1",
        "repeat:p1:1001:0-1",
        "lose:p1:1:2-1",
        "lose:p1"
      })
  void badFaultsAreRefused(String fault) {
    assertThatThrownBy(() -> run(3, fault)).isInstanceOf(IllegalArgumentException.class);
  }

  private static void check(Plan plan) {
    assertThat(plan.faults())
        .noneMatch(f -> f instanceof Fault.ProcessRestart restart && restart.awakeNanos() > 0)
        .noneMatch(f -> f instanceof Fault.UnreliableLinks links && links.until() > 100_000);
    assertThat(TRIAL.parse(plan.toString())).isEqualTo(plan);
  }

  private static boolean hasAll(Plan plan) {
    return List.of("lose:", "repeat:", "restart:").stream().allMatch(plan.toString()::contains);
  }

  @Provide
  Arbitrary<Plan> plans() {
    return Plans.in(WORLDS);
  }

  @Property(tries = 100)
  void propertiesGetTheFaults(@ForAll("plans") Plan plan) {
    check(plan);
    Statistics.collect(hasAll(plan));
    Statistics.coverage(coverage -> coverage.check(true).count(count -> count > 0));
  }

  @Test
  void seedsGiveTheFaults() {
    assertThat(LongStream.range(0, 100).mapToObj(i -> WORLDS.draw(Seeds.SEED + i)))
        .allSatisfy(UnreliableLinksTest::check)
        .anyMatch(UnreliableLinksTest::hasAll);
  }

  @Test
  void aLossShrinksToTheMomentThatMatters() {
    Trial trial =
        TRIAL
            .worlds(Worlds.of(2, 0).processes(2, 5).adversarial(0).lostMessages())
            .require(
                Requirement.holds(
                    "all arrive",
                    run -> heard(run).size() == run.plan().processes() * run.plan().processes()));
    assertThat(trial.hunt(Seeds.SEED, 100).orElseThrow().plan().toString())
        .containsPattern("n=2 .* faults=lose:p.:1000:5000-5001 ");
  }
}
