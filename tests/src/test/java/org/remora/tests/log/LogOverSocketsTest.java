package org.remora.tests.log;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;

/** The log over sockets, also with a memory that keeps a journal. */
@Integration
class LogOverSocketsTest extends RemoteLogConformance {
  private static final PreSharedKeys KEYS =
      PreSharedKeys.ofGroup("a secret of the group".getBytes(StandardCharsets.UTF_8));

  @TempDir private Path directory;

  private List<Endpoint> endpoints(String kind, int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> Endpoint.unix(directory.resolve(kind + i)))
        .toList();
  }

  private MemoryHost.Settings hostSettings(int memory) {
    return MemoryHost.of(memory, endpoints("m", MEMBERS).get(memory - 1), KEYS);
  }

  @Override
  protected Host host(int memory) throws IOException {
    return hostSettings(memory).start();
  }

  private Host host(int memory, Durability journal) throws IOException {
    return hostSettings(memory).durable(journal).start();
  }

  @Override
  protected Node node(int self, int processes) throws IOException {
    return SocketProcess.of(
            self, new SocketProcess.Group(endpoints("p", processes), endpoints("m", MEMBERS)), KEYS)
        .start();
  }

  @Override
  protected HeartbeatOmega.Settings detector() {
    return new HeartbeatOmega.Settings(2_000_000, 60, 6, 2, false);
  }

  @Override
  protected LogSettings settings() {
    return LogSettings.of(1).withRing(64, 16);
  }

  /** Its host was started without the journal once, and then with it again. */
  @Test
  void aMemoryThatFindsItsContentsAgainIsAMemberAgain() throws Exception {
    Durability journal = new Durability(directory.resolve("journal"), Durability.Policy.NONE);
    start(1, host(1));
    start(2, host(2, journal));
    start(3, host(3));
    startReplicas();
    append(20);
    for (int round = 0; round < 2; round++) {
      stopHost(2);
      start(2, host(2));
      awaitMember(2);
      append(200); // more than the ring holds
      stopHost(2);
      start(2, host(2, journal));
      awaitMember(2);
      append(20);
    }
    stopHost(1); // so that nothing is decided without the memory that is back
    append(20);
    assertAllHaveTheSum();
  }
}
