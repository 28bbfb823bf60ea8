package org.remora.group.sparse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.remora.memory.Links;
import org.remora.memory.Node;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The messages between processes beside those of the algorithms: which machine each is, and the
 * plans that decisions name. Used on the event loop.
 */
final class Peers {
  private static final int CHANNEL = 1;

  /** The sender's machine and the memories that it reaches. The first one asks for the same. */
  private static final int HELLO = 1;

  private static final int REPORT = 2;
  private static final int PLAN = 3;
  private static final int WANT_PLAN = 4;

  /**
   * A plan that is about to be proposed. The answer has its id, and the memories that the sender
   * reaches.
   */
  private static final int OFFER = 5;

  private static final int STORED = 6;

  /**
   * Links lose messages, so a witness that has not answered is greeted again after so many ticks.
   */
  private static final int GREETING_TICKS = 150;

  private final SparseCluster cluster;
  private final Node process;
  private final NodeDirectory directory;
  private final Links links;

  /** By offered plan and by process that has stored it, the memories that this process reaches. */
  private final Map<Long, Map<Integer, ProcessSet>> offers = new HashMap<>();

  private ProcessSet ungreeted;
  private long ticks;
  private int partner;

  Peers(SparseCluster cluster, Node process, NodeDirectory directory) {
    this.cluster = cluster;
    this.process = process;
    this.directory = directory;
    links = process.links(CHANNEL, message -> "peers " + message.byteAt(0));
    ungreeted = cluster.witnesses(process.self());
    partner = process.self();
  }

  void start() {
    links.onReceive(this::received);
  }

  void tick() {
    if (ticks++ % GREETING_TICKS == 0) {
      ungreeted.stream().forEach(witness -> links.send(witness, report(HELLO)));
    }
  }

  private Value report(int kind) {
    return withMemories(
        new ValueWriter()
            .putByte(kind)
            .putInt(cluster.since(process.self()))
            .putLong(cluster.planId()));
  }

  private Value withMemories(ValueWriter out) {
    memories().stream().forEach(out::putInt);
    return out.toValue();
  }

  /** The memories of its neighbourhood to which this process is connected. */
  ProcessSet memories() {
    return ProcessSet.of(
        cluster.graph().set(process.self()).stream()
            .filter(node -> process.memory(node).isReachable())
            .toArray());
  }

  /** Gives all processes a plan that is about to be proposed. {@code again} keeps their answers. */
  void offer(SparseCluster next, boolean again) {
    if (!again) {
      offers.put(next.planId(), new HashMap<>());
    }
    links.broadcast(message(OFFER, next));
  }

  /** By process that has stored an offered plan, the memories that it reaches. */
  Map<Integer, ProcessSet> stored(SparseCluster next) {
    return offers.getOrDefault(next.planId(), Map.of());
  }

  private static Value message(int kind, SparseCluster plan) {
    return new ValueWriter().putByte(kind).putValue(plan.encode()).toValue();
  }

  /** Asks the next process in turn for a plan. */
  void want(long plan) {
    partner = partner % cluster.nodes() + 1;
    links.send(partner, new ValueWriter().putByte(WANT_PLAN).putLong(plan).toValue());
  }

  private void received(int from, Value message) {
    ValueReader in = new ValueReader(message);
    int kind = in.takeByte();
    try {
      if (kind == HELLO) {
        directory.know(from, in.takeInt());
        links.send(from, report(REPORT));
      } else if (kind == REPORT) {
        directory.know(from, in.takeInt());
        ungreeted = ungreeted.without(ProcessSet.of(from));
      } else if (kind == PLAN || kind == OFFER) {
        SparseCluster plan = cluster.decode(in.takeValue());
        directory.keepPlan(plan);
        if (kind == OFFER && plan.follows(cluster)) {
          links.send(from, withMemories(new ValueWriter().putByte(STORED).putLong(plan.planId())));
        }
      } else if (kind == STORED) {
        Map<Integer, ProcessSet> answers = offers.getOrDefault(in.takeLong(), new HashMap<>());
        IntStream.Builder memories = IntStream.builder();
        while (!in.isAtEnd()) {
          memories.add(in.takeInt());
        }
        answers.put(from, ProcessSet.of(memories.build().toArray()));
      } else if (kind == WANT_PLAN) {
        directory
            .plan(cluster, in.takeLong())
            .ifPresent(known -> links.send(from, message(PLAN, known)));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(String.valueOf(e.getMessage()), e);
    }
  }
}
