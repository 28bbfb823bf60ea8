package org.remora.byzantine.log.state;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.RequestId;

/**
 * Limits the bytes of the results that are kept until their senders confirm them. A sender beyond
 * its own budget loses its oldest results. When all senders together exceed theirs, the oldest
 * results of all go. The choice follows from the log alone, so all replicas make the same one.
 */
final class ResultBudget {
  /** Results up to this size are not counted: the limit on their number bounds them. */
  static final int SMALL_BYTES = 32;

  private final Config config;

  /** The sizes of the results, oldest first. */
  private final Map<RequestId, Integer> all = new LinkedHashMap<>();

  private final Map<Integer, Share> bySender = new LinkedHashMap<>();

  /** The senders that exceed their own budget. They lose results before the others do. */
  private final Map<Integer, Share> beyondBudget = new TreeMap<>();

  private long bytes;

  private static final class Share {
    /** Oldest first. */
    final Set<RequestId> results = new LinkedHashSet<>();

    long bytes;
  }

  ResultBudget(Config config) {
    this.config = config;
  }

  void add(RequestId id, int size) {
    if (size > SMALL_BYTES) {
      Share share = bySender.computeIfAbsent(id.sender(), sender -> new Share());
      all.put(id, size);
      share.results.add(id);
      share.bytes += size;
      bytes += size;
      if (share.bytes > config.resultBytes()) {
        beyondBudget.put(id.sender(), share);
      }
    }
  }

  void remove(RequestId id) {
    Integer size = all.remove(id);
    Share share = bySender.get(id.sender());
    if (size != null && share != null) {
      share.results.remove(id);
      share.bytes -= size;
      bytes -= size;
      if (share.bytes <= config.resultBytes()) {
        beyondBudget.remove(id.sender());
      }
      if (share.results.isEmpty()) {
        bySender.remove(id.sender());
      }
    }
  }

  /**
   * The result to discard next, after a sender has got one; null if the budgets hold.
   *
   * @param unsent so many of the newest results stay, because the sender has had no chance to get
   *     them: a batch is answered after its last part. They displace no results of other senders
   *     beyond the sender's own budget
   */
  @Nullable RequestId excess(int sender, int unsent) {
    Share share = bySender.get(sender);
    long beyond = share == null ? 0 : Math.max(0, share.bytes - config.resultBytes());
    if (share != null && beyond > 0 && share.results.size() > unsent) {
      return share.results.iterator().next();
    }
    if (bytes - beyond <= config.allResultBytes()) {
      return null;
    }
    for (Map.Entry<Integer, Share> other : beyondBudget.entrySet()) {
      if (other.getKey() != sender) {
        return other.getValue().results.iterator().next();
      }
    }
    return all.size() > unsent ? all.keySet().iterator().next() : null;
  }

  /** Visits the results with their sizes, oldest first. */
  void forEach(BiConsumer<RequestId, Integer> visitor) {
    all.forEach(visitor);
  }
}
