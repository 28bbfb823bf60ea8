package org.remora.group;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.codec.Schema;
import org.remora.group.codec.ServiceMachine;
import org.remora.log.Origin;
import org.remora.memory.Value;
import org.remora.memory.disk.StateFile;

/**
 * The definition of a replicated service: its initial state, its commands and its queries. The
 * encodings of all of them, and the snapshots, follow from their types. Immutable and thread-safe.
 *
 * <pre>{@code
 * static final Service<Jobs> JOBS = Service.of(Jobs::new, Submit.class, Take.class, Waiting.class);
 *
 * try (Replicated<Jobs> member = group.member(1).start(JOBS)) {
 *   long id = member.submit(new Submit("resize")).get();
 * }
 * }</pre>
 *
 * <p>States, commands, queries and results may consist of:
 *
 * <ul>
 *   <li>primitives and their boxes, strings, enums, arrays, {@link Value}, {@code Optional}, {@code
 *       BigInteger}, {@code BigDecimal}, {@code UUID}, {@code Instant}, {@code Duration}, {@code
 *       LocalDate}, {@code LocalTime}, {@code LocalDateTime} and {@code OffsetDateTime};
 *   <li>the lists, sets, queues and maps of {@code java.util};
 *   <li>records, and classes with a constructor without parameters. All fields count, except for
 *       static and transient ones;
 *   <li>sealed interfaces and sealed abstract classes of these.
 * </ul>
 *
 * <p>A type that cannot be encoded is refused by {@link #machine}, and so at the start of a member.
 * docs/LOG.md says how these types may change between versions of a program.
 *
 * @param <S> the type of the state
 */
@SuppressWarnings("overloads") // A lambda is neither a command nor a query: it has no name.
public final class Service<S> {
  private final Supplier<? extends S> initial;
  private final List<Class<?>> requests;
  private final Map<String, Comparator<?>> comparators;
  private final Senders<S> senders;

  /** The snapshot with which a new group begins; null for the initial state. */
  private final @Nullable Value restored;

  private volatile @Nullable Schema schema;

  /**
   * Says whose commands a service takes.
   *
   * @param <S> the type of the state
   */
  @FunctionalInterface
  public interface Senders<S> {
    /**
     * Whether a replica or client may give this command now. The answer must depend only on the
     * arguments, and they must stay unchanged.
     */
    boolean allow(Origin sender, Command<S, ?> command, S state);
  }

  private Service(
      Supplier<? extends S> initial,
      List<Class<?>> requests,
      Map<String, Comparator<?>> comparators,
      Senders<S> senders,
      @Nullable Value restored) {
    this.senders = senders;
    this.restored = restored;
    this.initial = initial;
    this.requests = requests;
    this.comparators = comparators;
  }

  /**
   * Defines a service.
   *
   * @param initial creates the state of a new group, which must be the same at all members
   * @param requests the classes of all commands and queries. A sealed interface stands for all its
   *     subtypes. Their order has no effect
   */
  public static <S> Service<S> of(Supplier<? extends S> initial, Class<?>... requests) {
    return new Service<>(
        Objects.requireNonNull(initial),
        List.of(requests),
        Map.of(),
        (sender, command, state) -> true,
        null);
  }

  /**
   * This service with a name for a comparator. Snapshots hold the name, so sorted sets, sorted maps
   * and priority queues with this comparator can be restored.
   *
   * @param comparator the very object that the collections use, or an equal one
   * @throws IllegalArgumentException if the name is empty or taken
   */
  public Service<S> withComparator(String name, Comparator<?> comparator) {
    Map<String, Comparator<?>> more = new TreeMap<>(comparators);
    if (name.isEmpty() || more.put(name, Objects.requireNonNull(comparator)) != null) {
      throw new IllegalArgumentException(
          "each comparator needs a name of its own, not \"" + name + "\"");
    }
    return new Service<>(initial, requests, more, senders, restored);
  }

  /**
   * This service with a further rule about senders. Without one, a lying member of a Byzantine log
   * can give any command. A command that a rule does not allow fails, and changes nothing. The
   * crash log trusts all members, and asks no rule.
   *
   * <p>All replicas and learners need the same rules. Stored commands are applied again after a
   * restart, so a rule must keep its answers for them.
   */
  public Service<S> withSenders(Senders<S> rule) {
    Objects.requireNonNull(rule);
    Senders<S> both =
        (sender, command, state) ->
            senders.allow(sender, command, state) && rule.allow(sender, command, state);
    return new Service<>(initial, requests, comparators, both, restored);
  }

  /** This service with the {@linkplain #withSenders rule} that only clients and learners write. */
  public Service<S> forClientsOnly() {
    return withSenders((sender, command, state) -> sender.kind() == Origin.Kind.CLIENT);
  }

  /**
   * This service with a backup as the state of a new group. Every replica and learner of that group
   * needs the same backup at every start. Name all comparators before this call.
   *
   * @throws IOException if the file is damaged, or no backup of this service
   */
  public Service<S> restoredFrom(Path backup) throws IOException {
    StateFile file = StateFile.open(backup);
    file.check();
    StateMachine machine = machine();
    try (StateFile.Parts parts = file.parts()) {
      machine.restore(parts);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } catch (RuntimeException e) {
      throw new IOException(backup + " is not a backup of this service: " + e.getMessage(), e);
    }
    return new Service<>(initial, requests, comparators, senders, machine.snapshot());
  }

  /**
   * A new state machine in the initial state, for either log. It takes the bytes of {@link
   * #encode(Command)} and {@link #encode(Query)}, and refuses all others.
   *
   * @throws IllegalArgumentException if the state, a command, a query or a result has a type that
   *     cannot be encoded. The message names the field
   */
  public StateMachine machine() {
    StateMachine machine = new ServiceMachine(schema(), senders);
    if (restored != null) {
      machine.restore(restored);
    }
    return machine;
  }

  /**
   * The bytes of a command. They do not depend on the JVM or on the order of a hash table.
   *
   * @throws IllegalArgumentException if the command is not of this service, or cannot be encoded
   */
  public Value encode(Command<S, ?> command) {
    return schema().encode(command);
  }

  /** As {@link #encode(Command)}, for a query. */
  public Value encode(Query<S, ?> query) {
    return schema().encode(query);
  }

  /**
   * Decodes what the state machine returned for a command.
   *
   * @throws IllegalArgumentException if the bytes are no result of such a command
   */
  @SuppressWarnings({"unchecked", "NullAway"}) // The schema has the codec of R, which may be null.
  public <R extends @Nullable Object> R result(Command<S, R> command, Value bytes) {
    return (R) schema().result(command, bytes);
  }

  /** As {@link #result(Command, Value)}, for a query. */
  @SuppressWarnings({"unchecked", "NullAway"}) // As above.
  public <R extends @Nullable Object> R result(Query<S, R> query, Value bytes) {
    return (R) schema().result(query, bytes);
  }

  /** The schema is made at the first use, when all comparators have their names. */
  private Schema schema() {
    Schema known = schema;
    if (known == null) {
      known = new Schema(initial, requests, comparators);
      schema = known;
    }
    return known;
  }
}
