package org.remora.byzantine.log.learner;

import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.remora.byzantine.log.catchup.OpenRequests;
import org.remora.byzantine.log.format.Config;
import org.remora.byzantine.log.format.Poll;
import org.remora.byzantine.log.format.Report;
import org.remora.byzantine.log.rules.ByzantineLogRules;
import org.remora.byzantine.log.rules.Rule;
import org.remora.memory.Clock;
import org.remora.memory.Value;

/**
 * Fetches decided entries that were too long for the reports. It asks one of the replicas that have
 * reported the decision: the one that was fastest. A replica that is slow, silent or wrong is thus
 * not asked again until its penalty has faded. A second replica is asked for the same entries only
 * if they are overdue.
 */
final class EntryFetcher {

  /** Gets the answer of a replica to a poll for the entries after an index. */
  interface Receiver {
    void received(int replica, long after, Value answer);
  }

  private final Config config;
  private final Clock clock;
  private final ByzantineLogRules rules;
  private final Sources sources;
  private final Reports reports;
  private final Receiver receiver;

  /** By replica, the nanoseconds for each entry of its last fetch, or its penalty. */
  private final long[] costs;

  /** By replica, the index of its last fetch, and the end of the pause after a useless one. */
  private final long[] asked;

  private final long[] pausesUntil;
  private final OpenRequests<Long> requests;

  /** The index of the current fetch and its beginning; −1 if there is none. */
  private long after = -1;

  private long since;

  /** The bytes to ask for, in quarters of the most. Answers should take less than a timeout. */
  private int quarters = 1;

  private Clock.@Nullable Timer timer;
  private boolean closed;

  /** Whether an answer is being applied. The next fetch waits for its measurement. */
  private boolean receiving;

  EntryFetcher(
      Config config,
      Clock clock,
      ByzantineLogRules rules,
      Sources sources,
      Reports reports,
      Receiver receiver) {
    this.config = config;
    this.clock = clock;
    this.rules = rules;
    this.sources = sources;
    this.reports = reports;
    this.receiver = receiver;
    costs = new long[config.processes() + 1];
    asked = new long[costs.length];
    pausesUntil = new long[costs.length];
    requests = new OpenRequests<>(config.processes(), clock, config::patienceNanos);
  }

  /** Asks for the next entries if they are decided, and not under way. */
  void fetch() {
    cancel();
    Value hash = closed || receiving ? null : reports.decided();
    if (hash == null) {
      return;
    }
    timer = clock.after(config.pauseNanos(), this::fetch);
    if (after < 0) {
      after = reports.index();
      since = clock.now();
    }
    int source = 0;
    for (int p = 1; p < costs.length; p++) {
      if (Objects.equals(hash, reports.next(p))) {
        source = isFree(p) && (source == 0 || costs[p] < costs[source]) ? p : source;
        if (!rules.holds(Rule.LEAVES_SLOW_SOURCES)) {
          break;
        }
      }
    }
    if (source > 0) {
      ask(source);
    }
  }

  private boolean isFree(int replica) {
    return clock.now() >= pausesUntil[replica]
        && !sources.isBusy(replica)
        && requests.leftNanos(replica, asked[replica]) == 0
        && requests.waitNanos(replica, after, since) == 0;
  }

  private void ask(int source) {
    long index = reports.index();
    long sent = clock.now();
    since = index == after ? since : sent;
    after = index;
    asked[source] = index;
    costs[source] = Arrays.stream(costs).max().orElseThrow() + config.turnNanos();
    requests.add(source, index);
    int bytes = Report.room(config, Poll.Kind.ENTRIES) / 4 * quarters;
    sources.ask(
        source,
        Poll.Kind.ENTRIES,
        index,
        bytes,
        (answer, replica) -> {
          long before = reports.index();
          receiving = true;
          receiver.received(replica, index, answer); // A late answer is as good.
          receiving = false;
          requests.answered(replica, index);
          if (reports.index() > before) {
            costs[replica] = (clock.now() - sent) / (reports.index() - before);
            after = -1;
            boolean quick = clock.now() - sent < config.patienceNanos();
            quarters = Math.max(1, Math.min(4, quarters + (quick ? 1 : -1)));
          } else {
            pausesUntil[replica] = clock.now() + config.turnNanos();
          }
          fetch();
        });
  }

  /** Lets old measurements fade. Called once in each timeout. */
  void fade() {
    Arrays.setAll(costs, p -> costs[p] / 2);
  }

  /** Stops, and ignores the answer to the current fetch. */
  void close() {
    closed = true;
    cancel();
  }

  private void cancel() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }
}
