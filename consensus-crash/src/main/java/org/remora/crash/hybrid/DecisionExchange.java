package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Plan;
import org.remora.crash.HybridSequence.Store;
import org.remora.memory.Links;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/**
 * The decisions of a {@link SequenceProcess}. Fills the gaps in its store, compares each decision
 * that arrives with the stored one, and finds out which ones most processes have.
 */
final class DecisionExchange {
  /** Asks for the last decision, if it is later, and for those from an index on. */
  private static final int WANT = 4;

  private static final int DECISIONS = 5;
  private static final int ENTRIES_MAX = 128;

  private final int self;
  private final Links links;
  private final Plan plan;
  private final Entry beginning;
  private final Store store;
  private final HybridRules rules;
  private final Runnable listener;
  private Entry last;
  private int partner;

  /** Most processes of this plan have stored all decisions up to this index. */
  private long stable;

  /** The processes below this one that have stored all decisions up to {@link #last}. */
  private NodeSet holders = NodeSet.EMPTY;

  /** The first index of this tick's last request for a gap; 0 for none. */
  private long wanted;

  /** {@code listener} runs when the store has got decisions. */
  DecisionExchange(
      int self,
      Links links,
      Plan plan,
      Entry beginning,
      Store store,
      HybridRules rules,
      Runnable listener) {
    this.self = self;
    this.links = links;
    this.plan = plan;
    this.beginning = beginning;
    this.store = store;
    this.rules = rules;
    this.listener = listener;
    last = store.last() == 0 ? beginning : Objects.requireNonNull(store.get(store.last()));
    partner = self;
  }

  /** The decision with the highest index. Earlier ones may be missing. */
  Entry last() {
    return last;
  }

  long complete() {
    return store.complete();
  }

  long stable() {
    return stable < last.index() && rules.isStable(holders().size(), plan.graph().processes())
        ? last.index()
        : stable;
  }

  void raiseStable(long index) {
    stable = Math.max(stable, index);
  }

  /**
   * As the field, with this process. It is a set, because a process may report through two parents.
   */
  NodeSet holders() {
    boolean holds = store.complete() == last.index() || !rules.holdsOnlyWithoutGaps();
    return holds ? holders.union(NodeSet.of(self)) : holders;
  }

  /** Notes processes that have stored all decisions up to an index. */
  void addHolders(long index, NodeSet more) {
    if (index == last.index()) {
      holders = holders.union(more);
    }
  }

  /** The {@link Vote#tail} for the next index; empty if it is too long, or has a gap here. */
  List<Entry> tail() {
    List<Entry> tail = new ArrayList<>();
    long stored = stable();
    long first =
        Math.max(
            Math.min(1, last.index()),
            Math.min(stored, last.index() - rules.recentDecisions()) + 1);
    int bytes = 0;
    for (long index = last.index(); index >= first; index--) {
      Entry entry = get(index);
      bytes +=
          entry == null
              ? 0
              : Entry.BYTES_MAX - HybridSequence.VALUE_BYTES_MAX + entry.value().length();
      if (entry != null && bytes <= HybridSequence.UNSTORED_BYTES_MAX) {
        tail.add(entry);
      } else if (index > stored) {
        return new ArrayList<>();
      }
    }
    Collections.reverse(tail);
    return tail;
  }

  private @Nullable Entry get(long index) {
    return index == last.index() ? last : index == 0 ? beginning : store.get(index);
  }

  /** Lets a lost request be repeated. If {@code searches}, asks the next process of the cluster. */
  void tick(boolean searches) {
    wanted = 0;
    if (searches) {
      partner = partner % plan.graph().processes() + 1;
      compareWith(partner);
    }
  }

  /** Shows the last decision to a process, and asks it for the missing and later ones. */
  void compareWith(int from) {
    long first = store.complete() + 1;
    wanted = first < last.index() ? first : 0;
    links.send(from, last.put(new ValueWriter().putByte(WANT)).putLong(first).toValue());
  }

  /** A process has this last decision, and all up to an index. */
  void shown(int from, Entry itsLast, long complete) {
    learn(from, List.of(itsLast));
    if (complete > store.complete() && store.complete() >= wanted) {
      compareWith(from);
    }
  }

  /**
   * Takes the decisions in a vote. Of the known ones it compares only the last, to spare the disk.
   */
  void learn(int from, Vote vote) {
    long first = Math.min(store.complete() + 1, vote.previous().index());
    learn(from, vote.tail().stream().filter(entry -> entry.index() >= first).toList());
    // Safety: a majority of another plan may be a minority of this one.
    if (vote.previous().plan() == plan.id()) {
      raiseStable(vote.stable());
    }
  }

  /** Takes decisions that a process has shown, and asks it for those that are missing before. */
  void learn(int from, List<Entry> entries) {
    TreeMap<Long, Entry> unknown = new TreeMap<>();
    for (Entry entry : entries) {
      long index = entry.index();
      Entry own = get(index);
      if (own == null) {
        unknown.put(index, entry);
      } else if (!own.equals(entry) && rules.stopsAtAnotherDecision()) {
        throw conflict("decision " + index, self, from);
      }
    }
    if (unknown.isEmpty()) {
      return;
    }
    raiseStable(stable()); // The holders are about to be outdated.
    store.add(List.copyOf(unknown.values()));
    if (unknown.lastKey() > last.index()) {
      last = unknown.lastEntry().getValue();
      holders = NodeSet.EMPTY;
    }
    if (store.complete() < last.index() && store.complete() >= wanted && from != self) {
      compareWith(from);
    }
    listener.run();
  }

  static IllegalStateException conflict(String decision, int self, int other) {
    return new IllegalStateException(
        ("%s has two values, at node %s and at %s. A memory has lost its contents and voted again."
                + " Keep the directories of all nodes, and choose one history:"
                + " see \"After two values\" in docs/topology/sparse-changes.md")
            .formatted(decision, self, other == self ? "a memory" : "node " + other));
  }

  /** Handles a message after its kind. */
  void received(int from, int kind, ValueReader in) {
    if (kind == DECISIONS) {
      List<Entry> entries = new ArrayList<>();
      while (!in.isAtEnd()) {
        entries.add(Entry.take(in));
      }
      learn(from, entries);
    } else if (kind == WANT) {
      Entry shown = Entry.take(in);
      answer(from, shown.index(), in.takeLong());
      learn(from, List.of(shown));
    }
  }

  private void answer(int to, long shown, long first) {
    List<Entry> entries = new ArrayList<>();
    for (long index = first; index < first + ENTRIES_MAX && index <= last.index(); index++) {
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
