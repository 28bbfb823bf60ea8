package org.remora.group.client;

import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.ClosedReplicaException;
import org.remora.group.Subscription;
import org.remora.group.codec.EventCodec;
import org.remora.group.service.Events;
import org.remora.group.service.Subscribers;
import org.remora.memory.Node;
import org.remora.memory.Value;
import org.remora.memory.internal.LoopFuture;
import org.remora.memory.platform.Platform;
import org.remora.memory.platform.Worker;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers events to one listener, on a thread of its own. It reads the next page only when the
 * listener has had the last one, so a slow listener holds one page. While the listener keeps up,
 * the replicas get its position, and keep the later events for it.
 *
 * @param <E> the type of the events
 */
public final class Feed<E> implements Subscription {
  private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The position is repeated after so much time, or so many bytes of events. */
  private static final long MARK_NANOS = Subscribers.MARK_NANOS / 4;

  private static final int MARK_BYTES = 256 << 10;

  /** A listener keeps up if it takes a megabyte in a second, apart from short pauses. */
  private static final long NANOS_PER_BYTE_MAX = 1000;

  private static final long PAUSE_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(100);

  /** A read that goes through a Byzantine log lacks the events that were kept for this one. */
  private static final int READS_OF_A_GAP = 3;

  /**
   * A client or a member. Its functions are thread-safe.
   *
   * @param eventAfter as {@link org.remora.group.service.EventWaits#after}. It may also give the
   *     position itself, to have it checked
   * @param read answers an {@link Events#question} linearizably, without a deadline
   * @param mark gets the id and the position of a subscriber that keeps up
   * @param loop the event loop, which must not wait for a subscription
   */
  public record Source(
      LongFunction<CompletableFuture<Long>> eventAfter,
      Function<Value, CompletableFuture<Value>> read,
      BiConsumer<Long, Long> mark,
      Node loop,
      Platform platform) {}

  private final Source source;
  private final EventCodec codec;
  private final Class<E> type;
  private final Listener<? super E> listener;
  private final CompletableFuture<@Nullable Void> ended;
  private final CompletableFuture<Worker> worker = new CompletableFuture<>();
  private volatile long position;
  private volatile boolean isClosed;

  // The other fields belong to the worker.

  /** The wait for an event, and the page up to that event; null if the next is not begun. */
  private @Nullable CompletableFuture<Long> awaited;

  private @Nullable CompletableFuture<Value> page;

  /** Whether the group is known to have reached the position. */
  private boolean isChecked;

  private final long id;
  private long markAt;
  private long unmarkedBytes;
  private int gapsRead;

  /**
   * Starts a subscription.
   *
   * @throws IllegalArgumentException if the position is negative, or no event has this type
   */
  public Feed(
      Source source, EventCodec codec, Class<E> type, long after, Listener<? super E> listener) {
    codec.checkSubscribable(type);
    if (after < 0) {
      throw new IllegalArgumentException("a position must be at least 0, not " + after);
    }
    this.source = source;
    this.codec = codec;
    this.type = type;
    this.listener = Objects.requireNonNull(listener);
    position = after;
    isChecked = after == 0;
    id = source.platform.random().nextLong();
    markAt = source.platform.nanoTime();
    ended = new LoopFuture<>(source.loop);
    worker.complete(source.platform.start("remora-events-" + type.getSimpleName(), this::step));
  }

  private void wake() {
    var _ = worker.thenAccept(Worker::wake);
  }

  private long step() {
    try {
      if (!isClosed) {
        return advance();
      }
      ended.complete(null);
    } catch (ClosedReplicaException closed) {
      ended.completeExceptionally(closed);
    } catch (Throwable thrown) { // from the listener, or about its position
      LOG.error("the subscription to {} ends after position {}", type.getName(), position, thrown);
      ended.completeExceptionally(thrown);
    }
    if (awaited != null) {
      awaited.cancel(false);
    }
    source.mark.accept(id, Long.MAX_VALUE);
    return Worker.END;
  }

  private long advance() throws Exception {
    long now = source.platform.nanoTime();
    if (now - markAt >= 0 || unmarkedBytes >= MARK_BYTES) {
      markAt = now + MARK_NANOS;
      unmarkedBytes = 0;
      source.mark.accept(id, position);
    }
    if (page == null) {
      long after = position;
      awaited =
          isChecked ? source.eventAfter.apply(after) : CompletableFuture.completedFuture(after);
      page = awaited.thenCompose(upTo -> source.read.apply(Events.question(after, upTo)));
      var _ = page.whenComplete((any, thrown) -> wake());
    }
    if (!page.isDone()) {
      return markAt - now;
    }
    CompletableFuture<Value> done = page;
    page = null;
    Events.Page next;
    try {
      next = Events.Page.decode(done.join());
    } catch (CompletionException e) {
      if (e.getCause() instanceof ClosedReplicaException closed) {
        throw closed;
      } else if (e.getCause() instanceof IllegalArgumentException misread) {
        throw misread;
      }
      LOG.warn("a subscription repeats its read of events: {}", String.valueOf(e.getCause()));
      return RETRY_NANOS;
    }
    boolean wasAnnounced = Objects.requireNonNull(awaited).join() > position;
    boolean hasStalled = wasAnnounced && next.events().isEmpty() && next.after() == position;
    isChecked = true;
    gapsRead = next.after() > position ? gapsRead + 1 : 0;
    if (gapsRead % READS_OF_A_GAP != 0) {
      return 0;
    }
    deliver(next);
    judgeListener(next, source.platform.nanoTime() - now);
    return hasStalled ? RETRY_NANOS : 0;
  }

  /** A slow listener must not slow the writers, so its position is not repeated for a while. */
  private void judgeListener(Events.Page delivered, long tookNanos) {
    long bytes = delivered.events().stream().mapToLong(Value::length).sum();
    unmarkedBytes += bytes;
    if (tookNanos > PAUSE_NANOS_MAX + bytes * NANOS_PER_BYTE_MAX) {
      unmarkedBytes = 0;
      markAt = source.platform.nanoTime() + Math.min(tookNanos, Subscribers.MARK_NANOS);
    }
  }

  private void deliver(Events.Page next) throws Exception {
    if (next.end() < position) {
      throw new IllegalStateException(
          "the subscriber has position %d, but the group's last event has %d. The position is of another group, or later events were taken back, as by a restore"
              .formatted(position, next.end()));
    }
    if (next.after() > position && !isClosed) {
      listener.onGap(position + 1, next.after());
      position = next.after();
    }
    for (int i = 0; i < next.events().size() && !isClosed; i++) {
      E event = decode(next.events().get(i));
      if (event != null) {
        listener.onEvent(next.after() + i + 1, event);
      }
      position = next.after() + i + 1;
    }
  }

  private @Nullable E decode(Value event) {
    try {
      return codec.decode(event, type);
    } catch (IllegalArgumentException newer) {
      throw new IllegalStateException(
          "upgrade this subscriber, it cannot read an event: " + newer.getMessage(), newer);
    }
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  public CompletableFuture<@Nullable Void> ended() {
    return ended.copy();
  }

  @Override
  public void close() {
    isClosed = true;
    wake();
  }
}
