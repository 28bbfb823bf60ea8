package org.remora.byzantine.log.state;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.remora.byzantine.log.format.RequestId;

/**
 * The classes of recent exceptions that the replicated state does not name. Only the first reply to
 * a request has its class. A client that gets different ones asks again, and then gets the stored
 * name from all replicas.
 */
final class ThrownClasses {
  private static final int SIZE_MAX = 1024;

  private final Map<RequestId, String> names = new LinkedHashMap<>();

  void add(RequestId id, String name) {
    names.put(id, name);
    if (names.size() > SIZE_MAX) {
      names.remove(names.keySet().iterator().next());
    }
  }

  String take(RequestId id, String otherwise) {
    return Objects.requireNonNullElse(names.remove(id), otherwise);
  }
}
