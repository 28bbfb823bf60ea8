package org.remora.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.sim.Fault;
import org.remora.sim.SimWorld;

/** Tests the worlds for services: clients, random settings, and faults throughout a long run. */
class ServiceWorldsTest {
  private static final Worlds WORLDS =
      Worlds.of(3, 3)
          .processes(3, 5)
          .clients(2)
          .faulty(Worlds.minority())
          .byzantine(Worlds.minority(), List.of(Behaviours.STOPS))
          .crashes(Worlds.minority())
          .restarts(Worlds.minority(), 3)
          .memoryCrashes(Worlds.minority())
          .memoriesComeBackDespiteRestarts()
          .troubledLinksAtAnyTime()
          .flights(Flights.WIDE)
          .setting("ring", 2, 5);
  private static final Trial TRIAL = Trial.of(Echo::new).worlds(WORLDS);

  private static List<Integer> faulty(Plan plan) {
    return IntStream.rangeClosed(1, plan.processes()).filter(plan::isFaulty).boxed().toList();
  }

  private static <T> List<T> faults(Plan plan, Class<T> kind) {
    return plan.faults().stream().filter(kind::isInstance).map(kind::cast).toList();
  }

  @Provide
  Arbitrary<Plan> plans() {
    return Plans.in(WORLDS);
  }

  @Property(tries = 100)
  void plansKeepTheBoundsAndTheirText(@ForAll("plans") Plan plan) {
    int n = plan.processes() - 2;
    assertThat(faulty(plan)).hasSizeLessThanOrEqualTo((n - 1) / 2).allMatch(p -> p <= n);
    assertThat(plan.number("ring")).isBetween(2, 5);
    assertThat(plan.flights()).isEqualTo(Flights.WIDE);
    assertThat(WORLDS.contains(plan)).isTrue();
    assertThat(TRIAL.parse(plan.toString())).isEqualTo(plan);
  }

  @Test
  void seedsUseTheBoundUpAndGiveEveryFault() {
    List<Plan> plans = LongStream.range(0, 200).mapToObj(WORLDS::draw).toList();
    plans.forEach(this::plansKeepTheBoundsAndTheirText);
    assertThat(plans)
        .allMatch(plan -> faulty(plan).size() == (plan.processes() - 3) / 2)
        .anyMatch(plan -> faults(plan, Fault.Partition.class).stream().anyMatch(f -> f.since() > 0))
        .anyMatch(plan -> faults(plan, Fault.SlowLink.class).stream().anyMatch(f -> f.since() > 0))
        .filteredOn(plan -> !faults(plan, Fault.ProcessRestart.class).isEmpty())
        .anyMatch(plan -> faults(plan, Fault.ProcessRestart.class).size() == 3)
        .anyMatch(plan -> !faults(plan, Fault.MemoryRebirth.class).isEmpty());
  }

  @Test
  void shrinkingKeepsTheClientsAndLowersSettings() {
    Trial failing = TRIAL.require(Requirement.holds("never", run -> false));
    assertThat(failing.find(1, 1).orElseThrow().plan()).isEqualTo(WORLDS.draw(1));
    Plan shrunk = failing.hunt(1, 1).orElseThrow().plan();
    assertThat(shrunk.processes()).isEqualTo(5);
    assertThat(shrunk.number("ring")).isEqualTo(2);
    assertThat(WORLDS.contains(shrunk.withByzantine(5, Behaviours.STOPS))).isFalse();
  }

  @Test
  void aProgramCanEndItsRunAfterTheLastRestart() {
    List<Integer> started = new ArrayList<>();
    Program program =
        new Program() {
          @Override
          public List<Region> regions(int processes, int memories) {
            return List.of();
          }

          @Override
          public void start(ProcessContext process, Value input, Consumer<Value> decide) {
            started.add(process.self());
          }

          @Override
          public boolean isOver(Run run) {
            return !run.startsDue();
          }
        };
    Plan plan = Plan.of(2, 0, 1).withFaults(List.of(new Fault.ProcessRestart(1, 5_000, 0)));
    assertThat(Trial.of(() -> program).run(plan).end()).isEqualTo(SimWorld.End.DONE);
    assertThat(started).containsExactly(1, 2, 1);
  }

  @Test
  void badSettingsAreRefused() {
    assertThatThrownBy(() -> WORLDS.setting("seed", 1, 2)).hasMessageContaining("'seed'");
    assertThatThrownBy(() -> WORLDS.setting("ring", 2, 1)).hasMessageContaining("min ≤ max");
    assertThatThrownBy(() -> Plan.of(1, 0, 1).number("ring")).hasMessageContaining("ring=NUMBER");
  }
}
