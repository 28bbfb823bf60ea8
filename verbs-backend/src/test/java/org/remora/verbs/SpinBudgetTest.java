package org.remora.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.verbs.access.SpinBudget;

class SpinBudgetTest {
  /** Counts the spins in 1,000 waits. Work comes in time for every second one, or never. */
  private static int spins(SpinBudget budget, boolean workComes) {
    int spins = 0;
    for (int wait = 0; wait < 1_000; wait++) {
      boolean spun = budget.nanos() > 0;
      if (spun) {
        spins++;
        budget.spins();
      }
      if (!spun || !workComes || wait % 2 == 0) {
        budget.sleeps();
      }
      budget.works();
    }
    return spins;
  }

  @Test
  void aSmallMachineSpinsOnlyWhileThatFindsWork() {
    SpinBudget budget = new SpinBudget(1, true);
    assertThat(spins(budget, true)).isEqualTo(1_000);
    assertThat(spins(budget, false)).isBetween(1, 50);
    assertThat(spins(budget, true)).isGreaterThan(900);
  }

  @Test
  void aLargeMachineAlwaysSpins() {
    assertThat(spins(new SpinBudget(1, false), false)).isEqualTo(1_000);
  }
}
