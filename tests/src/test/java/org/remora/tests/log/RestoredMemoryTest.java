package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.members.Simulation.KEYS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.LegalChange;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.disk.IdentityFile;
import org.remora.memory.files.JournalNote;
import org.remora.memory.internal.LogIdentity;
import org.remora.socket.Durability;
import org.remora.socket.MemoryHost;
import org.remora.socket.SocketProcess;
import org.remora.tests.members.Simulation;
import org.remora.tests.support.Integration;
import org.remora.tests.support.OneThread;

/**
 * Memories with journals that an operator restores from older copies, starts empty, adds and
 * removes. Machine N is memory N with replica N.
 */
@Integration
@ParameterizedClass(name = "seed {0}")
@MethodSource(Simulation.SEEDS)
@OneThread
class RestoredMemoryTest {
  private static final LogSettings SETTINGS =
      LogSettings.of(1).withTiming(LogSettings.Timing.NETWORK).withRing(16, 4);

  /** A command that may be lost, because it is never acknowledged. */
  private static final long OPEN = 1_000_000;

  private final Simulation sim;
  private final MemoryHost[] hosts = new MemoryHost[4];
  private final SocketProcess[] processes = new SocketProcess[4];
  private final FileArchive[] archives = new FileArchive[4];
  private final Replica[] replicas = new Replica[4];
  private int replicaCount = 3;
  private int memoryCount = 3;
  private ProcessSet members = ProcessSet.all(3);
  private int groupId;
  private long sum;

  RestoredMemoryTest(long seed) {
    sim = new Simulation(seed);
  }

  private Path journal(int memory) {
    return sim.memory(memory).disk().path("/journal");
  }

  private Path store(int replica) {
    return sim.process(replica).disk().path("/store");
  }

  private static void lose(Path file) throws IOException {
    Files.move(file, file.resolveSibling("lost"));
  }

  private Durability durability(int memory) {
    return new Durability(journal(memory), Durability.Policy.NONE);
  }

  private void startMemory(int memory) throws IOException {
    hosts[memory] =
        sim.startMemory(memory, host -> host.group(groupId).durable(durability(memory)));
  }

  private SocketProcess startProcess(int self, LogIdentity identity) throws IOException {
    var settings = SocketProcess.of(self, sim.group(replicaCount, memoryCount), KEYS);
    processes[self] = sim.process(self).run(settings.identity(identity)::start);
    return processes[self];
  }

  private void startReplica(int self) throws IOException {
    archives[self] = sim.process(self).run(() -> FileArchive.open(store(self), false));
    long known =
        IdentityFile.read(store(self)).map(LogIdentity::parse).orElse(LogIdentity.ofGroup(groupId));
    LogIdentity identity = new LogIdentity(known, replicaCount, memoryCount, members);
    replicas[self] =
        ReplicatedLog.starter(startProcess(self, identity), new Sum(), SETTINGS)
            .identity(identity, "")
            .members(new Configuration(0, ProcessSet.all(replicaCount), members))
            .archive(archives[self])
            .start();
  }

  private void start(int... machines) throws IOException {
    for (int machine : machines) {
      startMemory(machine);
      startReplica(machine);
    }
  }

  private void stop(int machine) {
    if (processes[machine] != null) {
      processes[machine].close();
    }
    if (archives[machine] != null) {
      archives[machine].close();
    }
    if (hosts[machine] != null) {
      hosts[machine].close();
    }
  }

  private ReplicaStatus status(int replica) throws Exception {
    return sim.get(replicas[replica].status());
  }

  private void append(int count, int replica) throws Exception {
    for (int i = 0; i < count; i++) {
      sim.get(replicas[replica].append(Value.ofWord(1)));
      sum++;
    }
  }

  private void assertAllHaveEverything() throws Exception {
    for (int i = 1; i <= replicaCount; i++) {
      assertThat(sim.get(replicas[i].read(Value.EMPTY)).word() % OPEN)
          .as("at %d", i)
          .isEqualTo(sum);
    }
  }

  /** Restarts a memory, and copies its journal while it is stopped. */
  private Path copyOf(int memory) throws IOException {
    hosts[memory].close();
    Path copy = Files.copy(journal(memory), journal(memory).resolveSibling("copy"));
    startMemory(memory);
    return copy;
  }

  private void restore(int memory, Path copy) throws IOException {
    hosts[memory].close();
    Files.copy(copy, journal(memory), StandardCopyOption.REPLACE_EXISTING);
    // As on a machine that went back as a whole, no newer note lets the host notice.
    Files.delete(JournalNote.beside(journal(memory)));
    startMemory(memory);
  }

  /**
   * Only machine 1 has the last commands. Memory 2 and the restored memory 3 would be a majority
   * without them.
   */
  @Test
  void aRestoredMemoryDoesNotCountForALaterLeader() throws Exception {
    start(1, 2, 3);
    append(5, 1);
    assertAllHaveEverything(); // replica 2 must know the members before it stops
    long first = hosts[3].incarnation();
    Path copy = copyOf(3);
    stop(2);
    append(100, 1);
    assertThat(hosts[3].incarnation()).as("a restart that loses nothing").isEqualTo(first);

    processes[3].close();
    archives[3].close();
    lose(store(3));
    restore(3, copy);
    CompletableFuture<Value> unanswered = replicas[1].append(Value.ofWord(OPEN));
    sim.await("an emptied memory", () -> status(1).emptiedMemories().contains(3));
    sim.runFor(Duration.ofSeconds(5));
    assertThat(unanswered).isNotDone();
    stop(1);

    hosts[3].close(); // the mark is on its disk
    start(2, 3);
    CompletableFuture<Value> waiting = replicas[2].append(Value.ofWord(1));
    sim.await("the report", () -> status(2).cutOff());
    assertThat(status(2).emptiedMemories()).containsExactly(3);
    sim.runFor(Duration.ofSeconds(5));
    assertThat(waiting).isNotDone();

    start(1);
    sim.get(waiting);
    sum++;
    assertAllHaveEverything();
    sim.await(
        "the new incarnation",
        () -> status(2).configuration().incarnations().get(2) == hosts[3].incarnation());
    stop(1);
    append(5, 2);
  }

  @Test
  void theOnlyMemoryIsFilledAgainFromTheReplica() throws Exception {
    replicaCount = 1;
    memoryCount = 1;
    members = ProcessSet.all(1);
    start(1);
    append(5, 1);
    Path copy = copyOf(1);
    for (int round = 0; round < 2; round++) {
      append(5, 1);
      long before = hosts[1].incarnation();
      restore(1, copy);
      append(5, 1);
      assertThat(hosts[1].incarnation()).isNotEqualTo(before);
      assertAllHaveEverything();
    }
  }

  /** The mark is lost with the second restore, and the log has not replaced the memory yet. */
  @Test
  void theSameCopyIsNoticedTwice() throws Exception {
    replicaCount = 1;
    start(1);
    startMemory(2);
    startMemory(3);
    append(5, 1);
    long first = hosts[3].incarnation();
    Path copy = copyOf(3);
    stop(2);
    append(5, 1);
    for (int round = 0; round < 2; round++) {
      restore(3, copy);
      sim.await(
          "a new incarnation",
          () -> {
            // The leader checks an incarnation that has returned only when it uses it again.
            var _ = replicas[1].status();
            return hosts[3].incarnation() != first;
          });
    }
    startMemory(2);
    append(5, 1);
    assertAllHaveEverything();
  }

  /** The replica that starts first has no store, and finds no log in either member memory. */
  @Test
  void aSpareThatKeptItsContentsPreventsASecondLog() throws Exception {
    groupId = 7;
    replicaCount = 2;
    members = ProcessSet.all(2);
    startMemory(3);
    start(1, 2);
    append(5, 2);
    long log = LogIdentity.parse(status(2).log());
    sim.await("a second handshake, which names the log", () -> hosts[3].counts().admitted() > 2);
    stop(1);
    sim.get(replicas[2].close());
    stop(2);
    lose(journal(1));
    lose(journal(2));
    lose(store(1));

    startMemory(2);
    start(1);
    sim.await("a lost log", () -> sim.get(replicas[1].loss()).loss() == LossReport.Loss.LOG);
    sim.runFor(Duration.ofSeconds(5));
    assertThat(status(1).applied()).isZero();

    startReplica(2);
    sim.await(
        "equal replicas",
        () -> status(1).applied() > 0 && status(1).applied() == status(2).applied());
    replicas[1].acceptLoss(status(2).applied()); // replica 1 may have answered more
    replicas[2].acceptLoss(status(2).applied());
    append(1, 1);
    assertAllHaveEverything();
    assertThat(status(1).log()).isEqualTo(LogIdentity.text(log));
  }

  @Test
  void aChangeThatWouldStopTheLogIsRefused() throws Exception {
    replicaCount = 1;
    members = ProcessSet.all(1);
    start(1);
    append(1, 1);
    Replica replica = replicas[1];
    assertThatThrownBy(() -> sim.get(replica.change(new Change(Change.Kind.ADD_MEMORY, 2))))
        .hasMessageContaining("cannot add memory 2")
        .hasMessageContaining("[2] do not answer");
    append(1, 1);

    for (int memory = 2; memory <= 3; memory++) {
      startMemory(memory);
      sim.await("a connection", processes[1].memory(memory)::isReachable);
      assertThat(sim.get(replica.change(new Change(Change.Kind.ADD_MEMORY, memory)))).isTrue();
    }
    sim.await("three memories", () -> sim.get(replica.members()).deciding().size() == 3);
    stop(3);
    assertThatThrownBy(() -> sim.get(replica.change(new Change(Change.Kind.REMOVE_MEMORY, 2))))
        .hasMessageContaining("cannot remove memory 2")
        .hasMessageContaining("[3] do not answer");
    append(1, 1);
    assertAllHaveEverything();
  }

  /** The late process is refused by nobody: its own connections are older, or lead nowhere. */
  @Test
  void aProcessThatHasMissedTheFoundingLearnsItFromACaller() throws Exception {
    memoryCount = 1;
    startMemory(1);
    SocketProcess.Group group = sim.group(2, 1);
    var elsewhere =
        new SocketProcess.Group(
            List.of(sim.group(3, 1).processes().get(2), group.processes().get(1)),
            group.memories());
    LogIdentity late = new LogIdentity(0, 2, 1, ProcessSet.all(1));
    SocketProcess second =
        sim.process(2).run(SocketProcess.of(2, elsewhere, KEYS).identity(late)::start);
    sim.get(second.defineAt(1, HeartbeatOmega.region(2)));
    CompletableFuture<Value> heard = new CompletableFuture<>();
    second.execute(
        () -> second.links(1, Value::asText).onReceive((from, text) -> heard.complete(text)));

    LogIdentity founded = new LogIdentity(7, 2, 1, ProcessSet.all(1));
    SocketProcess first =
        sim.process(1).run(SocketProcess.of(1, group, KEYS).identity(founded)::start);
    first.execute(() -> first.links(1, Value::asText).send(2, Value.of("news")));
    assertThat(sim.get(heard)).isEqualTo(Value.of("news"));
    assertThat(late.value()).isEqualTo(7);
  }

  /** The settings of a Byzantine group: a liar must not be able to take memories away. */
  @Test
  void anUntrustedProcessCannotRetireAMemory() throws Exception {
    memoryCount = 1;
    Region own = Region.of(0, "own", 1, 8, Permission.soleWriter(1, 3), LegalChange.NEVER);
    hosts[1] =
        sim.startMemory(
            1,
            host -> host.durable(durability(1)).regions(List.of(own)).definers(ProcessSet.none()));
    long first = hosts[1].incarnation();
    SocketProcess process = startProcess(1, new LogIdentity(0, 3, 1, ProcessSet.all(1)));
    Memory memory = process.memory(1);
    CompletableFuture<Outcome> next = new CompletableFuture<>();
    process.execute(() ->
        memory.read(
            own,
            0,
            (connected, value) -> {
              memory.retire(own);
              memory.write(own, 0, Value.ofWord(1), next::complete);
            }));
    assertThat(sim.get(next)).isEqualTo(Outcome.ACK);
    assertThat(hosts[1].incarnation()).isEqualTo(first);
  }
}
