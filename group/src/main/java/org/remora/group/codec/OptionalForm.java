package org.remora.group.codec;

import java.util.Optional;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;

/** An {@link Optional} as {@code [value]} or {@code [null]}, so that an empty one is not null. */
record OptionalForm(Slot content) implements Form {
  @Override
  public void write(Object value, Output out, SerializationContext provider) {
    out.writeStartArray(value, 1);
    content.write(((Optional<?>) value).orElse(null), out, provider);
    out.writeEndArray();
  }

  @Override
  public Object read(JsonParser in, DeserializationContext context) {
    Form.expect(JsonToken.START_ARRAY, in.currentToken());
    in.nextToken();
    Object value = content.read(in, context);
    Form.expect(JsonToken.END_ARRAY, in.nextToken());
    return Optional.ofNullable(value);
  }
}
