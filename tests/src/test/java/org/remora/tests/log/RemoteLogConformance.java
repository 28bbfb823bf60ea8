package org.remora.tests.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.remora.tests.support.Await.await;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.Configuration;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicaStarter;
import org.remora.crash.log.ReplicaStatus;
import org.remora.crash.log.ReplicatedLog;
import org.remora.memory.Archive;
import org.remora.memory.Host;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;
import org.remora.tests.support.SlowOverRdma;

/**
 * The replicated log of three replicas and three memories that stop and restart, over any
 * transport. A subclass for each transport says how members start.
 */
public abstract class RemoteLogConformance {
  protected static final long SECONDS_MAX = 100;

  /** How many memories and replicas there are. */
  protected static final int MEMBERS = 3;

  /** How many replicas there are after one was added. */
  protected static final int PROCESSES_MAX = MEMBERS + 1;

  private final Host[] hosts = new Host[MEMBERS + 1];
  private final Node[] nodes = new Node[PROCESSES_MAX + 1];
  private final Replica[] replicas = new Replica[PROCESSES_MAX + 1];
  private long sum;

  /** Starts the host of a memory, empty, at the address where it was before. */
  protected abstract Host host(int memory) throws Exception;

  /** Starts one of so many processes, at the address where it was before. */
  protected abstract Node node(int self, int processes) throws Exception;

  /** Thresholds that a loaded machine does not cross by chance. */
  protected abstract HeartbeatOmega.Settings detector();

  /** The settings of the log, which has a small ring. */
  protected abstract LogSettings settings();

  @AfterEach
  void closeAll() {
    for (int i = 1; i <= PROCESSES_MAX; i++) {
      if (nodes[i] != null) {
        nodes[i].close();
      }
    }
    for (int i = 1; i <= MEMBERS; i++) {
      if (hosts[i] != null) {
        hosts[i].close();
      }
    }
  }

  /** Replaces the host of a memory, which is closed already or never was. */
  protected final void start(int memory, Host started) {
    hosts[memory] = started;
  }

  protected final void stopHost(int memory) {
    hosts[memory].close();
  }

  protected final void startReplica(int self) throws Exception {
    startReplica(self, Archive.NONE);
  }

  private void startReplica(int self, Archive archive) throws Exception {
    Node node = node(self, MEMBERS);
    nodes[self] = node;
    node.defineEverywhere(HeartbeatOmega.region(MEMBERS));
    node.defineEverywhere(ReplicatedLog.region(settings(), MEMBERS));
    replicas[self] =
        ReplicatedLog.join(
            node,
            HeartbeatOmega.start(node, detector()),
            new Sum(),
            settings(),
            ReplicatedLog.everybody(MEMBERS, MEMBERS),
            new ReplicaListener() {},
            archive);
  }

  protected final void startReplicas() throws Exception {
    for (int i = 1; i <= MEMBERS; i++) {
      startReplica(i);
    }
  }

  private void startAll() throws Exception {
    for (int i = 1; i <= MEMBERS; i++) {
      start(i, host(i));
    }
    startReplicas();
  }

  private static <T> T get(CompletableFuture<T> future) throws Exception {
    return future.get(SECONDS_MAX, TimeUnit.SECONDS);
  }

  @Test
  @SlowOverRdma
  void waitingOnTheEventLoopThrowsAndClosingIgnoresInterrupts() throws Exception {
    startAll();
    append(3);
    Throwable thrown =
        get(
            CompletableFuture.supplyAsync(
                () -> catchThrowable(() -> replicas[1].appendAndWait(Value.ofWord(7))),
                nodes[1]::execute));
    assertThat(thrown).isInstanceOf(IllegalStateException.class).hasMessageContaining("event loop");
    assertAllHaveTheSum();

    Thread.currentThread().interrupt();
    closeAll();
    closeAll();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(replicas[1].close()).isCompleted();
    startAll(); // the addresses are free
  }

  /** Appends through all replicas, or all but one. */
  private void append(int count, int without) throws Exception {
    List<CompletableFuture<Value>> appended = new ArrayList<>();
    for (int i = 1; i <= count; i++) {
      int replica = 1 + i % MEMBERS;
      if (replica != without) {
        sum += i;
        appended.add(replicas[replica].append(Value.ofWord(i)));
      }
    }
    for (CompletableFuture<Value> each : appended) {
      get(each);
    }
  }

  protected final void append(int count) throws Exception {
    append(count, 0);
  }

  protected final void assertAllHaveTheSum() throws Exception {
    for (int p = 1; p <= MEMBERS; p++) {
      assertThat(get(replicas[p].read(Value.EMPTY)).word()).isEqualTo(sum);
      assertThat(nodes[p].failure()).isEmpty();
    }
  }

  /** Waits until the leader has a memory in its present incarnation, with all that is decided. */
  protected final void awaitMember(int memory) throws Exception {
    await("memory " + memory + " to be a member").until(() -> isMember(memory));
  }

  private boolean isMember(int memory) throws Exception {
    for (int p = 1; p <= MEMBERS; p++) {
      ReplicaStatus status = get(replicas[p].status());
      List<Long> members = status.configuration().incarnations();
      if (status.leads()
          && !members.isEmpty()
          && members.get(memory - 1) == hosts[memory].incarnation()
          && status.acknowledgedAt().get(memory - 1) >= status.applied()) {
        return true;
      }
    }
    return false;
  }

  private int leader() throws Exception {
    return await("a leader")
        .until(
            () -> {
              for (int p = 1; p <= MEMBERS; p++) {
                if (get(replicas[p].status()).leads()) {
                  return p;
                }
              }
              return 0;
            },
            leader -> leader != 0);
  }

  @Test
  @SlowOverRdma
  void everyMemoryLosesItsContentsInTurnAndTheLogDoesNot() throws Exception {
    startAll();
    append(100);
    for (int memory : new int[] {1, 2, 3, 1}) {
      stopHost(memory);
      append(20);
      start(memory, host(memory));
      awaitMember(memory);
      append(20);
    }

    // One that knows of nothing, and sees none of the memories that the log began with.
    nodes[1].close();
    startReplica(1);
    assertThat(get(replicas[1].read(Value.EMPTY)).word()).isEqualTo(sum);
    append(20);
    assertAllHaveTheSum();
  }

  /** The leader stops; the others notice, go on, and let it back in without its state. */
  @Test
  void theOthersTakeOverFromALeaderThatStopsAndComesBack() throws Exception {
    startAll();
    append(100);
    for (int round = 0; round < 2; round++) {
      int leader = leader();
      nodes[leader].close();
      append(100, leader);
      startReplica(leader);
      append(20);
    }
    assertAllHaveTheSum();
  }

  @Test
  @SlowOverRdma
  void aThreadThatPollsCompletesItsOwnAppends() throws Exception {
    startAll();
    append(3);
    int leader = leader();
    Thread caller = Thread.currentThread();
    // The process's own thread resumes if this one pauses, so not every answer arrives here.
    for (int here = 0; here < 20; ) {
      sum++;
      CompletableFuture<Value> appended = replicas[leader].append(Value.ofWord(1));
      CompletableFuture<Thread> answered = appended.thenApply(result -> Thread.currentThread());
      boolean waits = !appended.isDone();
      while (!answered.isDone()) {
        nodes[leader].poll(1_000_000);
      }
      here += waits && get(answered).equals(caller) ? 1 : 0;
    }
    append(20); // without a thread that polls
    assertAllHaveTheSum();
  }

  @Test
  @SlowOverRdma
  void aProcessIsClosedWhileAThreadPolls() throws Exception {
    startAll();
    AtomicBoolean closed = new AtomicBoolean();
    CompletableFuture<Void> polled =
        CompletableFuture.runAsync(() -> {
          while (!closed.get()) {
            nodes[1].poll(Long.MAX_VALUE);
          }
        });
    try {
      append(30);
      nodes[1].close();
    } finally {
      closed.set(true);
    }
    get(polled);
    assertThat(nodes[1].failure()).isEmpty();
  }

  @Test
  @SlowOverRdma
  void entriesThatNoMessageCarriesAreRefused() throws Exception {
    startAll();
    assertThatThrownBy(
            () -> get(replicas[1].resize(now -> now.withRing(2, 1).withEntryBytes(16 << 20))))
        .hasMessageContaining("this transport limits an entry to");
    append(3);
    assertAllHaveTheSum();
  }

  /** The region is the same for any window, but a takeover relies on the other leaders' window. */
  @Test
  @SlowOverRdma
  void aReplicaWithAnotherWindowStopsAndNamesIt() throws Exception {
    for (int i = 1; i <= MEMBERS; i++) {
      start(i, host(i));
    }
    nodes[1] = node(1, MEMBERS);
    Replica first = starter(1, settings()).start();
    get(first.append(Value.ofWord(1)));

    nodes[2] = node(2, MEMBERS);
    CompletableFuture<String> reason = new CompletableFuture<>();
    starter(2, settings().withRing(settings().ring(), 1))
        .listener(
            new ReplicaListener() {
              @Override
              public void ended(String why) {
                reason.complete(why);
              }
            })
        .start();
    assertThat(get(reason)).contains("the memories refuse this replica's settings", "and window 1");
    assertThat(get(first.read(Value.EMPTY)).word()).isEqualTo(1);
  }

  /** The replica tests for a region of earlier builds, with a definition that must be refused. */
  @Test
  @SlowOverRdma
  void aReplicaWithOtherLimitsOnSessionsStopsAndNamesThem() throws Exception {
    for (int i = 1; i <= MEMBERS; i++) {
      start(i, host(i));
    }
    nodes[1] = node(1, MEMBERS);
    Replica first = starter(1, settings().withQueues(1024, 1024, 4096)).start();
    get(first.append(Value.ofWord(1)));

    nodes[2] = node(2, MEMBERS);
    Replica other = starter(2, settings().withQueues(1024, 1024, 2)).start();
    assertThatThrownBy(() -> get(other.read(Value.EMPTY)))
        .hasMessageContaining("2 sessions of 1024 commands");
    assertThat(get(first.read(Value.EMPTY)).word()).isEqualTo(1);
  }

  private ReplicaStarter starter(int self, LogSettings settings) {
    return ReplicatedLog.starter(nodes[self], new Sum(), settings).heartbeats(detector());
  }

  /** The memories keep running, and have never heard of the fourth replica. */
  @Test
  @SlowOverRdma
  void aReplicaIsAddedToARunningGroupAndGoesOnAlone() throws Exception {
    startAll();
    append(20);
    for (int p = 1; p <= PROCESSES_MAX; p++) {
      if (p <= MEMBERS) {
        nodes[p].close();
      }
      nodes[p] = node(p, PROCESSES_MAX);
      replicas[p] =
          starter(p, settings().withProcesses(MEMBERS))
              .members(ReplicatedLog.everybody(MEMBERS, MEMBERS))
              .start();
      append(6);
    }
    Replica added = replicas[PROCESSES_MAX];
    Configuration.Change add =
        new Configuration.Change(Configuration.Change.Kind.ADD_REPLICA, PROCESSES_MAX);
    assertThat(get(replicas[1].change(add))).isTrue();
    append(20);
    assertAllHaveTheSum();
    assertThat(get(added.read(Value.EMPTY)).word()).isEqualTo(sum);

    for (int p = 1; p <= MEMBERS; p++) {
      nodes[p].close();
    }
    get(added.append(Value.ofWord(1)));
    assertThat(get(added.read(Value.EMPTY)).word()).isEqualTo(sum + 1);
  }

  /** All replicas stop at once. The memories have what was acknowledged. */
  @Test
  @SlowOverRdma
  void whatWasAcknowledgedOutlivesAllReplicas() throws Exception {
    startAll();
    append(40); // the ring still holds all of it: no replica keeps a snapshot
    for (int p = 1; p <= MEMBERS; p++) {
      nodes[p].close();
    }
    startReplicas();
    assertAllHaveTheSum();
    append(20);
    assertAllHaveTheSum();
  }

  /** The memories lose their contents, so the log continues from the replicas' disks. */
  @Test
  @SlowOverRdma
  void whatWasAcknowledgedOutlivesAStopOfTheWholeGroup(@TempDir Path directory) throws Exception {
    for (int run = 1; run <= 2; run++) {
      List<FileArchive> archives = new ArrayList<>();
      try {
        for (int i = 1; i <= MEMBERS; i++) {
          start(i, host(i));
        }
        for (int p = 1; p <= MEMBERS; p++) {
          archives.add(FileArchive.open(directory.resolve("replica-" + p), false));
          startReplica(p, archives.get(p - 1));
        }
        assertAllHaveTheSum();
        for (int i = 0; i < 70; i++) { // more entries than the ring keeps
          append(2);
        }
        assertAllHaveTheSum();
        for (int p = 1; p <= MEMBERS; p++) {
          get(replicas[p].close());
        }
      } finally {
        closeAll();
        archives.forEach(FileArchive::close);
      }
    }
  }
}
