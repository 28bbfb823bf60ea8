package org.remora.tests.crash;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.remora.checking.Given;
import org.remora.checking.Hunt;
import org.remora.crash.CrashAlgorithm;
import org.remora.testing.Plan;

/**
 * Agreement and validity over random schedules, crashes, leaders and competing proposers, and
 * termination once the schedule turns fair.
 */
abstract class AgreementProperties {
  @Property(tries = 2_000, edgeCases = EdgeCasesMode.NONE)
  void holdsOverSmallWorlds(
      @ForAll CrashAlgorithm algorithm,
      @ForAll @IntRange(min = 1, max = 4) int processes,
      @ForAll @IntRange(min = 1, max = 5) int memories,
      @ForAll @IntRange(min = 0, max = 400) int adversarialEvents,
      @ForAll long seed) {
    Hunt hunt = Hunt.of(algorithm.commandName());
    check(hunt.with(Given.size(processes, memories, adversarialEvents)), seed);
  }

  @Property(tries = 12_000)
  void holdsOverManySchedules(@ForAll CrashAlgorithm algorithm, @ForAll long seed) {
    check(Hunt.of(algorithm.commandName()), seed);
  }

  private static void check(Hunt hunt, long seed) {
    Plan plan = hunt.plan(seed);
    assertThat(hunt.run(plan).violation()).as(plan::toString).isEmpty();
  }
}
