package org.remora.group;

import java.time.Duration;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.remora.group.database.DatabaseMachine;

/**
 * The commands and queries of a service whose state is in a {@link Database} at each member. They
 * and their results have the types that a {@link Service} allows. Immutable and thread-safe.
 *
 * <pre>{@code
 * static final DatabaseService<Shop> SHOP = DatabaseService.of(Sell.class, Stock.class);
 *
 * try (DatabaseMember<Shop> member = group.member(1).start(SHOP, new Shop(file))) {
 *   long left = member.submit(new Sell("tea", 2)).get();
 * }
 * }</pre>
 *
 * <p>Each command is one transaction, so it may throw after it has changed something. Versions, the
 * {@link Context}, events and {@linkplain Group#client(DatabaseService) clients} work as those of a
 * {@code Service} do.
 *
 * @param <D> the application's class that implements the database
 */
@SuppressWarnings("overloads") // as in Service
public final class DatabaseService<D extends Database> {
  /** It has no initial state, and no machine of its own. */
  final Service<D> typed;

  private DatabaseService(Service<D> typed) {
    this.typed = typed;
  }

  /**
   * Defines a service.
   *
   * @param requests the classes of all commands and queries. A sealed interface stands for all its
   *     subtypes
   */
  public static <D extends Database> DatabaseService<D> of(Class<?>... requests) {
    return new DatabaseService<>(Service.inDatabase(requests));
  }

  /** As {@link Service#withType}. */
  public <T, E> DatabaseService<D> withType(
      Class<T> type,
      Class<E> encoded,
      Function<? super T, ? extends E> encode,
      Function<? super E, ? extends T> decode) {
    return new DatabaseService<>(typed.withType(type, encoded, encode, decode));
  }

  /** As {@link Service#withRefusal}. The command's changes are undone. */
  public DatabaseService<D> withRefusal(Class<? extends RuntimeException> type) {
    return new DatabaseService<>(typed.withRefusal(type));
  }

  /** As {@link Service#withSenders}. The rule may read the database. */
  public DatabaseService<D> withSenders(Service.Senders<D> rule) {
    return new DatabaseService<>(typed.withSenders(rule));
  }

  /** As {@link Service#withEvents}. */
  public DatabaseService<D> withEvents(Class<?>... types) {
    return new DatabaseService<>(typed.withEvents(types));
  }

  /** As {@link Service#withEventBytes}. */
  public DatabaseService<D> withEventBytes(int bytes) {
    return new DatabaseService<>(typed.withEventBytes(bytes));
  }

  /** As {@link Service#withClockPeriod}. A report of a clock does not use the database. */
  public DatabaseService<D> withClockPeriod(Duration period) {
    return new DatabaseService<>(typed.withClockPeriod(period));
  }

  /** As {@link Service#version(int)}. */
  public DatabaseService<D> version(int number) {
    return new DatabaseService<>(typed.version(number));
  }

  /**
   * As {@link Service#version(int, Consumer)}. The migration is one transaction. Each member first
   * tries it and rolls it back, so it must use no statement that commits by itself, as many
   * databases' {@code ALTER TABLE} does. Add new tables and columns before the member starts.
   */
  public DatabaseService<D> version(int number, Consumer<? super D> migration) {
    return new DatabaseService<>(typed.version(number, migration));
  }

  /** As {@link #version(int, Consumer)}, with a migration that may use the time or set timers. */
  public DatabaseService<D> version(int number, BiConsumer<? super D, Context> migration) {
    return new DatabaseService<>(typed.version(number, migration));
  }

  /** Checks the types. Does not use the database yet. */
  DatabaseMachine machine(D database) {
    Class<?> declared = typed.schema().stateClass();
    if (!declared.isInstance(database)) {
      throw new IllegalArgumentException(
          "the requests are for a database of the type %s, but this one is a %s"
              .formatted(declared.getName(), database.getClass().getName()));
    }
    return new DatabaseMachine(database, typed.program());
  }
}
