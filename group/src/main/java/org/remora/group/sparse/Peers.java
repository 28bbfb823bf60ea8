package org.remora.group.sparse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The messages between processes beside those of the algorithms: which machine each is, which
 * memories it reaches, and the plans that decisions name. Used on the event loop.
 */
final class Peers {
  private static final int CHANNEL = 1;

  /** The sender's machine and the memories that it reaches. The first one asks for the same. */
  private static final int HELLO = 1;

  private static final int REPORT = 2;
  private static final int PLAN = 3;
  private static final int WANT_PLAN = 4;

  private final SparseCluster cluster;
  private final Node process;
  private final NodeDirectory directory;
  private final Links links;

  /** By process, the memories that it has last reported. */
  private final Map<Integer, ProcessSet> reached = new HashMap<>();

  private ProcessSet reported = ProcessSet.none();
  private int partner;

  Peers(SparseCluster cluster, Node process, NodeDirectory directory) {
    this.cluster = cluster;
    this.process = process;
    this.directory = directory;
    links = process.links(CHANNEL, message -> "peers " + message.byteAt(0));
  }

  void start() {
    links.onReceive(this::received);
    links.broadcast(report(HELLO));
  }

  /** Reports changed connections to memories. */
  void tick() {
    if (!memories().equals(reported)) {
      reported = memories();
      links.broadcast(report(REPORT));
    }
  }

  private Value report(int kind) {
    ValueWriter out =
        new ValueWriter()
            .putByte(kind)
            .putInt(cluster.since(process.self()))
            .putLong(cluster.planId());
    reported.stream().forEach(out::putInt);
    return out.toValue();
  }

  private static ProcessSet those(IntStream nodes, IntPredicate condition) {
    return ProcessSet.of(nodes.filter(condition).toArray());
  }

  /** The memories of its neighbourhood to which this process is connected. */
  ProcessSet memories() {
    return those(
        cluster.graph().set(process.self()).stream(), node -> process.memory(node).isReachable());
  }

  /** The processes to which this one is connected, itself included. */
  ProcessSet processes() {
    return those(
        IntStream.rangeClosed(1, cluster.nodes()),
        node -> node == process.self() || links.unreachableNanos(node) == 0);
  }

  /** The nodes whose memories those processes reach. */
  ProcessSet voters() {
    return processes().stream()
        .mapToObj(node -> reached.getOrDefault(node, ProcessSet.none()))
        .reduce(memories(), ProcessSet::union);
  }

  /** Gives all processes a plan that is about to be proposed. */
  void offer(SparseCluster next) {
    links.broadcast(new ValueWriter().putByte(PLAN).putValue(next.encode()).toValue());
  }

  /** Asks the next process in turn for a plan. */
  void want(long plan) {
    int[] all = processes().stream().toArray();
    partner = (partner + 1) % all.length;
    links.send(all[partner], new ValueWriter().putByte(WANT_PLAN).putLong(plan).toValue());
  }

  private void received(int from, Value message) {
    ValueReader in = new ValueReader(message);
    int kind = in.takeByte();
    try {
      if (kind == HELLO || kind == REPORT) {
        directory.know(from, in.takeInt());
        boolean hasThisPlan = in.takeLong() == cluster.planId();
        IntStream.Builder memories = IntStream.builder();
        while (hasThisPlan && !in.isAtEnd()) {
          memories.add(in.takeInt());
        }
        reached.put(from, ProcessSet.of(memories.build().toArray()));
        if (kind == HELLO && from != process.self()) {
          links.send(from, report(REPORT));
        }
      } else if (kind == PLAN) {
        directory.keepPlan(cluster.decode(in.takeValue()));
      } else if (kind == WANT_PLAN) {
        Optional<SparseCluster> plan = directory.plan(cluster, in.takeLong());
        plan.ifPresent(
            known ->
                links.send(
                    from, new ValueWriter().putByte(PLAN).putValue(known.encode()).toValue()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(String.valueOf(e.getMessage()), e);
    }
  }
}
