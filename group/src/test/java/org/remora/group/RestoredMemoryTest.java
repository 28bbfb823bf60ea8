package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.log.LogStatus.Health;
import org.remora.memory.Host;
import org.remora.memory.Value;
import org.remora.memory.files.JournalNote;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;
import org.remora.tests.support.Seeds;

/** A trusted memory of a Byzantine group restarts from an older copy of its journal. */
@Integration
@OneThread
class RestoredMemoryTest {
  private final Site site = new Site(Seeds.SEED);

  private final SimMachine machine = site.cluster.machine(1);

  private void awaitUp(List<Member> members) throws Exception {
    site.cluster.runFor(Duration.ofSeconds(1));
    for (Member member : members) {
      site.await("health", () -> Site.get(member.log().summary()).health() == Health.UP);
    }
  }

  @Test
  void itCountsAgainOnlyAfterTheOthersHaveAgreed() throws Exception {
    GroupBuilder builder = Group.builder().key(new byte[32]);
    for (int n = 1; n <= 3; n++) {
      builder.member(site.address(1, 7200 + n), site.address(1, 7100 + n));
    }
    Path keys = site.path(1, "keys");
    Group group = builder.byzantineTrial(keys, 1).build(keys.getFileSystem());
    List<Host> memories = new ArrayList<>();
    List<Member> members = new ArrayList<>();
    for (int n : new int[] {1, 2, 3}) {
      memories.add(machine.run(() -> group.startMemory(n)));
      members.add(machine.run(() -> group.member(n).withMemory(false).start(new Sum())));
    }
    Member first = members.get(0);
    Site.add(first, 1);
    memories.get(1).close();
    Path journal = site.path(1, "data/member-2/memory");
    byte[] copy = Files.readAllBytes(journal);
    Host second = machine.run(() -> group.startMemory(2));
    awaitUp(members);
    memories.get(2).close();
    assertThat(Site.add(first, 1)).as("after a restart that lost nothing").isEqualTo(2);
    assertThat(Site.count(members.get(1))).isEqualTo(2);

    second.close();
    Files.write(journal, copy);
    // As on a machine that went back as a whole, no newer note lets the host notice.
    Files.delete(JournalNote.beside(journal));
    second = machine.run(() -> group.startMemory(2));
    var next = first.log().append(Value.EMPTY);
    site.cluster.runFor(Duration.ofSeconds(3));
    assertThat(next).isNotDone();
    assertThat(Site.get(first.log().summary()).detail()).contains("memories [2]", "older copy");

    machine.run(() -> group.startMemory(3));
    assertThat(Site.get(next).asText()).isEqualTo("3");
    awaitUp(members);
    memories.get(0).close();
    second.close();
    machine.run(() -> group.startMemory(2));
    assertThat(Site.add(first, 1)).as("the new incarnation outlives a restart").isEqualTo(4);
  }
}
