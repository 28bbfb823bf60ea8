package org.remora.group.codec;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;

/**
 * A place inside a {@link Form} for a value of a declared type, or null. The type's serializer is
 * looked up at the first use, because types may be recursive.
 */
final class Slot {
  final JavaType type;
  private volatile @Nullable ValueSerializer<Object> serializer;
  private volatile @Nullable ValueDeserializer<Object> deserializer;

  Slot(JavaType type) {
    this.type = type;
  }

  void write(@Nullable Object value, Output out, SerializationContext provider) {
    if (value == null) {
      out.writeNull();
      return;
    }
    ValueSerializer<Object> known = serializer;
    if (known == null) {
      known = provider.findContentValueSerializer(type, null);
      serializer = known;
    }
    known.serialize(value, out, provider);
  }

  @Nullable Object read(JsonParser in, DeserializationContext context) {
    JsonToken token = in.currentToken();
    if (token == null || token.isStructEnd()) {
      throw new IllegalArgumentException("a value is missing");
    }
    if (token == JsonToken.VALUE_NULL) {
      return null;
    }
    ValueDeserializer<Object> known = deserializer;
    if (known == null) {
      known = context.findContextualValueDeserializer(type, null);
      deserializer = known;
    }
    return known.deserialize(in, context);
  }
}
