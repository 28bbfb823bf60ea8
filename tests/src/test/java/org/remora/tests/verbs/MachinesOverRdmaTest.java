package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.log.Replica;
import org.remora.group.Group;
import org.remora.group.GroupBuilder;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.Member;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.log.Sum;
import org.remora.tests.support.Await;
import org.remora.tests.support.Slow;
import org.remora.tests.support.SoftRoce;

/** Running members over RDMA connect to replaced and added machines. */
@SoftRoce
@Slow
class MachinesOverRdmaTest {
  private static final int PORT = 7_600;

  private final Map<Integer, Member> members = new TreeMap<>();
  private long sum;

  @Test
  void theLogGoesOnWithNewMachinesAlone(@TempDir Path directory) throws Exception {
    String card = Pair.address(1);
    // An emulated card is slow.
    GroupBuilder builder =
        Group.builder()
            .key(new byte[32])
            .directory(directory)
            .set("transport", "rdma")
            .set("log.ring", 16)
            .set("log.window", 4)
            .set("log.entry-bytes", 4096)
            .set("log.heartbeat-micros", 100_000);
    for (int n = 0; n < 3; n++) {
      builder.member(Endpoint.tcp(card, PORT + 10 * n + 1), Endpoint.tcp(card, PORT + 10 * n));
    }
    try {
      for (int n = 1; n <= 3; n++) {
        members.put(n, builder.build().member(n).start(new Sum()));
      }
      awaitWhole();
      Machines machines = members.get(1).machines();
      members.get(2).abort();
      machines.replace(2, new Location(card, card, PORT + 30)).get();
      members.put(
          2, machines.group().member(2).directory(directory.resolve("new")).start(new Sum()));
      awaitWhole();
      int added = machines.add(new Location(card, card, PORT + 40)).get();
      members.put(added, machines.group().member(added).start(new Sum()));
      machines.admit(added).get();
      awaitWhole();
      members.get(added).machines().remove(1).get();
      members.remove(1).close();
      members.remove(3).abort();
      appendAtAll();
    } finally {
      members.values().forEach(Member::close);
    }
  }

  private void appendAtAll() throws Exception {
    for (Member member : members.values()) {
      assertThat(member.log().append(Value.ofWord(1)).get().word()).isEqualTo(++sum);
    }
  }

  private void awaitWhole() throws Exception {
    appendAtAll();
    Await.await("a whole group")
        .until(() ->
            members.values().stream()
                .anyMatch(member -> ((Replica) member.log()).status().join().mayRestartNext()));
  }
}
