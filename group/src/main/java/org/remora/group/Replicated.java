package org.remora.group;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.remora.group.client.Feed;
import org.remora.group.config.GroupFile;
import org.remora.group.service.Events;
import org.remora.group.service.ServiceDriver;
import org.remora.log.internal.Arguments;
import org.remora.memory.ProcessSet;
import org.remora.memory.Value;

/**
 * A running member of a {@link Service}, which takes typed commands and queries. Any member takes
 * them, not only the leader. Thread-safe.
 *
 * <p>No method blocks, and no request has a timeout. Futures complete on the event loop, and fail
 * as those of {@link org.remora.log.Log} do. The methods throw {@link IllegalArgumentException} for
 * a request that is not of the service, cannot be encoded or is too large; it is then not sent. A
 * request that needs a newer version than the group runs fails with an {@link
 * UpgradePendingException}.
 *
 * @param <S> the type of the state
 */
public final class Replicated<S> extends Member implements ServiceAccess<S> {
  private final Service<S> service;
  private @Nullable Decisions decisions;

  Replicated(Member member, Service<S> service) {
    super(member.lifetime);
    this.service = service;
  }

  /**
   * The typed view of a member whose state machine is a {@link Service#machine} of this service.
   */
  public static <S> Replicated<S> of(Member member, Service<S> service) {
    return new Replicated<>(member, service);
  }

  /**
   * Applies a command at all replicas, exactly once. On the crash log one thread's commands keep
   * their order. On the Byzantine log, those that are unanswered at the same time are applied in
   * any order.
   *
   * @return the command's result; see {@link org.remora.log.Log#append} for its failures
   */
  @Override
  public <R extends @Nullable Object> CompletableFuture<R> submit(Command<S, R> command) {
    return append(command, 0);
  }

  /**
   * As {@link #submit(Command)}, but if too many commands are unanswered, this one waits for room.
   *
   * @param waitMax the longest wait for room; positive
   */
  public <R extends @Nullable Object> CompletableFuture<R> submit(
      Command<S, R> command, Duration waitMax) {
    long nanos = TimeUnit.NANOSECONDS.convert(waitMax);
    Arguments.checkWait(nanos);
    return append(command, nanos);
  }

  private <R extends @Nullable Object> CompletableFuture<R> append(
      Command<S, R> command, long waitNanosMax) {
    Value encoded = service.encode(command);
    return lifetime
        .command(parts -> parts.append(encoded, waitNanosMax))
        .thenApply(bytes -> service.result(command, bytes));
  }

  /** Answers a query from a state that includes every command that any member has answered. */
  @Override
  public <R extends @Nullable Object> CompletableFuture<R> read(Query<S, R> query) {
    return ask(query, MemberParts::read);
  }

  /** Answers a query from this replica's state as it is, which may lag by any time. */
  public <R extends @Nullable Object> CompletableFuture<R> readStale(Query<S, R> query) {
    return ask(query, MemberParts::readStale);
  }

  <R extends @Nullable Object> CompletableFuture<R> ask(
      Query<S, R> query, BiFunction<MemberParts, Value, CompletableFuture<Value>> read) {
    Value encoded = service.encode(query);
    return lifetime
        .query(parts -> read.apply(parts, encoded))
        .thenApply(bytes -> service.result(query, bytes));
  }

  @Override
  public <E> Subscription subscribe(
      Class<E> type, long after, Subscription.Listener<? super E> listener) {
    var _ = driver(parts());
    Feed.Source source =
        new Feed.Source(
            position -> lifetime.query(parts -> driver(parts).eventWaits.after(position)),
            this::readPage,
            (subscriber, position) -> driver(parts()).mark(subscriber, position),
            node(),
            parts().resources.platform);
    return new Feed<>(source, service.schema().events(), type, after, listener);
  }

  @Override
  public CompletableFuture<Long> lastEvent() {
    return readEvents(Events.NEWEST).thenApply(page -> Events.Page.decode(page).end());
  }

  /** Events never change, so those that this replica has need no linearizable read. */
  private CompletableFuture<Value> readPage(Value question) {
    return lifetime
        .query(parts -> parts.log.readStale(question))
        .handle((page, thrown) ->
            thrown == null && !Events.Page.decode(page).events().isEmpty() ? page : Value.BOTTOM)
        .thenCompose(page ->
            page.isBottom() ? readEvents(question) : CompletableFuture.completedFuture(page));
  }

  private CompletableFuture<Value> readEvents(Value question) {
    return lifetime.query(parts -> driver(parts).requests.readAsItIs(question));
  }

  /**
   * The {@linkplain Service#version version} of this replica's state, which may lag as in {@link
   * #readStale}.
   */
  public int version() {
    return driver(parts()).version();
  }

  /**
   * Completes when the group runs this member's program. Fails if the migration throws, or the
   * member stops.
   */
  public CompletableFuture<@Nullable Void> upgraded() {
    return lifetime.<@Nullable Void>query(parts -> driver(parts).upgraded());
  }

  /**
   * Lets this member vote for its program although the group has {@code hold-upgrades: true}, as
   * {@code remora client upgrade} does. The group switches once that was called at all replicas. It
   * holds until the next restart.
   *
   * @return as {@link #upgraded}
   * @throws IllegalStateException at a learner
   */
  public CompletableFuture<@Nullable Void> upgradeNow() {
    return upgradeWithout();
  }

  /**
   * Lets the group switch to this member's program without waiting for members that are dead or
   * lie. Those stop once they cannot follow, until they are upgraded. Call it at one member of a
   * crash log. On a Byzantine one, at least half of the replicas must be correct and call it. It
   * holds until the next call or restart, and includes {@link #upgradeNow}.
   *
   * @return as {@link #upgraded}
   * @throws GroupException if the group has no such member
   * @throws IllegalStateException at a learner
   */
  public CompletableFuture<@Nullable Void> upgradeWithout(int... members) {
    for (int member : members) {
      GroupFile.of(group()).number("the number of the member", member, group().replicas().size());
    }
    driver(parts()).upgradeWithout(ProcessSet.of(members));
    return upgraded();
  }

  /**
   * The decisions at this member, always the same object. Closing them closes the member.
   *
   * @throws IllegalStateException unless the service is {@linkplain Service#withDecisions one with
   *     decisions}
   */
  @SuppressWarnings("unchecked") // The service takes the table's requests.
  public synchronized Decisions decisions() {
    if (!service.hasDecisions()) {
      throw new IllegalStateException("this service has no decisions: see Service.withDecisions");
    }
    if (decisions == null) {
      decisions = new Decisions((Replicated<DecisionTable>) this);
    }
    return decisions;
  }

  private static ServiceDriver driver(MemberParts parts) {
    ServiceDriver driver = parts.driver;
    if (driver == null) {
      throw new IllegalStateException(
          "a service has no versions or events if a wrapper of its state machine does not forward feature(Class)");
    }
    return driver;
  }
}
