package org.remora.apps;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.release.Release;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/**
 * The files for systemd and Compose use existing commands and options only, and fit the group that
 * their first lines create. The Helm chart has its own trial, in tests/kubernetes.
 */
class DeployTest {
  private static final Path DIST = Path.of("src/dist");

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(
      strings = {"node", "node-memory", "store", "coordination", "ordering", "replica", "memory"})
  void unitsStartWhatThereIsAndNeverGiveUp(String unit) throws IOException {
    List<String> lines = Files.readAllLines(DIST.resolve("systemd/remora-" + unit + "@.service"));
    assertThat(lines)
        .contains("StartLimitIntervalSec=0", "Restart=always", "LimitMEMLOCK=infinity");
    assertThat(lines)
        .filteredOn(line -> line.startsWith("ExecStart="))
        .map(line -> line.replaceAll(".*/bin/remora | \\$REMORA_ARGUMENTS", "").replace("%i", "1"))
        .hasSize(1)
        .allSatisfy(DeployTest::isUnderstood);
  }

  @Test
  void composeStartsAllMembersOfItsGroup() throws IOException {
    Map<?, ?> services = (Map<?, ?>) at(documents("compose.yaml").get(0), "services");
    Object group = init("compose.yaml");
    assertThat(at(group, "directory")).isEqualTo("/var/lib/remora");
    assertThat((List<?>) at(group, "replicas")).hasSize(services.size());
    for (int n = 1; n <= services.size(); n++) {
      Object member = services.get("member-" + n);
      isUnderstood(at(member, "command").toString());
      assertThat(at(member, "command").toString()).endsWith("--number " + n + " --with-memory");
      assertThat(at(member, "volumes", 1)).isEqualTo("data-" + n + ":/var/lib/remora");
      assertThat(at(group, "replicas", n - 1, "clients")).isEqualTo("tcp:member-" + n + ":7300");
    }
  }

  @Test
  void theChartHasTheVersionOfTheRelease() throws IOException {
    assertThat(at(documents("kubernetes/remora/Chart.yaml").get(0), "version"))
        .isEqualTo(Release.CURRENT.version().replace("-SNAPSHOT", ""));
  }

  /** Runs the {@code remora init} in the comment of a file. Returns the group file. */
  private Object init(String file) throws IOException {
    String options =
        Files.readString(DIST.resolve(file)).replaceAll("(?s).*?remora init group (.*?)\n.*", "$1");
    Ran ran = Ran.remora("init " + options, directory.toString());
    assertThat(ran.err()).isEmpty();
    return documents(directory.resolve("group.yaml").toString()).get(0);
  }

  private static List<Object> documents(String file) throws IOException {
    List<Object> all = new ArrayList<>();
    new Load(LoadSettings.builder().build())
        .loadAllFromString(Files.readString(DIST.resolve(file)))
        .forEach(all::add);
    return all;
  }

  private static Object at(Object document, Object... path) {
    Object found = document;
    for (Object step : path) {
      found = step instanceof Integer i ? ((List<?>) found).get(i) : ((Map<?, ?>) found).get(step);
    }
    return found;
  }

  /** With --help behind it, a command checks its options and does nothing. */
  private static void isUnderstood(String command) {
    Ran ran = Ran.remora(command + " --help");
    assertThat(ran.err()).as(command).isEmpty();
    assertThat(ran.code()).as(command).isZero();
  }
}
