package org.remora.tests.socket;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.remora.crash.Consensus;
import org.remora.crash.CrashAlgorithm;
import org.remora.crash.Instance;
import org.remora.crash.ScriptedOmega;
import org.remora.memory.EarlierRuns;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.Jvm;
import org.remora.tests.support.Integration;

/**
 * Process 1 of two decides over three memory hosts, ends, and restarts under its number. Process 2
 * never runs, so only the memories know the decision.
 */
@Integration
final class RestartedProcessTest {
  private static final PreSharedKeys KEYS =
      PreSharedKeys.ofGroup("of this test alone".getBytes(StandardCharsets.UTF_8));
  private static final int MEMORIES = 3;
  private static final List<CrashAlgorithm> ALGORITHMS =
      List.of(
          CrashAlgorithm.DISK_PAXOS,
          CrashAlgorithm.PROTECTED_MEMORY_PAXOS,
          CrashAlgorithm.ALIGNED_PAXOS);

  private final List<MemoryHost> hosts = new ArrayList<>();

  @BeforeEach
  void startHosts() throws Exception {
    for (int memory = 1; memory <= MEMORIES; memory++) {
      hosts.add(MemoryHost.of(memory, Endpoint.tcp("127.0.0.1", 0), KEYS).start());
    }
  }

  @AfterEach
  void closeHosts() {
    hosts.forEach(MemoryHost::close);
  }

  @ParameterizedTest
  @CsvSource({
    "DISK_PAXOS, UNKNOWN",
    "DISK_PAXOS, SOME",
    "PROTECTED_MEMORY_PAXOS, UNKNOWN",
    "PROTECTED_MEMORY_PAXOS, SOME",
    "ALIGNED_PAXOS, UNKNOWN",
    "ALIGNED_PAXOS, SOME",
  })
  void itsDecisionOutlivesIt(CrashAlgorithm algorithm, EarlierRuns known) throws Exception {
    assertThat(decide(algorithm, EarlierRuns.NONE, "red")).isEqualTo("red");
    assertThat(decide(algorithm, known, "")).isEqualTo("red");
    assertThat(decide(algorithm, known, "blue")).isEqualTo("red");
    assertThat(decide(algorithm, known, "green")).isEqualTo("red");
  }

  /** The program of process 1: prints what each algorithm decides, and runs on. */
  static final class Program {
    /** Takes what is known of earlier runs, the proposal and the endpoints of the memories. */
    public static void main(String[] args) throws Exception {
      List<Endpoint> memories = Stream.of(args).skip(2).map(Endpoint::parse).toList();
      for (int i = 0; i < ALGORITHMS.size(); i++) {
        String decision =
            decide(ALGORITHMS.get(i), i + 1, memories, EarlierRuns.valueOf(args[0]), args[1]);
        System.out.println("decided " + decision);
      }
      System.in.readAllBytes(); // until the test kills this JVM, or ends itself
    }
  }

  @Test
  void decisionsOutliveAKilledJvm() throws Exception {
    assertThat(decideAndDie(EarlierRuns.NONE, "red")).containsOnly("red");
    assertThat(decideAndDie(EarlierRuns.UNKNOWN, "blue")).containsOnly("red");
  }

  private List<String> decideAndDie(EarlierRuns earlier, String proposal) throws Exception {
    List<Object> arguments = new ArrayList<>(List.of(earlier, proposal));
    hosts.forEach(host -> arguments.add(host.endpoint()));
    try (Jvm process = Jvm.start(Program.class, arguments.toArray())) {
      List<String> decisions = new ArrayList<>();
      for (int i = 0; i < ALGORITHMS.size(); i++) {
        decisions.add(process.await("decided "));
      }
      process.kill();
      return decisions;
    }
  }

  private String decide(CrashAlgorithm algorithm, EarlierRuns earlier, String proposal)
      throws Exception {
    return decide(
        algorithm, 1, hosts.stream().map(MemoryHost::endpoint).toList(), earlier, proposal);
  }

  /** What a run of process 1 learns that proposes this, or only asks. */
  private static String decide(
      CrashAlgorithm algorithm,
      int number,
      List<Endpoint> memories,
      EarlierRuns earlier,
      String proposal)
      throws Exception {
    SocketProcess.Group group =
        new SocketProcess.Group(
            List.of(Endpoint.tcp("127.0.0.1", 0), Endpoint.tcp("127.0.0.1", 0)), memories);
    try (SocketProcess process = SocketProcess.of(1, group, KEYS).earlierRuns(earlier).start()) {
      Instance instance = Instance.of(number);
      algorithm.region(instance, 2).ifPresent(process::defineEverywhere);
      Consensus part =
          algorithm.join(process, ScriptedOmega.start(process, 1, List.of()), instance);
      return (proposal.isEmpty() ? part.decision() : part.propose(Value.of(proposal)))
          .get(60, TimeUnit.SECONDS)
          .asText();
    }
  }
}
