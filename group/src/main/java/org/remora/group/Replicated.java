package org.remora.group;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A running member of a {@link Service}, which takes typed commands and queries. Any member takes
 * them, not only the leader. Thread-safe.
 *
 * <p>No method blocks, and no request has a timeout. Futures complete on the event loop, and fail
 * as those of {@link org.remora.log.Log} do. The methods throw {@link IllegalArgumentException} for
 * a request that is not of the service, cannot be encoded or is too large; it is then not sent.
 *
 * @param <S> the type of the state
 */
public final class Replicated<S> extends Member {
  private final Service<S> service;

  Replicated(Member member, Service<S> service) {
    super(member);
    this.service = service;
  }

  /**
   * The typed view of a member whose state machine is a {@link Service#machine} of this service.
   */
  public static <S> Replicated<S> of(Member member, Service<S> service) {
    return new Replicated<>(member, service);
  }

  /**
   * Applies a command at all replicas, exactly once. Commands that are unanswered at the same time
   * are applied in any order.
   *
   * @return the command's result; see {@link org.remora.log.Log#append} for its failures
   */
  public <R extends @Nullable Object> CompletableFuture<R> submit(Command<S, R> command) {
    return log().append(service.encode(command)).thenApply(bytes -> service.result(command, bytes));
  }

  /**
   * As {@link #submit(Command)}, but if too many commands are unanswered, this one waits for room.
   *
   * @param waitMax the longest wait for room; positive
   */
  public <R extends @Nullable Object> CompletableFuture<R> submit(
      Command<S, R> command, Duration waitMax) {
    return log()
        .append(service.encode(command), TimeUnit.NANOSECONDS.convert(waitMax))
        .thenApply(bytes -> service.result(command, bytes));
  }

  /** Answers a query from a state that includes every command that any member has answered. */
  public <R extends @Nullable Object> CompletableFuture<R> read(Query<S, R> query) {
    return log().read(service.encode(query)).thenApply(bytes -> service.result(query, bytes));
  }

  /** Answers a query from this replica's state as it is, which may lag by any time. */
  public <R extends @Nullable Object> CompletableFuture<R> readStale(Query<S, R> query) {
    return log().readStale(service.encode(query)).thenApply(bytes -> service.result(query, bytes));
  }
}
