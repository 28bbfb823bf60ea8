package org.remora.group;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.config.Ownership;
import org.remora.group.database.DatabaseMachine;
import org.remora.log.internal.Arguments;
import org.remora.memory.Archive;
import org.remora.memory.Value;
import org.remora.memory.disk.FileArchive;

/**
 * A running member of a {@link DatabaseService}. It takes commands and queries as {@link
 * Replicated} does, and closes its database when it is closed. Thread-safe.
 *
 * @param <D> the application's class that implements the database
 */
public final class DatabaseMember<D extends Database> extends Member {
  private final AutoCloseable database;

  private DatabaseMember(Lifetime lifetime, AutoCloseable database) {
    super(lifetime);
    this.database = database;
  }

  static <D extends Database> DatabaseMember<D> start(
      MemberStarter starter, DatabaseService<D> service, D database) throws IOException {
    AtomicBoolean isClosed = new AtomicBoolean();
    AutoCloseable once =
        () -> {
          if (!isClosed.getAndSet(true)) {
            database.close();
          }
        };
    try {
      return new DatabaseMember<>(starter.launch(() -> service.machine(database), once), once);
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

  /** Opens the machine's database, if it has one. The store's lock keeps a second start away. */
  static void open(StateMachine machine, Group group, Supplier<String> log, Archive store)
      throws IOException {
    DatabaseMachine stored = machine.feature(DatabaseMachine.class).orElse(null);
    if (stored == null) {
      return;
    }
    Runnable request = () -> {};
    Path directory = null;
    if (store instanceof FileArchive files) {
      directory = files.directory();
      if (group.toleratesLies()) {
        // A replay that passes a checkpoint needs its state, which the database no longer has.
        files.storeEachCheckpoint();
      } else {
        request = files::requestSnapshot;
      }
    }
    stored.open(
        new DatabaseMachine.Place(
            Ownership.firstNameOf(group), log, group.toleratesLies(), store, directory, request));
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
  public <R extends @Nullable Object> CompletableFuture<R> submit(Command<D, R> command) {
    return append(command, 0);
  }

  /** As {@link Replicated#submit(Command, Duration)}. */
  public <R extends @Nullable Object> CompletableFuture<R> submit(
      Command<D, R> command, Duration waitMax) {
    long nanos = TimeUnit.NANOSECONDS.convert(waitMax);
    Arguments.checkWait(nanos);
    return append(command, nanos);
  }

  private <R extends @Nullable Object> CompletableFuture<R> append(
      Command<D, R> command, long waitNanosMax) {
    Value encoded = machine().schema().encode(command);
    return result(command, lifetime.command(parts -> parts.append(encoded, waitNanosMax)));
  }

  /** As {@link Replicated#read}. */
  public <R extends @Nullable Object> CompletableFuture<R> read(Query<D, R> query) {
    Value encoded = machine().schema().encode(query);
    return result(query, lifetime.query(parts -> parts.read(encoded)));
  }

  /**
   * As {@link Replicated#readStale}. After a start it fails with an {@link IllegalStateException}
   * until the log has confirmed all commands that the database has.
   */
  public <R extends @Nullable Object> CompletableFuture<R> readStale(Query<D, R> query) {
    Value encoded = machine().schema().encode(query);
    // On the Byzantine log the machine would reload the database to answer this.
    return result(
        query,
        lifetime.query(
            parts ->
                machine(parts).isAhead()
                    ? CompletableFuture.failedFuture(DatabaseMachine.unconfirmed())
                    : parts.readStale(encoded)));
  }

  /** The number of commands that this member's database has, including refused ones. */
  public long position() {
    return machine().position();
  }

  @SuppressWarnings({"unchecked", "NullAway"}) // The schema has the codec of R, which may be null.
  private <R extends @Nullable Object> CompletableFuture<R> result(
      Object request, CompletableFuture<Value> answer) {
    return answer.handle(
        (bytes, thrown) -> {
          if (thrown == null) {
            return (R) machine().schema().result(request, bytes);
          }
          Throwable cause = thrown instanceof CompletionException ? thrown.getCause() : thrown;
          throw new CompletionException(cause == null ? thrown : DatabaseMachine.original(cause));
        });
  }
}
