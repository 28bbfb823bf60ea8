package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.group.Tills.One;

/** One member of a crash log restores a backup, also when an operator errs. */
class RestoreTest {
  private Site site;
  @TempDir private Path directory;
  private final Map<Integer, Replicated<One>> members = new TreeMap<>();
  private Path backup;

  /** Called by each test, because a simulation belongs to one thread. */
  private void backUp() throws Exception {
    site = new Site(1);
    backup = directory.resolve("backup");
    try (var group = TestGroup.of(1, One.SERVICE).seed(1).start()) {
      group.any().submit(new One.Add(1000)).get();
      group.any().backup(backup);
    }
  }

  private Replicated<One> start(int number, Path file) throws IOException {
    Optional.ofNullable(members.remove(number)).ifPresent(Member::close);
    MemberStarter starter =
        site.group(3)
            .directory(site.path(number, "data"))
            .build(site.path(number, "").getFileSystem())
            .member(number);
    members.put(
        number,
        site.cluster
            .machine(number)
            .run(() -> (file == null ? starter : starter.restoreFrom(file)).start(One.SERVICE)));
    return members.get(number);
  }

  @Test
  void laterStartsWithOrWithoutTheFileChangeNothing() throws Exception {
    backUp();
    start(1, null);
    start(2, null);
    assertThat(start(3, backup).submit(new One.Add(1)).get().sum()).isEqualTo(1001);
    for (Path file : Arrays.asList(null, backup)) {
      for (int number = 1; number <= 3; number++) {
        assertThat(start(number, file).read(new One.Show()).get()).isEqualTo("sum 1001");
      }
    }
  }

  /** The stop can save a snapshot before the log has any command of the service. */
  @Test
  void aNewGroupTakesABackupWheneverItWasStopped() throws Exception {
    backUp();
    for (int millis = 0; millis < 50; millis += 2) {
      try (var group = TestGroup.of(1, One.SERVICE).seed(1).build()) {
        group.restart(1);
        group.simulation().runFor(Duration.ofMillis(millis));
        group.stop(1);
        group.restart(1).restore(backup);
        assertThat(group.any().read(new One.Show()).get()).isEqualTo("sum 1000");
      }
    }
  }

  @Test
  void aGroupWithDataKeepsIt() throws Exception {
    backUp();
    start(1, null);
    start(2, null);
    start(3, null).submit(new One.Add(1)).get();
    assertThatThrownBy(() -> start(1, backup).awaitReady(Site.LIMIT))
        .hasMessageContaining("the group has other data");
    assertThat(start(1, null).read(new One.Show()).get()).isEqualTo("sum 1");
  }

  @Test
  void aDamagedFileStartsNothing() throws Exception {
    backUp();
    Files.write(backup, Arrays.copyOf(Files.readAllBytes(backup), 100));
    assertThatThrownBy(() -> start(1, backup)).isInstanceOf(IOException.class);
    assertThat(site.path(1, "data")).doesNotExist();
  }
}
