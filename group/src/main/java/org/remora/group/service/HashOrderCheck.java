package org.remora.group.service;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.group.Service;
import org.remora.group.codec.Schema;
import org.remora.group.writes.Writes;
import org.remora.memory.Value;
import org.slf4j.LoggerFactory;

/**
 * Finds commands that depend on the order of a hash table which they make themselves. One JVM gives
 * all members the same order, so the commands are repeated with new copies of the application's
 * classes, from a {@link ReorderingLoader}. The copies are compared only with each other, so one
 * that cannot run its commands reports nothing.
 */
final class HashOrderCheck {
  static final int STEPS_MAX = 2000;

  /** Each copy has other hash codes for its enum constants, and by chance another order. */
  private static final int COPIES_WITH_ENUMS = 16;

  private final Recording recording;
  private final Program program;
  private final Function<Service<?>, Program> programOf;

  HashOrderCheck(Recording recording, Function<Service<?>, Program> programOf) {
    this.recording = recording;
    this.programOf = programOf;
    program = recording.machine.core.program;
  }

  /** The first difference, as text for users; null if there is none. */
  @Nullable String run() {
    ReorderingLoader plain = new ReorderingLoader(program.schema().classes(), false);
    List<Value> first = outcomes(plain);
    int copies = plain.mayHashEnums() ? COPIES_WITH_ENUMS : plain.hasReordered() ? 2 : 1;
    for (int copy = 1; copy < copies && !first.isEmpty(); copy++) {
      List<Value> other = outcomes(new ReorderingLoader(program.schema().classes(), true));
      if (!other.isEmpty() && !other.equals(first)) {
        return describe(first, other)
            + " depends on the order of a hash table, which differs between JVMs: that of Set.of, Map.of, groupingBy, toMap or toSet, or one with enum keys."
            + " Use a TreeMap, an EnumMap or a LinkedHashMap";
      }
    }
    return null;
  }

  private String describe(List<Value> one, List<Value> other) {
    int last = one.size() - 1;
    for (int step = 0; step < last; step++) {
      if (!one.get(step).equals(other.get(step))) {
        return "the outcome of " + recording.machine.describe(recording.steps.get(step).command());
      }
    }
    Value state = Frame.stateOf(one.get(last));
    Value otherState = Frame.stateOf(other.get(last));
    return state.equals(otherState)
        ? "a timer or an event"
        : program.schema().difference(state, otherState);
  }

  /** The results, and then the snapshot; empty if this loader's classes cannot give them. */
  private List<Value> outcomes(ClassLoader loader) {
    try {
      ServiceMachine copy = recording.copy(programIn(loader));
      List<Value> all = new ArrayList<>();
      recording.steps.stream().limit(STEPS_MAX).forEach(step -> all.add(step.resultOn(copy)));
      all.add(copy.snapshot());
      return all;
    } catch (RuntimeException | LinkageError | ReflectiveOperationException e) {
      LoggerFactory.getLogger(Service.class)
          .info(
              "the test cannot check this service for hash order. Keep it in a static field beside its state or commands: {}",
              e.toString());
      return new ArrayList<>();
    }
  }

  /** Only a service that the copied classes define themselves has copies of its functions too. */
  private Program programIn(ClassLoader loader) throws ReflectiveOperationException {
    for (Class<?> type : program.schema().classes()) {
      for (Class<?> owner = type; owner != null; owner = owner.getEnclosingClass()) {
        for (Field field : owner.getDeclaredFields()) {
          if (isOwnService(field)) {
            Field copied = loader.loadClass(owner.getName()).getDeclaredField(field.getName());
            copied.setAccessible(true);
            return programOf.apply((Service<?>) copied.get(null));
          }
        }
      }
    }
    Schema schema = program.schema().in(loader);
    return new Program(
        schema,
        program.senders(),
        program.migrations(),
        program.afterRestore(),
        program.usesTime(),
        program.hasRefusals(),
        program.clockPeriod(),
        false,
        program.decisions(),
        new Writes(schema.commandClasses(), schema.shape().classes()));
  }

  private boolean isOwnService(Field field) throws IllegalAccessException {
    if (!Modifier.isStatic(field.getModifiers())
        || field.getType() != Service.class
        || !field.trySetAccessible()) {
      return false;
    }
    try {
      return field.get(null) instanceof Service<?> service
          && programOf.apply(service).schema().equals(program.schema());
    } catch (IllegalArgumentException ofAnotherService) {
      return false;
    }
  }
}
