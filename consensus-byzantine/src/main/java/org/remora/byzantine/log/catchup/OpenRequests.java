package org.remora.byzantine.log.catchup;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.remora.memory.Clock;

/**
 * The unanswered requests for entries. They outlast epochs, as their answers on the links do.
 *
 * @param <K> names the requested entries
 */
public final class OpenRequests<K> {
  /** Beyond this number the oldest request to a replica is forgotten. */
  private static final int REQUESTS_MAX = 64;

  private final Clock clock;
  private final AnswerTimes times;

  /** By replica, the times of the requests, oldest first. */
  private final List<Map<K, Long>> sent = new ArrayList<>();

  /** No requests yet. {@code timeout} supplies the timeout of the log. */
  public OpenRequests(int replicas, Clock clock, LongSupplier timeout) {
    this.clock = clock;
    times = new AnswerTimes(replicas, timeout);
    for (int replica = 0; replica <= replicas; replica++) {
      sent.add(new LinkedHashMap<>());
    }
  }

  /** A request leaves for a replica. */
  public void add(int replica, K key) {
    Map<K, Long> open = sent.get(replica);
    if (open.remove(key) != null) {
      times.missed(replica);
    } else if (open.size() == REQUESTS_MAX) {
      open.remove(open.keySet().iterator().next());
    }
    open.put(key, clock.now());
  }

  /** An answer has arrived. Returns whether its request was open. */
  public boolean answered(int replica, K key) {
    Long since = sent.get(replica).remove(key);
    if (since != null) {
      times.answered(replica, clock.now() - since);
    }
    return since != null;
  }

  /** The time until a request counts as lost; 0 if it does, or is not open. */
  public long leftNanos(int replica, K key) {
    Long since = sent.get(replica).get(key);
    return since == null ? 0 : Math.max(0, since + times.lostNanos(replica) - clock.now());
  }

  /**
   * The time until a replica may be asked for entries; 0 if it may now.
   *
   * @param since when the fetcher began to wait for them. Liars that take turns cannot move it
   */
  public long waitNanos(int replica, K key, long since) {
    long overdue = isUnderWay(key) ? since + times.takeOverNanos(replica) - clock.now() : 0;
    return Math.max(overdue, leftNanos(replica, key));
  }

  /** Whether any replica may still answer a request for these entries. */
  private boolean isUnderWay(K key) {
    return IntStream.range(1, sent.size()).anyMatch(p -> leftNanos(p, key) > 0);
  }
}
