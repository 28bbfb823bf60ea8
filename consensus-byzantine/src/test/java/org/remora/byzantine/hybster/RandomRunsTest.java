package org.remora.byzantine.hybster;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.ContenderProgram;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.testing.Worlds;

/** Tests Hybster in random faulty runs. With a safety rule turned off, some run must fail. */
class RandomRunsTest {
  private static final int SEARCHED_MAX = 3_000;

  private static final Worlds WORLDS = ContenderProgram.worlds(3);

  private static Trial trial(Worlds worlds, HybsterRules rules, Requirement... more) {
    return ContenderProgram.trial(
        worlds, n -> Hybster.of(0, n, 0).log(), log -> HybsterTest.contender(log, rules), more);
  }

  private static void run(int seeds) {
    ContenderProgram.Coverage coverage = new ContenderProgram.Coverage();
    Trials.of(1, seeds).check(trial(WORLDS.processes(3, 4), HybsterRules.KEPT, coverage));
    coverage.verify();
  }

  @Test
  void everyCommandTakesEffectOnceWhereItsAnswerSays() {
    run(60);
  }

  @Tag("campaign")
  @Test
  void campaign() {
    run(Integer.getInteger("remora.campaign.schedules", 10_000));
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

  @Test
  void toAcceptAViewChangeThatHidesBatchesIsFound() {
    isFound(
        new HybsterRules() {
          @Override
          boolean mustShowAll() {
            return false;
          }
        });
  }

  @Test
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
