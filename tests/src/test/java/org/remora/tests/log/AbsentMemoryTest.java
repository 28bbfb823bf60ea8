package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.remora.tests.members.Simulation.KEYS;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicatedLog;
import org.remora.log.LogStatus;
import org.remora.memory.Value;
import org.remora.socket.SocketProcess;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/** A replica founds a log while memories do not run. */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource(Simulation.SEEDS)
@OneThread
class AbsentMemoryTest {
  private final Simulation sim;

  AbsentMemoryTest(long seed) {
    sim = new Simulation(seed);
  }

  private ReplicaStarter starter(int memories) throws IOException {
    SocketProcess process =
        sim.process(1).run(SocketProcess.of(1, sim.group(2, memories), KEYS)::start);
    return ReplicatedLog.starter(process, new Sum(), LogSettings.of(1).withRing(64, 8));
  }

  private void startMemories() throws IOException {
    for (int m = 1; m <= 3; m++) {
      sim.startMemory(m);
    }
  }

  /** The members are no majority of the memories that the process knows. */
  @Test
  void sparesThatDoNotRunDoNotStopTheLog() throws Exception {
    startMemories();
    Replica replica = starter(6).members(ReplicatedLog.everybody(2, 3)).start();

    assertThat(replica.append(Value.ofWord(3)).get(4, TimeUnit.SECONDS).word()).isEqualTo(3);
  }

  @Test
  void aReplicaThatReachesNoMemoryReportsThatAndStartsLater() throws Exception {
    List<Integer> silent = new ArrayList<>();
    Replica replica =
        starter(3)
            .listener(
                new ReplicaListener() {
                  @Override
                  public void memorySilent(int memory) {
                    silent.add(memory);
                  }
                })
            .start();
    CompletableFuture<Value> early = replica.append(Value.ofWord(3));
    sim.runFor(Duration.ofSeconds(4));
    assertThat(silent).containsExactly(1, 2, 3);
    assertThat(sim.get(replica.status()).summary().health()).isEqualTo(LogStatus.Health.CUT_OFF);

    startMemories();
    assertThat(early.get(2, TimeUnit.SECONDS).word()).isEqualTo(3);
  }

  /** As on the first machine of a new group, which an operator starts before the others. */
  @Test
  void aMemoryThatWasNotAskedYetIsNotReportedAsSilent() throws Exception {
    sim.startMemory(1);
    SocketProcess.Settings emptyStore =
        SocketProcess.of(1, sim.group(2, 3), KEYS).epoch(1, true, raised -> {});
    SocketProcess process = sim.process(1).run(emptyStore::start);
    Replica replica = ReplicatedLog.starter(process, new Sum(), LogSettings.of(1)).start();
    sim.runFor(Duration.ofSeconds(4));

    assertThat(sim.get(replica.status()).silentMemories()).containsExactly(2, 3);
  }
}
