package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.remora.checking.plan.LogPlans;
import org.remora.checking.plan.LogPlans.Kind;
import org.remora.testing.Plan;
import org.remora.tests.support.Sample;

/**
 * A sample of the random executions of {@link LogCampaignTest}, and plans that such runs have
 * found.
 */
@Sample(oneIn = 40)
class LogPropertyTest extends LogProperties {
  /** The outage of this seed spares only memory 2, and the log begins with memories 1 and 3. */
  @Test
  void aSpareThatKeptItsContentsPreventsASecondLog() {
    Plan plan = new LogPlans().random(Kind.REBORN, -9_026_581, Given.nothing());
    assertThat(plan.toString()).contains("members=1.3", "reborn:m1", "reborn:m3");
    check(plan);
  }

  @Test
  void aRebornMemoryMayCrash() {
    Pattern both = Pattern.compile("[=,](m\\d)[@#].*reborn:\\1@");
    List<Plan> plans =
        LongStream.range(0, 5_000)
            .mapToObj(seed -> new LogPlans().random(Kind.REBORN, seed, Given.nothing()))
            .filter(plan -> both.matcher(plan.toString()).find())
            .limit(5)
            .toList();
    assertThat(plans).isNotEmpty().allSatisfy(plan -> check(plan));
  }
}
