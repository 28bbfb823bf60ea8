package org.remora.coordination.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.remora.coordination.CoordinationSettings;
import org.remora.coordination.TestSettings;
import org.remora.coordination.state.Batch;
import org.remora.coordination.state.Command;
import org.remora.coordination.state.Fragment;
import org.remora.coordination.state.ReplicatedState;
import org.remora.coordination.tree.Node;
import org.remora.coordination.tree.Paths;
import org.remora.coordination.tree.Tree;
import org.remora.crash.log.Configuration;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

class ConfigNodeTest {
  private final ReplicatedState state = new ReplicatedState();

  private static Value members(long index, String secondHost) {
    List<InetSocketAddress> servers =
        List.of(InetSocketAddress.createUnresolved("a", 1), new InetSocketAddress(secondHost, 2));
    ProcessSet both = ProcessSet.of(1, 2);
    return ConfigNode.of(
        new Configuration(index, both, both),
        TestSettings.of(CoordinationSettings.DEFAULT.withServers(servers)),
        servers,
        new TreeMap<>(),
        index);
  }

  private Node apply(Command command) {
    state.apply(
        0,
        Fragment.split(1, state.step(), new Batch(7, 0, List.of(command)).encode(), 1_000).get(0));
    return Tree.get(state.root(), Paths.CONFIG);
  }

  @Test
  void clientAddressesAreListedForAllServersOrForNone() {
    assertThat(members(26, "2001:db8::1").asText().lines())
        .containsExactly(
            "server.1=a:2888:3888:participant;a:1",
            "server.2=[2001:db8:0:0:0:0:0:1]:2888:3888:participant;[2001:db8:0:0:0:0:0:1]:2",
            "version=1a");
    assertThat(members(1, "0.0.0.0").asText()).doesNotContain(";");
    assertThat(members(1, "127.0.0.1").asText()).doesNotContain(";");
  }

  @Test
  void aSnapshotHasTheRequestInProgress() {
    Value idle = state.snapshot();
    apply(new Command.BeginReconfig(3, 1, Value.of("request")));
    ReplicatedState other = new ReplicatedState();
    other.restore(state.snapshot());
    assertThat(other.reconfig()).isNotNull().isEqualTo(state.reconfig());
    other.restore(idle);
    assertThat(other.reconfig()).isNull();
  }

  @Test
  void aRequestEndsOnlyOnce() {
    apply(new Command.BeginReconfig(3, 1, Value.of("first")));
    long first = state.reconfig().id();
    Node node = apply(new Command.EndReconfig(first, members(2, "192.0.2.1")));
    apply(new Command.BeginReconfig(3, 2, Value.of("second")));
    assertThat(apply(new Command.EndReconfig(first, members(3, "192.0.2.2")))).isSameAs(node);
    assertThat(state.reconfig().record()).isEqualTo(Value.of("second"));
  }

  @Test
  void onlyANewListIsATransaction() {
    apply(new Command.Members(members(1, "192.0.2.1")));
    assertThat(state.zxid()).as("an import is still possible").isZero();
    apply(new Command.Open(Value.of("password"), 1_000, 0));
    Node node = apply(new Command.Members(members(16, "192.0.2.2")));
    assertThat(node.mzxid()).isEqualTo(2);
    assertThat(node.version()).isEqualTo(-1);
    assertThat(apply(new Command.Members(members(16, "192.0.2.2")))).isSameAs(node);
    assertThat(apply(new Command.Members(members(15, "192.0.2.3")))).isSameAs(node);
  }
}
