package org.remora.group;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.memory.Value;
import org.remora.memory.platform.Platform;
import org.remora.sim.cluster.SimMachine;
import org.remora.tests.support.Seeds;

/** Test groups with a seed, and the machines under them. */
class SimulatedGroupTest {
  private static TestGroup.Builder<Member> three() {
    return TestGroup.of(3, Sum::new).seed(Seeds.SEED);
  }

  private static Duration timeOfAppend(TestGroup<Member> group, Member leader, int bytes) {
    Duration before = group.simulation().elapsed();
    leader.log().append(Value.of(new byte[bytes])).join();
    return group.simulation().elapsed().minus(before);
  }

  private static void everywhere(TestGroup<?> group, Consumer<SimMachine> action) {
    IntStream.rangeClosed(1, 3).mapToObj(group.simulation()::machine).forEach(action);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServiceSurvivesPowerCutsOnTheCallersThread(boolean byzantine) throws Exception {
    Set<Thread> before = Thread.getAllStackTraces().keySet();
    var builder = TestGroup.of(3, Jobs.SERVICE).seed(Seeds.SEED);
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      assertThat(group.any().log().toleratesLies()).isEqualTo(byzantine);
      assertThat(group.any().submit(new Jobs.Submit("a")).get()).isEqualTo(1);
      Replicated<Jobs> leader = group.leader();
      var pending = leader.read(new Jobs.Waiting());

      group.simulation().machine(leader.number()).powerCut();

      assertThatThrownBy(pending::get).hasCauseInstanceOf(ClosedReplicaException.class);
      assertThat(group.leader()).isNotSameAs(leader);
      assertThat(group.any().submit(new Jobs.Submit("b")).get()).isEqualTo(2);
      everywhere(group, SimMachine::powerCut);
      group.restartAll();
      assertThat(group.member(leader.number()).read(new Jobs.Waiting()).get()).hasSize(2);
      assertThat(Thread.getAllStackTraces().keySet())
          .noneMatch(thread -> thread.getName().startsWith("remora") && !before.contains(thread));
    }
  }

  @Test
  void theByzantineLogRunsWithoutASeedToo() throws Exception {
    try (var group = TestGroup.of(3, Jobs.SERVICE).byzantine().start()) {
      assertThat(group.any().submit(new Jobs.Submit("a")).get()).isEqualTo(1);
      group.stop(group.leader().number());
      assertThat(group.any().submit(new Jobs.Submit("b")).get()).isEqualTo(2);
      assertThatThrownBy(group::simulation).hasMessageContaining("with a seed");
    }
  }

  @Test
  void linksAndDisksTakeTheirTime() throws Exception {
    try (var group = three().start()) {
      Member leader = group.leader();
      assertThat(timeOfAppend(group, leader, 50_000)).isLessThan(ofMillis(15));
      everywhere(group, machine -> machine.links(2_500_000, ofMillis(5)));
      assertThat(timeOfAppend(group, leader, 1)).isBetween(ofMillis(10), ofMillis(29));
      assertThat(timeOfAppend(group, leader, 50_000)).isGreaterThan(ofMillis(30));
      everywhere(group, machine -> machine.hangDisk(ofMillis(300)));
      assertThat(timeOfAppend(group, leader, 1)).isGreaterThan(ofMillis(200));
      everywhere(group, machine -> machine.forceTime(ofMillis(100)));
      assertThat(timeOfAppend(group, leader, 1)).isGreaterThan(ofMillis(50));
    }
  }

  /** A run is numbered by the wall clock, and no memory reports the earlier run in time. */
  @Test
  void aMemberRestartsAfterItsClockWentBack() throws Exception {
    try (var group = three().start()) {
      SimMachine machine = group.simulation().machine(2);
      machine.clockError(Duration.ofMinutes(-10));

      assertThat(machine.run(() -> Platform.current().currentTimeMillis()))
          .isEqualTo(group.simulation().machine(1).wallClock().toEpochMilli() - 600_000);
      assertThat(Platform.current().isSimulated()).isFalse();
      machine.powerCut();
      group.isolate(2);
      machine.hangDisk(Duration.ofSeconds(5));
      Member restarted = group.restart(2);
      group.simulation().runFor(Duration.ofSeconds(5));
      group.heal();

      assertThat(restarted.log().append(Value.EMPTY).get().asText()).isEqualTo("1");
    }
  }

  @Test
  void aLeaderThatSpendsSecondsOnItsEventLoopIsReplaced() throws Exception {
    try (var group = three().start()) {
      Member slow = group.leader();
      slow.node().execute(() -> group.simulation().spend(Duration.ofSeconds(30)));
      Member other = group.member(slow.number() % 3 + 1);

      other.log().append(Value.EMPTY).get(10, TimeUnit.SECONDS);

      assertThat(other.log().summary().get().leader()).isNotEqualTo(slow.number());
    }
  }

  @Test
  void waitsEndInSimulatedTime() throws Exception {
    try (var group = three().byzantine().start()) {
      group.isolate(1);
      CompletableFuture<Value> held = group.member(1).log().append(Value.EMPTY);
      Duration before = group.simulation().elapsed();

      assertThatThrownBy(() -> held.get(7, TimeUnit.SECONDS)).isInstanceOf(TimeoutException.class);
      assertThat(group.simulation().elapsed()).isEqualTo(before.plusSeconds(7));
      assertThatThrownBy(held::join).hasMessageContaining("two simulated minutes");
      assertThatThrownBy(() -> group.await("the answer", held::isDone))
          .hasMessageContainingAll("the answer", "member 1: isolated");

      group.heal();
      group.await("the answer", CompletableFuture.allOf(held)::isDone);
      assertThat(held.get().asText()).isEqualTo("1");
    }
  }

  @Test
  void refusesWhatCouldNotBeRepeated() throws Exception {
    assertThatThrownBy(three().directory(Path.of("data"))::start)
        .hasMessageContaining("simulated disks");
    try (var group = three().start()) {
      Member member = group.any();
      assertThatThrownBy(() -> member.whileLeading(term -> {}))
          .hasMessageContaining("watchLeadership");
      var foreign =
          CompletableFuture.supplyAsync(
              () -> member.log().read(Value.EMPTY), task -> new Thread(task).start());
      assertThatThrownBy(foreign::join).hasMessageContaining("only the thread");
      assertThat(member.log().append(Value.EMPTY).get().asText()).isEqualTo("1");
    }
  }
}
