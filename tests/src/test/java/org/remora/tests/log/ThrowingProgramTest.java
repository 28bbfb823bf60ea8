package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.members.Simulation.KEYS;

import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.log.CommandFailedException;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Value;
import org.remora.socket.SocketProcess;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/**
 * Three replicas run a program that throws wherever the log calls it. Each request that causes an
 * exception fails with that error, and all replicas keep running.
 */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource(Simulation.SEEDS)
@OneThread
class ThrowingProgramTest {
  private static final int RING = 64;

  private final Simulation sim;
  private final SocketProcess[] processes = new SocketProcess[4];
  private final Replica[] replicas = new Replica[4];
  private boolean allowsSnapshots;
  private int refusedSnapshots;

  ThrowingProgramTest(long seed) {
    sim = new Simulation(seed);
  }

  private final class Program extends Sum {
    @Override
    public Value apply(long index, Value command) {
      if (command.word() == 0) {
        throw new IllegalStateException("no zeros");
      }
      return super.apply(index, command);
    }

    @Override
    public Value query(Value question) {
      if (question.length() > 0) {
        throw new IllegalStateException("no questions");
      }
      return super.query(question);
    }

    /** Throws until the test allows snapshots. */
    @Override
    public Value snapshot() {
      if (allowsSnapshots) {
        return super.snapshot();
      }
      refusedSnapshots++;
      throw new IllegalStateException("no snapshots");
    }
  }

  private void start(int p) throws IOException {
    processes[p] = sim.process(p).run(SocketProcess.of(p, sim.group(3, 3), KEYS)::start);
    LogSettings settings = LogSettings.of(1).withRing(RING, 8).withTransfer(RING, 1 << 16);
    replicas[p] =
        ReplicatedLog.starter(processes[p], new Program(), settings)
            .listener(
                new ReplicaListener() {
                  @Override
                  public void leaderChanged(int leader, long proposal) {
                    throw new IllegalStateException("no listener");
                  }
                })
            .start();
  }

  private long add(int p, long number) throws Exception {
    return sim.get(replicas[p].append(Value.ofWord(number))).word();
  }

  @Test
  void everyFaultIsAnAnswerAndNoReplicaEnds() throws Exception {
    for (int n = 1; n <= 3; n++) {
      sim.startMemory(n);
      start(n);
    }
    for (int p : List.of(1, 2, 3)) {
      assertThat(add(p, 1)).isEqualTo(p);
      assertThatThrownBy(() -> add(p, 0))
          .hasCauseInstanceOf(CommandFailedException.class)
          .hasMessageContaining("no zeros");
      assertThatThrownBy(() -> sim.get(replicas[p].read(Value.of("?"))))
          .hasMessageContaining("no questions");
    }

    // A replica returns that needs a snapshot, and nobody has one.
    sim.process(3).kill();
    int sum = 3;
    for (int i = 0; i < 4 * RING; i++) {
      // Both replicas append in turn, so that neither falls behind and needs a snapshot, too.
      assertThat(add(1 + i % 2, 1)).isEqualTo(++sum);
    }
    assertThat(refusedSnapshots).isZero();
    start(3);
    sim.await("repeated requests for a snapshot", () -> refusedSnapshots >= 3);
    for (int p = 1; p <= 2; p++) {
      assertThat(add(p, 1)).isEqualTo(++sum);
      assertThat(sim.get(replicas[p].read(Value.EMPTY)).word()).isEqualTo(sum);
    }

    allowsSnapshots = true;
    assertThat(sim.get(replicas[3].read(Value.EMPTY)).word()).isEqualTo(sum);
    for (int p = 1; p <= 3; p++) {
      assertThat(processes[p].failure()).isEmpty();
    }
  }
}
