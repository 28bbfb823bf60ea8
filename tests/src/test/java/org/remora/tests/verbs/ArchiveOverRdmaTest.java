package org.remora.tests.verbs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.Access;
import org.remora.group.config.GroupFile;
import org.remora.memory.release.Release;
import org.remora.store.KeyValueClient;
import org.remora.store.StoreClient;
import org.remora.store.StoreSecurity;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.support.Processes;
import org.remora.tests.support.SoftRoce;

/**
 * A group of {@code remora init --transport rdma}, run from the unpacked archive, returns by itself
 * with every acknowledged put after all its processes were killed. It has the default sizes, and
 * longer timeouts for the emulated machine. The clients run in the test's JVM, because each start
 * of a JVM is slow there.
 */
@SoftRoce
@Timeout(value = 15, unit = TimeUnit.MINUTES) // seven JVMs start for each log, under emulation
class ArchiveOverRdmaTest {
  private static final int MEMBERS = 3;

  /** More than the ring of the Byzantine log has. */
  private static final int PUTS = 20;

  private static final int KILLED = 128 + 9;
  private static final Duration TIMEOUT = Duration.ofMinutes(4);

  @TempDir private static Path home;
  @TempDir private Path directory;
  private final List<Process> started = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void unpack() throws Exception {
    Path root = Path.of(System.getProperty("build.root"));
    String version = Release.CURRENT.version();
    Path archive = root.resolve("apps/target/remora-" + version + ".tar.gz");
    assertThat(archive).as("made by the phase 'package' of apps").exists();
    ProcessBuilder tar =
        new ProcessBuilder("tar", "-xzf", archive.toString(), "--strip-components=1");
    assertThat(Processes.start(tar.directory(home.toFile())).waitFor()).isZero();
  }

  @AfterEach
  void stopAll() throws InterruptedException {
    for (Process process : started) {
      process.destroyForcibly().waitFor();
    }
  }

  @Test
  void theCrashLogSurvivesTheKillOfAllMembers() throws Exception {
    Path file = init("");
    Files.writeString(file, Files.readString(file) + "log:\n  heartbeat-micros: 200000\n");
    GroupFile group = GroupFile.read(file);
    killAllBetweenPuts(
        new StoreClient(group.clients(), 0, TIMEOUT, StoreSecurity.of(Access.ofClient(group))));
  }

  @Test
  void theByzantineLogSurvivesTheKillOfAllMembers() throws Exception {
    Path file = init(" --byzantine");
    Files.writeString(
        file,
        Files.readString(file).replace("byzantine:\n", "byzantine:\n  timeout-millis: 5000\n"));
    try (ByzantineStoreClient client = ByzantineStoreClient.of(GroupFile.read(file), 1, TIMEOUT)) {
      killAllBetweenPuts(client);
    }
  }

  private void killAllBetweenPuts(KeyValueClient client) throws Exception {
    List<Process> members = startMembers();
    for (int put = 1; put <= PUTS; put++) {
      client.set("key" + put, "value" + put);
    }
    // All get the signal before the first wait, so that none has time to save the last put.
    members.forEach(member -> member.toHandle().destroyForcibly());
    for (Process member : members) {
      assertThat(member.waitFor()).isEqualTo(KILLED);
    }

    members = startMembers();
    for (int put = 1; put <= PUTS; put++) {
      assertThat(client.get("key" + put)).contains("value" + put);
    }
    assertThat(client.setIf("key1", "value1", "later").done()).isTrue();
    assertThat(members).allMatch(Process::isAlive);
  }

  private Path init(String options) throws Exception {
    assertThat(remora("init . --transport rdma --cards " + Pair.address() + options).waitFor())
        .isZero();
    return directory.resolve("group.yaml");
  }

  private List<Process> startMembers() throws IOException {
    List<Process> members = new ArrayList<>();
    for (int number = 1; number <= MEMBERS; number++) {
      members.add(remora("replica --group group.yaml --with-memory --number " + number));
    }
    for (Process member : members) {
      assertThat(member.inputReader(UTF_8).readLine()).startsWith("replica ");
    }
    return members;
  }

  /** The script replaces itself with the JVM, so a signal to the process reaches the member. */
  private Process remora(String words) throws IOException {
    ProcessBuilder command = new ProcessBuilder(home.resolve("bin/remora").toString());
    command.command().addAll(List.of(words.split(" ")));
    // The tests' class data archive fits no other class path, and would displace that of the JDK.
    command.environment().remove("JAVA_TOOL_OPTIONS");
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));
    // The heap is smaller than a region, so a member needs the archive's limit for direct memory.
    command
        .environment()
        .put(
            "REMORA_JAVA_OPTIONS",
            "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -Xmx200m");
    Process process = Processes.start(command.directory(directory.toFile()));
    started.add(process);
    return process;
  }
}
