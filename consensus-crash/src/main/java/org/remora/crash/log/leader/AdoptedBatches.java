package org.remora.crash.log.leader;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.context.LogRules;
import org.remora.crash.log.format.Entry;
import org.remora.crash.log.format.Layout;
import org.remora.memory.Value;

/**
 * The batches that a takeover has found in the memories: for each index the one with the highest
 * proposal number. There is room for one ring. A leader that finds an entry further ahead is
 * behind, and gives up.
 */
final class AdoptedBatches {
  private final Layout layout;
  private final LogRules rules;

  // By ring position.
  private final @Nullable Value[] batches;
  private final long[] proposals;

  AdoptedBatches(Layout layout, LogRules rules) {
    this.layout = layout;
    this.rules = rules;
    batches = new Value[layout.positions];
    proposals = new long[layout.positions];
  }

  void found(Entry entry) {
    int at = layout.position(entry.index());
    if (batches[at] == null || rules.isPreferred(entry.proposal(), proposals[at])) {
      batches[at] = entry.batch();
      proposals[at] = entry.proposal();
    }
  }

  /** The batch of an index; null if none was found. */
  @Nullable Value get(long index) {
    return batches[layout.position(index)];
  }

  void remove(long index) {
    batches[layout.position(index)] = null;
  }

  void clear() {
    Arrays.fill(batches, null);
  }
}
