package org.remora.apps.agreement;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/**
 * Without any one of these rules of Byzantine agreement, {@code remora check} finds a violation.
 * Each search runs the same seeds every time, and ends at the first violation. The last case shows
 * the lower bound: no consensus over static permissions is 2-deciding [ABGMZ19, section 6].
 */
@Search
@Slow
class ByzantineMutationTest {
  /**
   * About one in so many seeds fails with these options of {@code remora check --algorithm}. The
   * option {@code --events} only saves time.
   */
  @ParameterizedTest
  @CsvSource({
    "fast-and-robust --processes 3 --faulty-processes 0 --mutation panic-without-revoking, 100",
    "fast-and-robust --processes 3 --memories 1 --faulty-processes 0"
        + " --mutation read-before-revoking, 1000",
    "fast-and-robust --processes 3 --byzantine 3:false-unanimity"
        + " --mutation believe-priority, 20",
    "fast-and-robust --processes 3 --byzantine 3:silent --events 100000"
        + " --mutation stop-serving, 3",
    "robust-backup --processes 3 --byzantine 1:lie-in-history --mutation history-unchecked, 3",
    "robust-backup --processes 2 --memories 1 --mutation too-few-processes, 150",
    "fast-and-robust --processes 3 --faulty-processes 0 --ignore-permissions, 100",
  })
  void isCaught(String broken, long oneIn) {
    HuntOptions options = HuntOptions.parse(List.of(("--algorithm " + broken).split(" ")));
    assertThat(options.hunt().sample(1, Seeds.enoughFor(oneIn)).failure()).isPresent();
  }
}
