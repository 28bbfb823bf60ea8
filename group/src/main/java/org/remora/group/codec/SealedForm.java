package org.remora.group.codec;

import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;

/** A value of a sealed type as {@code [name, value]}. The name selects a permitted subtype. */
final class SealedForm implements Form {
  private final Map<String, Slot> subtypes = new TreeMap<>();

  SealedForm(JavaType type) {
    Types.subtypes(type).forEach((name, subtype) -> subtypes.put(name, new Slot(subtype)));
  }

  @Override
  public void write(Object value, Output out, SerializationContext provider) {
    for (Map.Entry<String, Slot> subtype : subtypes.entrySet()) {
      if (subtype.getValue().type.getRawClass().isInstance(value)) {
        out.writeStartArray(value, 2);
        out.writeString(subtype.getKey());
        subtype.getValue().write(value, out, provider);
        out.writeEndArray();
        return;
      }
    }
    throw new IllegalArgumentException(value.getClass().getName() + " is no permitted subtype");
  }

  @Override
  public @Nullable Object read(JsonParser in, DeserializationContext context) {
    Form.expect(JsonToken.START_ARRAY, in.currentToken());
    Form.expect(JsonToken.VALUE_STRING, in.nextToken());
    Slot subtype = subtypes.get(in.getString());
    if (subtype == null) {
      throw new IllegalArgumentException("this program has no subtype " + in.getString());
    }
    in.nextToken();
    Object value = subtype.read(in, context);
    if (value == null) {
      Reading.postponeOrThrow(new IllegalArgumentException("a value is missing"), context);
    }
    Form.expect(JsonToken.END_ARRAY, in.nextToken());
    return value;
  }
}
