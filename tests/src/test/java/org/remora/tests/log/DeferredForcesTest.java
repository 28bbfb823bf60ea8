package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.sim.SlowArchive;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;

/** A replica's store leaves entries unforced only if the hosts say that they force them. */
class DeferredForcesTest {
  private static final PreSharedKeys KEY = PreSharedKeys.ofGroup(new byte[32]);

  @TempDir private Path directory;
  private volatile boolean isAllowed;

  private final Archive archive =
      new SlowArchive(bound -> 0) {
        @Override
        public void allowDeferral(boolean allowed) {
          isAllowed = allowed;
        }
      };

  @ParameterizedTest
  @EnumSource(Durability.Policy.class)
  void oneHostThatDoesNotForceForbidsIt(Durability.Policy policy) throws Exception {
    try (MemoryHost first = host(1, Durability.Policy.EACH);
        MemoryHost second = host(2, policy);
        SocketProcess process = process(first, second)) {
      Replica replica =
          ReplicatedLog.starter(process, new Sum(), LogSettings.of(1)).archive(archive).start();
      replica.appendAndWait(Value.ofWord(1));
      assertThat(isAllowed).isEqualTo(policy == Durability.Policy.EACH);
      replica.close().join();
    }
  }

  private MemoryHost host(int number, Durability.Policy policy) throws IOException {
    return MemoryHost.of(number, Endpoint.tcp("127.0.0.1", 0), KEY)
        .durable(new Durability(directory.resolve("journal" + number), policy))
        .start();
  }

  private SocketProcess process(MemoryHost first, MemoryHost second) throws IOException {
    List<Endpoint> own = List.of(Endpoint.unix(directory.resolve("p")));
    List<Endpoint> hosts = List.of(first.endpoint(), second.endpoint());
    return SocketProcess.of(1, new SocketProcess.Group(own, hosts), KEY).start();
  }
}
