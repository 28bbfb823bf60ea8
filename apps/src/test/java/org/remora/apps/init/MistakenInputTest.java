package org.remora.apps.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.apps.init.InitCommandTest.assertRefused;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.group.config.YamlLeaf;

/**
 * Mistakes in the file or the options of a group from {@code init} get one line, and start nothing.
 */
class MistakenInputTest {
  @TempDir Path directory;

  private Path init(String service) {
    assertThat(Ran.remora("init --members 1 --service " + service, directory.toString()).code())
        .isZero();
    return directory.resolve("group.yaml");
  }

  private Path edited(String right, String wrong) throws IOException {
    Path file = init("store");
    return Files.writeString(file, Files.readString(file).replace(right, wrong));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "replica --number 1",
        "coordination --number 1",
        "client status",
        "client get k",
        "up"
      })
  void aMistypedServiceIsNamed(String command) throws IOException {
    Path file = edited("service: store", "service: sotre");
    Ran ran =
        command.equals("up")
            ? Ran.of("up", directory.toString())
            : Ran.remora(command, "--group", file.toString());
    assertRefused(ran, "sotre");
    assertThat(ran.err()).contains("service:");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"service:_store", "__- listen", "-_listen", "_# never", "data_", "group.key_"})
  void aNoBreakSpaceIsNamed(String place) throws IOException {
    Path file = edited(place.replace('_', ' ').stripTrailing(), place.replace('_', '\u00a0'));
    assertThatThrownBy(() -> Group.read(file))
        .hasMessageMatching(
            ".*group.yaml:\\d+: column \\d+ has the character U.00A0 .NO-BREAK SPACE.*");
  }

  @ParameterizedTest
  @ValueSource(strings = {"my_data", "\"my_\"", "'my_' #_a comment_"})
  void aNoBreakSpaceMayBeInANameOrAComment(String value) throws IOException {
    Path file = directory.resolve("any.yaml");
    Files.writeString(file, "name: " + value.replace('_', '\u00a0'));
    assertThat(YamlLeaf.read(file).get(0).texts().get(0)).startsWith("my\u00a0");
  }

  @ParameterizedTest
  @CsvSource({
    "store, replica, --restore, missing",
    "coordination, coordination, --restore, missing",
    "coordination, coordination, --restore, group.key",
    "coordination, coordination, --import, missing"
  })
  void aBadSourceIsRefusedBeforeTheMemberStarts(
      String service, String command, String option, String source) throws IOException {
    Path file = init(service);
    assertRefused(
        Ran.remora(
            command + " --number 1 --with-memory",
            "--group=" + file,
            option + "=" + directory.resolve(source)),
        source);
    assertThat(directory.toFile().list()).containsOnly("group.yaml", "group.key", "clients");
  }

  @Test
  void aSingleServerWithoutItsBackupCreatesNoStore() {
    assertRefused(
        Ran.remora(
            "coordination --clients 0",
            "--store=" + directory.resolve("store"),
            "--restore=" + directory.resolve("missing")),
        "missing");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aRefusedRestoreLeavesADamagedStoreAsItIs() throws IOException {
    Path file = init("store");
    Path store = Files.createDirectories(Group.read(file).storeOf(1));
    String snapshot = "snapshot-0000000000000000005";
    Files.write(store.resolve(snapshot), new byte[100]);
    assertRefused(
        Ran.remora(
            "replica --number 1", "--group=" + file, "--restore=" + directory.resolve("missing")),
        "missing");
    assertThat(store.toFile().list()).containsOnly(snapshot);
  }
}
