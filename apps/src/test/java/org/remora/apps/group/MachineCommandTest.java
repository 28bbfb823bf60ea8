package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.ServiceHost;
import org.remora.apps.Ran;
import org.remora.apps.group.OwnServiceTest.Add;
import org.remora.apps.group.OwnServiceTest.Sum;
import org.remora.group.Client;
import org.remora.group.Group;
import org.remora.group.MemberStarter;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.memory.ProcessSet;
import org.remora.tests.support.Await;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;

/** {@code remora client machine} for a user's own service, and its answers to mistakes. */
@Integration
@Timeout(240)
class MachineCommandTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final Service<Sum> SUM = Service.of(Sum::new, Add.class);

  @TempDir private Path directory;
  private final List<ServiceHost> hosts = new ArrayList<>();

  @AfterEach
  void stop() {
    hosts.forEach(ServiceHost::close);
  }

  private Path file() {
    return directory.resolve("group.yaml");
  }

  private Ran client(String action) {
    return Ran.remora("client --patience 60 --group " + file() + " " + action);
  }

  private String succeed(String action) {
    Ran ran = client(action);
    assertThat(ran.code()).as(ran.out() + ran.err()).isZero();
    return ran.out();
  }

  private void refused(String action, int code, String why) {
    Ran ran = client(action);
    assertThat(ran.err()).contains(why).hasLineCount(1);
    assertThat(ran.code()).isEqualTo(code);
  }

  private MemberStarter member(int number) {
    return Group.read(file()).member(number).directory(directory.resolve("data-" + hosts.size()));
  }

  private void start(int number) throws IOException {
    hosts.add(ServiceHost.start(member(number), SUM));
  }

  @Test
  void anOwnServiceChangesItsMachinesAndIsRestored() throws Exception {
    int unique = Ports.reserve();
    String net = "127." + (unique >> 8) + "." + (unique & 255) + ".";
    Ran.remora("init --hosts " + net + "1," + net + "2," + net + "3", directory.toString());
    Files.writeString(
        file(),
        Files.readString(file())
            .replace("service: store", "service: sums")
            .replace("state-limit: auto", "state-limit: off")
            .replaceAll("(?m)^ +clients:.*\n", ""));
    for (int number = 1; number <= 3; number++) {
      start(number);
    }
    Path backup = directory.resolve("backup");
    try (Client<Sum> client = Group.read(file()).client(SUM)) {
      client.submit(new Add(1)).get();
      succeed("lead 2");
      refused("machine replace 7 " + net + 4, 1, "no machine 7");
      refused("machine replace 2 " + net + 3, 1, "machine 3 has that address");
      Ran changing = client("machine replace 2 " + net + "4 --wait 0 --json");
      assertThat(changing.code()).isZero();
      assertThat(client("machine replace 2 " + net + "4 --wait 0").code()).isOne();
      assertThat(changing.out())
          .hasLineCount(1)
          .contains("[\"group.yaml\",\"group.machines\",\"group.key\"]", "\"ready\":false");
      start(2);
      succeed("machine replace 2 " + net + 4);
      String written = Files.readString(file());
      Files.writeString(file(), written.replace(net + "2:", net + "9:"));
      assertThat(client("machine list").err())
          .hasLineCount(1)
          .contains("ignored", net + "9:7200", "machine 2 is at tcp:" + net + "4:7200");
      for (String unedited : List.of(written.replace(net + "2:", net + "4:"), written)) {
        Files.writeString(file(), unedited);
        assertThat(client("machine list").err()).isEmpty();
      }
      Future<String> added =
          CompletableFuture.supplyAsync(
              () -> succeed("machine add " + net + "1 --first-port 7600"));
      Await.await("the files to copy")
          .until(() -> added.isDone() || Group.read(file()).replicas().size() == 4);
      start(4);
      assertThat(added.get()).contains("your program, as member 4", "Machine 4 is ready.");
      succeed("machine remove 1");
      succeed("machine remove 1");
      assertThat(client.submit(new Add(1)).get()).isEqualTo(2);
    }
    // A client that has only the group file finds the others through machine 3.
    Files.delete(directory.resolve("group.machines"));
    assertThat(succeed("status --wait-ready")).hasLineCount(3).doesNotContain("NO_ANSWER");
    assertThat(Group.read(file()).removed()).isEqualTo(ProcessSet.of(1));
    assertThat(succeed("backup " + backup + " --from-survivor --json"))
        .contains("\"mayLackLater\":true");
    refused("restore " + backup + " --on 2,4", 2, "still run");
    stop();
    refused("restore " + backup + " --on 1,2", 2, "machine 1 was removed");
    succeed("restore " + backup + " --on 2,4");
    start(2);
    hosts.add(ServiceHost.start(member(4).restoreFrom(backup), SUM));
    assertThat(
            Replicated.of(hosts.get(hosts.size() - 1).awaitReady(WAIT), SUM)
                .submit(new Add(1))
                .get())
        .isEqualTo(3);
  }

  @Test
  void badInputChangesNothing() throws IOException {
    Ran.remora("init", directory.toString());
    refused("machine", 2, "one of list, add");
    refused("machine add a:7200", 2, "not the name or address of a host");
    refused("machine add localhost --card 127.0.0.1", 2, "over RDMA");
    refused("machine add localhost --first-port 65535", 2, "at most 65531");
    refused("machine add localhost --authority " + directory, 2, "no such file");
    refused("restore " + file() + " --on 1,2", 2, "group.yaml");
    refused("restore " + file() + " --on 1,1", 2, "each machine once");
    refused("restore " + file() + " --on 4", 2, "only 1..3");
    refused("backup " + directory + "/backup --from-stores", 2, "no store can be used");
    assertThat(directory.toFile().list())
        .containsExactlyInAnyOrder("group.yaml", "group.key", "clients");
    Files.writeString(directory.resolve("group.machines"), "remora-machines 1\n");
    refused("status", 2, "group.machines: the list of machines is damaged");
  }
}
