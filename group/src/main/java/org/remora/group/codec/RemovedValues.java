package org.remora.group.codec;

import java.lang.reflect.Field;
import java.util.List;
import java.util.stream.Stream;
import org.remora.group.Removed;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;

/** Refuses to encode the enum constants and subtypes that are {@link Removed}. */
@SuppressWarnings("serial") // Never serialized.
final class RemovedValues extends ValueSerializerModifier {
  @Override
  public ValueSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> plain) {
    if (!Types.isRemoved(bean.getBeanClass())) {
      return plain;
    }
    return new ValueSerializer<Object>() {
      @Override
      public void serialize(Object value, JsonGenerator out, SerializationContext provider) {
        throw leftOver(bean.getBeanClass().getSimpleName());
      }
    };
  }

  @Override
  @SuppressWarnings("unchecked") // It gets only constants of its type.
  public ValueSerializer<?> modifyEnumSerializer(
      SerializationConfig config,
      JavaType type,
      BeanDescription.Supplier bean,
      ValueSerializer<?> plain) {
    List<String> removed =
        Stream.of(type.getRawClass().getDeclaredFields())
            .filter(Types::isRemoved)
            .map(Field::getName)
            .toList();
    return new ValueSerializer<Enum<?>>() {
      @Override
      public void serialize(Enum<?> value, JsonGenerator out, SerializationContext provider) {
        if (removed.contains(value.name())) {
          throw leftOver(value.name());
        }
        ((ValueSerializer<Object>) plain).serialize(value, out, provider);
      }
    };
  }

  private static IllegalArgumentException leftOver(String name) {
    return new IllegalArgumentException(name + " is removed, so the migration must replace it");
  }
}
