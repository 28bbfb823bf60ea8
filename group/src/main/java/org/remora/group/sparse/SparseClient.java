package org.remora.group.sparse;

import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.remora.crash.HybridSequence.Entry;
import org.remora.group.GroupException;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import org.remora.socket.SocketGuest;

/**
 * Proposes and reads the decisions of a running {@link SparseCluster}, from a program that is no
 * node. It needs the cluster's key, and no RDMA card. If a node does not answer within a second, it
 * asks the next one too. Thread-safe.
 *
 * <p>The methods block. They throw a {@link GroupException} if a node refuses, and a {@link
 * TimeoutException} after the client's timeout.
 */
public final class SparseClient implements AutoCloseable {
  private static final long POLL_NANOS = 10_000_000;
  private static final long TURN_NANOS = 1_000_000_000;

  private final SparseCluster cluster;
  private final SocketGuest guest;
  private final long timeoutNanos;
  private final SecureRandom random = new SecureRandom();

  /** The nodes that may be asked. */
  private final int[] nodes;

  /** The place in {@link #nodes} of the node that is asked first. */
  private volatile int preferred;

  SparseClient(SparseCluster cluster, ProcessSet asked, Duration timeout) throws IOException {
    this.cluster = cluster;
    nodes = asked.stream().toArray();
    timeoutNanos = timeout.toNanos();
    guest =
        SocketGuest.start(
            IntStream.rangeClosed(1, cluster.nodes()).mapToObj(cluster::commands).toList(),
            asked,
            cluster.security(),
            null,
            false);
  }

  /**
   * Lets the cluster decide a value, once. After a timeout it may still be decided.
   *
   * @param value at most {@value SparseCluster#VALUE_BYTES_MAX} bytes
   */
  public Entry propose(Value value) throws InterruptedException, TimeoutException {
    long after = NodeStatus.take(ask(call(Commands.STATUS))).decided();
    long id = random.nextLong(1, Long.MAX_VALUE);
    return Entry.take(ask(call(Commands.PROPOSE).putLong(id).putLong(after).putValue(value)));
  }

  /**
   * The next decisions after an index, in order, as far as one node has learned them; empty if it
   * has no more. That node may lag.
   */
  public List<Entry> decisions(long after) throws InterruptedException, TimeoutException {
    ValueReader in = ask(call(Commands.DECISIONS).putLong(after));
    List<Entry> entries = new ArrayList<>();
    while (!in.isAtEnd()) {
      entries.add(Entry.take(in));
    }
    return entries;
  }

  /** The cluster under the newest plan of this client and one node. */
  public SparseCluster cluster() throws InterruptedException, TimeoutException {
    Value plan = ask(call(Commands.PLAN)).takeValue();
    return plan.length() == 0 ? cluster : cluster.newer(cluster.decode(plan));
  }

  /** As {@link SparseNode#change}. After a timeout, call it again with an equal plan. */
  public Entry change(SparseCluster next) throws InterruptedException, TimeoutException {
    return Entry.take(ask(call(Commands.CHANGE).putValue(next.encode())));
  }

  /** By number, the status of each node that answers within the timeout. */
  public SortedMap<Integer, NodeStatus> statuses() throws InterruptedException {
    SortedMap<Integer, NodeStatus> all = new TreeMap<>();
    askAll(call(Commands.STATUS)).forEach((node, answer) -> all.put(node, NodeStatus.take(answer)));
    return all;
  }

  /**
   * Collects all decisions that this client's nodes have, for {@link Deployment#inherit}. Each node
   * must answer. An index that none has gets an entry that {@linkplain Entry#isLost is lost}.
   * Decisions after the last known one are lost without an entry.
   */
  public List<Entry> salvage() throws InterruptedException, TimeoutException {
    long last = 0;
    for (ValueReader in : askEvery(call(Commands.STATUS))) {
      last = Math.max(last, NodeStatus.take(in).decided());
    }
    Map<Long, Entry> found = new TreeMap<>();
    for (long after = 0; after < last; after += Commands.ENTRIES_MAX) {
      for (ValueReader in : askEvery(call(Commands.SALVAGE).putLong(after))) {
        while (!in.isAtEnd()) {
          Entry entry = Entry.take(in);
          if (!found.computeIfAbsent(entry.index(), any -> entry).equals(entry)) {
            throw new GroupException(
                "decision " + entry.index() + " has two values; stop the nodes of one history");
          }
        }
      }
    }
    return LongStream.rangeClosed(1, last)
        .mapToObj(index -> found.getOrDefault(index, new Entry(index, 0, 0, Value.BOTTOM)))
        .toList();
  }

  private Collection<ValueReader> askEvery(ValueWriter call)
      throws InterruptedException, TimeoutException {
    SortedMap<Integer, ValueReader> answers = askAll(call);
    if (answers.size() < nodes.length) {
      throw new TimeoutException(
          "only " + answers.size() + " of " + nodes.length + " nodes answer");
    }
    return answers.values();
  }

  /** The nodes that answer within the timeout, and have met this machine of a node before. */
  List<Integer> knowing(int node, int since) throws InterruptedException {
    return askAll(call(Commands.KNOWS).putInt(node).putInt(since)).entrySet().stream()
        .filter(answer -> answer.getValue().takeByte() == 1)
        .map(Map.Entry::getKey)
        .toList();
  }

  private static ValueWriter call(int kind) {
    return new ValueWriter().putByte(kind);
  }

  private ValueReader ask(ValueWriter call) throws InterruptedException, TimeoutException {
    CompletableFuture<Value> answer = new CompletableFuture<>();
    Value bytes = call.toValue();
    guest.execute(() -> askInTurn(bytes, preferred, answer));
    try {
      return accepted(answer.get(timeoutNanos, TimeUnit.NANOSECONDS));
    } catch (ExecutionException | TimeoutException e) {
      throw new TimeoutException(
          "no answer within " + TimeUnit.NANOSECONDS.toSeconds(timeoutNanos) + " s");
    } finally {
      answer.cancel(false);
    }
  }

  private void askInTurn(Value call, int first, CompletableFuture<Value> answer) {
    for (int turn = 0; turn < nodes.length && !answer.isDone(); turn++) {
      int place = (first + turn) % nodes.length;
      if (guest.isConnected(nodes[place])) {
        guest.ask(
            nodes[place], call, bytes -> preferred = answer.complete(bytes) ? place : preferred);
        guest.clock().after(TURN_NANOS, () -> askInTurn(call, place + 1, answer));
        return;
      }
    }
    if (!answer.isDone()) {
      guest.clock().after(POLL_NANOS, () -> askInTurn(call, first, answer));
    }
  }

  /** Waits until each node has answered or has refused the connection, or for the timeout. */
  private SortedMap<Integer, ValueReader> askAll(ValueWriter call) throws InterruptedException {
    Map<Integer, Value> answers = new ConcurrentHashMap<>();
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    guest.execute(() -> askEach(call.toValue(), ProcessSet.none(), answers, done));
    try {
      done.completeOnTimeout(false, timeoutNanos, TimeUnit.NANOSECONDS).get();
    } catch (ExecutionException impossible) {
      throw new IllegalStateException(impossible);
    }
    SortedMap<Integer, ValueReader> all = new TreeMap<>();
    answers.forEach((node, answer) -> all.put(node, accepted(answer)));
    return all;
  }

  private void askEach(
      Value call, ProcessSet asked, Map<Integer, Value> answers, CompletableFuture<Boolean> done) {
    ProcessSet connected = ProcessSet.of(IntStream.of(nodes).filter(guest::isConnected).toArray());
    connected.without(asked).stream()
        .forEach(node -> guest.ask(node, call, answer -> answers.put(node, answer)));
    if (IntStream.of(nodes).allMatch(node -> answers.containsKey(node) || guest.hasFailed(node))) {
      done.complete(true);
    } else if (!done.isDone()) {
      guest.clock().after(POLL_NANOS, () -> askEach(call, connected, answers, done));
    }
  }

  private static ValueReader accepted(Value answer) {
    ValueReader in = new ValueReader(answer);
    if (in.takeByte() != 0) {
      throw new GroupException(in.takeValue().asText());
    }
    return in;
  }

  @Override
  public void close() {
    guest.close();
  }
}
