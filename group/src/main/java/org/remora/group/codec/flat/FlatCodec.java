package org.remora.group.codec.flat;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.memory.ValueWriter;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.ClassIntrospector;
import tools.jackson.databind.util.ClassUtil;

/**
 * Codes a string, a byte array, an integer or a boolean, or a record of those. It reads only the
 * spelling that it writes, and refuses nothing itself. So every replica accepts the same bytes and
 * gives the same errors, whether its release has this class or not. Thread-safe.
 */
public final class FlatCodec {
  /** The result of {@link #decode} for bytes that are left to Jackson. */
  public static final Object OTHER = new Object();

  private static final int MAP = 0xbf;
  private static final int END = 0xff;

  /**
   * A component of a record.
   *
   * @param absent the value that is not written: null, 0 or false
   */
  private record Part(
      Value name, Item item, AnnotatedMember accessor, int position, @Nullable Object absent) {}

  /** Null for a record. */
  private final @Nullable Item single;

  private final @Nullable Constructor<?> constructor;
  private final Part[] parts;

  private FlatCodec(@Nullable Item single, @Nullable Constructor<?> constructor, List<Part> parts) {
    this.single = single;
    this.constructor = constructor;
    this.parts = parts.toArray(Part[]::new);
  }

  /**
   * The codec of a type; null if the type is not flat.
   *
   * @param mapper gives the names of the components, and their order
   * @param converted the classes that the service codes in its own way
   */
  public static @Nullable FlatCodec of(
      ObjectMapper mapper, JavaType type, Set<Class<?>> converted) {
    Class<?> raw = type.getRawClass();
    if (converted.stream().anyMatch(each -> each.isAssignableFrom(raw) || Item.of(each) != null)) {
      return null;
    } else if (!raw.isRecord()) {
      Item item = Item.of(raw);
      return item == null || raw.isPrimitive() ? null : new FlatCodec(item, null, List.of());
    }
    List<RecordComponent> components = List.of(raw.getRecordComponents());
    List<String> names = components.stream().map(RecordComponent::getName).toList();
    List<Part> parts = new ArrayList<>();
    ClassIntrospector classes = mapper.serializationConfig().classIntrospectorInstance();
    for (BeanPropertyDefinition property :
        classes
            .introspectForSerialization(type, classes.introspectClassAnnotations(type))
            .findProperties()) {
      int position = names.indexOf(property.getInternalName());
      AnnotatedMember accessor = property.getAccessor();
      Class<?> of = position < 0 ? Object.class : components.get(position).getType();
      Item item = Item.of(of);
      ValueWriter name = new ValueWriter();
      if (item == null || accessor == null || !Item.TEXT.write(property.getName(), name)) {
        return null;
      }
      accessor.fixAccess(true);
      Object absent = of.isPrimitive() ? ClassUtil.defaultValue(of) : null;
      parts.add(new Part(name.toValue(), item, accessor, position, absent));
    }
    Object[] types = components.stream().map(RecordComponent::getType).toArray();
    return Stream.of(raw.getDeclaredConstructors())
        .filter(each -> Arrays.equals(each.getParameterTypes(), types))
        .filter(each -> parts.size() == types.length && each.trySetAccessible())
        .map(each -> new FlatCodec(null, each, parts))
        .findFirst()
        .orElse(null);
  }

  /** The bytes of a value after a header; null if the value is left to Jackson. */
  public @Nullable Value encode(Value header, @Nullable Object value) {
    ValueWriter out = new ValueWriter().putBytes(header);
    if (value == null) {
      return out.putByte(Item.NULL).toValue();
    } else if (single != null) {
      return single.write(value, out) ? out.toValue() : null;
    }
    out.putByte(MAP);
    for (Part part : parts) {
      Object content;
      try {
        content = part.accessor.getValue(value);
      } catch (IllegalArgumentException thrownAgainByJackson) {
        return null;
      }
      if (content != null
          && !content.equals(part.absent)
          && !part.item.write(content, out.putBytes(part.name))) {
        return null;
      }
    }
    return out.putByte(END).toValue();
  }

  /**
   * Whether a record's constructor and accessors give its components back unchanged. Decoding the
   * result of {@link #encode} then gives an equal record, because each item is coded exactly.
   */
  public boolean isKeptByConstructor(Object value) {
    if (constructor == null) {
      return false;
    }
    try {
      @Nullable Object[] components = new Object[parts.length];
      for (Part part : parts) {
        Object content = part.accessor.getValue(value);
        // The constructor may change an array.
        components[part.position] = content instanceof byte[] bytes ? bytes.clone() : content;
      }
      Object copy = constructor.newInstance(components);
      for (Part part : parts) {
        if (!Objects.deepEquals(part.accessor.getValue(copy), part.accessor.getValue(value))) {
          return false;
        }
      }
      return true;
    } catch (ReflectiveOperationException | IllegalArgumentException thrownAgainByDecoding) {
      return false;
    }
  }

  /** The value of these bytes, or {@link #OTHER}. Any input is safe. */
  public @Nullable Object decode(Value bytes) {
    if (bytes.length() == 1 && Byte.toUnsignedInt(bytes.byteAt(0)) == Item.NULL) {
      return null;
    }
    Item.Input in = new Item.Input(bytes);
    if (single != null) {
      Object value = single.read(in);
      return value != null && in.isAtEnd() ? value : OTHER;
    }
    if (constructor == null || in.next() != MAP) {
      return OTHER;
    }
    @Nullable Object[] components = new Object[parts.length];
    for (Part part : parts) {
      components[part.position] = part.absent;
      if (in.skips(part.name)) {
        components[part.position] = part.item.read(in);
        if (components[part.position] == null) {
          return OTHER;
        }
      }
    }
    try {
      return in.next() == END && in.isAtEnd() ? constructor.newInstance(components) : OTHER;
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof Error error) {
        throw error; // A second attempt could hide that this JVM lacks memory.
      }
      return OTHER; // Jackson reports it, or gives the constructor other values.
    } catch (ReflectiveOperationException reportedByJackson) {
      return OTHER;
    }
  }
}
