package org.remora.group.client;

import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.group.service.EventWaits;
import org.remora.memory.Node;
import org.remora.memory.Value;

/**
 * Finds out for a client that new events exist. While a subscriber waits, each replica holds one
 * call until it has such an event. That uses neither the log nor the memories.
 *
 * <p>Only the position that f + 1 replicas have reached counts. So liars can neither invent events,
 * nor hide those that the correct replicas have. Used on the client's event loop, except for {@link
 * #waits}.
 */
final class NewestEvent {
  private static final long TICK_NANOS = Reception.AWAIT_NANOS / 2;

  /** A call counts as lost after this time. */
  private static final long LOST_NANOS = Reception.AWAIT_NANOS + TICK_NANOS;

  /** The report of a replica that has not answered its last call. */
  private static final long SILENT = -1;

  final EventWaits waits = new EventWaits();

  private final Node loop;
  private final Supplier<Replicas> replicas;
  private @Nullable Replicas asked;

  /** By replica, from 0: the position that it has reported, and the earliest time to call it. */
  private long[] reported = {};

  private long[] dueAt = {};
  private boolean[] isCalled = {};
  private boolean isTicking;

  NewestEvent(Node loop, Supplier<Replicas> replicas) {
    this.loop = loop;
    this.replicas = replicas;
  }

  /** As {@link EventWaits#after}, from any thread. Gives the position itself if it is in doubt. */
  CompletableFuture<Long> after(long position) {
    CompletableFuture<Long> found = waits.after(position);
    loop.execute(this::ask);
    return found;
  }

  private void ask() {
    if (waits.count() == 0) {
      return;
    }
    Replicas now = replicas.get();
    if (!now.equals(asked) || reported.length < now.count) {
      asked = now;
      reported = new long[now.count];
      dueAt = new long[now.count];
      isCalled = new boolean[now.count];
      Arrays.fill(reported, SILENT);
      Arrays.fill(dueAt, Long.MIN_VALUE);
    }
    long known = waits.known();
    long time = loop.clock().now();
    for (int i = 0; i < now.count; i++) {
      int place = i;
      if (dueAt[place] <= time && reported[place] <= known) {
        if (isCalled[place]) {
          reported[place] = SILENT; // Its last report may be from before a restore.
        }
        isCalled[place] = true;
        dueAt[place] = time + LOST_NANOS;
        now.ask(
            place + 1, Calls.AWAIT, Value.ofWord(known), at -> received(place, at, known, time));
      }
    }
    if (!isTicking) {
      isTicking = true;
      loop.clock().after(TICK_NANOS, this::tick);
    }
  }

  private void tick() {
    isTicking = false;
    ask();
  }

  private void received(int place, Value answer, long known, long sentAt) {
    if (answer.length() != Long.BYTES || asked == null) {
      return;
    }
    reported[place] = answer.word();
    isCalled[place] = false;
    // A replica that answers at once without news must not make this client spin.
    dueAt[place] = reported[place] > known ? sentAt : sentAt + TICK_NANOS;
    long[] ascending = reported.clone();
    Arrays.sort(ascending);
    long newest = ascending[ascending.length - asked.needed];
    if (newest > SILENT) {
      waits.reached(newest);
    }
    ask();
  }
}
