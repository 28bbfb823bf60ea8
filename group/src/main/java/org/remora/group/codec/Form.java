package org.remora.group.codec;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.SerializerProvider;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a type that is not left to Jackson. Both methods throw {@link
 * IllegalArgumentException} for what they refuse.
 */
interface Form {
  /** Writes a value. */
  void write(Object value, Output out, SerializerProvider provider) throws IOException;

  /**
   * Reads the value that begins at the current token, and stops at its last token. Returns null
   * only after {@link Reading#postponeOrThrow}.
   */
  @Nullable Object read(JsonParser in, DeserializationContext context) throws IOException;

  /** Refuses any token but the expected one. */
  static void expect(JsonToken expected, @Nullable JsonToken found) {
    if (found != expected) {
      throw new IllegalArgumentException("expected " + expected + ", but found " + found);
    }
  }
}
