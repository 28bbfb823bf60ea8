package org.remora.byzantine.log.epoch;

import java.util.Arrays;
import java.util.function.LongConsumer;
import org.remora.byzantine.log.context.Context;
import org.remora.byzantine.log.context.ReplicaPart;
import org.remora.memory.Outcome;

/**
 * Measures round trips to a quorum of the memories. No leader can be faster than they allow. A
 * correct memory is at least as slow as the quorum, so liars cannot raise this measure.
 */
final class RoundTrips extends ReplicaPart {
  /** A correct leader may need so many round trips for a request. */
  private static final int PER_REQUEST = 8;

  private static final long IDLE = Long.MAX_VALUE;

  private final long timeout;
  private final LongConsumer listener;

  /** By memory, from 0: the duration of the last round trip, and the start of the current one. */
  private final long[] took;

  private final long[] started;

  /** The longest recent round trip, and the time until which it counts. */
  private long longest;

  private long until = Long.MIN_VALUE;

  /** {@code listener} gets the duration when an answer completes a round trip to a quorum. */
  RoundTrips(Context context, LongConsumer listener) {
    super(context);
    this.listener = listener;
    timeout = config.patienceNanos();
    took = new long[process.memories()];
    started = new long[took.length];
    Arrays.fill(started, IDLE);
  }

  /** Starts a round trip to each memory that has none in flight. A wish for 0 changes nothing. */
  void measure() {
    for (int i = 0; i < started.length; i++) {
      int memory = i;
      if (started[memory] == IDLE) {
        started[memory] = clock.now();
        memories.get(memory + 1).wish(region, 0, (outcome, epoch) -> answered(memory, outcome));
      }
    }
  }

  private void answered(int memory, Outcome outcome) {
    long nanos = clock.now() - started[memory];
    took[memory] = outcome == Outcome.ACK ? nanos : timeout;
    started[memory] = IDLE;
    if (outcome != Outcome.ACK) {
      return;
    }
    long last = last();
    if (nanos == last) {
      listener.accept(nanos);
    }
    // This memory may be slower than the quorum, and the durations of the others may be old.
    long fresh = Math.min(nanos, last);
    if (fresh >= recent()) {
      longest = fresh;
      until = clock.now() + timeout;
    }
  }

  private long recent() {
    return clock.now() < until ? longest : 0;
  }

  /** The duration of the last round trip, or of a longer one in flight; 0 before the first one. */
  long last() {
    long now = clock.now();
    long[] ascending = took.clone();
    for (int memory = 0; memory < ascending.length; memory++) {
      if (started[memory] != IDLE) {
        ascending[memory] = Math.max(took[memory], now - started[memory]);
      }
    }
    Arrays.sort(ascending);
    return ascending[quorum - 1];
  }

  /**
   * The delay of a request that the memories explain. A long round trip counts for one timeout: on
   * busy machines most round trips are short, but most requests meet a long one.
   */
  long explainedNanos() {
    return PER_REQUEST * Math.max(recent(), last());
  }
}
