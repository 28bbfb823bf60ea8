package org.remora.crash.hybrid;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.remora.crash.HybridSequence.Entry;
import org.remora.crash.HybridSequence.Store;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;

/** A value, or a change of plan, that waits at a {@link SequenceProcess} for its decision. */
public final class Proposal {
  final Value value;
  final long fromPlan;
  final long toPlan;
  private final CompletableFuture<Entry> decided = new CompletableFuture<>();

  /** 0 until the process has chosen one. */
  long id;

  /** No decision up to this index is this proposal. Valid once there is an id. */
  long checked;

  /** The last index when this became the first proposal of its process; −1 before. */
  long since = -1;

  /** A value, or with ⊥ a change between two plans. */
  public Proposal(Value value, long fromPlan, long toPlan) {
    this.value = value;
    this.fromPlan = fromPlan;
    this.toPlan = toPlan;
  }

  /** Gives this proposal the id under which it may have been decided after an index. */
  public Proposal named(long name, long after) {
    if (name == 0 || after < 0) {
      throw new IllegalArgumentException("the id must not be 0, and the index not negative");
    }
    id = name;
    checked = after;
    return this;
  }

  /** Completes with the decision. */
  public CompletableFuture<Entry> decided() {
    return decided;
  }

  /** The decision of this proposal, if the store has it and those before it. */
  @Nullable Entry decisionIn(Store store) {
    Entry entry = id == 0 ? null : store.get(checked + 1);
    while (entry != null && entry.id() != id) {
      checked++;
      entry = store.get(checked + 1);
    }
    return entry;
  }

  /** Whether this may follow a decision. A change needs the plan that it is based on. */
  boolean fits(Entry last) {
    return !value.isBottom() || fromPlan == last.plan();
  }

  void put(ValueWriter out) {
    out.putValue(value)
        .putLong(fromPlan)
        .putLong(toPlan)
        .putLong(id)
        .putLong(checked)
        .putLong(since);
  }

  static Proposal take(ValueReader in) {
    Proposal copy = new Proposal(in.takeValue(), in.takeLong(), in.takeLong());
    copy.named(in.takeLong(), in.takeLong()).since = in.takeLong();
    return copy;
  }
}
