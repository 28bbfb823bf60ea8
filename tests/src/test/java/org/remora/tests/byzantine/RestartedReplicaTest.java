package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.members.Simulation.KEYS;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Value;
import org.remora.socket.SocketProcess;
import org.remora.tests.log.Sum;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.OneThread;

/**
 * A replica of the Byzantine log restarts without its state, after the others have discarded the
 * entries that it missed. It must catch up from a checkpoint.
 */
@ParameterizedClass(name = "seed {0}")
@MethodSource(Simulation.SEEDS)
@OneThread
class RestartedReplicaTest {
  private static final ByzantineLog LOG =
      ByzantineLog.of(0, 3).withCheckpoints(10, 20).withChunkBytes(64);

  private final Simulation sim;
  private final List<SocketProcess> processes = new ArrayList<>();

  RestartedReplicaTest(long seed) {
    sim = new Simulation(seed);
  }

  @OneThread
  @BeforeEach
  void startHosts() throws Exception {
    for (int memory = 1; memory <= 3; memory++) {
      sim.startMemory(memory, host -> host.regions(List.of(LOG.region())));
    }
  }

  private SocketProcess start(int process, EarlierRuns earlier) throws Exception {
    var settings =
        SocketProcess.of(process, sim.group(3, 3), KEYS)
            .earlierRuns(earlier)
            .signer(Simulation.signer(process));
    SocketProcess started = sim.process(process).run(settings::start);
    processes.add(started);
    return started;
  }

  @Test
  void itCatchesUpByACheckpoint() throws Exception {
    List<ByzantineReplica> replicas = new ArrayList<>();
    for (int p = 1; p <= 3; p++) {
      replicas.add(LOG.join(start(p, EarlierRuns.NONE), new Sum()));
    }
    append(replicas, 10);
    // Process 3 confirms messages within 50 ms. Otherwise its next run would get them all again.
    sim.runFor(Duration.ofMillis(200));
    append(replicas, 10);
    processes.get(2).close();
    replicas.remove(2);
    append(replicas, 60);

    AtomicInteger restored = new AtomicInteger();
    Sum sum =
        new Sum() {
          @Override
          public void restore(Value snapshot) {
            restored.incrementAndGet();
            super.restore(snapshot);
          }
        };
    ByzantineReplica again = LOG.join(start(3, EarlierRuns.SOME), sum);
    assertThat(sim.get(again.append(Value.ofWord(1))).word()).isEqualTo(3 * 20 + 2 * 60 + 1);
    assertThat(restored).hasValue(1);
    append(replicas, 5);
    assertThat(sim.get(again.read(Value.EMPTY)).word()).isEqualTo(3 * 20 + 2 * 60 + 1 + 2 * 5);
  }

  /** One entry after the other, so that they are many. */
  private void append(List<ByzantineReplica> replicas, int each) throws Exception {
    for (int i = 0; i < each; i++) {
      for (ByzantineReplica replica : replicas) {
        sim.get(replica.append(Value.ofWord(1)));
      }
    }
  }
}
