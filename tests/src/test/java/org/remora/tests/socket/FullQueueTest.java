package org.remora.tests.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicatedLog;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;

/** A log whose window is larger than the queue of a memory's connection. */
@Integration
final class FullQueueTest {
  private static final PreSharedKeys KEYS =
      PreSharedKeys.ofGroup("the key of this test".getBytes(StandardCharsets.UTF_8));
  private static final Endpoint ANYWHERE = Endpoint.tcp("127.0.0.1", 0);

  /** Counts the appended commands. */
  private static final class Count implements StateMachine {
    private long count;

    @Override
    public Value apply(long index, Value command) {
      return Value.ofWord(++count);
    }

    @Override
    public Value query(Value question) {
      return Value.ofWord(count);
    }

    @Override
    public Value snapshot() {
      return Value.ofWord(count);
    }

    @Override
    public void restore(Value snapshot) {
      count = snapshot.word();
    }
  }

  @Test
  void theLogGoesOnThoughItsWindowIsLargerThanTheQueue() throws Exception {
    List<MemoryHost> hosts = new ArrayList<>();
    try {
      for (int memory = 1; memory <= 3; memory++) {
        hosts.add(MemoryHost.of(memory, ANYWHERE, KEYS).start());
      }
      List<Endpoint> memories = hosts.stream().map(MemoryHost::endpoint).toList();
      LogSettings settings = LogSettings.of(1);
      try (SocketProcess process =
          SocketProcess.of(1, new SocketProcess.Group(List.of(ANYWHERE), memories), KEYS)
              .memoryBytesMax(4L * settings.entryBytes())
              .start()) {
        process.defineEverywhere(HeartbeatOmega.region(1));
        process.defineEverywhere(ReplicatedLog.region(settings, 1));
        Replica replica =
            ReplicatedLog.join(
                process,
                HeartbeatOmega.start(process, HeartbeatOmega.Settings.DEFAULT),
                new Count(),
                settings);
        byte[] large = new byte[settings.commandBytes()];
        List<CompletableFuture<Value>> appended = new ArrayList<>();
        for (int i = 0; i < 300; i++) {
          appended.add(replica.append(Value.of(large)));
        }
        for (CompletableFuture<Value> each : appended) {
          each.get(60, TimeUnit.SECONDS);
        }
        assertThat(replica.read(Value.EMPTY).get(60, TimeUnit.SECONDS).word()).isEqualTo(300);
      }
    } finally {
      hosts.forEach(MemoryHost::close);
    }
  }
}
