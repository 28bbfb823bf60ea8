package org.remora.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.ExtendWith;
import org.remora.coordination.wire.WireClient;

@ExtendWith(CoordinationExtension.class)
class CoordinationExtensionTest {
  private static final List<TestingServer> SERVERS = new ArrayList<>();

  @BeforeEach
  void remember(TestingServer server) {
    SERVERS.add(server);
  }

  @RepeatedTest(2)
  void eachTestHasANewServer(TestingServer server) throws IOException {
    assertThat(SERVERS).endsWith(server);
    try (WireClient client =
        WireClient.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), server.port()))) {
      assertThat(client.create("/once", "", 0).error()).isZero();
    }
  }

  @AfterAll
  static void allAreClosed() {
    for (TestingServer server : SERVERS) {
      assertThatThrownBy(() -> server.expire(1)).hasMessage("the server is not running");
      server.close(); // a test may close its server, too
    }
  }
}
