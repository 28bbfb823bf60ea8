package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.coordination.state.Rule;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** No liar succeeds in a {@link LiarRun}, unless one {@link Rule} is disabled. */
class LiarRunsTest {
  /** The seeds that have run with all rules. */
  private static final Set<Integer> CLEAN = new HashSet<>();

  private static void run(int from, int to) {
    int[] seen = new int[3];
    for (int i = from; i < to; i++) {
      long seed = 1_000_000 * Seeds.SEED + i;
      Referee referee = new LiarRun(seed, null).referee;
      assertThat(referee.violation).as("new LiarRun(%dL, null)", seed).isNull();
      seen[0] += referee.endedByOwner;
      seen[1] += referee.endedByVotes;
      seen[2] += referee.swept;
    }
    if (to - from >= 30) {
      assertThat(seen).as("ends by the owner, by votes, and by sweeps").doesNotContain(0);
    }
  }

  @Search
  @Test
  void aFewRuns() {
    run(0, 3);
  }

  /** Another server applies the expiry of a paused lock holder before the holder's server does. */
  @Test
  void aPausedHolderIsDisconnectedBeforeItsLockMoves() {
    assertThat(new LiarRun(7_000_022, null).referee.violation).isNull();
  }

  @Test
  @Search
  @Slow
  void moreRuns() {
    run(3, 33);
  }

  @Test
  @Search
  @Nightly
  void manyRuns() {
    run(33, 33 + Integer.getInteger("remora.campaign.schedules", 2_000));
  }

  /** The seeds are fixed. Most rules fail with the first few. {@code RoomTest} has the limits. */
  @Search
  @ParameterizedTest
  @EnumSource(value = Rule.class, mode = EnumSource.Mode.MATCH_NONE, names = "LIMITED_.*")
  @Slow
  void withoutARuleSomeRunFails(Rule broken) {
    String violation = null;
    int seed = 0;
    while (violation == null && seed < 200) {
      violation = new LiarRun(++seed, broken).referee.violation;
    }
    System.out.println(broken + ": seed " + seed + ": " + violation);
    assertThat(violation).isNotNull();
    if (CLEAN.add(seed)) {
      assertThat(new LiarRun(seed, null).referee.violation).as("with all rules").isNull();
    }
  }
}
