package org.remora.group;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.ContextTest.Alarms;
import org.remora.group.ContextTest.Arm;
import org.remora.group.ContextTest.Ring;
import org.remora.group.ContextTest.Rung;
import org.remora.log.LogStatus;
import org.remora.log.LogStatus.Health;
import org.remora.memory.disk.StoreCheck;
import org.remora.sim.disk.SimDisk.Operation;
import org.remora.tests.support.Seeds;

/** A cleaner deletes or cuts the files of all running members, in simulated time. */
final class LostFilesTest {
  /** More than the ring holds, so that only the stores have the first commands. */
  private static final int COMMANDS = 40;

  private static TestGroup<Member> start(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Sum::new).seed(Seeds.SEED);
    TestGroup<Member> group =
        (byzantine ? builder.byzantine() : builder.set("log.ring", 16).set("log.window", 4))
            .start();
    Site.add(group.any(), COMMANDS);
    group.simulation().runFor(ofSeconds(2));
    return group;
  }

  private static List<Path> files(TestGroup<?> group, int number, String pattern)
      throws IOException {
    try (Stream<Path> all = Files.walk(group.simulation().machine(number).disk().path("/"))) {
      return all.filter(file -> file.toString().matches(pattern))
          .sorted(Comparator.reverseOrder())
          .toList();
    }
  }

  private static void damageAll(TestGroup<?> group, String pattern, boolean cuts)
      throws IOException {
    for (int n = 1; n <= 3; n++) {
      assertThat(files(group, n, pattern)).isNotEmpty();
      for (Path file : files(group, n, pattern)) {
        if (cuts) {
          Files.write(file, Arrays.copyOf(Files.readAllBytes(file), 9));
        } else {
          Files.delete(file);
        }
      }
      group.simulation().machine(n).disk().sync();
    }
  }

  private static void restartAll(TestGroup<?> group) throws Exception {
    for (int n = 1; n <= 3; n++) {
      group.restart(n);
    }
  }

  private static LogStatus summary(Member member) throws Exception {
    return Site.get(member.log().summary());
  }

  @ParameterizedTest
  @CsvSource({
    "false, .*/snapshot-\\d+, false",
    "false, .*/snapshot-\\d+, true",
    "false, .*/replica.*, false",
    "false, /data/member-.*, false",
    "true, .*/snapshot-\\d+, false",
    "true, .*/records-\\d+, true",
    "true, /data/member-.*, false"
  })
  void anIdleGroupRepairsItsFilesAndSurvivesAPowerCut(
      boolean byzantine, String pattern, boolean cuts) throws Exception {
    try (var group = start(byzantine)) {
      damageAll(group, pattern, cuts);
      group.simulation().runFor(ofSeconds(3));

      for (int n = 1; n <= 3; n++) {
        assertThat(summary(group.member(n)).health()).isEqualTo(Health.UP);
      }
      for (int n = 1; n <= 3; n++) {
        group.simulation().machine(n).powerCut();
        group.kill(n);
      }
      restartAll(group);
      assertThat(Site.add(group.any(), 1)).isEqualTo(COMMANDS + 1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOrderlyStopRightAfterTheLossSavesTheState(boolean byzantine) throws Exception {
    try (var group = start(byzantine)) {
      for (int n = 1; n <= 3; n++) {
        Path store = group.member(n).storeMetrics().orElseThrow().path();
        for (Path file : files(group, n, store + ".*")) {
          Files.delete(file);
        }
        group.stop(n);
        StoreCheck check =
            StoreCheck.of(group.simulation().machine(n).disk().path(store.toString()));
        assertThat(check.isWhole()).isTrue();
        assertThat(check.log()).isNotEmpty();
      }
      restartAll(group);
      assertThat(Site.add(group.any(), 1)).isEqualTo(COMMANDS + 1);
    }
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void aTypedServiceReplacesTheSnapshotOfAnEarlierRun(boolean byzantine, boolean stopsAtOnce)
      throws Exception {
    var alarms = Service.of(Alarms::new, Arm.class, Ring.class, Rung.class);
    var builder = TestGroup.of(3, alarms).seed(Seeds.SEED).productionSizes();
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      Site.get(group.any().submit(new Arm("kept", 0, 1)));
      group.simulation().runFor(ofSeconds(3));
      for (int n = 1; n <= 3; n++) {
        group.stop(n);
      }
      restartAll(group);
      group.simulation().runFor(ofSeconds(3));

      damageAll(group, ".*/snapshot-\\d+", false);
      group.simulation().runFor(ofSeconds(stopsAtOnce ? 0 : 3));
      for (int n = 1; n <= 3; n++) {
        if (stopsAtOnce) {
          group.stop(n);
        } else {
          group.kill(n);
        }
        assertThat(files(group, n, ".*/snapshot-\\d+")).hasSize(1);
      }
      restartAll(group);
      assertThat(Site.get(group.any().read(new Rung()))).containsExactly("kept");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, snapshot-\\d+",
    "false, identity",
    "false, \\.run",
    "true, snapshot-\\d+",
    "true, memory-[^/]*started"
  })
  void healthNamesAFileUntilItIsWrittenAgain(boolean byzantine, String name) throws Exception {
    try (var group = start(byzantine)) {
      Path file = files(group, 2, ".*/" + name).get(0);
      Files.delete(file);
      group.simulation().machine(2).disk().fail(Operation.CREATE);
      group.simulation().runFor(ofSeconds(3));

      assertThat(summary(group.member(2)).health()).isEqualTo(Health.DISK_FAILS);
      assertThat(summary(group.member(2)).detail()).contains(file + " is missing");
      group.simulation().machine(2).disk().fail();
      group.simulation().runFor(ofSeconds(7));
      assertThat(summary(group.member(2)).health()).isEqualTo(Health.UP);
      assertThat(files(group, 2, ".*/" + name)).hasSize(1);
    }
  }

  @Test
  void intactMemoriesWithoutAQuorumAreNotCalledLost() throws Exception {
    try (var group = TestGroup.of(4, Sum::new).lyingMemories(1).seed(Seeds.SEED).start()) {
      Site.add(group.any(), 5);
      List.of(1, 2, 3, 4).forEach(group::kill);
      group.restart(3);
      group.restart(4);
      group.simulation().runFor(ofSeconds(5));
      assertThat(summary(group.member(3)).detail())
          .contains("no quorum")
          .doesNotContain("lost", "empty");
    }
  }
}
