package org.remora.tests.faults;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/**
 * Four machines keep one history, and serve, while one has a twin or is put back to a copy.
 *
 * <p>The copy runs beside the original or in its place, and each meets another correct machine. The
 * same steps fork a key-value store of three machines.
 */
@Integration
class TwinMachinesTest {
  @TempDir private Path directory;

  @Test
  void theStoreHasOneHistoryBesideTwins() throws Exception {
    everyServiceHasOneHistory("store", 3, true);
  }

  @ParameterizedTest(name = "{0}, {1} replicas, twins at once: {2}")
  @CsvSource({
    "store, 4, true",
    "store, 3, false",
    "coordination, 3, true",
    "coordination, 4, false",
    "ordering, 4, true",
    "ordering, 3, false"
  })
  @Slow
  void everyServiceHasOneHistory(String service, int replicas, boolean atOnce) throws Exception {
    try (var group = new TwinMachines(directory, service, "--members=4 --replicas=" + replicas)) {
      List<List<String>> seen = group.split(atOnce, Duration.ofSeconds(2));
      group.reunite();
      seen.add(group.write(3));
      seen.add(group.write(2));
      assertThat(isOneHistory(seen)).as("one history in %s", seen).isTrue();
    }
  }

  /** Without this test, the others could pass because the copy never gets a chance. */
  @Test
  @Slow
  void threeMachinesFork() throws Exception {
    try (var group = new TwinMachines(directory, "store", "--members=3")) {
      List<List<String>> seen = group.split(true, Duration.ofMinutes(2));
      assertThat(isOneHistory(seen)).as("one history in %s", seen).isFalse();
    }
  }

  /** Whether each history extends the previous one. */
  private static boolean isOneHistory(List<List<String>> seen) {
    return IntStream.range(1, seen.size())
        .allMatch(i ->
            seen.get(i).size() > seen.get(i - 1).size()
                && Collections.indexOfSubList(seen.get(i), seen.get(i - 1)) == 0);
  }
}
