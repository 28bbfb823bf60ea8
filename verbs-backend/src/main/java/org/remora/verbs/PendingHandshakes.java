package org.remora.verbs;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A bounded set of the connections to a memory's host that have not authenticated yet. If the set
 * is full when a new connection arrives, the remote address with the most connections loses its
 * oldest connection. So an address that floods the host evicts its own connections.
 *
 * @param <T> the type of a connection
 */
final class PendingHandshakes<T> {
  private final int max;

  /** The connections with their origins, oldest first. */
  private final Map<T, Object> origins = new LinkedHashMap<>();

  /** Creates an empty set for at most {@code max} connections. */
  PendingHandshakes(int max) {
    this.max = max;
  }

  /** Adds an unauthenticated connection. Returns the one that was evicted for it, or null. */
  @Nullable T admit(T connection, Object origin) {
    T leaving = origins.size() < max ? null : oldestOfTheMost();
    if (leaving != null) {
      origins.remove(leaving);
    }
    origins.put(connection, origin);
    return leaving;
  }

  /** Removes a connection; returns whether it was in the set. */
  boolean remove(T connection) {
    return origins.remove(connection) != null;
  }

  int size() {
    return origins.size();
  }

  /** All connections, oldest first. */
  List<T> all() {
    return new ArrayList<>(origins.keySet());
  }

  private @Nullable T oldestOfTheMost() {
    Map<Object, Integer> counts = new HashMap<>();
    origins.values().forEach(origin -> counts.merge(origin, 1, Integer::sum));
    T oldest = null;
    int most = 0;
    for (Map.Entry<T, Object> entry : origins.entrySet()) {
      int count = counts.getOrDefault(entry.getValue(), 0);
      if (count > most) {
        most = count;
        oldest = entry.getKey();
      }
    }
    return oldest;
  }
}
