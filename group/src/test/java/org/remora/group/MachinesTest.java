package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.Configuration;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.Seat;
import org.remora.memory.ProcessSet;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Machines are added, replaced and removed under load, and no other member restarts. */
class MachinesTest {
  @ParameterizedTest
  @MethodSource("org.remora.group.Site#seeds")
  void allAreReplacedAndTheGroupGrowsAndShrinks(long seed) throws Exception {
    Fleet fleet = new Fleet(seed, 3);
    for (int number = 1; number <= 3; number++) {
      fleet.replace(number, number % 3 + 1);
      fleet.awaitWhole();
    }
    assertThat(List.of(fleet.add(1), fleet.add(2))).containsExactly(4, 5);
    fleet.awaitWhole();
    for (int number = 1; number <= 3; number++) {
      Member leaving = fleet.members.get(number);
      fleet.remove(number, 5);
      fleet.await("its stop", () -> leaving.failure().isPresent());
      fleet.awaitWhole();
    }
    assertThat(fleet.get(Site.replica(fleet.members.get(4)).resize(log -> log.withRing(32, 4))))
        .isTrue();
    assertThat(fleet.add(4)).isEqualTo(1);
    fleet.awaitWhole();
    Duration atChanges = fleet.longestWait;
    fleet.machine(fleet.get(Site.replica(fleet.members.get(4)).leader())).powerCut();
    fleet.write(3);
    assertThat(atChanges).isLessThan(fleet.longestWait).isLessThan(Duration.ofMillis(130));
  }

  @Search
  @Test
  void aReplacedMachineThatReturnsDoesNotStopItsSuccessor() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    fleet.machine(2).powerCut();
    fleet.replace(2, 1);
    fleet.awaitWhole();
    fleet.write(50);
    Member returned = fleet.startOn(2, 2);
    fleet.await("its stop", () -> returned.failure().isPresent());
    returned.close();
    fleet
        .written
        .set("replicas.2.bind", fleet.site.cluster.machine(2).host())
        .set("memories.2.bind", fleet.site.cluster.machine(2).host());
    fleet.lists.put(2, fleet.at(1).text());
    assertThatThrownBy(() -> fleet.startOn(2, 2)).hasMessageContaining("its former host");
    fleet.awaitWhole();
  }

  @Search
  @Test
  void aMachineMovesWithItsStores() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    List<Long> before = Site.status(fleet.members.get(2)).configuration().incarnations();
    fleet.machine(1).move(Duration.ZERO);
    fleet.get(fleet.at(2).move(1, Location.of(fleet.machine(1).host())));
    fleet.lists.put(1, fleet.at(2).text());
    fleet.start(1);
    fleet.awaitWhole();
    assertThat(Site.status(fleet.members.get(2)).configuration().incarnations()).isEqualTo(before);
  }

  @Search
  @ParameterizedTest
  @MethodSource("org.remora.group.Site#seeds")
  void aMemberThatWasDownLearnsTheChanges(long seed) throws Exception {
    Fleet fleet = new Fleet(seed, 5);
    fleet.machine(1).powerCut();
    fleet.write(50);
    fleet.replace(2, 3);
    fleet.get(Site.replica(fleet.members.get(fleet.add(3))).takeLead());
    fleet.write(50);
    fleet.start(1);
    fleet.awaitWhole();
    assertThat(fleet.at(1).text()).isEqualTo(fleet.at(6).text());
  }

  @Search
  @Test
  void aFollowerReadsFromAnAddedMemory() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    fleet.add(1);
    fleet.awaitWhole();
    fleet.get(
        Site.replica(fleet.members.get(1))
            .change(new Configuration.Change(Configuration.Change.Kind.REMOVE_MEMORY, 3)));
    fleet.write(20);
    assertThat(fleet.members.get(3).failure()).isEmpty();
  }

  @Test
  void aRemovedMachineIsNoLongerCalledAndItsNumberIsUsedAgain() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    fleet.machine(3).kill();
    fleet.remove(3, 1);
    fleet.write(2);
    fleet.site.cluster.runFor(Duration.ofSeconds(11));
    fleet.site.cluster.machine(3).run(() -> fleet.groupOn(3).startMemory(3));
    long received = fleet.machine(3).bytesReceived();
    fleet.site.cluster.runFor(Duration.ofSeconds(1));
    assertThat(fleet.machine(3).bytesReceived()).isEqualTo(received);
    assertThat(fleet.add(1)).isEqualTo(3);
    fleet.awaitWhole();
  }

  @Test
  void twoAdditionsAtOnceGetTwoNumbers() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    var one = fleet.at(2).add(fleet.next());
    var other = fleet.at(3).add(fleet.next());
    assertThat(List.of(fleet.get(one), fleet.get(other))).containsExactlyInAnyOrder(4, 5);
    assertThatThrownBy(() -> fleet.get(fleet.at(1).replace(5, fleet.next())))
        .hasMessageContaining("is no member");
    var admitted = fleet.at(2).admit(5);
    fleet.remove(5, 1);
    fleet.await("the end of the rival", admitted::isDone);
    fleet.awaitWhole();
  }

  @Test
  void aRepeatedAdditionFindsThePlaceOfAReusedNumber() {
    Seat whole = new Seat(1, 0, 0, false, Map.of("listen", "tcp:a:7200", "memory", "tcp:a:7100"));
    Seat lone = new Seat(2, 1, 1, true, Map.of("listen", "tcp:b:8001"));
    Seat first = Seat.vacancy(List.of(whole, lone), false, Location.of("c"));
    Seat second = Seat.vacancy(List.of(whole, first), false, Location.of("c"));
    assertThat(first.number()).isEqualTo(2);
    assertThat(second.addresses()).isEqualTo(first.addresses()).containsOnlyKeys("listen");
  }

  @Test
  void writesDoNotWaitForAMachineThatHasLeft() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    fleet.get(fleet.at(1).replace(3, fleet.next()));
    fleet.write(50);
    assertThat(fleet.longestWait).isLessThan(Duration.ofMillis(10));
  }

  @Test
  void aNewAddressCostsOneEntry() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    Configuration before = fleet.configurations.get(1);
    fleet.get(fleet.at(1).add(fleet.next()));
    fleet.write(20);
    assertThat(fleet.configurations.get(1)).isEqualTo(before);
  }

  @Search
  @Test
  void aRemovedMachineThatWasCutOffStops() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    Member removed = fleet.members.get(3);
    fleet.machine(3).isolate(true);
    fleet.write(50);
    fleet.remove(3, 1);
    fleet.site.cluster.runFor(Duration.ofSeconds(30));
    fleet.machine(3).isolate(false);
    fleet.await("its stop", () -> removed.failure().isPresent());
    assertThat(removed.failure().orElseThrow()).contains("machine 3 was removed");
  }

  @Search
  @Test
  void aNewLogGetsTheNewestListOfItsFounders() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    fleet.replace(2, 1);
    fleet.awaitWhole();
    fleet.site.cluster.machine(100).kill();
    fleet.members.values().forEach(Member::close);
    fleet.lists.put(1, fleet.at(1).text());
    List<Member> next = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      next.add(fleet.refound(number));
    }
    fleet.site.await(
        "the list at member 3", () -> next.get(2).machines().text().equals(fleet.at(1).text()));
  }

  @Test
  void aListWithoutFormerAddressesOpens() {
    String text =
        """
        remora-machines 1
        group 0000000a version 1
        machine 2 1 1 present listen=tcp:192.0.2.4:7200 memory=tcp:192.0.2.4:7100
        checksum 5d56f055
        """;
    Group group = new Site(Seeds.SEED).group(3).set("id", "0000000a").build().withMachines(text);
    assertThat(group.replicas().get(1).host()).isEqualTo("192.0.2.4");
    assertThat(MachineList.of(group).text()).isEqualTo(text);
  }

  @Search
  @Test
  void mistakesChangeNothing() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    Machines machines = fleet.at(1);
    String text = machines.text();
    fleet.machine(3).powerCut();
    Map.of(
            "cannot do without machine 2",
            machines.replace(2, fleet.next()),
            "cannot remove memory 2",
            machines.remove(2),
            "a member that stays",
            machines.remove(1),
            "machine 1 has that address",
            machines.add(Location.of(fleet.machine(1).host())),
            "no machine 4",
            machines.admit(4),
            "machine 2 has that address",
            machines.replace(3, Location.of(fleet.machine(2).host())))
        .forEach(
            (why, change) ->
                assertThatThrownBy(() -> fleet.get(change))
                    .hasCauseInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(why));
    assertThat(machines.text()).isEqualTo(text);
    fleet.write(1);
    Group group = machines.group();
    assertThatThrownBy(() -> group.withMachines(text.replace("version 0", "version 1")))
        .hasMessageContaining("damaged");
    assertThatThrownBy(() -> group.withMachines(text.replace("machines 1", "machines 3")))
        .hasMessageContaining("later release");
    assertThatThrownBy(() -> fleet.site.group(3).build().withMachines(text))
        .hasMessageContaining("another group");
    for (String host : List.of("", "4", "a b", "a:7200", "a..b", "0.0.0.0", "10.0.0.256")) {
      assertThatThrownBy(() -> Location.of(host)).hasMessageContaining("of a host");
    }
  }

  @Search
  @Test
  void aRestoreFoundsTheLogOnTheGivenMachines() throws Exception {
    Fleet fleet = new Fleet(Seeds.SEED, 3);
    fleet.add(1);
    fleet.awaitWhole();
    fleet.remove(1, 2);
    fleet.members.get(2).backup(fleet.site.path(50, "backup"));
    GroupFile last = GroupFile.of(fleet.at(2).group());
    MachineList founders = last.machineList().foundedOn(last, ProcessSet.of(2, 4), 0xb);
    fleet.site.cluster.machine(100).kill();
    List<Replicated<Counter>> restored = new ArrayList<>();
    for (int number : List.of(2, 4)) {
      fleet.machine(number).kill();
      fleet.lists.put(number, founders.text());
      assertThatThrownBy(() -> fleet.start(number)).hasMessageContaining("belongs to log 0000000a");
      MemberStarter starter =
          fleet
              .groupOn(number)
              .member(number)
              .directory(fleet.site.path(number, "new"))
              .restoreFrom(fleet.site.path(50, "backup"));
      restored.add(fleet.machine(number).run(() -> starter.start(Counter.SERVICE)));
    }
    assertThat(Site.get(restored.get(1).read(new Counter.Count()))).isGreaterThan(3);
  }
}
