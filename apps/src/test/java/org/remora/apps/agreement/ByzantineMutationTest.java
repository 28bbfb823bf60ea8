package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Search;

/**
 * Without any one of these rules of Byzantine agreement, {@code remora check} finds a violation.
 * Each search runs the same seeds every time, and ends at the first violation. The last case shows
 * the lower bound: no consensus over static permissions is 2-deciding [ABGMZ19, section 6].
 */
@Search
class ByzantineMutationTest {
  /**
   * A seed up to the limit must fail with these options of {@code remora check --algorithm}. A
   * first seed later than 1, and the option {@code --events}, only save time.
   */
  @ParameterizedTest
  @CsvSource({
    "fast-and-robust --processes 3 --faulty-processes 0 --mutation panic-without-revoking, 80, 110",
    "fast-and-robust --processes 3 --memories 1 --faulty-processes 0"
        + " --mutation read-before-revoking, 800, 840",
    "fast-and-robust --processes 3 --byzantine 3:false-unanimity"
        + " --mutation believe-priority, 1, 50",
    "fast-and-robust --processes 3 --byzantine 3:silent --events 100000"
        + " --mutation stop-serving, 4, 10",
    "robust-backup --processes 3 --byzantine 1:lie-in-history --mutation history-unchecked, 1, 10",
    "robust-backup --processes 2 --memories 1 --mutation too-few-processes, 1, 40",
    "fast-and-robust --processes 3 --faulty-processes 0 --ignore-permissions, 1, 120",
  })
  void isCaught(String broken, long first, long limit) {
    HuntOptions options = HuntOptions.parse(List.of(("--algorithm " + broken).split(" ")));
    assertThat(options.hunt().sample(first, limit - first + 1).failure()).isPresent();
  }
}
