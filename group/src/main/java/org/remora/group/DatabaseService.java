package org.remora.group;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.remora.group.codec.Conversion;
import org.remora.group.codec.Schema;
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
 * <p>Each command is one transaction, so it may throw after it has changed something. There are no
 * versions, and no {@link Context}.
 *
 * @param <D> the application's class that implements the database
 */
public final class DatabaseService<D extends Database> {
  private final List<Class<?>> requests;
  private final Map<Class<?>, Conversion> conversions;
  private final List<Class<? extends RuntimeException>> refusals;
  private final Service.Senders<D> senders;

  private DatabaseService(
      List<Class<?>> requests,
      Map<Class<?>, Conversion> conversions,
      List<Class<? extends RuntimeException>> refusals,
      Service.Senders<D> senders) {
    this.requests = requests;
    this.conversions = conversions;
    this.refusals = refusals;
    this.senders = senders;
  }

  /**
   * Defines a service.
   *
   * @param requests the classes of all commands and queries. A sealed interface stands for all its
   *     subtypes
   */
  public static <D extends Database> DatabaseService<D> of(Class<?>... requests) {
    return new DatabaseService<>(
        List.of(requests), Map.of(), List.of(), (sender, command, database) -> true);
  }

  /** As {@link Service#withType}. */
  @SuppressWarnings("unchecked") // The codec passes only values of these classes.
  public <T, E> DatabaseService<D> withType(
      Class<T> type,
      Class<E> encoded,
      Function<? super T, ? extends E> encode,
      Function<? super E, ? extends T> decode) {
    if (conversions.containsKey(type) || type.equals(encoded)) {
      throw new IllegalArgumentException(type.getName() + " needs one encoding, as another type");
    }
    Map<Class<?>, Conversion> more = new HashMap<>(conversions);
    more.put(
        type,
        new Conversion(
            encoded, ((Function<Object, ?>) encode)::apply, ((Function<Object, ?>) decode)::apply));
    return new DatabaseService<>(requests, more, refusals, senders);
  }

  /** As {@link Service#withRefusal}. The command's changes are undone. */
  public DatabaseService<D> withRefusal(Class<? extends RuntimeException> type) {
    List<Class<? extends RuntimeException>> more = new ArrayList<>(refusals);
    more.add(Objects.requireNonNull(type));
    return new DatabaseService<>(requests, conversions, more, senders);
  }

  /** As {@link Service#withSenders}. The rule may read the database. */
  public DatabaseService<D> withSenders(Service.Senders<D> rule) {
    Objects.requireNonNull(rule);
    return new DatabaseService<>(
        requests,
        conversions,
        refusals,
        (sender, command, database) ->
            senders.allow(sender, command, database) && rule.allow(sender, command, database));
  }

  /** Checks the types. Does not use the database yet. */
  @SuppressWarnings("unchecked") // The rule gets only this database and its commands.
  DatabaseMachine machine(D database) {
    // A schema has a codec for the state. This one is never encoded, so a constant stands for it.
    Map<Class<?>, Conversion> all = new HashMap<>(conversions);
    all.put(database.getClass(), new Conversion(String.class, any -> "", any -> database));
    Schema schema =
        new Schema(
            new Schema.Declared(() -> database, requests, Map.of(), all, refusals, List.of()));
    if (schema.usesContext()) {
      throw new IllegalArgumentException(
          "a command of a DatabaseService has no Context: put the time or an id into its fields");
    }
    return new DatabaseMachine(
        database, schema, (Service.Senders<Object>) (Service.Senders<?>) senders);
  }
}
