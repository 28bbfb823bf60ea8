package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.members.Simulation.KEYS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.socket.MemoryHost;
import org.remora.socket.SocketProcess;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/**
 * All replicas stop, after many more entries than the memories hold, and restart from their
 * archives on disk.
 */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource(Simulation.SEEDS)
@OneThread
class LogArchiveTest {

  /** Little is kept for others in memory, so that those that are behind need snapshots. */
  private LogSettings settings =
      LogSettings.of(1)
          .withKeptBy(LogSettings.KeptBy.LEADER)
          .withTiming(LogSettings.Timing.NETWORK)
          .withRing(16, 4)
          .withTransfer(64, 4096);

  private final Simulation sim;
  private final MemoryHost[] hosts = new MemoryHost[4];
  private final SocketProcess[] processes = new SocketProcess[4];
  private final FileArchive[] archives = new FileArchive[4];
  private final Replica[] replicas = new Replica[4];
  private long sum;

  LogArchiveTest(long seed) {
    sim = new Simulation(seed);
  }

  @OneThread
  @BeforeEach
  void startMemories() throws IOException {
    for (int i = 1; i <= 3; i++) {
      hosts[i] = sim.startMemory(i);
    }
  }

  private Path store(int self) {
    return sim.process(self).disk().path("/store");
  }

  private void start(int self) throws IOException {
    archives[self] = sim.process(self).run(() -> FileArchive.open(store(self), false));
    SocketProcess process =
        sim.process(self).run(SocketProcess.of(self, sim.group(3, 3), KEYS)::start);
    process.defineEverywhere(HeartbeatOmega.region(3));
    process.defineEverywhere(ReplicatedLog.region(settings, 3));
    processes[self] = process;
    replicas[self] =
        ReplicatedLog.join(
            process,
            HeartbeatOmega.start(process, HeartbeatOmega.Settings.NETWORK),
            new Sum(),
            settings,
            ReplicatedLog.everybody(3, 3),
            new ReplicaListener() {},
            archives[self]);
  }

  private void end(int self) {
    processes[self].close();
    archives[self].close();
  }

  private void append(int count, int... at) throws Exception {
    List<CompletableFuture<Value>> appended = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      sum += i;
      appended.add(replicas[at[i % at.length]].append(Value.ofWord(i)));
    }
    for (CompletableFuture<Value> each : appended) {
      sim.get(each);
    }
  }

  @Test
  void nothingIsLostWhenAllReplicasEnd() throws Exception {
    for (int round = 0; round < 3; round++) {
      for (int i = 1; i <= 3; i++) {
        start(i);
      }
      for (int i = 1; i <= 3; i++) {
        assertThat(sim.get(replicas[i].read(Value.EMPTY)).word()).isEqualTo(sum);
      }
      for (int i = 0; i < 100; i++) {
        append(3, 1, 2, 3);
      }
      for (int i = 1; i <= 3; i++) {
        assertThat(processes[i].failure()).isEmpty();
        end(i);
      }
    }
  }

  /** The one that goes on alone knows what the others miss, and they wait for it. */
  @Test
  void stoppedInOrderTheyWaitForTheLast() throws Exception {
    for (int i = 1; i <= 3; i++) {
      start(i);
    }
    append(50, 1, 2, 3);
    end(3);
    for (int i = 0; i < 60; i++) {
      append(2, 1, 2);
    }
    end(1);
    for (int i = 0; i < 60; i++) {
      append(1, 2);
    }
    end(2);
    start(3);
    start(1);
    CompletableFuture<Value> early = replicas[1].read(Value.EMPTY);
    sim.runFor(Duration.ofSeconds(5));
    assertThat(early).isNotDone();
    start(2);
    assertThat(sim.get(early).word()).isEqualTo(sum);
    append(3, 1, 2, 3);
    for (int i = 1; i <= 3; i++) {
      assertThat(sim.get(replicas[i].read(Value.EMPTY)).word()).isEqualTo(sum);
    }
  }

  /** What is on the disk is a snapshot, with the sessions, and what came after it. */
  @Test
  void aReplicaThatTookItsStateFromAnotherKeepsIt() throws Exception {
    start(1);
    start(2);
    for (int i = 0; i < 100; i++) {
      append(1, 1);
    }

    start(3); // it needs a snapshot
    assertThat(sim.get(replicas[3].read(Value.EMPTY)).word()).isEqualTo(sum);
    append(5, 3);
    for (int i = 1; i <= 3; i++) {
      end(i);
    }
    try (Stream<Path> files = Files.list(store(3))) {
      assertThat(files.map(file -> file.getFileName().toString()))
          .anyMatch(name -> name.matches("snapshot-\\d+"));
    }
    start(3);
    assertThat(sim.get(replicas[3].read(Value.EMPTY)).word()).isEqualTo(sum);
  }

  /** The second state still waits behind the first one when the replica stops. */
  @Test
  void aStopCompletesAFetchedStateOnASlowDisk() throws Exception {
    start(1);
    start(2);
    start(3);
    append(3, 1, 2, 3);
    // Only now: a replica blocks once, while it forces the identity of its log.
    sim.process(3).forceTime(Duration.ofSeconds(10));
    for (int round = 0; round < 2; round++) {
      sim.process(3).isolate(true);
      for (int i = 0; i < 100; i++) {
        append(1, 1);
      }
      sim.process(3).isolate(false);
      assertThat(sim.get(replicas[3].read(Value.EMPTY)).word()).isEqualTo(sum);
    }
    for (int i = 1; i <= 3; i++) {
      end(i);
    }
    assertThat(archives[3].trouble()).isEmpty();
    sim.process(3).forceTime(Duration.ZERO);
    start(3);
    assertThat(sim.get(replicas[3].read(Value.EMPTY)).word()).isEqualTo(sum);
  }

  /** So the log moves to memories of another shape: nothing but the replicas' stores is left. */
  @Test
  void allMemoriesMayBeginAnewWhenAllReplicasHaveClosed() throws Exception {
    for (int round = 0; round < 2; round++) {
      for (int i = 1; i <= 3; i++) {
        start(i);
      }
      for (int i = 1; i <= 3; i++) {
        assertThat(sim.get(replicas[i].read(Value.EMPTY)).word()).isEqualTo(sum);
      }
      append(100, 1, 2, 3);
      for (int i = 1; i <= 3; i++) {
        end(i);
        hosts[i].close();
      }
      settings = settings.withRing(64, 8);
      startMemories();
    }
  }

  /** Two of three memories are emptied at once, while the replicas go on. */
  @Test
  void theReplicasKnowWhatAMajorityOfTheMemoriesHasLost() throws Exception {
    for (int i = 1; i <= 3; i++) {
      start(i);
    }
    append(100, 1, 2, 3);
    for (int i = 1; i <= 2; i++) {
      hosts[i].close();
    }
    for (int i = 1; i <= 2; i++) {
      hosts[i] = sim.startMemory(i);
    }
    append(100, 1, 2, 3);
    for (int i = 1; i <= 3; i++) {
      assertThat(sim.get(replicas[i].read(Value.EMPTY)).word()).isEqualTo(sum);
      assertThat(processes[i].failure()).isEmpty();
    }
  }
}
