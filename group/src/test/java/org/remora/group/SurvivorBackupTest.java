package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.CapturedState;
import org.remora.group.config.MachineList;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.tests.support.Seeds;

/** Backups of a crash log that has lost its majority. */
class SurvivorBackupTest {
  private static Group on(Site site, GroupBuilder group, int machine) {
    return group.build(site.path(machine, "").getFileSystem());
  }

  @ParameterizedTest
  @MethodSource("org.remora.group.Site#seeds")
  void theSurvivorAndItsStoreGiveTheSameState(long seed) throws Exception {
    Site site = new Site(seed);
    GroupBuilder group = site.group(3).set("id", "0000000a");
    site.start(group, 1);
    Member second = site.start(group, 2);
    MemberStarter starter = on(site, group, 3).member(3);
    Member survivor = site.start(seed % 2 == 0 ? starter.forTests() : starter);
    Site.add(survivor, 20);
    site.cluster.runFor(Duration.ofSeconds(1));
    site.cluster.machine(1).powerCut();
    Site.add(survivor, 20);
    second.abort();

    CapturedState own = Site.get(Site.replica(survivor).captureStale());
    assertThat(own.parts()).toIterable().containsExactly(Value.of("40"));
    Group third = on(site, group, 3);
    List<Path> stores = List.of(on(site, group, 1).storeOf(1), third.storeOf(3).getParent());
    survivor.close();
    Sum state = new Sum();
    OutputStream out = OutputStream.nullOutputStream();
    OfflineBackup backup = OfflineBackup.write(third, state, stores, out);
    assertThat(state.snapshot()).isEqualTo(Value.of("40"));
    assertThat(backup.entry()).isEqualTo(own.index());
    assertThat(backup.unread()).isEqualTo(1);
    assertThat(backup.notes()).last().asString().startsWith("Later entries may have existed");

    Group refounded =
        third.withMachines(MachineList.of(third).foundedOn(third, ProcessSet.of(3), 0xc).text());
    assertThat(
            OfflineBackup.write(refounded, new Sum(), List.of(site.path(3, "data")), out).entry())
        .isEqualTo(own.index());

    Group other = on(site, group.set("id", "0000000b"), 3);
    assertThatThrownBy(() -> OfflineBackup.write(other, new Sum(), stores, out))
        .hasMessageContainingAll("no store can be used", "of another group");
  }

  @Test
  void aTypedServiceIsRestoredFromOneStore() throws Exception {
    Site site = new Site(Seeds.SEED);
    Group first = on(site, site.group(1), 1);
    var machine = site.cluster.machine(1);
    Counter.joined(Counter.count(machine.run(() -> first.member(1).start(Counter.SERVICE)), 1, 1));
    site.cluster.runFor(Duration.ofSeconds(1));
    machine.kill();
    Group group = on(site, site.group(1), 1);
    Path file = site.path(1, "backup");
    try (OutputStream out = Files.newOutputStream(file)) {
      OfflineBackup.write(group, Counter.SERVICE.machine(), List.of(), out);
    }
    MemberStarter next = group.member(1).directory(site.path(1, "new")).restoreFrom(file);
    Replicated<Counter> restored = machine.run(() -> next.start(Counter.SERVICE));
    assertThat(Site.get(restored.submit(new Counter.Next(2)))).isEqualTo(2);
  }

  @Test
  void anEmptyReplicaGivesNoBackup() throws Exception {
    Site site = new Site(Seeds.SEED);
    Member alone = site.start(site.group(3), 1);
    assertThatThrownBy(() -> Site.get(Site.replica(alone).captureStale()))
        .hasMessageContaining("has no state");
  }
}
