package org.remora.group;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.StateMachine;
import org.remora.group.codec.Conversion;
import org.remora.group.codec.Schema;
import org.remora.group.service.Program;
import org.remora.group.service.ServiceMachine;
import org.remora.group.writes.Writes;
import org.remora.log.Origin;
import org.remora.memory.Value;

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
 * <p>States, commands, queries, results and events may consist of:
 *
 * <ul>
 *   <li>primitives and their boxes, strings, enums, arrays, {@link Value}, {@code Optional}, {@code
 *       BigInteger}, {@code BigDecimal}, {@code UUID}, {@code URI}, {@code Locale}, {@code
 *       Currency}, {@code BitSet}, {@code AtomicLong}, {@code AtomicInteger} and {@code
 *       AtomicBoolean};
 *   <li>the dates, times, zones, durations and periods of {@code java.time};
 *   <li>the common lists, sets, queues and maps of {@code java.util} and {@code
 *       java.util.concurrent};
 *   <li>records, and classes with a constructor without parameters. All fields count, except for
 *       static and transient ones;
 *   <li>sealed interfaces and sealed abstract classes of these;
 *   <li>any type that {@link #withType} converts.
 * </ul>
 *
 * <p>A type that cannot be encoded is refused by {@link #machine}, and so at the start of a member.
 * docs/log/types.md has the rules for these types, and docs/log/versions.md says how they may
 * change.
 *
 * @param <S> the type of the state
 */
@SuppressWarnings("overloads") // A lambda is neither a command nor a query: it has no name.
public final class Service<S> {
  /** Null for a {@link DatabaseService}. */
  private final @Nullable Supplier<? extends S> initial;

  private final List<Class<?>> requests;
  private final Consumer<Options<S>> settings;
  private final Options<S> options = new Options<>();
  private volatile @Nullable Program program;

  /** The optional parts. They change only before their service exists. */
  private static final class Options<S> {
    final Map<String, Comparator<?>> comparators = new TreeMap<>();
    final Map<Class<?>, Conversion> conversions = new HashMap<>();
    final List<Class<? extends RuntimeException>> refusals = new ArrayList<>();
    final List<Class<?>> events = new ArrayList<>();
    final NavigableMap<Integer, BiConsumer<Object, Context>> migrations = new TreeMap<>();
    final List<Consumer<Object>> afterRestore = new ArrayList<>();
    @Nullable UnaryOperator<Object> decisions;
    Senders<S> senders = (sender, command, state) -> true;
    @Nullable Duration clockPeriod;
    int eventBytes;
    boolean undoes;
    boolean migratesInContext;
  }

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
      @Nullable Supplier<? extends S> initial,
      List<Class<?>> requests,
      Consumer<Options<S>> settings) {
    this.initial = initial;
    this.requests = requests;
    this.settings = settings;
    settings.accept(options);
  }

  private Service<S> with(Consumer<Options<S>> setting) {
    return new Service<>(initial, requests, settings.andThen(setting));
  }

  /**
   * Defines a service.
   *
   * @param initial creates the state of a new group. The group stores it, so a later change has no
   *     effect on that group
   * @param requests the classes of all commands and queries. A sealed interface stands for all its
   *     subtypes. Their order has no effect
   */
  public static <S> Service<S> of(Supplier<? extends S> initial, Class<?>... requests) {
    return new Service<>(Objects.requireNonNull(initial), List.of(requests), none -> {});
  }

  static <S> Service<S> inDatabase(Class<?>... requests) {
    return new Service<>(null, List.of(requests), none -> {});
  }

  /**
   * This service with a name for a comparator. Snapshots hold the name, so sorted sets, sorted maps
   * and priority queues with this comparator can be restored.
   *
   * @param comparator the very object that the collections use, or an equal one
   * @throws IllegalArgumentException if the name is empty or taken
   */
  public Service<S> withComparator(String name, Comparator<?> comparator) {
    Objects.requireNonNull(comparator);
    if (name.isEmpty() || options.comparators.containsKey(name)) {
      throw new IllegalArgumentException(
          "each comparator needs a name of its own, not \"" + name + "\"");
    }
    return with(next -> next.comparators.put(name, comparator));
  }

  /**
   * This service with a further type, whose values are encoded as those of an allowed one. The type
   * should be immutable, and both functions must be deterministic. They never get null.
   *
   * @param type the class as fields declare it
   * @throws IllegalArgumentException if the type is given twice
   */
  @SuppressWarnings("unchecked") // The codec passes only values of these classes.
  public <T, E> Service<S> withType(
      Class<T> type,
      Class<E> encoded,
      Function<? super T, ? extends E> encode,
      Function<? super E, ? extends T> decode) {
    if (options.conversions.containsKey(type) || type.equals(encoded)) {
      throw new IllegalArgumentException(type.getName() + " needs one encoding, as another type");
    }
    Conversion conversion =
        new Conversion(
            encoded, ((Function<Object, ?>) encode)::apply, ((Function<Object, ?>) decode)::apply);
    return with(next -> next.conversions.put(type, conversion));
  }

  /**
   * This service with a class of exceptions that reach a command's sender as themselves, with their
   * fields. The replicas compare the message and the fields, as they do a result.
   *
   * @param type the exact class. It needs a constructor that takes its fields in order, or its
   *     message and then its fields
   */
  public Service<S> withRefusal(Class<? extends RuntimeException> type) {
    Objects.requireNonNull(type);
    return with(next -> next.refusals.add(type));
  }

  /**
   * This service with classes of events, which commands can {@linkplain Context#emit emit}. They
   * are encoded as results are. Later programs must keep them.
   *
   * @param types a sealed interface stands for all its subtypes
   */
  public Service<S> withEvents(Class<?>... types) {
    List<Class<?>> added = List.of(types);
    return with(next -> next.events.addAll(added));
  }

  /**
   * This service with another size of the events that the group keeps; by default 2 MiB. That is
   * how far a subscriber may be behind after an absence, and the most that one command may emit.
   * Each event counts with 32 further bytes. They are part of each snapshot and backup, and a
   * running group takes a new size at its switch.
   *
   * @throws IllegalArgumentException unless it is from 128 KiB to 64 MiB
   */
  public Service<S> withEventBytes(int bytes) {
    if (bytes < 128 << 10 || bytes > 64 << 20) {
      throw new IllegalArgumentException(
          "the kept events must have from 128 KiB to 64 MiB, not " + bytes + " bytes");
    }
    return with(next -> next.eventBytes = bytes);
  }

  /**
   * This service with a test of the state after every command, and not only after the first eight
   * of each class. A command is undone if it leaves a value that cannot be saved. A command that
   * throws is undone in any service.
   *
   * <p>Each command then encodes the whole state twice and decodes it once, on the event loop. So
   * this suits small states. A running group begins with that at its switch.
   */
  public Service<S> withUndo() {
    return with(next -> next.undoes = true);
  }

  /**
   * This service with {@link Decisions}, which {@link Replicated#decisions} then offers. It gets
   * the requests of {@link DecisionTable}, so none of its own may have one of their names. Rules
   * about {@linkplain #withSenders senders} see those commands too. A running group adds the field
   * with a {@linkplain #version(int) version}.
   *
   * @param table returns the field of the state that holds the decisions
   */
  @SuppressWarnings("unchecked") // It gets only states.
  public Service<S> withDecisions(Function<? super S, DecisionTable> table) {
    Objects.requireNonNull(table);
    return with(next -> next.decisions = state -> table.apply((S) state));
  }

  boolean hasDecisions() {
    return options.decisions != null || schema().stateClass() == DecisionTable.class;
  }

  /**
   * This service with a hook that rebuilds the transient fields. It runs on the initial state,
   * after each restore and after each migration, and must change no other field. A service with a
   * transient field needs one.
   */
  @SuppressWarnings("unchecked") // It gets only states.
  public Service<S> afterRestore(Consumer<? super S> hook) {
    Objects.requireNonNull(hook);
    return with(next -> next.afterRestore.add((Consumer<Object>) hook));
  }

  /** As {@link #version(int, Consumer)}, with nothing to migrate. */
  public Service<S> version(int number) {
    return version(number, state -> {});
  }

  /**
   * This service with a further version; the first one is 1. The group switches at one entry, once
   * all members have the same program. Until then new commands are refused, new fields are not
   * stored, and members can go back. The group setting {@code hold-upgrades} lets the switch wait
   * for the operator. A new field needs a version, and so does all that is {@link Removed}. A
   * command whose effect changes must ask {@link Context#version}.
   *
   * @param number higher than all earlier ones. Later programs keep all their versions
   * @param migration changes the state once, at the switch. It must be deterministic and have no
   *     other effect, because each member first tries it twice on a copy. New fields then have
   *     their initial values. A new group runs all migrations on its initial state. If one throws,
   *     the group keeps its state and its version
   * @throws IllegalArgumentException if the number is too low
   */
  public Service<S> version(int number, Consumer<? super S> migration) {
    Objects.requireNonNull(migration);
    return migrating(number, (state, context) -> migration.accept(state));
  }

  /** As {@link #version(int, Consumer)}, with a migration that may use the time or set timers. */
  public Service<S> version(int number, BiConsumer<? super S, Context> migration) {
    return migrating(number, Objects.requireNonNull(migration))
        .with(next -> next.migratesInContext = true);
  }

  @SuppressWarnings("unchecked") // It gets only states.
  private Service<S> migrating(int number, BiConsumer<? super S, Context> migration) {
    int last = options.migrations.isEmpty() ? 1 : options.migrations.lastKey();
    if (number <= last) {
      throw new IllegalArgumentException(
          "the service has version " + last + " already, so the next one cannot be " + number);
    }
    return with(next -> next.migrations.put(number, (BiConsumer<Object, Context>) migration));
  }

  /**
   * This service with a fixed period for the {@linkplain Context#now agreed time}. If the service
   * uses a context, each replica of an idle group appends up to one command per period. With a long
   * period timers still fire on time, and replicas and clients refresh the time before they send a
   * command. With a period of 2 s or more, the commands of learners get the old time.
   *
   * <p>By default the period is a second, but an idle group on the crash log appends nothing.
   *
   * @throws IllegalArgumentException unless it is from 10 ms to a day
   */
  public Service<S> withClockPeriod(Duration period) {
    if (period.compareTo(Duration.ofMillis(10)) < 0 || period.compareTo(Duration.ofDays(1)) > 0) {
      throw new IllegalArgumentException(
          "the clock's period must be from 10 ms to a day, not " + period);
    }
    return with(next -> next.clockPeriod = period);
  }

  /**
   * This service with a further rule about senders. Without one, a lying member of a Byzantine log
   * can give any command. A command that a rule does not allow fails, and changes nothing. The
   * crash log trusts all members, and asks no rule.
   *
   * <p>All replicas and learners need the same rules. To change one, let it ask a field of the
   * state that a {@linkplain #version(int, Consumer) migration} sets.
   */
  public Service<S> withSenders(Senders<S> rule) {
    Objects.requireNonNull(rule);
    Senders<S> both =
        (sender, command, state) ->
            options.senders.allow(sender, command, state) && rule.allow(sender, command, state);
    return with(next -> next.senders = both);
  }

  /** This service with the {@linkplain #withSenders rule} that only clients and learners write. */
  public Service<S> forClientsOnly() {
    return withSenders((sender, command, state) -> sender.kind() == Origin.Kind.CLIENT);
  }

  /**
   * A new state machine in the initial state, for either log. It takes the bytes of {@link
   * #encode(Command)} and {@link #encode(Query)}, and refuses all others. Versions, time and timers
   * need a {@link Member}. A member takes it only as it is, or in a wrapper that {@linkplain
   * StateMachine#feature forwards every method}.
   *
   * @throws IllegalArgumentException if the state, a command, a query or a result has a type that
   *     cannot be encoded. The message names the field
   */
  public StateMachine machine() {
    return new ServiceMachine(program());
  }

  /**
   * The bytes of a command. They do not depend on the JVM or on the order of a hash table.
   *
   * @throws IllegalArgumentException if the command is not of this service, or cannot be encoded
   */
  public Value encode(Command<S, ?> command) {
    return program().schema().encode(command);
  }

  /** As {@link #encode(Command)}, for a query. */
  public Value encode(Query<S, ?> query) {
    return program().schema().encode(query);
  }

  /**
   * Decodes what the state machine returned for a command, or throws its {@linkplain #withRefusal
   * typed refusal}.
   *
   * @throws IllegalArgumentException if the bytes are no result of such a command
   */
  @SuppressWarnings({"unchecked", "NullAway"}) // The schema has the codec of R, which may be null.
  public <R extends @Nullable Object> R result(Command<S, R> command, Value bytes) {
    return (R) program().schema().result(command, bytes);
  }

  /** As {@link #result(Command, Value)}, for a query. */
  @SuppressWarnings({"unchecked", "NullAway"}) // As above.
  public <R extends @Nullable Object> R result(Query<S, R> query, Value bytes) {
    return (R) program().schema().result(query, bytes);
  }

  Schema schema() {
    return program().schema();
  }

  boolean isRefusal(RuntimeException thrown) {
    return options.refusals.contains(thrown.getClass());
  }

  /** The schema is made at the first use, when all comparators have their names. */
  @SuppressWarnings("unchecked") // The rule gets only states and their commands.
  Program program() {
    Program known = program;
    if (known == null) {
      List<Class<?>> all = new ArrayList<>(requests);
      all.addAll(options.decisions == null ? List.of() : DecisionTable.REQUESTS);
      Schema schema =
          new Schema(
              new Schema.Declared(
                  initial,
                  all,
                  options.comparators,
                  options.conversions,
                  options.refusals,
                  options.events,
                  options.decisions == null ? null : DecisionTable.class,
                  options.eventBytes,
                  options.undoes));
      known =
          new Program(
              schema,
              (Senders<Object>) options.senders,
              options.migrations,
              options.afterRestore,
              options.migratesInContext || schema.usesContext(),
              !options.refusals.isEmpty(),
              options.clockPeriod,
              initial == null,
              options.decisions == null ? UnaryOperator.identity() : options.decisions,
              new Writes(schema.commandClasses(), schema.shape().classes()));
      program = known;
    }
    return known;
  }
}
