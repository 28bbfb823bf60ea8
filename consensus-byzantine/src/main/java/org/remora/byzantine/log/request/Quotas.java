package org.remora.byzantine.log.request;

import java.util.LinkedHashMap;
import java.util.Map;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Request;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;

/**
 * Counts the requests that wait at a replica, by their source. Each source may have {@link
 * Config#waitingBytes}. Added clients can be thousands, so they also share one budget. Its second
 * half is reserved for clients of which nothing waits, so that a few cannot keep out the others.
 */
final class Quotas {
  /** About the memory of the objects that hold a request, however short it is. */
  private static final int COST_MIN = 256;

  private final Config config;
  private final ByzantineLogRules rules;
  private final Map<Integer, Use> bySource = new LinkedHashMap<>();
  private long total;
  private long ofAdded;

  private static final class Use {
    int count;
    long bytes;
  }

  Quotas(Config config, ByzantineLogRules rules) {
    this.config = config;
    this.rules = rules;
  }

  /** The bytes that a request counts for. */
  int cost(Request request) {
    return Math.max(request.bytes(), Math.min(COST_MIN, config.entryBytes()));
  }

  boolean hasRoom(int source) {
    if (!rules.holds(Rule.LIMITS_WAITING_REQUESTS)) {
      return true;
    }
    long half = Math.max(config.checkpointBytes(), config.waitingBytes());
    long held = bytes(source);
    return held < config.waitingBytes()
        && (source <= config.founders() || ofAdded < (held == 0 ? 2 * half : half));
  }

  void add(int source, int bytes) {
    change(source, 1, bytes);
  }

  void remove(int source, int bytes) {
    change(source, -1, -bytes);
  }

  private void change(int source, int count, int bytes) {
    Use use = bySource.computeIfAbsent(source, any -> new Use());
    use.count += count;
    use.bytes += bytes;
    total += bytes;
    if (source > config.founders()) {
      ofAdded += bytes;
      if (use.count == 0) {
        bySource.remove(source);
      }
    }
  }

  int count(int source) {
    Use use = bySource.get(source);
    return use == null ? 0 : use.count;
  }

  long bytes(int source) {
    Use use = bySource.get(source);
    return use == null ? 0 : use.bytes;
  }

  long bytes() {
    return total;
  }
}
