package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.tests.support.Await.await;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.Configuration.Change;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.LossReport;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.LegalChange;
import org.remora.memory.LogIdentity;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.memory.disk.IdentityFile;
import org.remora.socket.Durability;
import org.remora.socket.Endpoint;
import org.remora.socket.MemoryHost;
import org.remora.socket.PreSharedKeys;
import org.remora.socket.SocketProcess;
import org.remora.tests.support.Integration;

/**
 * Memories with journals, over sockets, that an operator restores from older copies, starts empty,
 * adds and removes. Machine N is memory N with replica N.
 */
@Integration
class RestoredMemoryTest {
  private static final long SECONDS_MAX = 60;
  private static final PreSharedKeys KEYS =
      PreSharedKeys.ofGroup("a secret of the group".getBytes(StandardCharsets.UTF_8));
  private static final LogSettings SETTINGS = LogSettings.of(1).withRing(16, 4);

  /** Thresholds that a loaded machine does not cross by chance. */
  private static final HeartbeatOmega.Settings DETECTOR =
      new HeartbeatOmega.Settings(5_000_000, 60, 6, 2, false);

  /** A command that may be lost, because it is never acknowledged. */
  private static final long OPEN = 1_000_000;

  @TempDir private Path directory;
  private final MemoryHost[] hosts = new MemoryHost[4];
  private final SocketProcess[] processes = new SocketProcess[4];
  private final FileArchive[] archives = new FileArchive[4];
  private final Replica[] replicas = new Replica[4];
  private int replicaCount = 3;
  private int memoryCount = 3;
  private ProcessSet members = ProcessSet.all(3);
  private int groupId;
  private long sum;

  private List<Endpoint> endpoints(String kind, int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> Endpoint.unix(directory.resolve(kind + i)))
        .toList();
  }

  private Path journal(int memory) {
    return directory.resolve("journal" + memory);
  }

  private MemoryHost.Settings host(int memory) {
    return MemoryHost.of(memory, endpoints("m", 3).get(memory - 1), KEYS)
        .group(groupId)
        .durable(new Durability(journal(memory), Durability.Policy.NONE));
  }

  private void startMemory(int memory) throws IOException {
    hosts[memory] = host(memory).start();
  }

  private SocketProcess startProcess(int self, LogIdentity identity) throws IOException {
    var group = new SocketProcess.Group(endpoints("p", replicaCount), endpoints("m", memoryCount));
    processes[self] = SocketProcess.of(self, group, KEYS).identity(identity).start();
    return processes[self];
  }

  private void startReplica(int self) throws IOException {
    archives[self] = FileArchive.open(directory.resolve("store" + self), false);
    long known =
        IdentityFile.read(directory.resolve("store" + self))
            .map(LogIdentity::parse)
            .orElse(LogIdentity.ofGroup(groupId));
    LogIdentity identity = new LogIdentity(known, replicaCount, memoryCount, members);
    replicas[self] =
        ReplicatedLog.starter(startProcess(self, identity), new Sum(), SETTINGS)
            .identity(identity, "")
            .heartbeats(DETECTOR)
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

  @AfterEach
  void stopAll() {
    IntStream.rangeClosed(1, 3).forEach(this::stop);
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(SECONDS_MAX, TimeUnit.SECONDS);
  }

  private ReplicaStatus status(int replica) throws Exception {
    return get(replicas[replica].status());
  }

  private void append(int count, int replica) throws Exception {
    for (int i = 0; i < count; i++) {
      get(replicas[replica].append(Value.ofWord(1)));
      sum++;
    }
  }

  private void assertAllHaveEverything() throws Exception {
    for (int i = 1; i <= replicaCount; i++) {
      assertThat(get(replicas[i].read(Value.EMPTY)).word() % OPEN).as("at %d", i).isEqualTo(sum);
    }
  }

  /** Restarts a memory, and copies its journal while it is stopped. */
  private Path copyOf(int memory) throws IOException {
    hosts[memory].close();
    Path copy = Files.copy(journal(memory), directory.resolve("copy" + memory));
    startMemory(memory);
    return copy;
  }

  private void restore(int memory, Path copy) throws IOException {
    hosts[memory].close();
    Files.copy(copy, journal(memory), StandardCopyOption.REPLACE_EXISTING);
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
    Files.move(directory.resolve("store3"), directory.resolve("lost"));
    restore(3, copy);
    CompletableFuture<Value> unanswered = replicas[1].append(Value.ofWord(OPEN));
    await("memory 3 to count as emptied")
        .until(() -> status(1).emptiedMemories(), seen -> seen.contains(3));
    assertThat(unanswered).isNotDone();
    stop(1);

    hosts[3].close(); // the mark is on its disk
    start(2, 3);
    CompletableFuture<Value> waiting = replicas[2].append(Value.ofWord(1));
    await("replica 2 to be cut off").until(() -> status(2).cutOff());
    assertThat(status(2).emptiedMemories()).containsExactly(3);
    assertThat(waiting).isNotDone();

    start(1);
    get(waiting);
    sum++;
    assertAllHaveEverything();
    await("the new incarnation of memory 3")
        .until(() -> status(2).configuration().incarnations().get(2) == hosts[3].incarnation());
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
      await("the leader to check the memory")
          .until(
              () -> {
                // The leader checks an incarnation that has returned only when it uses it again.
                var unused = replicas[1].status();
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
    await("connections to memory 3")
        .until(
            () -> hosts[3].counts().admitted(),
            seen -> seen > 2); // one replica has come again, to name its log
    stop(1);
    get(replicas[2].close());
    stop(2);
    for (String lost : List.of("journal1", "journal2", "store1")) {
      Files.move(directory.resolve(lost), directory.resolve("lost-" + lost));
    }

    startMemory(2);
    start(1);
    await("the report of the loss")
        .until(() -> get(replicas[1].loss()).loss(), seen -> seen == LossReport.Loss.LOG);
    assertThat(status(1).applied()).isZero();

    startReplica(2);
    await("the same entry at both replicas")
        .until(() -> status(1).applied() > 0 && status(1).applied() == status(2).applied());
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
    assertThatThrownBy(() -> get(replica.change(new Change(Change.Kind.ADD_MEMORY, 2))))
        .hasMessageContaining("cannot add memory 2")
        .hasMessageContaining("[2] do not answer");
    append(1, 1);

    for (int memory = 2; memory <= 3; memory++) {
      startMemory(memory);
      await("a connection to the memory").until(processes[1].memory(memory)::isReachable);
      assertThat(get(replica.change(new Change(Change.Kind.ADD_MEMORY, memory)))).isTrue();
    }
    await("three deciding memories")
        .until(() -> get(replica.members()).deciding().size(), seen -> seen == 3);
    stop(3);
    assertThatThrownBy(() -> get(replica.change(new Change(Change.Kind.REMOVE_MEMORY, 2))))
        .hasMessageContaining("cannot remove memory 2")
        .hasMessageContaining("[3] do not answer");
    append(1, 1);
    assertAllHaveEverything();
  }

  /** The settings of a Byzantine group: a liar must not be able to take memories away. */
  @Test
  void anUntrustedProcessCannotRetireAMemory() throws Exception {
    memoryCount = 1;
    Region own = Region.of(0, "own", 1, 8, Permission.soleWriter(1, 3), LegalChange.NEVER);
    hosts[1] = host(1).regions(List.of(own)).definers(ProcessSet.none()).start();
    long first = hosts[1].incarnation();
    SocketProcess process = startProcess(1, new LogIdentity(0, 3, 1, ProcessSet.all(1)));
    Memory memory = process.memory(1);
    CompletableFuture<Outcome> next = new CompletableFuture<>();
    process.execute(
        () ->
            memory.read(
                own,
                0,
                (connected, value) -> {
                  memory.retire(own);
                  memory.write(own, 0, Value.ofWord(1), next::complete);
                }));
    assertThat(get(next)).isEqualTo(Outcome.ACK);
    assertThat(hosts[1].incarnation()).isEqualTo(first);
  }
}
