package org.remora.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.sim.Choice;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Tests how plans are generated, printed and parsed. */
class PlanTest {
  private static final Worlds ALL =
      Worlds.of(1, 1)
          .processes(1, 7)
          .memories(0, 5)
          .crashes(Worlds.allButOne())
          .byzantine(Worlds.minority(), Behaviours.all())
          .memoryCrashes(Worlds.minority())
          .troubledWays()
          .changingLeaders()
          .timedInputs()
          .tornRegisters();
  private static final Trial TRIAL = Trial.of(Echo::new).worlds(ALL);

  @Property(tries = 1_000)
  void whatASeedDrawsKeepsTheBoundsAndItsText(@ForAll long seed) {
    Plan plan = ALL.draw(seed);
    assertThat(ALL.contains(plan)).isTrue();
    assertThat(ALL.draw(seed)).isEqualTo(plan);
    assertThat(TRIAL.parse(plan.toString())).isEqualTo(plan);
  }

  @Property(tries = 300)
  void whatJqwikDrawsKeepsTheBoundsAndItsText(@ForAll("plans") Plan plan) {
    assertThat(ALL.contains(plan)).isTrue();
    assertThat(TRIAL.parse(plan.toString())).isEqualTo(plan);
    assertThat(Simpler.than(plan, ALL)).allMatch(ALL::contains).doesNotContain(plan);
  }

  @Provide
  Arbitrary<Plan> plans() {
    return Plans.in(ALL);
  }

  @Test
  void everythingIsDrawn() {
    Set<String> seen = new TreeSet<>();
    var search = ALL.search(1, ALL::drawAttack);
    for (long seed = 1; seed <= 2_000; seed++) {
      search.next().byzantine().values().stream()
          .filter(Behaviours.colluding()::contains)
          .forEach(behaviour -> seen.add(behaviour.name()));
      Plan plan = ALL.draw(seed);
      seen.add("n=" + plan.processes());
      seen.add("m=" + plan.memories());
      seen.add(plan.flights().toString());
      seen.add(plan.order().getClass().getSimpleName());
      plan.faults().forEach(fault -> seen.add(fault.getClass().getSimpleName()));
      plan.byzantine().values().forEach(behaviour -> seen.add(behaviour.name()));
      seen.add(plan.byzantine().size() + " Byzantine");
      seen.add(plan.correct().size() + " correct");
      seen.add(plan.tearing().toString());
      plan.leaders().forEach(changes -> seen.add(changes.size() + " changes"));
      plan.inputs().forEach(input -> seen.add(input.equals(Input.NONE) ? "silent" : "proposes"));
    }
    assertThat(seen)
        .contains("n=1", "n=7", "m=0", "m=5", "one-delay", "uneven", "heavy-tailed")
        .contains("InTime", "Adversarial", "3 Byzantine", "1 correct", "7 correct")
        .contains("ProcessCrash", "ProcessCrashAfter", "MemoryCrash", "MemoryCrashAfter")
        .contains("SlowMemory", "BrokenWays", "FRAMED", "1 changes", "7 changes")
        .contains("silent", "proposes")
        .containsAll(Behaviours.all().stream().map(Behaviour::name).toList());
  }

  @Test
  void allButOneOfNoMemoriesIsNone() {
    Worlds worlds = Worlds.of(3, 0).memoryCrashes(Worlds.allButOne());
    Plan plan = worlds.draw(1);
    assertThat(plan.faults()).isEmpty();
    assertThat(worlds.contains(plan)).isTrue();
  }

  @Test
  void everyFaultHasAText() {
    Plan plan =
        Plan.of(3, 2, -5)
            .withFlights(Flights.HEAVY_TAILED)
            .withOrder(Order.of(List.of(Choice.parse("p1~m2+1"), Choice.parse("p3>p2"))))
            .withFaults(
                List.of(
                    new Fault.ProcessCrash(1, 4_000),
                    new Fault.ProcessCrashAfter(2, 7),
                    new Fault.MemoryCrash(1, 5),
                    new Fault.MemoryCrashAfter(2, 0),
                    new Fault.MemoryRebirth(1, 9, ProcessSet.of(2, 3)),
                    new Fault.SlowMemory(1, 2, 3, 4),
                    new Fault.SlowLink(1, 2, 3, 4, 5),
                    new Fault.Partition(ProcessSet.of(1, 3), 6, 7),
                    new Fault.BrokenWays(8)))
            .withByzantine(3, Behaviours.STALE);
    assertThat(plan.toString())
        .isEqualTo(
            "n=3 m=2 seed=-5 flights=heavy-tailed order=p1~m2+1,p3>p2"
                + " faults=p1@4000,p2#7,m1@5,m2#0,reborn:m1@9:2.3,slow:m1+4:2-3,slow:p1>p2+5:3-4,cut:1.3:6-7,broken:8"
                + " byzantine=p3:stale");
    assertThat(TRIAL.parse(plan.toString())).isEqualTo(plan);
    assertThat(plan.correct()).isEmpty();
    assertThat(Removal.ofProcess(plan, 1).toString())
        .isEqualTo(
            "n=2 m=2 seed=-5 flights=heavy-tailed order=p2>p1"
                + " faults=p1#7,m1@5,m2#0,reborn:m1@9:1.2,slow:m1+4:2-3,cut:2:6-7,broken:8"
                + " byzantine=p2:stale");
    assertThat(Removal.ofMemory(plan, 1).toString())
        .isEqualTo(
            "n=3 m=1 seed=-5 flights=heavy-tailed order=p1~m1+1,p3>p2 faults=p1@4000,p2#7,m1#0,"
                + "slow:p1>p2+5:3-4,cut:1.3:6-7,broken:8 byzantine=p3:stale");
    assertThat(plan.world().build()).isInstanceOf(SimWorld.class);
  }

  @Test
  void theUnstablePeriodEndsWhenTheWorldsSay() {
    Worlds worlds =
        Worlds.of(3, 0)
            .crashes(Worlds.allButOne())
            .restarts(n -> 1)
            .changingLeaders()
            .unstable(900);
    for (long seed = 1; seed <= 100; seed++) {
      Plan plan = worlds.draw(seed);
      assertThat(plan.leaders()).allMatch(all -> all.get(all.size() - 1).nanos() == 900);
      assertThat(plan.faults())
          .allMatch(f -> !(f instanceof Fault.ProcessCrash crash) || crash.nanos() < 900)
          .allMatch(f -> !(f instanceof Fault.ProcessRestart restart) || restart.nanos() < 900);
    }
  }

  @Test
  void asManyFailAsTheBoundsPermitAndTheGivenOnes() {
    Fault given = new Fault.ProcessCrash(1, 7);
    Worlds worlds =
        Worlds.of(5, 3)
            .crashes(Worlds.minority())
            .memoryCrashes(Worlds.minority())
            .atTheBounds()
            .rivalLeaders()
            .including(List.of(given), new TreeMap<>(Map.of(2, Behaviours.STALE)));
    for (long seed = 1; seed <= 100; seed++) {
      Plan plan = worlds.draw(seed);
      assertThat(worlds.contains(plan)).isTrue();
      assertThat(plan.faults()).hasSize(4).endsWith(given);
      assertThat(plan.byzantine()).containsOnlyKeys(2);
      for (int p = 1; p <= 5; p++) {
        assertThat(plan.leaders().get(p - 1))
            .containsExactly(
                new LeaderChange(0, p), new LeaderChange(100_000, plan.correct().get(0)));
      }
    }
  }

  @Test
  void noMoreFailThanAreTolerated() {
    Worlds worlds =
        Worlds.of(3, 3)
            .crashes(Worlds.allButOne())
            .memoryCrashes(m -> m)
            .tolerating(plan -> plan.faults().size() <= 2);
    Set<Integer> counts = new TreeSet<>();
    for (long seed = 1; seed <= 200; seed++) {
      Plan plan = worlds.draw(seed);
      assertThat(worlds.contains(plan)).isTrue();
      counts.add(plan.faults().size());
    }
    assertThat(counts).containsExactly(0, 1, 2);
    assertThatThrownBy(() -> worlds.tolerating(plan -> false).draw(1))
        .hasMessageContaining("must accept every fault plan that has no crashes");
  }

  @Test
  void aScriptedPlanHasAText() {
    Trial trial = TRIAL.settings("quorum", "leases");
    Plan plan =
        Plan.of(3, 1, 7)
            .withTearing(SimWorld.Tearing.BARE)
            .withLeaders(
                List.of(
                    List.of(),
                    List.of(new LeaderChange(1_500, 2), new LeaderChange(60_000, 0)),
                    List.of(new LeaderChange(0, 3))))
            .withInputs(
                List.of(Input.of(Value.of("a b=c,!@")), Input.NONE, new Input(Value.of("x"), 5, 9)))
            .withSetting("quorum", "2")
            .withSetting("leases", "");
    String text =
        "n=3 m=1 seed=7 flights=one-delay order=in-time faults=- byzantine=- torn=bare"
            + " lead=2:1500>2,60000>0 lead=3:0>3 propose=1:a+b%3Dc%2C%21%40@0 propose=3:x@5!9"
            + " leases= quorum=2";
    assertThat(plan).hasToString(text).isEqualTo(trial.parse(text));
    assertThatThrownBy(() -> TRIAL.parse(text)).hasMessageContaining("leases=");
    assertThat(Removal.ofProcess(plan, 2).toString())
        .endsWith(
            " torn=bare lead=2:0>2 propose=1:a+b%3Dc%2C%21%40@0 propose=2:x@5!9 leases= quorum=2");
    assertThat(Removal.ofProcess(plan, 3).leaders())
        .containsExactly(
            List.of(), List.of(new LeaderChange(1_500, 2), new LeaderChange(60_000, 0)));
    // Process 3 led in the end. Now the first correct process does.
    List<LeaderChange> often = List.of(new LeaderChange(0, 3), new LeaderChange(9, 3));
    Plan led = Plan.of(3, 0, 1).withLeaders(List.of(often, often, often));
    List<LeaderChange> others = List.of(new LeaderChange(0, 0), new LeaderChange(9, 1));
    assertThat(Removal.ofProcess(led, 3).leaders()).containsExactly(others, others);
    Plan silent = Plan.of(2, 0, 1).withInputs(List.of(Input.NONE, Input.NONE));
    assertThat(trial.parse(silent.toString())).isEqualTo(silent);
    assertThatThrownBy(() -> trial.settings("seed")).hasMessageContaining("'seed'");
    assertThatThrownBy(() -> trial.settings("Quorum")).hasMessageContaining("Quorum");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "n=3; a plan needs all of the fields",
        "n=3 n=3; unknown or repeated field of a plan: n=3",
        "rubbish; unknown or repeated field of a plan: rubbish",
        "n=3 m=1 seed=1 flights=none order=in-time faults=- byzantine=-;"
            + " invalid field 'flights' (message latencies): none",
        "n=3 m=1 seed=1 flights=uneven order=x faults=- byzantine=-;"
            + " cannot parse the scheduling choice: x",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=x byzantine=-; cannot parse the fault: x",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=p1@ byzantine=-; cannot parse the fault:"
            + " p1@",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=p1:x; unknown behaviour x",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=p4:stale; from 1 to n",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=m2@0 byzantine=-; does not exist: m2@0",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=- lead=1:9>4; at most 3",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=- lead=1:9>1,5>2;"
            + " the changes must be in chronological order",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=- lead=4:9>1;"
            + " must begin with a process id from 1 to 3",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=- propose=1:a; cannot parse this part",
        "n=3 m=1 seed=1 flights=uneven order=in-time faults=- byzantine=- torn=x; unknown kind of"
            + " torn",
        "n=x m=1 seed=1 flights=uneven order=in-time faults=- byzantine=-; For input string: \"x\"",
      })
  void whatIsNoPlanIsRefused(String text, String message) {
    assertThatThrownBy(() -> TRIAL.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @Test
  void aPartitionThatLostItsOnlyProcessIsParsed() {
    Plan plan = Plan.of(3, 1, 0).withFaults(List.of(Fault.parse("cut:2:0-5")));
    Fault cut = Removal.ofProcess(plan, 2).faults().get(0);
    assertThat(Fault.parse(cut.text())).isEqualTo(cut);
  }
}
