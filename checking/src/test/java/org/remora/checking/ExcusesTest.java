package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.internal.Names;
import org.remora.tests.support.Search;

/** Bounds the shares of excused runs, so that no change widens an excuse unnoticed. */
@Search
class ExcusesTest {
  private static Hunt.Sample sample;

  @BeforeAll
  static void runTheSeeds() {
    sample = LogHunt.of().sample(1, 1_000, done -> {});
    assertThat(sample.failure()).isEmpty();
  }

  /**
   * {@code remora check --algorithm log} runs seeds 1 to 1,000, and may excuse at most so many
   * runs; with {@code --json} the counts are in {@code excuses}. A stalled run must still be safe.
   * After unnoticeable faults of disks, only the weaker requirements apply: the run has violated a
   * usual one, or its linearizability and progress are unchecked. In a rollback, a memory restarts
   * with an older state.
   *
   * <p>Each bound is about three standard deviations above the usual count.
   */
  @ParameterizedTest
  @CsvSource({
    "excused, 68, 52, 12",
    "stall-memories-lost, 52, 38, 5",
    "stall-leader-stopped, 2, 2, 2",
    "stall-entries-lost, 5, 2, 2",
    "stall-no-majority, 2, 2, 2",
    "stall-no-events, 0, 0, 0",
    "stall-rule-broken, 0, 0, 0",
    "unnoticeable-violated, 15, 15, 6",
    "unnoticeable-unchecked, 12, 12, 6"
  })
  void fewRunsAreExcused(String kind, long all, long withDisks, long withRollback) {
    Excuses excuses = sample.excuses();
    assertThat(count(kind, excuses.all())).as("all").isLessThanOrEqualTo(all);
    assertThat(count(kind, excuses.withDisks())).as("with disks").isLessThanOrEqualTo(withDisks);
    assertThat(count(kind, excuses.withRollback()))
        .as("with a rollback")
        .isLessThanOrEqualTo(withRollback);
  }

  /** More than 150 of these runs have disks, and more than 10 a rollback. */
  @Test
  void theRunsHaveTheFaultsThatAreExcused() {
    Excuses excuses = sample.excuses();
    assertThat(excuses.all().runs()).isEqualTo(1_000);
    assertThat(excuses.all().excused(Excuses.Kind.STALL_MEMORIES_LOST)).isPositive();
    assertThat(excuses.withDisks().runs()).isGreaterThan(150);
    assertThat(excuses.withRollback().runs()).isGreaterThan(10);
  }

  private static long count(String kind, Excuses.Share share) {
    return kind.equals("excused")
        ? share.excused()
        : share.excused(Names.constant(Excuses.Kind.class, kind));
  }
}
