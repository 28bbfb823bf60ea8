package org.remora.group.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import java.io.IOException;
import java.lang.reflect.Field;
import java.util.List;
import java.util.stream.Stream;
import org.remora.group.Removed;

/** Refuses to encode the enum constants and subtypes that are {@link Removed}. */
@SuppressWarnings("serial") // Never serialized.
final class RemovedValues extends BeanSerializerModifier {
  @Override
  public JsonSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription bean, JsonSerializer<?> plain) {
    if (!Types.isRemoved(bean.getBeanClass())) {
      return plain;
    }
    return new JsonSerializer<Object>() {
      @Override
      public void serialize(Object value, JsonGenerator out, SerializerProvider provider) {
        throw leftOver(bean.getBeanClass().getSimpleName());
      }
    };
  }

  @Override
  @SuppressWarnings("unchecked") // It gets only constants of its type.
  public JsonSerializer<?> modifyEnumSerializer(
      SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> plain) {
    List<String> removed =
        Stream.of(type.getRawClass().getDeclaredFields())
            .filter(Types::isRemoved)
            .map(Field::getName)
            .toList();
    return new JsonSerializer<Enum<?>>() {
      @Override
      public void serialize(Enum<?> value, JsonGenerator out, SerializerProvider provider)
          throws IOException {
        if (removed.contains(value.name())) {
          throw leftOver(value.name());
        }
        ((JsonSerializer<Object>) plain).serialize(value, out, provider);
      }
    };
  }

  private static IllegalArgumentException leftOver(String name) {
    return new IllegalArgumentException(name + " is removed, so the migration must replace it");
  }
}
