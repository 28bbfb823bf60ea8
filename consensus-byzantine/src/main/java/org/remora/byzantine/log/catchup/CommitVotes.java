package org.remora.byzantine.log.catchup;

import java.util.Arrays;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.byzantine.log.state.Decider;
import org.remora.byzantine.log.state.History;
import org.remora.byzantine.log.state.History.Node;
import org.remora.memory.Value;

/**
 * Collects the reports of other processes about which prefix of the log is decided. If f + 1
 * processes report the same prefix, at least one of them is correct. This process then decides that
 * prefix too.
 */
public final class CommitVotes extends ReplicaPart {
  private final History history;
  private final Decider decider;
  private final LongConsumer decidedElsewhere;

  /** The highest index that each process has reported, and the history up to there. */
  private final long[] indexes;

  private final Value[] histories;

  /**
   * A collector without reports.
   *
   * @param decidedElsewhere gets an index that a correct process has decided
   */
  public CommitVotes(
      Context context, History history, Decider decider, LongConsumer decidedElsewhere) {
    super(context);
    this.history = history;
    this.decider = decider;
    this.decidedElsewhere = decidedElsewhere;
    indexes = new long[config.processes() + 1];
    histories = new Value[indexes.length];
    Arrays.fill(histories, history.identity());
  }

  /** A process reports that it has decided the history with that index and hash. */
  public void add(int from, long index, Value hash) {
    if (from != self && index > indexes[from]) {
      indexes[from] = index;
      histories[from] = hash;
      count();
      long[] ascending = indexes.clone();
      Arrays.sort(ascending);
      // One of the f + 1 processes that report this index is correct, so there is an entry to
      // decide.
      decidedElsewhere.accept(ascending[ascending.length - 1 - config.faults()]);
    }
  }

  /** Decides the longest history that f + 1 processes have reported and that is held here. */
  public void count() {
    Node highest = null;
    for (int p = 1; p < indexes.length; p++) {
      Node node = held(p);
      if (node != null && (highest == null || node.index > highest.index) && isSaid(node)) {
        highest = node;
      }
    }
    if (highest != null) {
      decider.decide(highest);
    }
  }

  private boolean isSaid(Node node) {
    int processes = 0;
    for (int p = 1; p < indexes.length; p++) {
      Node other = held(p);
      if (other != null && other.continues(node)) {
        processes++;
      }
    }
    return processes > config.faults();
  }

  private @Nullable Node held(int process) {
    Node node =
        indexes[process] <= history.decided().index ? null : history.find(histories[process]);
    return node == null || node.index <= history.decided().index ? null : node;
  }
}
