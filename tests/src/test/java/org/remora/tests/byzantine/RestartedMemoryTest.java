package org.remora.tests.byzantine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.byzantine.log.ByzantineLog;
import org.remora.byzantine.log.ByzantineReplica;
import org.remora.log.FaultStatus;
import org.remora.log.LogStatus.Health;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.SocketTransport;
import org.remora.tests.log.Sum;
import org.remora.tests.support.Integration;

/** The Byzantine log over sockets, on memories that restart empty or belong to another log. */
@Integration
class RestartedMemoryTest {
  private static final Duration WAIT = Duration.ofSeconds(60);
  private static final PreSharedKeys KEYS =
      PreSharedKeys.ofGroup("of this test alone".getBytes(StandardCharsets.UTF_8));

  private final List<PrivateKey> keys =
      IntStream.range(0, 3).mapToObj(p -> PrivateKey.generate()).toList();
  private final Membership members =
      new Membership(keys.stream().map(PrivateKey::publicKey).toList());
  private final ByzantineLog log =
      ByzantineLog.of(0, 3).withGroup(Ed25519Signer.verifier(Ed25519.best(), members).group());
  private final Path directory = SocketTransport.directory();
  private final List<MemoryHost> hosts = new ArrayList<>();
  private final List<SocketProcess> processes = new ArrayList<>();
  private final List<ByzantineReplica> replicas = new ArrayList<>();

  @AfterEach
  void close() {
    processes.forEach(SocketProcess::close);
    hosts.forEach(MemoryHost::close);
  }

  private List<Endpoint> endpoints(String kind) {
    return IntStream.rangeClosed(1, 3)
        .mapToObj(i -> Endpoint.unix(directory.resolve(kind + i)))
        .toList();
  }

  private MemoryHost host(int memory) throws IOException {
    return MemoryHost.of(memory, endpoints("memory-").get(memory - 1), KEYS)
        .regions(List.of(log.region()))
        .definers(ProcessSet.none())
        .firstStartFile(directory.resolve("started-" + memory))
        .start();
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
    SocketProcess.Group group =
        new SocketProcess.Group(endpoints("process-"), endpoints("memory-"));
    for (int p = 1; p <= 3; p++) {
      SocketProcess process =
          SocketProcess.of(p, group, KEYS)
              .signer(new Ed25519Signer(Ed25519.best(), p, keys.get(p - 1), members))
              .start();
      processes.add(process);
      replicas.add(joined.join(process, new Sum()));
    }
  }

  private long add(int replica) throws Exception {
    return replicas
        .get(replica - 1)
        .append(Value.ofWord(1))
        .get(WAIT.toSeconds(), TimeUnit.SECONDS)
        .word();
  }

  private FaultStatus.Report report() {
    return replicas.get(0).asLog().feature(FaultStatus.class).orElseThrow().report().join();
  }

  @Test
  void eachMemoryRestartsWhenTheStatusAllowsIt() throws Exception {
    start();
    for (int memory = 1; memory <= 3; memory++) {
      await("health").until(() -> report().summary().health(), seen -> seen == Health.UP);
      restartMemory(memory);
      assertThat(add(memory)).isEqualTo(1 + memory);
    }
    await("health").until(() -> report().summary().health(), seen -> seen == Health.UP);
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
    await("the report of the loss")
        .until(
            () -> report().summary().detail(),
            seen -> seen.startsWith("memories [1, 2, 3] have lost"));
    assertThat(report().summary().health()).isEqualTo(Health.CUT_OFF);
    assertThat(report().emptiedMemories()).containsExactly(1, 2, 3);
    assertThat(lost).isNotDone();
  }

  @Test
  void replicasOfAnotherLogStopAndChangeNothing() throws Exception {
    start();
    assertThat(add(2)).isEqualTo(2); // a leader answers before its entry has a certificate
    ByzantineLog other = log.withRun(Value.of("other"));
    startReplicas(other);
    for (ByzantineReplica replica : replicas) {
      await("the replica to fail").until(() -> replica.failure().isPresent());
      assertThat(replica.failure().orElseThrow())
          .hasMessageContainingAll("another log", log.region().name(), other.region().name());
    }
    assertThatThrownBy(() -> add(1)).hasMessageContaining("another log");

    // The memories still prove the first command, which these replicas do not have.
    startReplicas(log);
    await("the state BEHIND")
        .until(() -> report().summary().health(), seen -> seen == Health.BEHIND);
  }
}
