package org.remora.group.service;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.remora.memory.Value;

/**
 * The positions of the subscribers that keep up, and the events that they still need although those
 * have left the {@link Events window}. While there are many, this replica holds new commands. Not
 * replicated, and used on the event loop.
 */
public final class Subscribers {
  /** A subscriber that has not repeated its position for so long is gone, or blocked. */
  public static final long MARK_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final int MARKS_MAX = 16_384;

  /** Commands wait above the first size. Those that are under way may fill up to the second. */
  private static final long HOLDS_ABOVE_BYTES = 2 << 20;

  private static final long BYTES_MAX = 32 << 20;

  /** The heap of an entry in the map. */
  private static final int OVERHEAD_BYTES = 96;

  /** Commands wait at most a second for a megabyte of events, whatever a subscriber claims. */
  private static final long CREDIT_NANOS_PER_BYTE = 1000;

  private static final long CREDIT_NANOS_MAX = TimeUnit.SECONDS.toNanos(5);

  private record Mark(long position, long at) {}

  /** By position, without holes. */
  final NavigableMap<Long, Value> events = new TreeMap<>();

  private final Map<Long, Mark> marks = new HashMap<>();

  /** No subscriber needs the events up to here. */
  private long needless = Long.MAX_VALUE;

  private long bytes;
  private long creditNanos;
  private boolean holds;
  private long checkedAt;

  Subscribers() {}

  /** Notes that a subscriber has had the events up to a position. */
  void mark(long subscriber, long position, long now) {
    if (marks.size() < MARKS_MAX || marks.containsKey(subscriber)) {
      marks.put(subscriber, new Mark(position, now));
      needless = Math.min(needless, position);
    }
  }

  /** Takes an event that leaves the window. */
  void keep(long position, Value event) {
    if (position <= needless || events.containsKey(position)) {
      return;
    }
    if (!events.containsKey(position - 1)) {
      clear();
    }
    events.put(position, event);
    bytes += OVERHEAD_BYTES + event.length();
    creditNanos =
        Math.min(CREDIT_NANOS_MAX, creditNanos + CREDIT_NANOS_PER_BYTE * Events.sizeOf(event));
    while (bytes > BYTES_MAX) {
      dropFirst();
    }
  }

  private void dropFirst() {
    bytes -= OVERHEAD_BYTES + events.pollFirstEntry().getValue().length();
  }

  /** Drops the events. A restored state may have other ones at their positions. */
  void clear() {
    events.clear();
    bytes = 0;
  }

  /** Drops the marks of a former log, whose clock had another origin. */
  void forgetAll() {
    marks.clear();
    holds = false;
    creditNanos = 0;
  }

  /** Whether {@link #check} has more to do than to forget silent subscribers. */
  boolean lag() {
    return holds || bytes > HOLDS_ABOVE_BYTES;
  }

  /** Drops what is no longer needed, and returns whether new commands must wait. */
  boolean check(long now) {
    marks.values().removeIf(mark -> now - mark.at > MARK_NANOS);
    needless = Long.MAX_VALUE;
    marks.values().forEach(mark -> needless = Math.min(needless, mark.position));
    while (!events.isEmpty() && events.firstKey() <= needless) {
      dropFirst();
    }
    creditNanos -= holds ? now - checkedAt : 0;
    checkedAt = now;
    holds = bytes > HOLDS_ABOVE_BYTES && creditNanos > 0;
    return holds;
  }
}
