package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Plan;
import org.remora.crash.HybridSequence.Store;
import org.remora.memory.Links;
import org.remora.memory.ProcessContext;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * Spreads the decisions of a {@link SequenceProcess}, fills the gaps in its store, and compares
 * each decision that arrives with the stored one. A process asks all others when it starts, and
 * then one of them in turn: a driver may have crashed while it sent its decision.
 */
final class DecisionExchange {
  /** Asks for the last decision. */
  private static final int HELLO = 3;

  /** Asks for the last decision, if it is later, and for those from an index on. */
  private static final int WANT = 4;

  private static final int DECISIONS = 5;
  private static final int ENTRIES_MAX = 128;
  private static final int TIMEOUTS_PER_TURN = 5;

  private final ProcessContext process;
  private final Links links;
  private final Plan plan;
  private final Entry beginning;
  private final Store store;
  private final HybridRules rules;
  private final Runnable listener;
  private Entry last;
  private int partner;

  /** The first index of the last request for a gap; 0 for none. */
  private long wanted;

  /** {@code listener} runs when the store has got decisions. */
  DecisionExchange(
      ProcessContext process,
      Links links,
      Plan plan,
      Entry beginning,
      Store store,
      HybridRules rules,
      Runnable listener) {
    this.process = process;
    this.links = links;
    this.plan = plan;
    this.beginning = beginning;
    this.store = store;
    this.rules = rules;
    this.listener = listener;
    last = store.last() == 0 ? beginning : Objects.requireNonNull(store.get(store.last()));
    partner = process.self();
  }

  void start() {
    links.broadcast(last.put(new ValueWriter().putByte(HELLO)).toValue());
    process.clock().after(TIMEOUTS_PER_TURN * plan.timeoutNanos(), this::takeTurn);
  }

  /** The decision with the highest index. Earlier ones may be missing. */
  Entry last() {
    return last;
  }

  private void takeTurn() {
    int processes = plan.graph().processes();
    for (int tried = 0; tried < processes; tried++) {
      partner = partner % processes + 1;
      if (partner != process.self() && links.unreachableNanos(partner) == 0) {
        want(partner);
        break;
      }
    }
    process.clock().after(TIMEOUTS_PER_TURN * plan.timeoutNanos(), this::takeTurn);
  }

  private void want(int from) {
    long first = store.complete() + 1;
    wanted = first < last.index() ? first : 0;
    links.send(from, last.put(new ValueWriter().putByte(WANT)).putLong(first).toValue());
  }

  /** Stores a decision of this process, and then sends it to all. */
  void decide(Entry entry) {
    learn(process.self(), List.of(entry));
    links.broadcast(entry.put(new ValueWriter().putByte(DECISIONS)).toValue());
  }

  /** Sends the last decision to one process. */
  void tell(int to) {
    links.send(to, last.put(new ValueWriter().putByte(DECISIONS)).toValue());
  }

  /** Takes decisions that a process has shown, and asks it for those that are missing before. */
  void learn(int from, List<Entry> entries) {
    Map<Long, Entry> unknown = new TreeMap<>();
    for (Entry entry : entries) {
      long index = entry.index();
      Entry own = index == last.index() ? last : index == 0 ? beginning : store.get(index);
      if (own == null) {
        unknown.put(index, entry);
      } else if (!own.equals(entry) && rules.stopsAtAnotherDecision()) {
        throw conflict("decision " + index, process.self(), from);
      }
    }
    if (unknown.isEmpty()) {
      return;
    }
    store.add(List.copyOf(unknown.values()));
    unknown.values().forEach(entry -> last = entry.index() > last.index() ? entry : last);
    if (store.complete() < last.index() && store.complete() >= wanted && from != process.self()) {
      want(from);
    }
    listener.run();
  }

  static IllegalStateException conflict(String decision, int self, int other) {
    return new IllegalStateException(
        ("%s has two values, at node %s and at %s. A memory has lost its contents and voted again."
                + " Keep the directories of all nodes, and choose one history")
            .formatted(decision, self, other == self ? "a memory" : "node " + other));
  }

  /** Handles a message after its kind. Returns whether its sender has just started. */
  boolean received(int from, int kind, ValueReader in) {
    if (kind == DECISIONS) {
      List<Entry> entries = new ArrayList<>();
      while (!in.isAtEnd()) {
        entries.add(Entry.take(in));
      }
      learn(from, entries);
    } else if (kind == HELLO || kind == WANT) {
      Entry shown = Entry.take(in);
      answer(
          from,
          shown.index(),
          kind == WANT ? in.takeLong() : shown.index() + 1,
          kind == WANT ? ENTRIES_MAX : 0);
      learn(from, List.of(shown));
    }
    return kind == HELLO;
  }

  private void answer(int to, long shown, long first, int most) {
    List<Entry> entries = new ArrayList<>();
    for (long index = first; index < first + most && index <= last.index(); index++) {
      Entry entry = store.get(index);
      if (entry != null) {
        entries.add(entry);
      }
    }
    if (last.index() > shown) {
      entries.add(last);
    }
    if (!entries.isEmpty()) {
      ValueWriter out = new ValueWriter().putByte(DECISIONS);
      entries.forEach(entry -> entry.put(out));
      links.send(to, out.toValue());
    }
  }
}
