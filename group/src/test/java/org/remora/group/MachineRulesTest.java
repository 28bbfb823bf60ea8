package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.group.config.GroupFile;
import org.remora.group.config.MachineList.Rules;
import org.remora.group.config.Ownership;
import org.remora.group.config.Starts;
import org.remora.group.member.LongestStore;
import org.remora.memory.Archive;
import org.remora.memory.ProcessSet;
import org.remora.tests.support.Search;
import org.remora.tests.support.Seeds;

/** Each rule of the changes of machines has a scenario that fails without it. */
class MachineRulesTest {
  private static final Rules NO_DISMISSAL =
      new Rules() {
        @Override
        public boolean dismissesOldMachines() {
          return false;
        }
      };

  private interface Scenario {
    void play(Fleet fleet) throws Exception;
  }

  private static void check(int size, Scenario scenario, Rules mutation, String violation)
      throws Exception {
    scenario.play(new Fleet(Seeds.SEED, size));
    Fleet broken = new Fleet(Seeds.SEED, size, mutation);
    assertThatThrownBy(() -> scenario.play(broken)).hasMessageContaining(violation);
  }

  @Search
  @Test
  void theLastCopyOfTheStateDoesNotLeave() throws Exception {
    check(
        3,
        fleet -> {
          // Only this setting lets one replica have the last copy.
          fleet.written.set("kept-by", "leader");
          fleet.machine(1).kill();
          fleet.start(1);
          for (int number : List.of(2, 3)) {
            fleet.machine(number).kill();
            fleet.machine(number).run(() -> fleet.groupOn(number).startMemory(number));
          }
          fleet.write(100);
          var change = fleet.at(1).replace(1, fleet.next());
          fleet.await("an answer", change::isDone);
          for (int number : List.of(2, 3)) {
            fleet.machine(number).kill();
            fleet.start(number);
          }
          fleet.write(3);
          assertThatThrownBy(change::get).hasMessageContaining("a member that stays");
        },
        new Rules() {
          @Override
          public boolean onlyStayersChange() {
            return false;
          }
        },
        "waiting for writes");
  }

  @Test
  void aMemoryIsCalledAsLongAsItCounts() throws Exception {
    check(
        3,
        fleet -> {
          Machines machines = fleet.at(1);
          var unused = machines.remove(3);
          fleet.site.cluster.runUntil(() -> machines.text().contains("removed"), Site.LIMIT);
          fleet.checkCalled(1);
        },
        new Rules() {
          @Override
          public boolean removesAddressLast() {
            return false;
          }
        },
        "removed memories that count");
  }

  /**
   * Both requests must pass their checks before either is decided. That takes luck, so the time
   * between them varies, until the mutation has lost the majority.
   */
  @Search
  @ParameterizedTest
  @ValueSource(ints = {1, 4})
  void aRemovalAndAReplacementAtOnceLeaveAMajority(int leader) throws Exception {
    Rules mutation =
        new Rules() {
          @Override
          public boolean takesOneMachineAway() {
            return false;
          }
        };
    Throwable violation = null;
    for (int attempt = 0; violation == null && attempt < 60; attempt++) {
      long seed = Seeds.SEED + attempt;
      Duration between = Duration.ofNanos(1_500_000 - attempt % 6 * 250_000L);
      race(new Fleet(seed, 5), leader, between);
      violation = catchThrowable(() -> race(new Fleet(seed, 5, mutation), leader, between));
    }
    assertThat(violation).hasMessageContaining("waiting for writes");
  }

  /** The follower's request comes first, because it has the longer way. */
  private static void race(Fleet fleet, int leader, Duration between) throws Exception {
    fleet.get(Site.replica(fleet.members.get(leader)).takeLead());
    fleet.machine(5).isolate(true);
    fleet.write(3);
    List<CompletableFuture<Boolean>> changes = new ArrayList<>();
    for (int at : List.of(5 - leader, leader)) {
      changes.add(at == 1 ? fleet.at(1).remove(2) : fleet.at(4).replace(3, fleet.next()));
      fleet.site.cluster.runFor(between);
    }
    fleet.site.cluster.runFor(Duration.ofSeconds(10));
    fleet.write(3);
    assertThat(changes)
        .filteredOn(each -> each.isDone() && !each.isCompletedExceptionally())
        .hasSize(1);
  }

  @Search
  @Test
  void aRequestThatHasWaitedUndoesNoLaterChange() throws Exception {
    check(
        5,
        fleet -> {
          fleet.machine(5).isolate(true);
          var late = fleet.at(5).remove(2);
          fleet.remove(2, 1);
          assertThat(fleet.add(1)).isEqualTo(2);
          fleet.site.cluster.runFor(Duration.ofSeconds(6));
          fleet.machine(5).isolate(false);
          fleet.await("an answer", late::isDone);
          fleet.awaitWhole();
          assertThatThrownBy(late::get).hasMessageContaining("while this request waited");
        },
        new Rules() {
          @Override
          public boolean dropsStaleRequests() {
            return false;
          }
        },
        "machine 2 was removed");
  }

  @Test
  void theStoreOfAReplacedMachineIsRefusedAtTheNewAddress() throws Exception {
    check(
        3,
        fleet -> {
          fleet.machine(2).kill();
          fleet.get(fleet.at(1).replace(2, fleet.next()));
          fleet.install(2, fleet.at(1));
          fleet.copyStores(2, fleet.hosts.get(2));
          assertThat(catchThrowable(() -> fleet.start(2)))
              .as("the refusal")
              .hasMessageContaining("was replaced");
        },
        new Rules() {
          @Override
          public boolean barsReplacedStores() {
            return false;
          }
        },
        "not to be null");
  }

  /** Moves machine 2 with a copy of its stores. All members listen at each of their addresses. */
  private static void moveByCopy(Fleet fleet) throws Exception {
    fleet.written.set("bind", "0.0.0.0");
    fleet.machine(2).kill();
    fleet.get(fleet.at(1).move(2, fleet.next()));
    fleet.install(2, fleet.at(1));
    fleet.copyStores(2, fleet.hosts.get(2));
    fleet.start(2);
    fleet.awaitWhole();
  }

  /** Starts the process of a twin, unless the rules refuse it; then returns the refusal. */
  private static Throwable startTwin(Fleet fleet, int host) {
    fleet.lists.put(host, fleet.at(1).text());
    GroupFile group = GroupFile.of(fleet.groupOn(host));
    return catchThrowable(
        () ->
            fleet
                .site
                .cluster
                .machine(host)
                .run(
                    () -> {
                      Ownership.refuseTwin(group, 2, fleet.rules);
                      var identity =
                          Ownership.ofReplica(GroupFile.of(fleet.groupOn(1)), 1, Runnable::run);
                      return Starts.process(group, 2, null, false, identity, Archive.NONE);
                    }));
  }

  @Test
  void aMovedMachineDoesNotStartOnItsFormerHost() throws Exception {
    check(
        3,
        fleet -> {
          moveByCopy(fleet);
          fleet.machine(2).powerCut();
          assertThat(startTwin(fleet, 2)).hasMessageContaining("its former host 192.0.2.2");
          assertThatThrownBy(() -> fleet.startOn(2, 2)).hasMessageContaining("its former host");
          // A router may lead the new address to the former host. Only the operator knows that.
          Files.createFile(fleet.groupOn(2).storeOf(2).resolve(".machine-2-1"));
          assertThat(fleet.startOn(2, 2).failure()).isEmpty();
        },
        new Rules() {
          @Override
          public boolean refusesFormerHost() {
            return false;
          }
        },
        "not to be null");
  }

  /** Host 50 has none of the addresses, like a machine behind a router. */
  @Search
  @Test
  void aTwinDoesNotStopTheMachineAtItsAddress() throws Exception {
    check(
        3,
        fleet -> {
          moveByCopy(fleet);
          Throwable refusal = startTwin(fleet, 50);
          fleet.site.cluster.runFor(Duration.ofSeconds(3));
          fleet.awaitWhole();
          assertThat(refusal).hasMessageContaining("runs there already");
        },
        new Rules() {
          @Override
          public boolean refusesTakenAddress() {
            return false;
          }
        },
        "replaced by a newer run");
  }

  @Search
  @Test
  void aRemovedMachineThatReturnsLateStops() throws Exception {
    check(
        3,
        fleet -> {
          fleet.machine(3).powerCut();
          fleet.write(50);
          fleet.remove(3, 1);
          fleet.write(50);
          fleet.site.cluster.runFor(Duration.ofSeconds(11));
          fleet.machine(2).powerCut();
          assertThat(fleet.awaitRefusal(3, 3)).contains("machine 3 was removed");
        },
        NO_DISMISSAL,
        "the stop of machine 3");
  }

  @Search
  @Test
  void aRunningMachineStopsBeforeItsSuccessorStarts() throws Exception {
    check(
        3,
        fleet -> {
          fleet.get(fleet.at(1).move(3, fleet.next()));
          fleet.await("its stop", () -> fleet.members.get(3).failure().isPresent());
          assertThat(fleet.members.get(3).failure().orElseThrow()).contains("machine 3 is now at");
        },
        NO_DISMISSAL,
        "its stop");
  }

  @Test
  void aFounderWithoutTheListOfARestoreTakesNoPart() throws Exception {
    check(
        3,
        fleet -> {
          GroupFile last = GroupFile.of(fleet.at(1).group());
          fleet.lists.put(
              1, last.machineList().foundedOn(last, ProcessSet.of(1, 2), 0xb, fleet.rules).text());
          List.of(1, 2, 3, Fleet.CLIENT).forEach(host -> fleet.site.cluster.machine(host).kill());
          fleet.refound(1);
          Member unaware = fleet.refound(2);
          fleet.site.cluster.runFor(Duration.ofSeconds(8));
          assertThat(Site.status(unaware).applied()).as("entries under other majorities").isZero();
        },
        new Rules() {
          @Override
          public boolean restoresUnderNewId() {
            return false;
          }
        },
        "entries under other majorities");
  }

  @Test
  void aBackupDoesNotPreferTheLongerLogFromBeforeARestore() throws Exception {
    check(
        1,
        fleet -> {
          fleet.write(20);
          fleet.members.get(1).close();
          fleet.site.cluster.machine(Fleet.CLIENT).kill();
          Member next = fleet.refound(1);
          Site.add(next, 1);
          next.close();
          Group group = fleet.groupOn(1);
          List<Path> stores = List.of(group.storeOf(1), next.group().storeOf(1));
          OutputStream out = OutputStream.nullOutputStream();
          assertThatThrownBy(
                  () ->
                      LongestStore.write(
                          group, Counter.SERVICE.machine(), stores, out, fleet.rules))
              .hasMessageContaining("different logs");
        },
        new Rules() {
          @Override
          public boolean backsUpOneLog() {
            return false;
          }
        },
        "to raise a throwable");
  }
}
