package org.remora.tests.members;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.Member;
import org.remora.group.TestGroup;
import org.remora.log.Log;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimMachine;
import org.remora.sim.disk.SimDisk;
import org.remora.tests.log.Sum;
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

  /** Without this test, the runs could pass because the stores never lag behind a ring. */
  @Search
  @Test
  void entriesThatOnlyTheLeaderKeepsAreFound() throws IOException {
    Throwable found = null;
    for (long seed = Seeds.SEED; found == null && seed < Seeds.SEED + 1_000; seed++) {
      found = catchThrowable(new MemberRun(seed, false, Map.of("kept-by", "leader"))::play);
    }
    assertThat(found).as("a run with too few copies").hasMessageContaining("is on at most");
  }

  /** The log is idle from the failure on, so no later entry brings another snapshot. */
  @Test
  void aMemberIsHealthyAgainAfterAFailedSnapshot() throws Exception {
    try (TestGroup<Member> group = TestGroup.of(1, Sum::new).seed(Seeds.SEED).start()) {
      Log log = group.member(1).log();
      SimMachine machine = group.simulation().machine(1);
      machine.onDisk(
          (operation, path) -> {
            if (operation == SimDisk.Operation.WRITE && path.toString().contains("snapshot")) {
              throw new IOException("No space left on device");
            }
          });
      for (int i = 0; i < 100 && log.summary().join().health().serves(); i++) {
        log.append(Value.ofWord(1)).join();
        group.simulation().runFor(Duration.ofMillis(200));
      }
      assertThat(log.summary().join().health()).isEqualTo(LogStatus.Health.DISK_FAILS);
      machine.onDisk((operation, path) -> {});
      group.await("a healthy member", () -> log.summary().join().health().serves());
    }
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
