package org.remora.byzantine.log.learner;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Report;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.byzantine.log.state.History;
import org.remora.memory.Value;

/**
 * Collects the replicas' reports of decisions, and finds the next entry that a learner may apply.
 *
 * <p>An entry may be applied if f + 1 replicas report the hash of the history that it completes.
 * One of them is correct and has decided that history, so no epoch drops it. The hash covers all
 * earlier entries, so the learner skips none. The entry itself may come from any replica.
 *
 * <p>Each replica has room of its own here, so a liar cannot displace the reports of others.
 */
final class Reports {
  /** Reports are kept for so many indexes after the last applied one. */
  static final int WINDOW = 2 * Report.HASHES_MAX;

  private final ByzantineLogRules rules;
  private final Sources sources;
  private final int needed;
  private final long bytesMax;

  /** By replica, from 1. */
  private final List<Said> said = new ArrayList<>();

  /** The history that the learner has applied. */
  private long index;

  private Value history;

  /** The hashes and entries of one replica, by index. */
  private static final class Said {
    final TreeMap<Long, Value> hashes = new TreeMap<>();
    final TreeMap<Long, Value> entries = new TreeMap<>();
    long bytes;

    void drop(long at) {
      Value entry = entries.remove(at);
      bytes -= entry == null ? 0 : entry.length();
    }
  }

  Reports(Config config, ByzantineLogRules rules, Sources sources, Value identity) {
    this.rules = rules;
    this.sources = sources;
    needed = rules.reportsOfADecision(config.faults());
    bytesMax = (long) Report.room(config, Poll.Kind.ENTRIES) + config.entryBytes();
    history = identity;
    for (int p = 0; p <= config.processes(); p++) {
      said.add(new Said());
    }
  }

  /** The index of the last entry that was taken. */
  long index() {
    return index;
  }

  /** The hash of the history up to {@link #index}. */
  Value history() {
    return history;
  }

  /** Keeps a replica's report on the entries after an index. It replaces earlier ones. */
  void add(int replica, long after, Report report) {
    Said own = said.get(replica);
    for (int place = 0; place < report.hashes().size(); place++) {
      long at = after + 1 + place;
      if (at > index && at <= index + WINDOW) {
        own.hashes.put(at, report.hashes().get(place));
        if (place < report.entries().size()) {
          own.drop(at);
          own.entries.put(at, report.entries().get(place));
          own.bytes += report.entries().get(place).length();
        }
      }
    }
    while (own.bytes > bytesMax) {
      own.drop(own.entries.lastKey());
    }
  }

  /** The hash that a replica reports for the next index; null if it reports none. */
  @Nullable Value next(int replica) {
    return said.get(replica).hashes.get(index + 1);
  }

  /** The hash that f + 1 replicas report for the next index; null if there is none yet. */
  @Nullable Value decided() {
    for (int p = 1; p < said.size(); p++) {
      Value hash = next(p);
      int equal = 0;
      for (int q = p; hash != null && q < said.size(); q++) {
        equal += Objects.equals(hash, next(q)) ? 1 : 0;
      }
      if (equal >= needed) {
        return hash;
      }
    }
    return null;
  }

  /**
   * The highest index that f + 1 replicas have reached by their reports, so liars cannot raise it.
   */
  long reached() {
    long[] last =
        said.stream()
            .mapToLong(each -> each.hashes.isEmpty() ? index : each.hashes.lastKey())
            .sorted()
            .toArray();
    return last[last.length - needed];
  }

  /** Takes the next entry; null if it is not known to be decided, or has not arrived. */
  @Nullable Value take() {
    Value hash = decided();
    Value entry = hash == null ? null : entry(hash);
    if (hash == null || entry == null) {
      return null;
    }
    for (int p = 1; p < said.size(); p++) {
      Value claimed = next(p);
      if (claimed != null && !claimed.equals(hash)) {
        sources.accuse(p, "a false decision");
      }
    }
    moveTo(index + 1, hash);
    return entry;
  }

  private @Nullable Value entry(Value hash) {
    for (int p = 1; p < said.size(); p++) {
      Value entry = said.get(p).entries.get(index + 1);
      if (entry == null) {
        continue;
      }
      if (History.hash(history, entry).equals(hash) || !rules.holds(Rule.CHECKS_LEARNED_ENTRIES)) {
        return entry;
      }
      sources.accuse(p, "a false entry");
      said.get(p).drop(index + 1);
    }
    return null;
  }

  /** Continues after another decided history. */
  void moveTo(long last, Value hash) {
    index = last;
    history = hash;
    for (Said each : said) {
      each.hashes.headMap(last, true).clear();
      while (!each.entries.isEmpty() && each.entries.firstKey() <= last) {
        each.drop(each.entries.firstKey());
      }
    }
  }
}
