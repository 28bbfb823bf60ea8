package org.remora.group;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The use of a running {@link Service}, for code that works at a {@linkplain Replicated member} and
 * at a {@link Client}. Only a client has deadlines, and keeps the order of unanswered commands on
 * the Byzantine log too. Thread-safe.
 *
 * <p>No method blocks. Futures complete on an event loop, so their callbacks must not block.
 *
 * @param <S> the type of the state
 */
public interface ServiceAccess<S> extends AutoCloseable {
  /** Applies a command at all replicas, exactly once, and returns its result. */
  <R extends @Nullable Object> CompletableFuture<R> submit(Command<S, R> command);

  /** Answers a query from a state that includes every command that was answered to anybody. */
  <R extends @Nullable Object> CompletableFuture<R> read(Query<S, R> query);

  /**
   * Delivers the {@linkplain Context#emit events} of a type, each once and in order, through any
   * failures and restarts of the group. While the subscriber is connected and its listener takes a
   * megabyte of events in a second, commands wait before it would miss any. Otherwise it depends on
   * the {@linkplain Service#withEventBytes kept events}, and a listener that needs older ones is
   * {@linkplain Subscription.Listener#onGap notified of the gap}.
   *
   * @param type a class of events, or a supertype of several
   * @param after the position after which the events begin: 0 for all, {@link #lastEvent} for new
   *     ones, or the last one that this subscriber has processed
   * @throws IllegalArgumentException if the service has no such events, or the position is negative
   */
  <E> Subscription subscribe(Class<E> type, long after, Subscription.Listener<? super E> listener);

  /** Reads the position of the newest event, as {@link #read} would; 0 if there was none. */
  CompletableFuture<Long> lastEvent();

  /** Stops the member or client, and ends its subscriptions. Does not throw. */
  @Override
  void close();
}
