package org.remora.checking;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.memory.Names;
import org.remora.tests.support.Search;

/** Pins the shares of excused runs, so that no change widens an excuse unnoticed. */
@Search
class ExcusesTest {
  private static Hunt.Sample sample;

  @BeforeAll
  static void runTheSeeds() {
    sample = LogHunt.of().sample(1, 1_000, done -> {});
    assertThat(sample.failure()).isEmpty();
  }

  /**
   * {@code remora check --algorithm log} runs seeds 1 to 1,000 and prints these counts; with {@code
   * --json} they are in {@code excuses}. A stalled run must still be safe. After unnoticeable
   * faults of disks, only the weaker requirements apply: the run has violated a usual one, or its
   * linearizability and progress are unchecked. In a rollback, a memory restarts with an older
   * state.
   */
  @ParameterizedTest
  @CsvSource({
    "runs, 1000, 194, 25",
    "excused, 47, 35, 5",
    "stall-memories-lost, 34, 23, 1",
    "stall-leader-stopped, 0, 0, 0",
    "stall-entries-lost, 1, 0, 0",
    "stall-no-events, 0, 0, 0",
    "unnoticeable-violated, 7, 7, 2",
    "unnoticeable-unchecked, 5, 5, 2"
  })
  void theSharesArePinned(String count, long all, long withDisks, long withRollback) {
    Excuses excuses = sample.excuses();
    assertThat(
            Stream.of(excuses.all(), excuses.withDisks(), excuses.withRollback())
                .map(share -> count(count, share)))
        .containsExactly(all, withDisks, withRollback);
  }

  private static long count(String name, Excuses.Share share) {
    return switch (name) {
      case "runs" -> share.runs();
      case "excused" -> share.excused();
      default -> share.excused(Names.constant(Excuses.Kind.class, name));
    };
  }
}
