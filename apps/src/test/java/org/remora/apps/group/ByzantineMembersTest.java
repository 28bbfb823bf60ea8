package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.AdminClient;
import org.remora.admin.signed.Follower;
import org.remora.admin.signed.SignedRoutes;
import org.remora.apps.Ran;
import org.remora.byzantine.keys.KeyFiles;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.group.config.GroupFile;
import org.remora.group.config.Successions;
import org.remora.memory.Value;
import org.remora.store.byzantine.ByzantineStoreClient;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Nightly;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** Tests the changes of clients and replicas in a Byzantine store whose members are processes. */
@Integration
@Slow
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
        new FutureTask<>(() -> {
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
    Path administrator = directory.resolve("client-1.pem");
    Path generated = Files.createFile(directory.resolve("new-key-of-client-1.pem")); // as by a kill
    client(0, "rekey-client 1");
    // A kill before the command's last step leaves these files.
    Files.move(administrator, generated);
    Files.copy(earlier.resolveSibling("client-1.pem"), administrator);
    client(0, "rekey-client 1");
    assertThat(client(1, "remove-client 1")).contains("is the administrator");
    assertThat(client(earlier, 1, "add-client")).contains("this key is not that of client 1");

    assertThat(client(2, "replace-replica 4")).contains("1..3");
    assertThat(client(2, "replace-replica 3 --listen nowhere")).contains("listen");
    AtomicBoolean stop = new AtomicBoolean();
    FutureTask<Integer> counted = count(copy("counter"), 41, stop);
    group.replica(3).destroyForcibly().waitFor();
    String replace = "replace-replica 3 --listen unix:p4 --clients " + Ports.reserve();
    assertThat(client(0, replace)).contains("process-3.1.pem");
    Files.createFile(directory.resolve("process-3.1.pem.pending")); // as after a timeout
    assertThat(client(0, replace)).contains("has changed nothing", "process-3.1.pem");
    aKeyIsFoundByItsContents();
    aRestartedReplicaDoesNotWaitForAWithheldState();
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

  private void aKeyIsFoundByItsContents() throws Exception {
    Path file = copy("new");
    Files.move(
        file.resolveSibling("process-3.1.pem"),
        file.resolveSibling("process-3.pem"),
        StandardCopyOption.REPLACE_EXISTING);
    KeyFiles.save(PrivateKey.generate(), file.resolveSibling("process-3.1.pem"));
    assertThat(ClientKeys.administered(Procedures.of(GroupFile.read(file)).newest()).hasKeyOf(3))
        .isTrue();
  }

  /** Replica 2 can reach only replica 1, which shows the note but has no readable state. */
  private void aRestartedReplicaDoesNotWaitForAWithheldState() throws Exception {
    Path file = copy("liar");
    String text = Files.readString(file);
    for (int replica = 1; replica <= 3; replica++) {
      text = text.replace("clients: " + group.door(replica), "clients: " + Ports.reserve());
    }
    Files.writeString(file, text);
    GroupFile before = GroupFile.read(file);
    GroupFile restarted = before.withDirectory(directory.resolve("restarted"));
    GroupFile liar = before.withDirectory(directory.resolve("liar-data"));
    Value note =
        Successions.note(Successions.predecessor(GroupFile.read(group.file())).orElseThrow())
            .orElseThrow();
    Successions.keepNote(liar, note);
    GroupFile next = Successions.after(liar, note).orElseThrow();
    Files.createFile(ClientKeys.administered(next).stateFile());
    try (var server = SignedRoutes.between(next, 1, List.of(Follower.ports(next).getFirst()))) {
      assertThat(server.address()).isEqualTo(restarted.clients().get(0));
      assertThat(Follower.ofMember(restarted).poll(2, null, () -> false)).isFalse();
      URI ready = URI.create("http://127.0.0.1:" + server.address().getPort() + "/ready");
      var probe = (HttpURLConnection) ready.toURL().openConnection();
      assertThat(probe.getResponseCode()).as("a probe without credentials").isEqualTo(503);
      AdminClient admin = AdminClient.of(next, next.admins(), 1, Duration.ofSeconds(1));
      GroupStatus status = GroupStatus.of(admin, next);
      assertThat(status.replicas().get(0)).contains("\"WAITING\",\"detail\":\"the next log");
      assertThat(status.lack()).contains("no replica serves");
    }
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

    // A replica that still waits for the first successor's state moves on when that is deleted.
    GroupFile middle = Successions.predecessor(GroupFile.read(group.file())).orElseThrow();
    Files.delete(ClientKeys.administered(middle).stateFile());
    Follower late =
        Follower.ofMember(Successions.with(GroupFile.read(copy("late")), Successions.text(middle)));
    assertThat(late.fetchState(1, () -> false)).isFalse();
    assertThat(late.poll(1, null, () -> false)).isTrue();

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
