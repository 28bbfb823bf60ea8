package org.remora.apps.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.admin.signed.Follower;
import org.remora.apps.Ran;
import org.remora.group.Group;
import org.remora.tests.support.Integration;

@Integration
class SlowHandshakeTest {
  @Test
  void aMemberKeepsTheConnectionOfAPollThatTakesTooLong(@TempDir Path folder) throws Exception {
    assertThat(Ran.remora("init --byzantine", folder + "/g").code()).isZero();
    Group group = Group.read(folder.resolve("g/group.yaml"));
    try (ServerSocket replica =
        new ServerSocket(
            Follower.ports(group).get(0).getPort(), 1, InetAddress.getLoopbackAddress())) {
      assertThat(Follower.ofMember(group).seesEnd(null)).isFalse();
      try (Socket poll = replica.accept()) {
        poll.setSoTimeout(1_000);
        assertThatThrownBy(poll.getInputStream()::readAllBytes)
            .isInstanceOf(SocketTimeoutException.class);
      }
    }
  }
}
