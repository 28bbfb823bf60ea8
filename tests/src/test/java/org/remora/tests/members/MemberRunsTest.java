package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Random runs of whole groups, on both logs. */
class MemberRunsTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aSeedGivesTheSameTraceTwice(boolean byzantine) throws IOException {
    List<String> first = trace(Seeds.SEED, byzantine);
    assertIterableEquals(first, trace(Seeds.SEED, byzantine));
    assertThat(first.equals(trace(Seeds.SEED + 1, byzantine))).isFalse();
  }

  /** Without this test, the runs could pass because no power cut ever meets an answered command. */
  @Search
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void disksThatIgnoreForcedWritesAreFound(boolean byzantine) throws IOException {
    Throwable found = null;
    for (long seed = Seeds.SEED; found == null && seed < Seeds.SEED + 100; seed++) {
      MemberRun run = new MemberRun(seed, byzantine);
      for (int number = 1; number <= 5; number++) {
        run.cluster.machine(number).disk().ignoreForces(() -> true);
      }
      Throwable thrown = catchThrowable(run::play);
      found = thrown != null && thrown.getMessage().contains("two histories") ? thrown : null;
    }
    assertThat(found).as("a run that loses a command").isNotNull();
  }

  /** In these runs a snapshot fails, and the log is idle after the repair of the disk. */
  @Search
  @ParameterizedTest
  @ValueSource(longs = {332, 747})
  void aMemberIsHealthyAgainAfterAFailedSnapshot(long seed) throws IOException {
    new MemberRun(seed, false).play();
  }

  private static List<String> trace(long seed, boolean byzantine) throws IOException {
    List<String> lines = new ArrayList<>();
    MemberRun run = new MemberRun(seed, byzantine);
    run.cluster.trace(lines::add);
    run.play();
    return lines;
  }

  @Search
  @Test
  @Timeout(value = 3, unit = TimeUnit.HOURS)
  void crashLog() throws IOException {
    campaign("crashLog", false);
  }

  @Search
  @Test
  @Timeout(value = 3, unit = TimeUnit.HOURS)
  void byzantineLog() throws IOException {
    campaign("byzantineLog", true);
  }

  private static void campaign(String name, boolean byzantine) throws IOException {
    int runs = Integer.getInteger("remora.campaign.schedules", 10_000);
    for (long seed = Seeds.SEED; seed < Seeds.SEED + runs; seed++) {
      try {
        new MemberRun(seed, byzantine).play();
      } catch (AssertionError e) {
        throw new AssertionError(
            "-Dtest=MemberRunsTest#"
                + name
                + " -D"
                + Seeds.PROPERTY
                + "="
                + seed
                + ": "
                + e.getMessage(),
            e);
      }
    }
  }
}
