package org.remora.group.writes;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the commands of one program may change, according to their class files. These are read at
 * the first question. Thread-safe.
 *
 * <p>A proof assumes that the code which the JDK calls unseen changes no state: {@code equals},
 * {@code hashCode}, {@code compareTo}, {@code toString}, and comparators and functions in fields.
 * It also assumes that those in fields throw no class of the application, and that no static field
 * holds an object of a subclass that overrides a called method.
 */
public final class Writes {
  private static final String ENTRY = "applyTo";
  private static final List<String> UNSEEN = List.of("equals", "hashCode", "compareTo", "toString");

  private final List<Class<?>> commands;
  private final List<Class<?>> types;
  private final Map<Class<?>, Effect> effects = new HashMap<>();
  private @Nullable Methods methods;

  /** Whether one of the methods that the JDK calls unseen has a throw statement. */
  private boolean throwsUnseen;

  /** Takes the classes of all commands, and all classes whose fields the program encodes. */
  public Writes(List<Class<?>> commands, List<Class<?>> types) {
    this.types = List.copyOf(types);
    this.commands = List.copyOf(commands);
  }

  private Methods methods() {
    if (methods == null) {
      // Remora has commands too, and the application's loader also sees those.
      methods =
          new Methods(
              commands.stream()
                  .map(Class::getClassLoader)
                  .filter(loader -> !Objects.equals(loader, Writes.class.getClassLoader()))
                  .findFirst()
                  .orElse(Writes.class.getClassLoader()));
      commands.forEach(this::effectOf);
      throwsUnseen =
          types.stream()
              .filter(type -> !KnownCalls.has(type.getName().replace('.', '/')))
              .flatMap(type ->
                  UNSEEN.stream().flatMap(name -> methods().named(type.getName(), name).stream()))
              .anyMatch(flow -> flow.effect.mayThrow());
    }
    return methods;
  }

  private Effect effectOf(Class<?> command) {
    Effect known = effects.get(command);
    if (known == null) {
      known =
          Stream.of(command.getMethods())
              .filter(method -> method.getName().equals(ENTRY))
              .map(method -> method.getDeclaringClass().getName())
              .distinct()
              .map(owner -> effectOf(methods().named(owner, ENTRY)))
              .reduce(Effect.NONE, Effect::or);
      effects.put(command, known);
    }
    return known;
  }

  private static Effect effectOf(List<Flow> flows) {
    return flows.stream().map(flow -> flow.effect).reduce(Effect::or).orElse(Effect.UNKNOWN);
  }

  /**
   * Whether a command has certainly changed nothing before it ended with an exception.
   *
   * @param caller the class whose code has called {@code applyTo}
   */
  public synchronized boolean areAbsentBefore(Throwable thrown, Class<?> command, Class<?> caller) {
    // An error, such as a stack overflow, can interrupt a collection in the middle of a change.
    if (thrown instanceof Error || methods().makesAccessOrder) {
      return false;
    }
    Effect effect = effectOf(command);
    // Only a throw statement throws a class of the application.
    boolean isOwn = !thrown.getClass().getName().startsWith("java");
    if (!effect.failsLate() || (isOwn && !effect.throwsLate() && !throwsUnseen)) {
      return true;
    }
    StackTraceElement[] trace = thrown.getStackTrace();
    List<StackTraceElement> frames =
        Stream.of(trace)
            .takeWhile(frame -> !frame.getClassName().equals(caller.getName()))
            .toList();
    // A trace that does not reach the caller proves nothing. The JVM omits that of a frequent
    // fault.
    return !frames.isEmpty() && frames.size() < trace.length && areAbsentAlong(frames);
  }

  private boolean areAbsentAlong(List<StackTraceElement> frames) {
    for (int at = 0; at < frames.size(); at++) {
      if (!isKnown(frames.get(at))
          && !isUnchangedAt(frames.get(at), at == 0 ? null : frames.get(at - 1))) {
        return false;
      }
    }
    return true;
  }

  private static boolean isKnown(StackTraceElement frame) {
    String module = frame.getModuleName();
    return module != null && (module.startsWith("java.") || module.startsWith("jdk."));
  }

  private boolean isUnchangedAt(StackTraceElement frame, @Nullable StackTraceElement callee) {
    List<Flow> flows =
        methods().named(frame.getClassName(), frame.getMethodName()).stream()
            .filter(flow -> flow.hasLine(frame.getLineNumber()))
            .toList();
    return !flows.isEmpty()
        && flows.stream()
            .allMatch(flow ->
                flow.isUnchangedAt(
                    frame.getLineNumber(),
                    callee == null ? null : callee.getMethodName(),
                    callee != null && isKnown(callee)));
  }

  /** A static field of the program's classes, if a command assigns it. */
  public synchronized Optional<Field> assignedStatic() {
    return Stream.concat(types.stream(), commands.stream())
        .flatMap(type -> Stream.of(type.getDeclaredFields()))
        .filter(field -> Modifier.isStatic(field.getModifiers()))
        .filter(field -> !Modifier.isFinal(field.getModifiers()) && !field.isSynthetic())
        .filter(field ->
            methods()
                .assignedStatics
                .contains(field.getDeclaringClass().getName() + "." + field.getName()))
        .findFirst();
  }
}
