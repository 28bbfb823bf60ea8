package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.members.Simulation.KEYS;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.log.FaultStatus;
import org.remora.log.LogStatus.Health;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.socket.MemoryHost;
import org.remora.socket.SocketProcess;
import org.remora.tests.log.Sum;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/** The Byzantine log on memories that restart empty or belong to another log. */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource(Simulation.SEEDS)
@OneThread
class RestartedMemoryTest {

  private final ByzantineLog log = ByzantineLog.of(0, 3).withGroup(Simulation.signer(1).group());
  private final Simulation sim;
  private final List<MemoryHost> hosts = new ArrayList<>();
  private final List<SocketProcess> processes = new ArrayList<>();
  private final List<ByzantineReplica> replicas = new ArrayList<>();

  RestartedMemoryTest(long seed) {
    sim = new Simulation(seed);
  }

  private MemoryHost host(int memory) throws IOException {
    Path started = sim.memory(memory).disk().path("/started");
    return sim.startMemory(
        memory,
        host ->
            host.regions(List.of(log.region()))
                .definers(ProcessSet.none())
                .firstStartFile(started));
  }

  private void restartMemory(int memory) throws IOException {
    hosts.get(memory - 1).close();
    hosts.set(memory - 1, host(memory));
  }

  private void start() throws Exception {
    for (int memory = 1; memory <= 3; memory++) {
      hosts.add(host(memory));
    }
    startReplicas(log);
    assertThat(add(1)).isEqualTo(1);
  }

  private void startReplicas(ByzantineLog joined) throws IOException {
    processes.forEach(SocketProcess::close);
    replicas.clear();
    for (int p = 1; p <= 3; p++) {
      var settings = SocketProcess.of(p, sim.group(3, 3), KEYS).signer(Simulation.signer(p));
      SocketProcess process = sim.process(p).run(settings::start);
      processes.add(process);
      replicas.add(joined.join(process, new Sum()));
    }
  }

  private long add(int replica) throws Exception {
    return sim.get(replicas.get(replica - 1).append(Value.ofWord(1))).word();
  }

  private FaultStatus.Report report() {
    return replicas.get(0).asLog().feature(FaultStatus.class).orElseThrow().report().join();
  }

  @Test
  void eachMemoryRestartsWhenTheStatusAllowsIt() throws Exception {
    start();
    for (int memory = 1; memory <= 3; memory++) {
      sim.await("health", () -> report().summary().health() == Health.UP);
      restartMemory(memory);
      assertThat(add(memory)).isEqualTo(1 + memory);
    }
    sim.await("health", () -> report().summary().health() == Health.UP);
    hosts.get(0).close();
    assertThat(add(2)).isEqualTo(5);
  }

  @Test
  void afterAPowerCutTheLogSaysWhyItDoesNotBegin() throws Exception {
    start();
    processes.forEach(SocketProcess::close);
    for (int memory = 1; memory <= 3; memory++) {
      restartMemory(memory);
    }
    startReplicas(log);
    var lost = replicas.get(0).append(Value.ofWord(1));
    sim.await(
        "the report of the loss",
        () -> report().summary().detail().startsWith("memories [1, 2, 3] have lost"));
    assertThat(report().summary().health()).isEqualTo(Health.CUT_OFF);
    assertThat(report().emptiedMemories()).containsExactly(1, 2, 3);
    sim.runFor(Duration.ofSeconds(5));
    assertThat(lost).isNotDone();
  }

  @Test
  void replicasOfAnotherLogStopAndChangeNothing() throws Exception {
    start();
    assertThat(add(2)).isEqualTo(2); // a leader answers before its entry has a certificate
    ByzantineLog other = log.withRun(Value.of("other"));
    startReplicas(other);
    for (ByzantineReplica replica : replicas) {
      sim.await("the failure", () -> replica.failure().isPresent());
      assertThat(replica.failure().orElseThrow())
          .hasMessageContainingAll("another log", log.region().name(), other.region().name());
    }
    assertThatThrownBy(() -> add(1)).hasMessageContaining("another log");

    // The memories still prove the first command, which these replicas do not have.
    startReplicas(log);
    sim.await("the report", () -> report().summary().health() == Health.BEHIND);
  }
}
