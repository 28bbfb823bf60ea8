package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.TreeMap;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.checking.Execution;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.testing.Plan;

/**
 * Random schedules with n = 2f + 1, Byzantine behaviours, crashes of memories, and random leaders
 * and timeouts. Correct processes agree, weak validity holds, and no correct process is found
 * guilty. Once the schedule turns fair, every correct process decides.
 */
abstract class AgreementProperties {
  @Property(tries = 500)
  void holdsOverManySchedules(@ForAll ByzantineAlgorithm algorithm, @ForAll long seed) {
    check(Hunt.of(algorithm.commandName()), seed);
  }

  @Property(tries = 40)
  void holdsForMoreFaults(
      @ForAll ByzantineAlgorithm algorithm,
      @ForAll @IntRange(min = 2, max = 3) int faults,
      @ForAll long seed) {
    check(Hunt.of(algorithm.commandName()).with(Given.of(2 * faults + 1, new TreeMap<>())), seed);
  }

  static Execution check(Hunt hunt, long seed) {
    Plan plan = hunt.plan(seed);
    Execution execution = hunt.run(plan);
    assertThat(execution.violation()).as(plan.toString()).isEmpty();
    return execution;
  }
}
