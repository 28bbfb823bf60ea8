package org.remora.verbs;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Limits the share of a host's time that one process takes by asking for queue pairs. A card needs
 * milliseconds for each, and for the registrations of a new connection. Meanwhile a takeover by
 * another process waits. Not thread-safe.
 */
final class OpenPace {
  /** In the long run a process gets one part in so many. */
  private static final int PARTS = 4;

  /** A process may save up its share of so much time, so a few refused accesses cause no wait. */
  private static final long SAVED_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  /** A hanging disk makes a request slow too. That must not stop a correct process for long. */
  private static final long WAIT_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(250);

  /** By process, the time from which it may ask again. It outlasts a connection. */
  private final Map<Integer, Long> due = new HashMap<>();

  /** How long the next request of a process must wait; 0 for not at all. */
  long waitNanos(int process, long now) {
    return Math.max(0, due.getOrDefault(process, now) - now);
  }

  /** Charges a process for a request that has occupied the host between these times. */
  void charge(int process, long began, long ended) {
    long from = Math.max(due.getOrDefault(process, Long.MIN_VALUE), began - SAVED_NANOS_MAX);
    due.put(process, Math.min(from + PARTS * (ended - began), ended + WAIT_NANOS_MAX));
  }
}
