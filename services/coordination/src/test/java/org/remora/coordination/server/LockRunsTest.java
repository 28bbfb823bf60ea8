package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Random runs of whole coordination servers, on both logs. */
@Slow
class LockRunsTest {
  private static void run(boolean byzantine, int from, int to) {
    for (int i = from; i < to; i++) {
      long seed = 1_000_000 * Seeds.SEED + i;
      assertThatCode(() -> new LockRun(seed, byzantine).play())
          .as("new LockRun(%dL, %b)", seed, byzantine)
          .doesNotThrowAnyException();
    }
  }

  private static long traceHash(boolean byzantine) throws Exception {
    AtomicLong hash = new AtomicLong();
    LockRun run = new LockRun(Seeds.SEED, byzantine);
    run.ensemble.cluster.trace(line -> hash.set(31 * hash.get() + line.hashCode()));
    run.play();
    return hash.get();
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeedGivesTheSameTraceTwice(boolean byzantine) throws Exception {
    assertThat(traceHash(byzantine)).isEqualTo(traceHash(byzantine));
  }

  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFewRuns(boolean byzantine) {
    run(byzantine, 0, 3);
  }

  @Search
  @Nightly
  @Timeout(value = 3, unit = TimeUnit.HOURS)
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void manyRuns(boolean byzantine) {
    run(byzantine, 3, 3 + Integer.getInteger("remora.campaign.schedules", 2_000));
  }
}
