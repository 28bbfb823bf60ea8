package org.remora.admin.machines;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.remora.memory.ProcessSet;

class PortsTest {
  private static final String HEADER = "2 =a:1,a:2 -b:1,b:2 +::1:1,::1:2";

  private static InetSocketAddress at(String host, int port) {
    return InetSocketAddress.createUnresolved(host, port);
  }

  @Test
  void aClientKeepsItsKindOfPortAndSkipsRemovedMachines() {
    Ports next =
        new Ports(0, List.of(at("a", 2), at("b", 2)), ProcessSet.none()).following(1, HEADER);
    assertThat(next.addresses()).containsExactly(at("a", 2), at("b", 2), at("::1", 2));
    assertThat(List.of(next.after(1), next.after(3))).containsExactly(3, 1);
    assertThat(next.following(1, "1 =a:1,a:2 +c:1,c:2")).as("an older version").isSameAs(next);
    assertThat(next.following(1, "3 nonsense")).isSameAs(next);
  }

  @Test
  void aClientOfAProxyStaysThere() {
    Ports proxy = new Ports(0, List.of(at("proxy", 1)), ProcessSet.none());
    assertThat(proxy.following(1, HEADER)).isSameAs(proxy);
  }
}
