package org.remora.group.codec;

import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.crash.log.CommandFailedException;
import org.remora.memory.MalformedValueException;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import tools.jackson.databind.JavaType;

/**
 * Encodes one class of exceptions in place of a result: a mark, its name, its message, and its
 * fields by name. Thread-safe.
 */
final class RefusalCodec {
  /** No CBOR value begins with this byte. */
  private static final byte MARK = -1;

  private record Part(Field field, JavaType type, Codec codec) {}

  final Class<? extends RuntimeException> type;

  /** The name of the root in a {@link Shape}. */
  final String name;

  /** In the order of their declarations. */
  private final Map<String, Part> parts = new LinkedHashMap<>();

  private final Codec text;

  /** The one without the message comes first. */
  private final List<Constructor<?>> constructors;

  /** Checks the class, and adds its roots. */
  RefusalCodec(
      Class<? extends RuntimeException> type, Codec.Factory codecs, Map<String, JavaType> roots) {
    this.type = type;
    name = "refusal " + Types.name(type, type.getSimpleName());
    Types.checkKept(type, name);
    text = codecs.message(Types.of(String.class), name);
    if (roots.put(name, Types.of(String.class)) != null) {
      throw new IllegalArgumentException("the " + name + " is given twice");
    }
    addFields(type, codecs);
    parts.forEach((root, part) -> roots.put(root, part.type));
    List<Class<?>> fields =
        parts.values().stream().<Class<?>>map(part -> part.field.getType()).toList();
    List<Class<?>> withMessage = Stream.concat(Stream.of(String.class), fields.stream()).toList();
    constructors =
        Stream.of(fields, withMessage)
            .flatMap(wanted ->
                Stream.of(type.getDeclaredConstructors())
                    .filter(each -> List.of(each.getParameterTypes()).equals(wanted)))
            .toList();
    if (constructors.isEmpty() || Modifier.isAbstract(type.getModifiers())) {
      throw new IllegalArgumentException(
          "the "
              + name
              + " must be a static class with a constructor that takes its fields in order, or its message and then its fields");
    }
    constructors.forEach(this::open);
  }

  private void addFields(Class<?> of, Codec.Factory codecs) {
    if (of == RuntimeException.class) {
      return;
    }
    addFields(Objects.requireNonNull(of.getSuperclass()), codecs);
    for (Field field : of.getDeclaredFields()) {
      if (Shape.isEncoded(field)) {
        String root = name + "." + Types.name(field, field.getName());
        JavaType declared = Types.FACTORY.constructType(field.getGenericType());
        Types.checkKept(field, root);
        open(field);
        parts.put(root, new Part(field, declared, codecs.message(declared, root)));
      }
    }
  }

  private void open(AccessibleObject member) {
    if (!member.trySetAccessible()) {
      throw new IllegalArgumentException(
          "the " + name + " is not accessible; its module must open its package");
    }
  }

  /** Encodes an exception with the fields that the group knows. */
  Value encode(RuntimeException refusal, Shape known) {
    ValueWriter out =
        new ValueWriter()
            .putByte(MARK)
            .putValue(Value.of(name))
            .putValue(text.encode(Value.EMPTY, refusal.getMessage()));
    for (Map.Entry<String, Part> each : new TreeMap<>(parts).entrySet()) {
      if (known.has(each.getKey())) {
        try {
          Part part = each.getValue();
          out.putValue(Value.of(each.getKey()))
              .putValue(part.codec.encode(Value.EMPTY, part.field.get(refusal)));
        } catch (IllegalAccessException e) {
          throw new IllegalStateException("cannot read the " + each.getKey(), e);
        }
      }
    }
    return out.toValue();
  }

  static boolean isRefusal(Value result) {
    return result.length() > 0 && result.byteAt(0) == MARK;
  }

  /** Throws the exception that a result holds, if it holds one. */
  static void throwIfRefusal(Value result, List<RefusalCodec> codecs) {
    if (!isRefusal(result)) {
      return;
    }
    try {
      ValueReader in = new ValueReader(result.slice(1, result.length() - 1));
      String name = in.takeValue().asText();
      for (RefusalCodec codec : codecs) {
        if (codec.name.equals(name)) {
          throw codec.decode(in);
        }
      }
      throw new CommandFailedException(Codec.printable(name));
    } catch (MalformedValueException | ReflectiveOperationException e) {
      throw new IllegalArgumentException(
          "the command was refused, but the refusal cannot be decoded", e);
    }
  }

  private RuntimeException decode(ValueReader in) throws ReflectiveOperationException {
    Object message = text.decode(in.takeValue());
    Map<String, Value> given = new HashMap<>();
    while (!in.isAtEnd()) {
      given.put(in.takeValue().asText(), in.takeValue());
    }
    // No program removes a field, so one of these was renamed, and would be read as null or 0.
    if (!given.keySet().containsAll(parts.keySet())
        && !parts.keySet().containsAll(given.keySet())) {
      return new CommandFailedException(Codec.printable(name + " with other fields: " + message));
    }
    Map<Field, @Nullable Object> values = new LinkedHashMap<>();
    parts.forEach((root, part) ->
        values.put(
            part.field,
            part.codec.decodeNewer(given.getOrDefault(root, text.encode(Value.EMPTY, null)))));
    RuntimeException refusal = create(constructors.get(0), message, values);
    return constructors.size() == 1 || Objects.equals(message, refusal.getMessage())
        ? refusal
        : create(constructors.get(1), message, values);
  }

  private RuntimeException create(
      Constructor<?> constructor, @Nullable Object message, Map<Field, @Nullable Object> values)
      throws ReflectiveOperationException {
    List<@Nullable Object> arguments = new ArrayList<>(values.values());
    if (constructor.getParameterCount() > parts.size()) {
      arguments.add(0, message);
    }
    RuntimeException refusal = type.cast(constructor.newInstance(arguments.toArray()));
    // The constructor may take parameters of one type in another order.
    for (Map.Entry<Field, @Nullable Object> each : values.entrySet()) {
      each.getKey().set(refusal, each.getValue());
    }
    return refusal;
  }
}
