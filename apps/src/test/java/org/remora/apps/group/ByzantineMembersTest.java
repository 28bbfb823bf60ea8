package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.apps.Ran;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.group.config.GroupFile;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Ports;

/** Tests the changes of clients and replicas in a Byzantine store whose members are processes. */
@Integration
class ByzantineMembersTest {
  @TempDir private Path directory;
  private ByzantineStoreGroup group;

  private void start() throws Exception {
    group = new ByzantineStoreGroup(directory, "");
    Files.writeString(group.file(), "directory: data\n", StandardOpenOption.APPEND);
    group.startAll();
  }

  @AfterEach
  void end() {
    if (group != null) {
      group.close();
    }
  }

  private String client(int code, String line) {
    return client(group.file(), code, line);
  }

  private static String client(Path file, int code, String line) {
    Ran ran = Ran.remora("client --patience 90 --group " + file + " " + line);
    assertThat(ran.code()).as(line + ": " + ran.err()).isEqualTo(code);
    return code == 0 ? ran.out() : ran.err();
  }

  /** Copies the files that the group has now, as to another machine with its own disk. */
  private Path copy(String machine) throws Exception {
    Path folder = Files.createDirectory(directory.resolve(machine));
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, folder.resolve(file.getFileName()));
      }
    }
    return folder.resolve("group.yaml");
  }

  /** Counts up with compare-and-set, so that a lost or repeated command fails. */
  private static FutureTask<Integer> count(Path file, int number, AtomicBoolean stop) {
    FutureTask<Integer> task =
        new FutureTask<>(
            () -> {
              try (var client =
                  ByzantineStoreClient.of(GroupFile.read(file), number, Duration.ofMinutes(2))) {
                int count = 0;
                do {
                  assertThat(
                          client
                              .setIf("count", count == 0 ? null : "" + count, "" + (count + 1))
                              .done())
                      .isTrue();
                  count++;
                  Thread.sleep(50); // leaves the processor to the members
                } while (!stop.get());
                return count;
              }
            });
    new Thread(task).start();
    return task;
  }

  @Test
  void clientsChangeAndAReplicaIsReplacedWhileTheStoreRuns() throws Exception {
    start();
    client(0, "put colour red");
    assertThat(client(0, "add-client --count 40"))
        .hasLineCount(40)
        .contains("client 41 has the key");
    Path own = directory.resolve("own.pub");
    PrivateKey key = PrivateKey.generate();
    KeyFiles.save(key.publicKey(), own);
    KeyFiles.save(key, directory.resolve("client-42.pem"));
    assertThat(client(1, "--client 42 get colour")).contains("this key is not that of client 42");
    assertThat(client(2, "add-client " + own + " " + directory.resolve("client-42.pem")))
        .contains("cannot read a public key");
    assertThat(client(0, "add-client --json " + own)).contains("\"client\":42");
    assertThat(client(0, "--client 42 get colour")).isEqualTo("red\n");
    Path earlier = copy("earlier");
    client(0, "remove-client 2");
    client(0, "rekey-client 1");
    assertThat(client(1, "remove-client 1")).contains("is the administrator");
    assertThat(client(earlier, 1, "add-client")).contains("this key is not that of client 1");

    assertThat(client(2, "replace-replica 4")).contains("1..3");
    assertThat(client(2, "replace-replica 3 --listen nowhere")).contains("listen");
    AtomicBoolean stop = new AtomicBoolean();
    FutureTask<Integer> counted = count(copy("counter"), 41, stop);
    group.replica(3).destroyForcibly().waitFor();
    assertThat(client(0, "replace-replica 3 --listen unix:p4 --clients " + Ports.reserve()))
        .contains("process-3.1.pem");
    group.restart(3);
    client(0, "status --wait-ready");
    // From now on nothing is answered without the new replica.
    group.replica(1).destroyForcibly().waitFor();
    client(earlier, 0, "--client 42 cas colour red blue");
    assertThat(client(earlier, 1, "--client 2 get colour"))
        .contains("this key is not that of client 2");
    stop.set(true);
    String count = counted.get() + "\n";
    assertThat(client(0, "get count")).isEqualTo(count);
    assertThat(client(0, "clients")).hasLineCount(41).contains("42 " + key.publicKey());
  }

  @Nightly
  @Test
  void membersThatMissedTwoReplacementsFollowAndAllRestart() throws Exception {
    start();
    client(0, "put colour red");
    Path earlier = copy("earlier");
    group.replica(1).destroyForcibly().waitFor();
    group.memory(1).destroyForcibly().waitFor();
    client(0, "replace-replica 2"); // the running process takes the new key
    client(0, "cas colour red blue");
    client(0, "replace-replica 3");
    client(0, "cas colour blue green");
    for (Process member :
        List.of(group.replica(2), group.replica(3), group.memory(2), group.memory(3))) {
      member.destroyForcibly().waitFor();
    }
    group.startAll();
    assertThat(client(earlier, 0, "get colour")).isEqualTo("green\n");
    client(0, "status --wait-ready");

    // The key of the next replica 1 is on another machine.
    Path elsewhere = directory.resolve("elsewhere.pub");
    KeyFiles.save(PrivateKey.generate().publicKey(), elsewhere);
    client(0, "replace-replica 1 --key " + elsewhere);
    assertThat(group.replica(1).waitFor()).isZero();
    assertThat(Ran.remora("replica --number 1 --group " + group.file()).err())
        .contains("was replaced");
    client(0, "cas colour green black");
  }
}
