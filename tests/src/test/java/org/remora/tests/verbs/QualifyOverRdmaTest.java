package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.memory.release.Release;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Processes;
import org.remora.tests.support.SoftRoce;

/** Three processes of {@code remora qualify}, from the unpacked archive. */
@SoftRoce
@Nightly
class QualifyOverRdmaTest {
  @TempDir private Path home;
  @TempDir private Path directory;

  @Test
  @Timeout(value = 25, unit = TimeUnit.MINUTES)
  void softRocePassesApartFromTornWords() throws Exception {
    Path root = Path.of(System.getProperty("build.root"));
    String version = Release.CURRENT.version();
    Path archive = root.resolve("apps/target/remora-" + version + ".tar.gz");
    ProcessBuilder tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "--strip-components=1");
    assertThat(Processes.start(tar.directory(home.toFile())).waitFor()).isZero();
    Path group = QualifyTest.init(directory, Pair.address());
    // The emulated machine is slow. The group has a key, because TLS handshakes take too long
    // there.
    Files.writeString(
        group,
        Files.readString(group).replace("answer-from: disk", "answer-from: ram")
            + "log:\n  heartbeat-micros: 200000\n  entry-bytes: 4096\n");
    List<Process> machines = new ArrayList<>();
    try {
      for (int number = 1; number <= 3; number++) {
        machines.add(qualify(number));
      }
      for (Process machine : machines) {
        String report = new String(machine.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        System.out.println(report);
        assertThat(machine.waitFor()).isZero();
        assertThat(report).contains("rxe0 port 1");
      }
    } finally {
      machines.forEach(Process::destroyForcibly);
    }
    QualifyTest.assertComplete(directory);
  }

  private Process qualify(int number) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder(
            home.resolve("bin/remora").toString(),
            "qualify",
            "--group=group/group.yaml",
            "--number=" + number,
            "--output=" + number + ".json",
            "--seconds=0.1",
            "--region-mib=1",
            "--wait=300",
            "--timeout-millis=5000",
            // The emulated processor copies words byte by byte. The report counts the torn ones.
            "--allow-torn-words");
    Map<String, String> environment = command.environment();
    environment.remove("JAVA_TOOL_OPTIONS"); // Its class data archive fits no other class path.
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    environment.put(
        "REMORA_JAVA_OPTIONS",
        "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx400m"
            + (number == 1 ? " -Dorg.slf4j.simpleLogger.log.org.remora.apps.qualify=info" : ""));
    return Processes.start(command.directory(directory.toFile()));
  }
}
