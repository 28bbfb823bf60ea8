package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.ServiceHost;
import org.remora.apps.Ran;
import org.remora.apps.group.OwnServiceTest.Add;
import org.remora.apps.group.OwnServiceTest.Sum;
import org.remora.group.Client;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.OfflineBackup;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.group.decisions.ExitBarrier;
import org.remora.log.LogStatus;
import org.remora.memory.ProcessSet;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Ports;
import org.remora.tests.support.Slow;

/** A user's own service on the Byzantine log grows and shrinks, by command and in a program. */
@Integration
@Timeout(300)
@Slow
class ByzantineMachinesTest {
  private static final Duration WAIT = Duration.ofSeconds(90);
  private static final Service<Sum> SUM = Service.of(Sum::new, Add.class);

  @TempDir private Path directory;
  private final Map<Integer, ServiceHost> hosts = new TreeMap<>();
  private final Map<Integer, String> addresses = new TreeMap<>();
  private String net = "";

  /** The group of {@code init}, without the notes of later changes. */
  private Group first;

  @BeforeEach
  void init() throws IOException {
    int unique = Ports.reserve();
    net = "127." + (unique >> 8) + "." + (unique & 255) + ".";
    Ran.remora(
        "init --byzantine --clients 3 --hosts %1$s1,%1$s2,%1$s3,%1$s4".formatted(net),
        directory.toString());
    Files.writeString(
        file(),
        Files.readString(file())
            .replace("service: store", "service: sums")
            .replace("state-limit: auto", "state-limit: off")
            .replaceAll("(?m)^ +clients:.*\n", ""));
    first = Group.read(file());
  }

  @AfterEach
  void stop() {
    hosts.values().forEach(ServiceHost::close);
  }

  private Path file() {
    return directory.resolve("group.yaml");
  }

  private Ran client(String action) {
    return Ran.remora(
        "client --group "
            + file()
            + " "
            + action
            + (action.contains("--patience") ? "" : " --patience 90"));
  }

  private String succeed(String action) {
    Ran ran = client(action);
    assertThat(ran.code()).as(action + ": " + ran.out() + ran.err()).isZero();
    return ran.out();
  }

  private void refused(String action, int code, String why) {
    Ran ran = client(action);
    assertThat(ran.err()).contains(why).hasLineCount(1);
    assertThat(ran.code()).isEqualTo(code);
  }

  private Path data(Group group, int number) {
    return directory.resolve(
        addresses.computeIfAbsent(number, n -> "" + group.replicas().get(n - 1).host()));
  }

  private void start(Group group, int number) throws IOException {
    hosts.put(number, ServiceHost.start(group.member(number).directory(data(group, number)), SUM));
  }

  private void startAll(Group group) throws IOException {
    for (int number :
        ProcessSet.all(group.replicas().size()).without(group.removed()).stream().toArray()) {
      start(group, number);
    }
    succeed("status --wait-ready");
  }

  private void add(String host, int number) throws IOException {
    assertThat(client("machine add " + host + " --wait 0").out()).contains("as member " + number);
    addresses.remove(number);
    start(Group.read(file()), number);
    assertThat(succeed("machine add " + host)).contains("Machine " + number + " is ready.");
  }

  @Test
  void aServersNumberIsCheckedAgainstTheNewestGroup() throws Exception {
    startAll(first);
    assertThat(client("machine add " + net + "5 --wait 0").out()).contains("as member 5");
    // The files of an operator who has missed that. The refusal does not reach the service.
    Files.move(directory.resolve("successions"), directory.resolve("missed"));
    Files.writeString(
        file(), Files.readString(file()).replace("service: sums", "service: coordination"));
    refused("deny replica-6", 2, "allows only 1..5");
  }

  @Test
  void aNumberInTheMiddleIsRemovedAndGivenOutAgain() throws Exception {
    startAll(first);
    try (Client<Sum> client = first.client(SUM, 2)) {
      assertThat(client.submit(new Add(1)).get()).isEqualTo(1);
      refused("machine remove 2", 2, "would tolerate no liar");
      refused("machine add " + net + 3, 2, "machine 3 has that address");
      add(net + 5, 5);
      assertThat(client.submit(new Add(1)).get()).isEqualTo(2);

      succeed("machine remove 2");
      hosts.remove(2).ended().get();
      succeed("machine remove 2");
      assertThat(client.submit(new Add(1)).get()).isEqualTo(3);
      assertThat(succeed("status --wait-ready"))
          .hasLineCount(5)
          .contains("1 of 4 replicas and 1 of 4 memories");
      assertThat(succeed("machine list")).hasLineCount(4).doesNotContain(net + 2);
      assertThatThrownBy(() -> start(first, 2)).hasMessageContaining("was removed");
      refused("machine replace 2 " + net + 6, 2, "no machine 2");
      assertThat(Ran.remora("init " + directory.resolve("next") + " --succeeds " + file()).err())
          .contains("added or removed machines");
      assertThat(succeed("lead 5") + succeed("status")).contains("\"confirmed\":{\"leader\":5,");
      try (var learner = Group.read(file()).learner(3).start(SUM)) {
        learner.awaitReady(WAIT);
        assertThat(learner.submit(new Add(1)).get()).isEqualTo(4);
        assertThat(learner.log().summary().get().health()).isEqualTo(LogStatus.Health.UP);
      }

      // The remaining four tolerate the loss of one, but no change that needs that one.
      hosts.remove(5).abort();
      assertThat(client.submit(new Add(1)).get()).isEqualTo(5);
      succeed("backup " + directory.resolve("backup"));
      refused("machine add " + net + "6 --patience 1", 1, "only [1, 3, 4] serve");
      refused("lead 5 --patience 1", 1, "does not serve");
      start(Group.read(file()), 5);
      add(net + 6, 2);
      assertThat(client.submit(new Add(1)).get()).isEqualTo(6);
    }
  }

  @Test
  void aRemovedReplicaIsNotAwaitedAtTheExit() throws Exception {
    startAll(first);
    add(net + 5, 5);
    succeed("machine remove 5");
    succeed("status --wait-ready");
    assertThat(ExitBarrier.say(hosts.get(1).awaitReady(WAIT), 0).get())
        .isEqualTo(ProcessSet.of(2, 3, 4));
  }

  @Test
  void aProgramChangesTheMachinesThroughAMember() throws Exception {
    startAll(first);
    Machines machines = hosts.get(1).awaitReady(WAIT).machines();
    assertThatThrownBy(() -> machines.remove(4).get())
        .hasCauseInstanceOf(IllegalArgumentException.class);
    assertThat(machines.add(Location.of(net + 5)).get()).isEqualTo(5);
    assertThat(machines.add(Location.of(net + 5)).get()).isEqualTo(5);
    assertThat(Ran.remora("certificates " + directory + " process-5 memory-5").code()).isZero();
    start(first.withMachines(machines.text()), 5);
    assertThat(machines.admit(5).get()).isFalse();
    succeed("status --wait-ready");
    assertThat(Replicated.of(hosts.get(5).awaitReady(WAIT), SUM).submit(new Add(7)).get())
        .isEqualTo(7);

    // Machine 3 misses the removal of the member that makes it.
    hosts.remove(3).abort();
    assertThat(machines.remove(1).get()).isTrue();
    assertThat(machines.remove(1).get()).isFalse();
    hosts.remove(1).ended().get();
    start(first, 3);
    succeed("status --wait-ready");
    assertThatThrownBy(() -> first.withMachines(machines.text().replace("6d", "6e")))
        .hasMessageContaining("damaged");

    stop();
    Group last = machines.group();
    List<Path> stores =
        hosts.keySet().stream()
            .map(n -> data(last, n).resolve("member-" + n + "/replica-2"))
            .toList();
    startAll(last);
    assertThat(Replicated.of(hosts.get(3).awaitReady(WAIT), SUM).submit(new Add(1)).get())
        .isEqualTo(8);
    stop();
    OfflineBackup backup =
        OfflineBackup.write(
            last.member(2).directory(data(last, 2)).group(),
            SUM.machine(),
            stores,
            OutputStream.nullOutputStream());
    assertThat(backup.unread()).isZero();
  }
}
