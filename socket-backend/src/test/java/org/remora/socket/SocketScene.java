package org.remora.socket;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.tests.support.Ports;

/** Starts hosts and processes for a test, and closes them after it. */
abstract class SocketScene {
  static final PreSharedKeys KEYS = MemoryHostTest.KEYS;
  static final Endpoint ANYWHERE = Endpoint.tcp("127.0.0.1", 0);
  static final Region SLOTS =
      Region.of(0, "slots", 64, 1_024, Permission.open(3), LegalChange.NEVER);

  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (int i = opened.size() - 1; i >= 0; i--) {
      opened.get(i).close();
    }
  }

  <T extends AutoCloseable> T open(T resource) {
    opened.add(resource);
    return resource;
  }

  MemoryHost host() throws IOException {
    return open(MemoryHost.of(1, ANYWHERE, KEYS).start());
  }

  SocketProcess process(Endpoint memory) throws IOException {
    return open(
        SocketProcess.of(1, new SocketProcess.Group(List.of(ANYWHERE), List.of(memory)), KEYS)
            .start());
  }

  static Endpoint freePort() {
    return Endpoint.tcp("127.0.0.1", Ports.reserve());
  }
}
