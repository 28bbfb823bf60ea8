package org.remora.byzantine.hybster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.ContenderProgram;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Tests Hybster in random faulty runs. With a safety rule turned off, some run must fail. */
class RandomRunsTest {
  private static final int SEARCHED_MAX = 3_000;

  private static final Worlds WORLDS = ContenderProgram.worlds(3);

  private static Trial trial(Worlds worlds, HybsterRules rules, Requirement... more) {
    return ContenderProgram.trial(
        worlds, n -> Hybster.of(0, n, 0).log(), log -> HybsterTest.contender(log, rules), more);
  }

  private static void run(long first, int seeds) {
    ContenderProgram.Coverage coverage = new ContenderProgram.Coverage();
    Trials.of(first, seeds).check(trial(WORLDS.processes(3, 4), HybsterRules.KEPT, coverage));
    coverage.verify();
  }

  @Test
  void everyCommandTakesEffectOnceWhereItsAnswerSays() {
    // So few runs cover every case only with some seeds.
    run(1, 60);
  }

  @Search
  @Test
  @Slow
  void campaign() {
    run(Seeds.SEED, Integer.getInteger("remora.campaign.schedules", 10_000));
  }

  private static void isFound(HybsterRules broken) {
    assertThat(trial(WORLDS, broken).find(1, SEARCHED_MAX)).isPresent();
  }

  @Test
  void toExecuteWithoutAQuorumIsFound() {
    isFound(
        new HybsterRules() {
          @Override
          boolean awaitsCommits() {
            return false;
          }
        });
  }

  @Search
  @Test
  @Slow
  void toAcceptAViewChangeThatHidesBatchesIsFound() {
    isFound(
        new HybsterRules() {
          @Override
          boolean mustShowAll() {
            return false;
          }
        });
  }

  @Search
  @Test
  @Slow
  void toContinueALowerViewIsFound() {
    isFound(
        new HybsterRules() {
          @Override
          boolean prefersHigherViews() {
            return false;
          }
        });
  }
}
