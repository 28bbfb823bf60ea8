package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.SoftRoce;

/**
 * An {@link ArchiveGroup} loses no answered command through an operator's tasks, on both logs. It
 * has the default sizes, and longer timeouts for the emulated machine.
 */
@Nightly
@SoftRoce
@Timeout(value = 60, unit = TimeUnit.MINUTES) // Beside the load, one start takes three minutes.
class ArchiveOverRdmaTest {

  @TempDir private Path directory;
  private ArchiveGroup group;

  @AfterEach
  void stopAll() throws Exception {
    if (group != null) {
      group.close();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 4})
  void allAreKilledAndThenAMachineIsReplaced(int machines) throws Exception {
    start(machines);
    group.killAll();
    group.startAll();
    group.awaitAnswers();

    group.awaitWhole();
    assertThat(group.logged()).doesNotContain("went back", "starts empty", "without its contents");
    group.kill(2);
    group.replace(2, 5);
    group.awaitWhole();
    group.kill(1); // The group now needs the new machine.
    group.endLoad();
  }

  private void start(int machines) throws Exception {
    group =
        new ArchiveGroup(
            directory,
            ArchiveGroup.unpack(ArchiveGroup.archive(), directory.resolve("home")),
            machines,
            yaml ->
                machines == 3
                    ? with(yaml, "log", "heartbeat-micros: 200000")
                    : with(yaml, "byzantine", "timeout-millis: 5000"));
    group.startAll();
    group.awaitAnswers();
  }

  /** Adds a setting to a section of a group file. */
  static String with(String yaml, String section, String setting) {
    String head = "\n" + section + ":\n";
    String more = head + "  " + setting + "\n";
    return yaml.contains(head) ? yaml.replace(head, more) : yaml + more;
  }
}
