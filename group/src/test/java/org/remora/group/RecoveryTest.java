package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.Site.LIMIT;
import static org.remora.group.Site.add;
import static org.remora.group.Site.count;
import static org.remora.group.Site.get;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.ServiceTest.First;
import org.remora.group.ServiceTest.Second;
import org.remora.memory.Value;

/** Simulated members that are missing, cut off, restarted or upgraded. */
@ParameterizedClass(name = "seed {0}")
@MethodSource("org.remora.group.Site#seeds")
class RecoveryTest {
  private final long seed;
  private final List<Sum> machines = new ArrayList<>();

  RecoveryTest(long seed) {
    this.seed = seed;
  }

  private Sum machine() {
    Sum machine = new Sum();
    machines.add(machine);
    return machine;
  }

  @Test
  void aNewGroupSaysWhoIsMissingAndBeginsWhenThatMemberStarts() throws Exception {
    try (var group = TestGroup.of(3, Sum::new).seed(seed).productionSizes().build()) {
      Member one = group.restart(1);
      group.restart(2);
      assertThatThrownBy(() -> one.awaitReady(Duration.ofSeconds(5)))
          .isInstanceOf(TimeoutException.class)
          .hasMessageContaining("replica 1 is not ready after 5000 ms: ")
          .hasMessageMatching(".*memor.*3.*");
      assertThat(group.simulation().elapsed().toMillis()).isBetween(5_000L, 5_200L);

      group.restart(3);
      one.awaitReady(Duration.ofSeconds(2));
      assertThat(add(one, 1)).isOne();
    }
  }

  @Test
  void anIsolatedLeaderIsReplacedAndCatchesUpByASnapshot() throws Exception {
    try (var group = TestGroup.of(3, this::machine).seed(seed).start()) {
      assertThat(add(group.any(), 1)).isOne();
      Member old = group.leader();
      assertThat(count(old)).isOne();
      group.isolate(old.number());
      CompletableFuture<Value> held = old.log().append(Value.EMPTY);
      assertThat(group.leader(Duration.ofSeconds(3))).isNotSameAs(old);
      for (int i = 2; i <= 100; i++) {
        assertThat(add(group.any(), 1)).isEqualTo(i);
      }
      assertThat(held).isNotDone();
      assertThat(get(old.log().readStale(Value.EMPTY)).asText()).isEqualTo("1");

      group.heal();

      assertThat(held.get(2, TimeUnit.SECONDS).asText()).isEqualTo("101");
      assertThat(machines.get(old.number() - 1).restores).isOne();
    }
  }

  @Test
  void aRestartRestoresASnapshotFromTheDisk() throws Exception {
    try (var group = TestGroup.of(1, this::machine).seed(seed).start()) {
      add(group.any(), 40);
      assertThat(count(group.restart(1))).isEqualTo(40);
      assertThat(machines.get(1).restores).isOne();
    }
  }

  /** The log is longer than the ring, so the memories alone would not have it. */
  @Test
  void hasAllDataAfterEveryMemberStopped() throws Exception {
    var builder = TestGroup.of(3, Sum::new).seed(seed).productionSizes();
    try (var group = builder.set("log.ring", 16).set("log.window", 4).start()) {
      for (int i = 0; i < 80; i++) {
        add(group.any(), 1);
      }
      for (int n = 1; n <= 3; n++) {
        group.member(n).abort();
      }
      group.restartAll();
      assertThat(add(group.member(3), 1)).isEqualTo(81);
    }
  }

  /** The steps of docs/operate/certificates.md. */
  @Test
  void aNewKeyGoesToOneMachineAfterAnother() throws Exception {
    Site site = new Site(seed);
    GroupBuilder group = site.group(3);
    Member[] members = {site.start(group, 1), site.start(group, 2), site.start(group, 3)};
    for (Member member : members) {
      member.awaitReady(LIMIT);
    }
    assertThat(add(members[0], 1)).isOne();
    byte[] key = new byte[32];
    key[0] = 1;
    group.key(key);
    for (int number = 1; number <= 3; number++) {
      members[number - 1].close();
      members[number - 1] = site.start(group, number);
      Member ofMajority = members[number == 1 ? 2 : number - 1];
      assertThat(add(ofMajority, 1)).isEqualTo(number + 1);
    }
    site.awaitWhole(List.of(members));
  }

  @Test
  void aMemberWithAnEarlierProgramStopsAndContinuesAfterItsUpgrade() throws Exception {
    Service<Map<String, String>> later =
        Service.of(TreeMap::new, First.Put.class, Second.Clear.class);
    try (var group = TestGroup.of(3, First.SERVICE).productionSizes().seed(seed).start()) {
      group.upgrade(1, later);
      get(group.upgrade(2, later).upgradeWithout(3));
      Value known = later.encode(new First.Put("k", null));
      Value unknown = later.encode(new Second.Clear());
      get(group.member(1).log().append(unknown));

      assertThatThrownBy(() -> get(group.member(3).log().append(known)))
          .hasCauseInstanceOf(ClosedReplicaException.class);
      assertThatThrownBy(group::any)
          .hasMessageStartingWith("member 3 has stopped")
          .hasMessageContainingAll("upgrade this member", "this program lacks request Clear");
      assertThat(get(group.upgrade(3, later).log().append(unknown))).isNotNull();
    }
  }
}
