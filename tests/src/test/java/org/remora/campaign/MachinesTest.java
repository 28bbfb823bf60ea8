package org.remora.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.campaign.Deployment.groupAt;
import static org.remora.campaign.Feature.KILL;
import static org.remora.campaign.Feature.POWER_CUT;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.Configuration;
import org.remora.group.Group;
import org.remora.group.Location;
import org.remora.group.Machines;
import org.remora.group.Member;
import org.remora.group.MemberStarter;
import org.remora.group.Replicated;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList;
import org.remora.group.config.Seat;
import org.remora.memory.ProcessSet;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;
import org.remora.tests.support.Slow;

/** Machines are added, replaced and removed under load, and no other member restarts. */
class MachinesTest extends FixedRun {
  static LongStream seeds() {
    return LongStream.range(0, Long.getLong("remora.test.runs", 2)).map(n -> Seeds.SEED + n);
  }

  private static Group groupWithId(String line) throws IOException {
    Plan plan = Subjects.fixed(Seeds.SEED, Subjects.LEDGER, Layout.THREE);
    var other = new CampaignRun(plan, file -> file.replaceFirst("(?m)^id: .*", line));
    return groupAt(other.group.machines.get(0).host);
  }

  @Search
  @ParameterizedTest
  @MethodSource("seeds")
  void allAreReplacedAndTheGroupGrowsAndShrinks(long seed) throws Exception {
    begin(seed, Layout.THREE);
    for (int number = 1; number <= 3; number++) {
      replace(number, number % 3 + 1);
      awaitWhole();
    }
    assertThat(List.of(add(1), add(2))).containsExactly(4, 5);
    awaitWhole();
    for (int number = 1; number <= 3; number++) {
      awaitStop(remove(number, 5));
      awaitWhole();
    }
    assertThat(get(replica(4).resize(log -> log.withRing(32, 4)))).isTrue();
    assertThat(add(4)).isEqualTo(1);
    awaitWhole();
    Duration atChanges = Collections.max(run.latencies);
    hold(POWER_CUT, get(replica(4).leader()));
    write(3);
    assertThat(atChanges)
        .isLessThan(Collections.max(run.latencies))
        .isLessThan(Duration.ofMillis(130));
  }

  @Search
  @Test
  void aReplacedMachineThatReturnsDoesNotStopItsSuccessor() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    hold(POWER_CUT, 2);
    Machine old = replace(2, 1);
    awaitWhole();
    write(50);
    assertThat(start(old)).isEmpty();
    awaitStop(old);
    Path file = old.host.disk().path("/group.yaml");
    String listens = "(" + old.host.host() + "):7[12]00\n";
    Files.writeString(file, Files.readString(file).replaceAll(listens, "$0    bind: $1\n"));
    handOut(at(1).text(), old.host);
    assertThat(start(old)).contains("its former host");
    awaitWhole();
  }

  @Search
  @Test
  void aMachineMovesWithItsStores() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    List<Long> before = get(replica(2).status()).configuration().incarnations();
    run.faults.held.add(machine(1));
    machine(1).host.move(Duration.ZERO);
    get(at(2).move(1, Location.of(machine(1).host.host())));
    handOut(at(2).text(), machine(1).host);
    start(machine(1));
    awaitWhole();
    assertThat(get(replica(2).status()).configuration().incarnations()).isEqualTo(before);
  }

  @Search
  @ParameterizedTest
  @MethodSource("seeds")
  void aMemberThatWasDownLearnsTheChanges(long seed) throws Exception {
    begin(seed, Layout.FIVE);
    hold(POWER_CUT, 1);
    write(50);
    replace(2, 3);
    get(replica(add(3)).takeLead());
    write(50);
    start(machine(1));
    awaitWhole();
    assertThat(at(1).text()).isEqualTo(at(6).text());
  }

  @Search
  @Test
  void aFollowerReadsFromAnAddedMemory() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    add(1);
    awaitWhole();
    get(replica(1).change(new Configuration.Change(Configuration.Change.Kind.REMOVE_MEMORY, 3)));
    write(20);
    assertThat(member(3).failure()).isEmpty();
  }

  @Test
  void aRemovedMachineIsNoLongerCalledAndItsNumberIsUsedAgain() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    hold(KILL, 3);
    SimMachine removed = remove(3, 1).host;
    write(2);
    cluster.runFor(Duration.ofSeconds(11));
    removed.run(() -> groupAt(removed).startMemory(3));
    long received = removed.bytesReceived();
    cluster.runFor(Duration.ofSeconds(1));
    assertThat(removed.bytesReceived()).isEqualTo(received);
    assertThat(add(1)).isEqualTo(3);
    awaitWhole();
  }

  @Test
  void twoAdditionsAtOnceGetTwoNumbers() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    var one = at(2).add(next());
    var other = at(3).add(next());
    assertThat(List.of(get(one), get(other))).containsExactlyInAnyOrder(4, 5);
    assertThatThrownBy(() -> get(at(1).replace(5, next()))).hasMessageContaining("is no member");
    var admitted = at(2).admit(5);
    get(at(1).remove(5));
    await("the end of the rival", admitted::isDone);
    awaitWhole();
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

  @Search
  @ParameterizedTest
  @MethodSource("seeds")
  @Slow
  void writesDoNotWaitForAMachineThatHasLeft(long seed) throws Exception {
    begin(seed, Layout.THREE);
    // Under load, its last report then arrives after the change.
    retire(3).host.links(1_000_000_000, Duration.ofMillis(2));
    Caller caller = run.callerAmong(List.of(machine(1)));
    var change = at(1).replace(3, next());
    for (int sent = 0; sent < 1_000 && !change.isDone(); sent++) {
      cluster.runUntil(caller.command()::isDone, LIMIT);
    }
    get(change);
    write(50);
    assertThat(Collections.max(run.latencies)).isLessThan(Duration.ofMillis(10));
    install(3, 1);
  }

  @Search
  @Test
  @Slow
  void aNewAddressCostsOneEntry() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    Configuration before = machine(1).members;
    get(at(1).add(next()));
    write(20);
    assertThat(machine(1).members).isEqualTo(before);
  }

  @Search
  @Test
  void aRemovedMachineThatWasCutOffStops() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    machine(3).host.isolate(true);
    write(50);
    Machine removed = remove(3, 1);
    cluster.runFor(Duration.ofSeconds(30));
    removed.host.isolate(false);
    assertThat(awaitStop(removed)).contains("machine 3 was removed");
  }

  @Search
  @Test
  void aNewLogGetsTheNewestListOfItsFounders() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    replace(2, 1);
    awaitWhole();
    abandon();
    String list = at(1).text();
    List.of(1, 2, 3).forEach(number -> member(number).close());
    handOut(list, machine(1).host);
    List<Member> next = new ArrayList<>();
    for (int number = 1; number <= 3; number++) {
      next.add(refound(number, MemberStarter::forRestore));
    }
    Machines third = next.get(2).machines();
    assertThat(cluster.runUntil(() -> third.text().equals(list), LIMIT)).isTrue();
  }

  @Test
  void aListWithoutFormerAddressesOpens() throws IOException {
    String text =
        """
        remora-machines 1
        group 0000000a version 1
        machine 2 1 1 present listen=tcp:192.0.2.4:7200 memory=tcp:192.0.2.4:7100
        checksum 5d56f055
        """;
    Group group = groupWithId("id: 0000000a").withMachines(text);
    assertThat(group.replicas().get(1).host()).isEqualTo("192.0.2.4");
    assertThat(MachineList.of(group).text()).isEqualTo(text);
  }

  @Search
  @Test
  void mistakesChangeNothing() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    Machines machines = at(1);
    String text = machines.text();
    hold(POWER_CUT, 3);
    Map.of(
            "cannot do without machine 2",
            machines.replace(2, next()),
            "cannot remove memory 2",
            machines.remove(2),
            "a member that stays",
            machines.remove(1),
            "machine 1 has that address",
            machines.add(Location.of(machine(1).host.host())),
            "no machine 4",
            machines.admit(4),
            "machine 2 has that address",
            machines.replace(3, Location.of(machine(2).host.host())))
        .forEach((why, change) ->
            assertThatThrownBy(() -> get(change))
                .hasCauseInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why));
    assertThat(machines.text()).isEqualTo(text);
    write(1);
    Group group = machines.group();
    assertThatThrownBy(() -> group.withMachines(text.replace("version 0", "version 1")))
        .hasMessageContaining("damaged");
    assertThatThrownBy(() -> group.withMachines(text.replace("machines 1", "machines 3")))
        .hasMessageContaining("later release");
    assertThatThrownBy(() -> groupWithId("").withMachines(text))
        .hasMessageContaining("another group");
    for (String host : List.of("", "4", "a b", "a:7200", "a..b", "0.0.0.0", "10.0.0.256")) {
      assertThatThrownBy(() -> Location.of(host)).hasMessageContaining("of a host");
    }
  }

  @Search
  @Test
  void aRestoreFoundsTheLogOnTheGivenMachines() throws Exception {
    begin(Seeds.SEED, Layout.THREE);
    add(1);
    awaitWhole();
    remove(1, 2);
    long answered = run.application.answered;
    Path backup = cluster.machine(50).disk().path("/backup");
    member(2).backup(backup);
    GroupFile last = GroupFile.of(at(2).group());
    MachineList founders = last.machineList().foundedOn(last, ProcessSet.of(2, 4), 0xb);
    abandon();
    List<Replicated<Ledger>> restored = new ArrayList<>();
    for (int number : List.of(2, 4)) {
      hold(KILL, number);
      handOut(founders.text(), machine(number).host);
      assertThat(start(machine(number))).contains("belongs to log 5eeded01", "since a restore");
      restored.add(refound(number, starter -> starter.restoreFrom(backup)));
    }
    assertThat(restored.get(1).read(new Ledger.Count()).get(10, TimeUnit.SECONDS))
        .isGreaterThanOrEqualTo(answered);
  }
}
