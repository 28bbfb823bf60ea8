package org.remora.group.service;

import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.group.Context;
import org.remora.group.Service;
import org.remora.group.codec.Schema;
import org.remora.group.writes.Writes;
import org.remora.memory.Value;

/**
 * A service as this member's program defines it.
 *
 * @param migrations by the version that each leads to
 * @param afterRestore the hooks that rebuild transient fields
 * @param usesTime whether the members must report their clocks
 * @param clockPeriod null unless the service sets one
 * @param decisions finds the table of decisions in a state; the identity if the service has none
 */
public record Program(
    Schema schema,
    Service.Senders<Object> senders,
    NavigableMap<Integer, BiConsumer<Object, Context>> migrations,
    List<Consumer<Object>> afterRestore,
    boolean usesTime,
    boolean hasRefusals,
    @Nullable Duration clockPeriod,
    boolean isInDatabase,
    UnaryOperator<Object> decisions,
    Writes writes) {
  Object decisionsIn(Object state) {
    return Objects.requireNonNull(decisions.apply(state), "the state has no DecisionTable");
  }

  int version() {
    return migrations.isEmpty() ? 1 : migrations.lastKey();
  }

  /** The time between two reports of a replica's clock while no command reads the time. */
  long clockMillis() {
    return clockPeriod == null ? 1000 : clockPeriod.toMillis();
  }

  /** Whether the service works as written only after the group has agreed on it. */
  boolean needsAgreement() {
    return version() > 1
        || usesTime
        || (hasRefusals && !isInDatabase)
        || Schema.undoes(schema.shape());
  }

  /** Names a field whose value a restart would lose, if there is one. */
  Optional<String> lostField() {
    List<Class<?>> classes = schema.shape().classes();
    return classes.stream()
        .flatMap(type -> Stream.of(type.getDeclaredFields()))
        .filter(field ->
            Modifier.isTransient(field.getModifiers()) && !Modifier.isStatic(field.getModifiers()))
        .filter(_ -> afterRestore.isEmpty())
        .findFirst()
        .map(field ->
            name(field)
                + " is transient, so a restart loses its value. Rebuild it with Service.afterRestore")
        .or(() ->
            writes
                .assignedStatic()
                .map(field ->
                    name(field)
                        + " is static, and a command assigns it, so a restart loses its value. Make it a field of the state"));
  }

  private static String name(Field field) {
    return field.getDeclaringClass().getSimpleName() + "." + field.getName();
  }

  Object restore(Value bytes) {
    return rebuilt(schema.restore(bytes));
  }

  Object restore(Supplier<InputStream> source) {
    return rebuilt(schema.restore(source));
  }

  private Object rebuilt(Object state) {
    afterRestore.forEach(hook -> hook.accept(state));
    return state;
  }
}
