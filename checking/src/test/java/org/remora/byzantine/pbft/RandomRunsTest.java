package org.remora.byzantine.pbft;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.remora.byzantine.contenders.ContenderProgram;
import org.remora.testing.Requirement;
import org.remora.testing.Trial;
import org.remora.testing.Trials;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Tests PBFT in random faulty runs. With a safety rule turned off, some run must fail. {@link
 * TwoBatchesTest} covers the rule {@link PbftRules#votesOnce}.
 */
class RandomRunsTest {
  private static final int SEARCHED_MAX = 3_000;

  private static Trial trial(PbftRules rules, Requirement... more) {
    return ContenderProgram.trial(
        ContenderProgram.worlds(4),
        n -> Pbft.of(0, n, 0).log(),
        log -> new PbftContender(new Pbft(log), rules),
        more);
  }

  private static void run(long first, int seeds) {
    ContenderProgram.Coverage coverage = new ContenderProgram.Coverage();
    Trials.of(first, seeds).check(trial(PbftRules.KEPT, coverage));
    coverage.verify();
  }

  @Test
  void everyCommandTakesEffectOnceWhereItsAnswerSays() {
    // So few runs cover every case only with some seeds.
    run(1, 30);
  }

  @Search
  @Test
  @Slow
  void campaign() {
    run(Seeds.SEED, Integer.getInteger("remora.campaign.schedules", 10_000));
  }

  private static void isFound(PbftRules broken) {
    assertThat(trial(broken).find(1, SEARCHED_MAX)).isPresent();
  }

  @Test
  void toExecuteWithoutAQuorumOfCommitsIsFound() {
    isFound(
        new PbftRules() {
          @Override
          boolean awaitsCommits() {
            return false;
          }
        });
  }

  @Test
  void aNewViewThatIgnoresPreparedBatchesIsFound() {
    isFound(
        new PbftRules() {
          @Override
          boolean keepsPrepared() {
            return false;
          }
        });
  }
}
