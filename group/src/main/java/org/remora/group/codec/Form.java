package org.remora.group.codec;

import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;

/**
 * The encoding of a type that is not left to Jackson. Both methods throw {@link
 * IllegalArgumentException} for what they refuse.
 */
interface Form {
  /** Writes a value. */
  void write(Object value, Output out, SerializationContext provider);

  /**
   * Reads the value that begins at the current token, and stops at its last token. Returns null
   * only after {@link Reading#postponeOrThrow}.
   */
  @Nullable Object read(JsonParser in, DeserializationContext context);

  /** Refuses any token but the expected one. */
  static void expect(JsonToken expected, @Nullable JsonToken found) {
    if (found != expected) {
      throw new IllegalArgumentException("expected " + expected + ", but found " + found);
    }
  }
}
