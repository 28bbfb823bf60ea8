package org.remora.group;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.database.DatabaseMachine;

/**
 * A running member of a {@link DatabaseService}. It takes commands and queries as {@link
 * Replicated} does, and closes its database when it is closed. Thread-safe.
 *
 * @param <D> the application's class that implements the database
 */
public final class DatabaseMember<D extends Database> extends Member implements ServiceAccess<D> {
  private final Replicated<D> typed;
  private final AutoCloseable database;

  private DatabaseMember(Lifetime lifetime, DatabaseService<D> service, AutoCloseable database) {
    super(lifetime);
    typed = new Replicated<>(new Member(lifetime), service.typed);
    this.database = database;
  }

  static <D extends Database> DatabaseMember<D> start(
      MemberStarter starter,
      DatabaseService<D> service,
      D database,
      UnaryOperator<StateMachine> watch)
      throws IOException {
    AtomicBoolean isClosed = new AtomicBoolean();
    AutoCloseable once =
        () -> {
          if (!isClosed.getAndSet(true)) {
            database.close();
          }
        };
    try {
      return new DatabaseMember<>(
          starter.launch(() -> watch.apply(service.machine(database)), once), service, once);
    } catch (IOException | RuntimeException e) {
      try {
        once.close();
      } catch (Exception alsoInClose) {
        e.addSuppressed(alsoInClose);
      }
      throw e;
    }
  }

  private static DatabaseMachine machine(MemberParts parts) {
    return parts.machine.feature(DatabaseMachine.class).orElseThrow();
  }

  private DatabaseMachine machine() {
    return machine(parts());
  }

  /** For a test group, after the member has ended. */
  void closeDatabase() {
    try (database) {
      machine().close();
    } catch (Exception e) {
      throw new IllegalStateException("cannot close the database of member " + number(), e);
    }
  }

  /** As {@link Replicated#submit(Command)}. This member's database has committed by the answer. */
  @Override
  public <R extends @Nullable Object> CompletableFuture<R> submit(Command<D, R> command) {
    return DatabaseMachine.withOriginalFailure(typed.submit(command));
  }

  /** As {@link Replicated#submit(Command, Duration)}. */
  public <R extends @Nullable Object> CompletableFuture<R> submit(
      Command<D, R> command, Duration waitMax) {
    return DatabaseMachine.withOriginalFailure(typed.submit(command, waitMax));
  }

  @Override
  public <R extends @Nullable Object> CompletableFuture<R> read(Query<D, R> query) {
    return DatabaseMachine.withOriginalFailure(typed.read(query));
  }

  /**
   * As {@link Replicated#readStale}. After a start it fails with an {@link IllegalStateException}
   * until the log has confirmed all commands that the database has.
   */
  public <R extends @Nullable Object> CompletableFuture<R> readStale(Query<D, R> query) {
    // On the Byzantine log the machine would reload the database to answer this.
    return DatabaseMachine.withOriginalFailure(
        typed.ask(
            query,
            (parts, encoded) ->
                machine(parts).isAhead()
                    ? CompletableFuture.failedFuture(DatabaseMachine.unconfirmed())
                    : parts.readStale(encoded)));
  }

  @Override
  public <E> Subscription subscribe(
      Class<E> type, long after, Subscription.Listener<? super E> listener) {
    return typed.subscribe(type, after, listener);
  }

  @Override
  public CompletableFuture<Long> lastEvent() {
    return typed.lastEvent();
  }

  /** As {@link Replicated#version}. */
  public int version() {
    return typed.version();
  }

  /** As {@link Replicated#upgraded}. */
  public CompletableFuture<@Nullable Void> upgraded() {
    return typed.upgraded();
  }

  /** As {@link Replicated#upgradeNow}. */
  public CompletableFuture<@Nullable Void> upgradeNow() {
    return typed.upgradeNow();
  }

  /** As {@link Replicated#upgradeWithout}. */
  public CompletableFuture<@Nullable Void> upgradeWithout(int... members) {
    return typed.upgradeWithout(members);
  }

  /**
   * The number of commands that this member's database has, including refused ones. Timers,
   * migrations and the parts of a restored backup count as commands.
   */
  public long position() {
    return machine().position();
  }
}
