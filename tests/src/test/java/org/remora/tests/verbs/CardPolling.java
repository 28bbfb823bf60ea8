package org.remora.tests.verbs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.HeartbeatOmega;
import org.remora.crash.log.LogSettings;
import org.remora.crash.log.Replica;
import org.remora.crash.log.ReplicaListener;
import org.remora.crash.log.ReplicatedLog;
import org.remora.group.Command;
import org.remora.group.Group;
import org.remora.group.Member;
import org.remora.group.Query;
import org.remora.group.Replicated;
import org.remora.group.Service;
import org.remora.memory.Archive;
import org.remora.memory.LegalChange;
import org.remora.memory.Links;
import org.remora.memory.Outcome;
import org.remora.memory.Permission;
import org.remora.memory.ProcessSet;
import org.remora.memory.Region;
import org.remora.memory.Value;
import org.remora.socket.Endpoint;
import org.remora.tests.log.Sum;
import org.remora.verbs.MemoryHost;
import org.remora.verbs.Tuning;
import org.remora.verbs.VerbsNode;
import org.remora.verbs.channel.PeerAuthentication;

/** Tests how a process waits for its card and its messages; {@link PollingTest} runs this. */
class CardPolling {
  private static final int PORT = 7_900;
  private static final int MESSAGES = 500;
  private static final int CALLS_IN_A_ROW = 50;
  private static final int CALLS_MAX = 20_000;
  private static final Path IO = Path.of("/proc/thread-self/io");
  private static final Region WORDS =
      Region.ofWords(1_000, "words", 1, Permission.open(3), LegalChange.NEVER);
  private static final Tuning TUNING =
      Tuning.DEFAULT.withResendNanos(4_096 << 12).withTrafficClass(106).withServiceLevel(5);

  private final List<VerbsNode> nodes = new ArrayList<>();
  private MemoryHost host;
  private Tuning tuning = TUNING;

  @BeforeEach
  void startHost() throws IOException {
    PlayedCard.attach();
    host =
        MemoryHost.of(1, 3, address(0))
            .authentication(PeerAuthentication.none())
            .definers(ProcessSet.all(3))
            .regions(List.of(WORDS))
            .tuning(TUNING)
            .start();
  }

  @AfterEach
  void closeAll() {
    nodes.forEach(VerbsNode::close);
    host.close();
    assertThat(nodes).allSatisfy(node -> assertThat(node.failure()).isEmpty());
  }

  @Test
  void aPollThatFindsNothingMakesNoSystemCall() throws Exception {
    VerbsNode first = start(1, 2);
    exchange(first, start(2, 2));
    assertNoSystemCall(
        1,
        () -> {
          // Until this thread has run a task, its polls may return without a look at the card.
          do {
            first.execute(() -> {});
          } while (!first.poll(0));
          for (int i = 0; i < 1_000; i++) {
            first.poll(0);
          }
        });
  }

  private Replica leaderOn(VerbsNode node) throws Exception {
    LogSettings settings = LogSettings.of(1).withEntryBytes(512);
    node.defineEverywhere(HeartbeatOmega.region(1));
    node.defineEverywhere(ReplicatedLog.region(settings, 1));
    Replica leader =
        ReplicatedLog.join(
            node,
            HeartbeatOmega.start(node, NodeProgram.DETECTOR),
            new Sum(),
            settings,
            ReplicatedLog.everybody(1, 1),
            new ReplicaListener() {},
            Archive.NONE);
    leader.append(Value.ofWord(1)).get();
    return leader;
  }

  static final class Counter {
    long count;
  }

  record Add() implements Command<Counter, Long> {
    @Override
    public Long applyTo(Counter counter) {
      return ++counter.count;
    }
  }

  record Count() implements Query<Counter, Long> {
    @Override
    public Long answer(Counter counter) {
      return counter.count;
    }
  }

  @Test
  void aCallerOfTheFastProfileCompletesItsOwnCalls() throws Exception {
    Group group =
        Group.builder()
            .key(new byte[32])
            .set("transport", "rdma")
            .set("directory", "none")
            .set("rdma.profile", "fast")
            .set("rdma.spin-micros", 100_000) // The card's thread may have to wait for a processor.
            .member(Endpoint.tcp(Pair.address(), PORT + 1), Endpoint.tcp(Pair.address(), PORT + 2))
            .build();
    try (Replicated<Counter> member =
        group.member(1).start(Service.of(Counter::new, Add.class, Count.class))) {
      member.awaitReady(Duration.ofMinutes(1));
      assertCallerCompletes(member, "commands", () -> member.submit(new Add()));
      assertCallerCompletes(member, "reads", () -> member.read(new Count()));
    }
  }

  /**
   * Asserts that this thread completes a series of calls as the event loop, inside {@code get()}.
   * The loop's own thread takes over whenever this one is descheduled. The series then begins
   * again.
   */
  private static void assertCallerCompletes(
      Member member, String what, Supplier<CompletableFuture<Long>> call) throws Exception {
    Thread caller = Thread.currentThread();
    int inARow = 0;
    int calls = 0;
    for (; calls < CALLS_MAX && inARow < CALLS_IN_A_ROW; calls++) {
      CompletableFuture<Long> answer = call.get();
      Future<Boolean> isOnCaller =
          answer.thenApply(
              count -> member.node().isEventLoop() && caller.equals(Thread.currentThread()));
      answer.get();
      inARow = isOnCaller.get() ? inARow + 1 : 0;
    }
    assertThat(inARow).as("%s in a row, after %d", what, calls).isEqualTo(CALLS_IN_A_ROW);
  }

  /** Only one can poll, and it gives up after the spin time. The others must not be forgotten. */
  @ParameterizedTest
  @ValueSource(longs = {0, 5_000, 1_000_000})
  void allPollingCallersAreAnswered(long spinNanos) throws Exception {
    tuning = TUNING.withSpinNanos(spinNanos).withPollingCallers();
    Replica leader = leaderOn(start(1, 1));
    Callable<List<Long>> caller =
        () ->
            Stream.generate(() -> leader.append(Value.ofWord(1)).join().word()).limit(500).toList();
    ExecutorService threads = Executors.newCachedThreadPool();
    List<Long> sums = new ArrayList<>();
    for (Future<List<Long>> each : threads.invokeAll(Collections.nCopies(4, caller))) {
      sums.addAll(each.get());
    }
    threads.shutdown();
    assertThat(sums).hasSize(2_000).doesNotHaveDuplicates();
  }

  @Test
  void anAppendOfAPollingLeaderMakesNoSystemCall() throws Exception {
    VerbsNode node = start(1, 1);
    Replica leader = leaderOn(node);
    assertNoSystemCall(
        2,
        () -> {
          CompletableFuture<Value> answer = leader.append(Value.ofWord(1));
          while (!answer.isDone()) {
            node.poll(0);
          }
          answer.join();
        });
  }

  @Test
  void messagesDoNotPassThroughTheThreadsOfTheLinks() throws Exception {
    VerbsNode first = start(1, 2);
    VerbsNode second = start(2, 2);
    exchange(first, second);
    // Such a thread allocates whenever it wakes. The deadline of a handshake wakes it once more.
    long bytes = -1;
    for (int round = 0; round < 5 && bytes != 0; round++) {
      long before = allocatedByLinkThreads();
      exchange(first, second);
      bytes = allocatedByLinkThreads() - before;
    }
    assertThat(bytes).isZero();
  }

  @Test
  void aLoopThatNeverRestsStillConnectsAndReceives() throws Exception {
    host.close();
    VerbsNode first = start(1, 2);
    keepBusy(first);
    startHost();
    Future<Outcome> written = write(first);
    while (!written.isDone()) {
      first.poll(0);
    }
    assertThat(written.get()).isEqualTo(Outcome.ACK);

    BlockingQueue<Value> received = receive(first);
    VerbsNode second = start(2, 2);
    second.execute(() -> links(second).send(1, Value.ofWord(7)));
    while (received.isEmpty()) {
      first.poll(0);
    }
    assertThat(received).containsExactly(Value.ofWord(7));
  }

  @Test
  void aSlowHandshakeNeitherStallsTheLoopNorReordersItsMessages() throws Exception {
    CompletableFuture<Void> verifying = new CompletableFuture<>();
    CompletableFuture<Boolean> verdict = new CompletableFuture<>();
    PeerAuthentication slowForThird =
        new PeerAuthentication() {
          @Override
          public Value prove(Value transcript) {
            return Value.EMPTY;
          }

          @Override
          public boolean verify(int member, Value transcript, Value proof) {
            if (member != 3) {
              return true;
            }
            verifying.complete(null);
            return verdict.join();
          }
        };
    VerbsNode first = start(1, 3, slowForThird);
    VerbsNode second = start(2, 3);
    exchange(first, second);
    BlockingQueue<Value> received = receive(second);
    start(3, 3);
    try {
      verifying.get();
      send(first, 0, MESSAGES);
      assertThat(write(first).get()).isEqualTo(Outcome.ACK);
    } finally {
      verdict.complete(false);
    }
    send(first, MESSAGES, 2 * MESSAGES);
    for (int i = 0; i < 2 * MESSAGES; i++) {
      assertThat(received.take()).isEqualTo(Value.ofWord(i));
    }
  }

  @Test
  void theLargestMessageArrivesAndTheBreakAfterItIsReported() throws Exception {
    VerbsNode first = start(1, 2);
    VerbsNode second = start(2, 2);
    CompletableFuture<Integer> broken = new CompletableFuture<>();
    second.execute(() -> links(second).onBreak(broken::complete));
    BlockingQueue<Value> received = receive(second);
    Value large = Value.of(new byte[links(first).messageBytesMax()]);
    first.execute(() -> links(first).send(2, large));
    assertThat(received.take()).isEqualTo(large);
    first.close();
    assertThat(broken.get()).isEqualTo(1);
    exchange(start(1, 2), second);
  }

  @Test
  void theTuningReachesEveryQueuePair() throws Exception {
    exchange(start(1, 2), start(2, 2));
    for (VerbsNode node : nodes) {
      assertThat(write(node).get()).isEqualTo(Outcome.ACK);
    }
    // Both ends of one link, and of each process's control and data connections.
    assertThat(PlayedCard.pairsWith(12, 106)).isEqualTo(2 * (1 + 2 + 2));
    assertThat(PlayedCard.pairsAtLevel(5)).as("the data connections").isEqualTo(2 * 2);
  }

  /**
   * Asserts that a round of steps makes no read or write call. Connection events, completion events
   * and wake-ups all need one. A round is repeated because the process's own thread polls at first,
   * and again whenever this thread was descheduled; taking over from it costs a wake-up.
   */
  private static void assertNoSystemCall(int steps, Runnable step) throws IOException {
    assumeThat(Files.exists(IO)).as("the kernel counts I/O by thread").isTrue();
    long ofCounting = Long.MAX_VALUE;
    for (int i = 0; i < 100; i++) {
      ofCounting = Math.min(ofCounting, systemCalls(0, step));
    }
    long calls = Long.MAX_VALUE;
    for (int round = 0; round < 2_000 && (round < 20 || calls > 0); round++) {
      calls = systemCalls(steps, step) - ofCounting;
    }
    assertThat(calls).isZero();
  }

  private static long systemCalls(int steps, Runnable step) throws IOException {
    List<String> before = Files.readAllLines(IO);
    for (int i = 0; i < steps; i++) {
      step.run();
    }
    return sumOfCalls(Files.readAllLines(IO)) - sumOfCalls(before);
  }

  private static long sumOfCalls(List<String> lines) {
    return lines.stream()
        .filter(line -> line.startsWith("sysc"))
        .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
        .sum();
  }

  private static long allocatedByLinkThreads() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long bytes = 0;
    for (var thread : threads.dumpAllThreads(false, false, 0)) {
      if (thread.getThreadName().startsWith("remora-links-")) {
        bytes += threads.getThreadAllocatedBytes(thread.getThreadId());
      }
    }
    assertThat(bytes).isPositive();
    return bytes;
  }

  private static void keepBusy(VerbsNode node) {
    node.execute(() -> keepBusy(node));
  }

  private static Future<Outcome> write(VerbsNode node) {
    CompletableFuture<Outcome> written = new CompletableFuture<>();
    node.execute(() -> node.memory(1).write(WORDS, 0, Value.ofWord(1), written::complete));
    return written;
  }

  /** Sends numbers from process 1 to process 2 and back, and checks their order. */
  private static void exchange(VerbsNode first, VerbsNode second) throws Exception {
    CompletableFuture.runAsync(() -> links(second).onReceive(links(second)::send), second::execute)
        .get();
    BlockingQueue<Value> received = receive(first);
    send(first, 0, MESSAGES);
    for (int i = 0; i < MESSAGES; i++) {
      assertThat(received.take()).isEqualTo(Value.ofWord(i));
    }
  }

  private static void send(VerbsNode node, int from, int to) {
    IntStream.range(from, to)
        .forEach(i -> node.execute(() -> links(node).send(2, Value.ofWord(i))));
  }

  private static BlockingQueue<Value> receive(VerbsNode node) throws Exception {
    BlockingQueue<Value> received = new LinkedBlockingQueue<>();
    CompletableFuture.runAsync(
            () -> links(node).onReceive((from, message) -> received.add(message)), node::execute)
        .get();
    return received;
  }

  private static Links links(VerbsNode node) {
    return node.links(1, Value::toString);
  }

  private VerbsNode start(int self, int processes) throws IOException {
    return start(self, processes, PeerAuthentication.none());
  }

  private VerbsNode start(int self, int processes, PeerAuthentication authentication)
      throws IOException {
    List<InetSocketAddress> all =
        IntStream.rangeClosed(1, processes).mapToObj(CardPolling::address).toList();
    VerbsNode node =
        VerbsNode.of(self, new VerbsNode.Group(all, List.of(address(0))))
            .authentication(authentication)
            .hostsAfter(3)
            .tuning(tuning)
            .start();
    nodes.add(node);
    return node;
  }

  private static InetSocketAddress address(int member) {
    return new InetSocketAddress(Pair.address(), PORT + member);
  }
}
