package org.remora.byzantine.log.state;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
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
    }
  }

  void remove(RequestId id) {
    Integer size = all.remove(id);
    Share share = bySender.get(id.sender());
    if (size != null && share != null) {
      share.results.remove(id);
      share.bytes -= size;
      bytes -= size;
      if (share.results.isEmpty()) {
        bySender.remove(id.sender());
      }
    }
  }

  /**
   * The result to discard next, after a sender has got one; null if the budgets hold. The newest
   * result always stays, because its sender has had no chance to get it.
   */
  @Nullable RequestId excess(int sender) {
    Share share = bySender.get(sender);
    if (share != null && share.bytes > config.resultBytes() && share.results.size() > 1) {
      return share.results.iterator().next();
    }
    return bytes > config.allResultBytes() && all.size() > 1
        ? all.keySet().iterator().next()
        : null;
  }

  /** Visits the results with their sizes, oldest first. */
  void forEach(BiConsumer<RequestId, Integer> visitor) {
    all.forEach(visitor);
  }
}
