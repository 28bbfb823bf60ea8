package org.remora.ordering.chain;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.log.Log;
import org.remora.memory.Clock;
import org.remora.ordering.chain.Commands.Cut;
import org.remora.ordering.chain.Commands.Stamp;

/**
 * Brings time into the log. Every replica measures the batch timeout from the moment at which it
 * applies a block's first envelope, and then votes to cut that block. Votes bypass the queue of
 * envelopes, so a backlog does not delay them.
 */
final class Voter {
  /** A vote is repeated until the block is cut, because an append can fail. */
  private static final long REPEAT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Timer(long block, long since, Clock.Timer task) {}

  private final ChainClock clock;
  private final Supplier<Stamp> stamps;

  /** By the serial of the chain. Only the event loop uses this. */
  private final Map<Long, Timer> timers = new HashMap<>();

  // Only the worker uses these.
  private final Set<Cut> due = new LinkedHashSet<>();
  private @Nullable Log log;
  private boolean isAppending;

  Voter(ChainClock clock, Supplier<Stamp> stamps) {
    this.clock = clock;
    this.stamps = stamps;
  }

  /** Runs on the worker. */
  void start(Log started) {
    log = started;
    sendDue();
  }

  /** Keeps one timer for each block that has begun. Runs on the event loop. */
  void watch(Directory directory) {
    for (Iterator<Map.Entry<Long, Timer>> all = timers.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Long, Timer> timer = all.next();
      Chain chain = directory.chain(timer.getKey());
      if (chain == null || chain.height() != timer.getValue().block()) {
        timer.getValue().task().cancel();
        all.remove();
      }
    }
    for (Chain chain : directory.chains()) {
      if (chain.hasPending() && !timers.containsKey(chain.serial)) {
        Cut cut = new Cut(chain.serial, chain.height());
        long timeout = TimeUnit.NANOSECONDS.convert(chain.config().batchTimeout());
        Clock.Timer task = clock.repeat(timeout, REPEAT_NANOS, () -> vote(cut));
        timers.put(chain.serial, new Timer(chain.height(), clock.nanos(), task));
      }
    }
  }

  /** The time since a block's first envelope was applied. Runs on the event loop. */
  long nanosSinceFirst(Chain chain, long block) {
    Timer timer = timers.get(chain.serial);
    return timer == null || timer.block() != block ? 0 : clock.nanos() - timer.since();
  }

  private void vote(Cut cut) {
    due.removeIf(older -> older.serial() == cut.serial());
    due.add(cut);
    sendDue();
  }

  private void sendDue() {
    if (!due.isEmpty()) {
      send();
    }
  }

  /** Appends this replica's stamp with the votes that are due. Runs on the worker. */
  @SuppressWarnings("FutureReturnValueIgnored") // a failed vote is repeated by its timer
  void send() {
    if (log == null || isAppending) {
      return;
    }
    int room = (log.commandBytes() - Commands.HEADER_BYTES) / Commands.CUT_BYTES;
    List<Cut> cuts = new ArrayList<>(due).subList(0, Math.min(room, due.size()));
    cuts.forEach(due::remove);
    isAppending = true;
    log.append(Commands.cuts(stamps.get(), cuts))
        .whenCompleteAsync(
            (result, failure) -> {
              isAppending = false;
              sendDue();
            },
            clock);
  }
}
