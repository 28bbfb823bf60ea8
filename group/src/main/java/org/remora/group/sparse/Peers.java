package org.remora.group.sparse;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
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
final class Peers implements PlanOffers.Local {
  private static final int CHANNEL = 1;

  /** The sender's machine and the memories that it reaches. The first one asks for the same. */
  private static final int HELLO = 1;

  private static final int REPORT = 2;
  private static final int PLAN = 3;
  private static final int WANT_PLAN = 4;

  /**
   * The generation and incarnation of the sender's machine, then those that it knows of the
   * receiver. It precedes each {@link #HELLO} and {@link #REPORT}.
   */
  private static final int INCARNATIONS = 7;

  /** A part of a plan is asked for again after so many ticks. */
  private static final int PART_TICKS = 10;

  /**
   * Links lose messages, so a witness that has not answered is greeted again after so many ticks.
   */
  private static final int GREETING_TICKS = 150;

  private final SparseCluster cluster;
  private final Node process;
  private final NodeDirectory directory;
  private final Links links;

  private final PlanParts parts = new PlanParts();
  final PlanOffers offers;

  private ProcessSet ungreeted;

  /** Of this node's memory; 0 before its first start. */
  private long incarnation;

  private long ticks;
  private long fetchAt;
  private int partner;

  Peers(SparseCluster cluster, Node process, NodeDirectory directory) {
    this.cluster = cluster;
    this.process = process;
    this.directory = directory;
    links = process.links(CHANNEL, message -> "peers " + message.byteAt(0));
    ungreeted = cluster.witnesses(process.self());
    partner = process.self();
    offers = new PlanOffers(process.self(), cluster.nodes(), links, this);
  }

  void start() {
    links.onReceive(this::received);
  }

  void tick() throws IOException {
    offers.tick();
    boolean greets = ticks++ % GREETING_TICKS == 0;
    if (incarnation == 0) {
      incarnation = directory.ownIncarnation();
      if (incarnation != 0) { // A memory that runs apart may start after the first greetings.
        ungreeted = cluster.witnesses(process.self());
        greets = true;
      }
    }
    if (greets) {
      ungreeted.stream().forEach(witness -> greet(witness, cluster.since(witness), HELLO));
    }
  }

  private void greet(int to, int since, int kind) {
    ValueWriter out = new ValueWriter().putByte(INCARNATIONS);
    out.putInt(cluster.since(process.self())).putLong(incarnation);
    out.putInt(since).putLong(directory.knownIncarnation(to, since));
    links.send(to, out.toValue());
    links.send(to, report(kind));
  }

  /** Safety: stops this process if a witness has met its machine with another memory. */
  private void checkIncarnation(int witness, int since, long known) throws IOException {
    // A witness with an earlier plan may mean the machine that this one has replaced.
    boolean meansThisMachine = since == cluster.since(process.self());
    if (meansThisMachine && known != 0 && incarnation != 0 && known != incarnation) {
      directory.bar(witness);
      throw FirstStart.barred(process.self(), directory);
    }
  }

  private Value report(int kind) {
    ValueWriter out =
        new ValueWriter()
            .putByte(kind)
            .putInt(cluster.since(process.self()))
            .putLong(cluster.planId());
    memories().stream().forEach(out::putInt);
    return out.toValue();
  }

  /** The memories of its neighbourhood to which this process is connected. */
  @Override
  public ProcessSet memories() {
    return ProcessSet.of(
        cluster.graph().set(process.self()).stream()
            .filter(node -> process.memory(node).isReachable())
            .toArray());
  }

  @Override
  public PlanOffers.State offered(long plan, int source) {
    Optional<SparseCluster> stored = stored(plan);
    if (stored.isPresent()) {
      return stored.get().follows(cluster) ? PlanOffers.State.STORED : PlanOffers.State.UNFIT;
    }
    if (ticks >= fetchAt) {
      fetch(plan, source, PART_TICKS);
    }
    return PlanOffers.State.MISSING;
  }

  /** Asks the next process in turn for a plan, unless its parts are arriving. */
  void want(long plan) {
    if (ticks >= fetchAt) {
      partner = partner % cluster.nodes() + 1;
      fetch(plan, partner, 1);
    }
  }

  private void fetch(long plan, int source, int pauseTicks) {
    fetchAt = ticks + pauseTicks;
    links.send(
        source,
        new ValueWriter().putByte(WANT_PLAN).putLong(plan).putInt(parts.missing(plan)).toValue());
  }

  private Optional<SparseCluster> stored(long plan) {
    try {
      return directory.plan(cluster, plan);
    } catch (IOException e) {
      throw new UncheckedIOException(String.valueOf(e.getMessage()), e);
    }
  }

  private void arrived(int from, PlanParts.Part part) throws IOException {
    if (part.offset() != parts.missing(part.plan()) || stored(part.plan()).isPresent()) {
      return;
    }
    Optional<Value> whole = parts.add(part);
    if (whole.isPresent()) {
      directory.keepPlan(cluster.decode(whole.get()));
      fetchAt = 0;
    } else {
      fetch(part.plan(), from, PART_TICKS);
    }
  }

  private void received(int from, Value message) {
    ValueReader in = new ValueReader(message);
    int kind = in.takeByte();
    try {
      switch (kind) {
        case HELLO -> {
          int since = in.takeInt();
          directory.know(from, since);
          greet(from, since, REPORT);
        }
        case INCARNATIONS -> {
          directory.knowIncarnation(from, in.takeInt(), in.takeLong());
          checkIncarnation(from, in.takeInt(), in.takeLong());
        }
        case REPORT -> {
          directory.know(from, in.takeInt());
          ungreeted = ungreeted.without(ProcessSet.of(from));
        }
        case PLAN -> arrived(from, PlanParts.Part.take(in));
        case PlanOffers.OFFER, PlanOffers.STORED -> offers.received(from, kind, in);
        case WANT_PLAN ->
            stored(in.takeLong())
                .map(plan -> PlanParts.Part.of(plan, in.isAtEnd() ? 0 : in.takeInt()))
                .ifPresent(
                    part -> links.send(from, part.put(new ValueWriter().putByte(PLAN)).toValue()));
        default -> {}
      }
    } catch (IOException e) {
      throw new UncheckedIOException(String.valueOf(e.getMessage()), e);
    }
  }
}
