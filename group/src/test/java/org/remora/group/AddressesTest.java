package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetSocketAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.sim.cluster.SimMachine;
import org.remora.socket.Endpoint;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Seeds;

/** Members that move, and members that listen at another address than the others call. */
class AddressesTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMovedMemberIsFoundWhileItsNameIsStale(boolean byzantine) throws Exception {
    var builder = TestGroup.of(3, Sum::new).seed(Seeds.SEED).set("bind", "0.0.0.0");
    try (var group = (byzantine ? builder.byzantine() : builder).start()) {
      for (int moves = 0; moves < 2; moves++) {
        group.simulation().machine(1).move(Duration.ofHours(1));
        Site.add(group.member(2), 1);
        group.simulation().runFor(Duration.ofSeconds(4));
        Member moved = group.restart(1);
        group.simulation().runFor(Duration.ofSeconds(1));
        Node other = group.member(2).node();
        assertThat(other.memory(1).isReachable()).isTrue();
        assertThat(other.links(0, Value::toString).unreachableNanos(1)).isZero();
        Site.add(moved, 1);
      }
      group.kill(3);
      assertThat(Site.add(group.member(2), 1)).isEqualTo(5);
    }
  }

  @Test
  void aSeparateMemoryIsFoundAsSoonAsItsNameHasMoved() throws Exception {
    Site site = new Site(Seeds.SEED);
    SimMachine machine = site.cluster.machine(2);
    GroupBuilder group =
        site.group(0).member(site.address(1, 7200), Endpoint.tcp(machine.name(), 7100));
    machine.run(() -> group.build(site.path(2, "").getFileSystem()).startMemory(1));
    try (Member member = site.start(group, 1)) {
      assertThat(Site.add(member, 1)).isEqualTo(1);
      for (int moves = 0; moves < 3; moves++) {
        machine.move(Duration.ofSeconds(7));
        machine.run(() -> group.build(site.path(2, "").getFileSystem()).startMemory(1));
        site.cluster.runFor(Duration.ofMillis(6900));
        assertThat(member.node().memory(1).isReachable()).isFalse();
        site.cluster.runFor(Duration.ofMillis(1200));
        assertThat(member.node().memory(1).isReachable()).isTrue();
      }
    }
  }

  @Test
  void anAddressOfAnotherMachineNeedsBind() throws Exception {
    Site site = new Site(Seeds.SEED);
    GroupBuilder group = site.group(0).member(site.address(9, 7200), site.address(2, 7100));
    site.cluster.machine(2).run(() -> group.build(site.path(2, "").getFileSystem()).startMemory(1));
    assertThatThrownBy(() -> site.start(group, 1))
        .message()
        .containsSubsequence(
            "192.0.2.9", "number", "group.machines", "Only if NAT", "bind: 0.0.0.0");
    try (Member member = site.start(group.set("replicas.1.bind", site.address(1, 7201)), 1)) {
      assertThat(((SocketProcess) member.node()).endpoint()).isEqualTo(site.address(1, 7201));
      assertThat(Site.add(member, 1)).isEqualTo(1);
    }
  }

  @Test
  void theMostSpecificSettingCountsAndLoopbackPortsStayClosed() {
    GroupBuilder builder = new Site(1).group(3).bind("0.0.0.0");
    for (int n = 1; n <= 3; n++) {
      builder.clients(n, new InetSocketAddress("192.0.2." + n, 7300));
    }
    Group group =
        builder
            .set("replicas.1.admin", 7400)
            .set("replicas.2.bind", "tcp:192.0.2.22:1")
            .set("replicas.3.bind-clients", "tcp:192.0.2.33:80")
            .set("replicas.3.admin", 7400)
            .set("replicas.3.bind-admin", "::")
            .build();
    assertThat(group.clients(1)).contains(new InetSocketAddress("192.0.2.1", 7300));
    assertThat(group.boundClients(1)).contains(new InetSocketAddress("0.0.0.0", 7300));
    assertThat(group.boundAdmin(1)).isEqualTo(group.admin(1));
    assertThat(group.boundAdmin(2)).contains(new InetSocketAddress("192.0.2.22", 7300));
    assertThat(group.boundClients(3)).contains(new InetSocketAddress("192.0.2.33", 80));
    assertThat(group.boundAdmin(3)).contains(new InetSocketAddress("::", 7400));
  }

  @ParameterizedTest
  @CsvSource({
    "bind, tcp:0.0.0.0:1, must be a host",
    "replicas.1.bind, 7200, must be a host",
    "replicas.1.bind, 0.0.0.0:7200, tcp:HOST:PORT",
    "replicas.1.bind-admin, 0.0.0.0, the address that others call",
    "memories.1.bind, 0.0.0.0, Unix socket"
  })
  void mistakesAreNamed(String key, String value, String message) {
    assertThatThrownBy(
            new Site(1).group(1).set("memories.1.listen", "unix:m").set(key, value)::build)
        .isInstanceOf(GroupException.class)
        .hasMessageContainingAll("bind", message);
  }
}
