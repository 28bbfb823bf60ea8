package org.remora.group.codec;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueReader;
import org.remora.memory.ValueWriter;
import tools.jackson.databind.JavaType;

/**
 * Encodes the events of one service: the name of the class, and then the value as a result has it.
 * Thread-safe; all methods throw {@link IllegalArgumentException} for what they refuse.
 */
public final class EventCodec {
  /** Begins the names of these roots in a {@link Shape}. */
  static final String ROOT = "event ";

  private record Kind(String name, Class<?> type, Value header, Codec fields) {}

  private final Map<Class<?>, Kind> byClass = new HashMap<>();
  private final Map<String, Kind> byName = new HashMap<>();

  /** Checks the classes, and adds their roots. */
  EventCodec(List<Class<?>> declared, Codec.Factory codecs, Map<String, JavaType> roots) {
    Map<String, JavaType> types = new TreeMap<>();
    declared.forEach(type -> Types.addSubtypes(Types.of(type), types));
    types.forEach((name, type) -> {
      Types.checkKept(type.getRawClass(), ROOT + name);
      Value header = new ValueWriter().putValue(Value.of(name)).toValue();
      Kind kind = new Kind(name, type.getRawClass(), header, codecs.message(type, name));
      byClass.put(kind.type, kind);
      byName.put(name, kind);
      roots.put(ROOT + name, type);
    });
  }

  /** The bytes of an event; null if the group's shape does not have its class yet. */
  public @Nullable Value encode(Object event, Shape known) {
    Class<?> type = event instanceof Enum<?> one ? one.getDeclaringClass() : event.getClass();
    Kind kind = byClass.get(type);
    if (kind == null) {
      throw undeclared(type);
    }
    if (!known.has(ROOT + kind.name)) {
      return null;
    }
    Value fields = kind.fields.encode(Value.EMPTY, event);
    String unknown = known.unknownIn(ROOT + kind.name, fields);
    if (unknown != null) {
      throw new IllegalArgumentException(
          "the group's program has no " + kind.name + " with " + unknown);
    }
    return new ValueWriter(kind.header.length() + fields.length())
        .putBytes(kind.header)
        .putBytes(fields)
        .toValue();
  }

  /** Refuses a type that no event of this program has. */
  public void checkSubscribable(Class<?> type) {
    if (byClass.keySet().stream().noneMatch(type::isAssignableFrom)) {
      throw undeclared(type);
    }
  }

  private static IllegalArgumentException undeclared(Class<?> type) {
    return new IllegalArgumentException(
        type.getName() + " is no event of this service; pass its class to Service.withEvents");
  }

  /** Decodes an event; null if it has another type. */
  public <E> @Nullable E decode(Value bytes, Class<E> type) {
    Value name = new ValueReader(bytes).takeValue();
    Kind kind = byName.get(name.asText());
    // A class that this program lacks may be a new subtype of the wanted one.
    if (kind == null && !byClass.containsKey(type)) {
      throw new IllegalArgumentException("this program has no " + Codec.printable(name.asText()));
    }
    if (kind == null || !type.isAssignableFrom(kind.type)) {
      return null;
    }
    int from = kind.header.length();
    return type.cast(
        Objects.requireNonNull(kind.fields.decodeNewer(bytes.slice(from, bytes.length() - from))));
  }
}
