package org.remora.tests.crash;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.checking.Hunt;
import org.remora.crash.CrashAlgorithm;
import org.remora.testing.Plan;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * The properties with all their tries, and for each algorithm with {@code
 * remora.campaign.schedules} further seeds, by default 100,000. A failure prints its plan.
 */
@Search
@Slow
class AgreementCampaignTest extends AgreementProperties {
  private static final long SCHEDULES = Long.getLong("remora.campaign.schedules", 100_000);

  @ParameterizedTest
  @EnumSource(CrashAlgorithm.class)
  void holds(CrashAlgorithm algorithm) {
    Hunt hunt = Hunt.of(algorithm.commandName());
    for (long seed = Seeds.SEED; seed < Seeds.SEED + SCHEDULES; seed++) {
      Plan plan = hunt.plan(seed);
      assertThat(hunt.run(plan).violation()).as(plan.toString()).isEmpty();
    }
  }
}
