package org.remora.crash.hybrid;

import java.util.concurrent.CompletableFuture;
import org.remora.crash.HybridSequence.Entry;
import org.remora.memory.Value;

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
}
