package org.remora.tests.socket;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.remora.byzantine.ByzantineAlgorithm;
import org.remora.byzantine.ByzantineInstance;
import org.remora.byzantine.keys.Ed25519;
import org.remora.byzantine.keys.Ed25519Signer;
import org.remora.byzantine.keys.Membership;
import org.remora.byzantine.keys.PrivateKey;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.Omega;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;
import org.remora.tests.support.Slow;

/** Single decisions on hosts that have no room for their regions. */
@Integration
final class RegionLimitTest {
  private static final Value RED = Value.of("red");

  private final List<MemoryHost> hosts = new ArrayList<>();
  private final List<SocketProcess> processes = new ArrayList<>();

  @TempDir private Path directory;

  /** Starts three processes, and a host for each limit; 0 stands for the default. */
  private void start(int... limits) throws IOException {
    var secret = PreSharedKeys.ofGroup("of this test alone".getBytes(UTF_8));
    var group = new SocketProcess.Group(endpoints("p", 3), endpoints("m", limits.length));
    for (int m = 1; m <= limits.length; m++) {
      var host = MemoryHost.of(m, group.memories().get(m - 1), secret);
      hosts.add((limits[m - 1] == 0 ? host : host.regionsMax(limits[m - 1])).start());
    }
    List<PrivateKey> keys = Stream.generate(PrivateKey::generate).limit(3).toList();
    Membership members = new Membership(keys.stream().map(PrivateKey::publicKey).toList());
    for (int p = 1; p <= 3; p++) {
      processes.add(
          SocketProcess.of(p, group, secret)
              .earlierRuns(p == 3 ? EarlierRuns.UNKNOWN : EarlierRuns.NONE)
              .signer(new Ed25519Signer(Ed25519.best(), p, keys.get(p - 1), members))
              .start());
    }
  }

  private List<Endpoint> endpoints(String kind, int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(n -> Endpoint.unix(directory.resolve(kind + n)))
        .toList();
  }

  @AfterEach
  void end() {
    processes.forEach(SocketProcess::close);
    hosts.forEach(MemoryHost::close);
  }

  private static Omega omega(SocketProcess process) {
    return ScriptedOmega.start(process, 1, List.of());
  }

  private List<Consensus> join(CrashAlgorithm algorithm, int number) {
    Instance instance = new Instance(number, 16, Instance.Timing.DEFAULT);
    return atAll(process -> {
      algorithm.region(instance, 3).ifPresent(process::defineEverywhere);
      return algorithm.join(process, omega(process), instance);
    });
  }

  private List<Consensus> join(ByzantineAlgorithm algorithm, int number) {
    ByzantineInstance instance = ByzantineInstance.of(number, 3);
    return atAll(process -> {
      algorithm.regions(instance).forEach(process::defineEverywhere);
      return algorithm.join(process, omega(process), instance);
    });
  }

  private List<Consensus> atAll(Function<SocketProcess, Consensus> join) {
    return processes.stream().map(join).toList();
  }

  private static List<CompletableFuture<Value>> propose(List<Consensus> parts) {
    return parts.stream().map(part -> part.propose(RED)).toList();
  }

  private static void assertDecided(List<Consensus> parts) throws Exception {
    for (CompletableFuture<Value> decision : propose(parts)) {
      assertThat(decision.get(60, SECONDS)).isEqualTo(RED);
    }
    parts.forEach(Consensus::close);
  }

  private static void assertRefused(List<Consensus> parts, int limit) {
    for (CompletableFuture<Value> decision : propose(parts)) {
      assertThatThrownBy(() -> decision.get(60, SECONDS))
          .hasCauseInstanceOf(IllegalStateException.class)
          .hasMessageContainingAll(
              "cannot decide", "at most " + limit + " regions", "regions-max", "Group.decisions");
    }
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "PAXOS")
  @Slow
  void theInstanceBeyondTheLimitFailsAtAllProcessesAndOthersGoOn(CrashAlgorithm algorithm)
      throws Exception {
    start(0, 0, 0);
    List<Consensus> open = join(algorithm, 1);
    for (int number = 2; number <= 1_024; number++) {
      assertDecided(join(algorithm, number));
    }
    assertRefused(join(algorithm, 1_025), 1_024);
    assertDecided(open);
  }

  @Test
  void aFullMinorityCountsAsCrashed() throws Exception {
    start(1, 0, 0);
    int number = 0;
    for (CrashAlgorithm algorithm : CrashAlgorithm.values()) {
      for (int again = 0; again < 20; again++) {
        assertDecided(join(algorithm, ++number));
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"ROBUST_BACKUP", "FAST_AND_ROBUST"})
  void aByzantineInstanceBeyondTheLimitFailsToo(ByzantineAlgorithm algorithm) throws Exception {
    int limit = algorithm.regions(ByzantineInstance.of(1, 3)).size() + 1;
    start(limit, limit, limit);
    List<Consensus> open = join(algorithm, 1);
    for (int m = 1; m <= 3; m++) { // so that no process takes the room for instance 2 first
      for (var region : algorithm.regions(ByzantineInstance.of(1, 3))) {
        processes.get(0).defineAt(m, region).get(60, SECONDS);
      }
    }
    assertRefused(join(algorithm, 2), limit);
    assertDecided(open);
  }
}
