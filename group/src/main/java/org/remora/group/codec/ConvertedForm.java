package org.remora.group.codec;

import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationContext;

/**
 * A value of a further type, as the value that its {@link Conversion} gives. That value is written
 * as a copy without references: a converter may or may not return the same objects each time.
 */
record ConvertedForm(Class<?> type, Conversion conversion, Slot encoded) implements Form {
  /** The form of a type; null if it has no conversion. */
  static @Nullable Form of(Class<?> type, Map<Class<?>, Conversion> conversions) {
    Conversion conversion = conversions.get(type);
    return conversion == null
        ? null
        : new ConvertedForm(type, conversion, new Slot(Types.of(conversion.encoded())));
  }

  @Override
  public void write(Object value, Output out, SerializationContext provider) {
    boolean sharing = out.sharing;
    out.sharing = false;
    Object converted = convert(conversion.encode(), value, "encoder");
    // An encoder may return its argument as another type, whose writer then looks for cycles.
    Object guard = conversion.encoded().isInstance(value) ? new Object() : value;
    out.enter(guard);
    encoded.write(converted, out, provider);
    out.leave(guard);
    out.sharing = sharing;
  }

  @Override
  public @Nullable Object read(JsonParser in, DeserializationContext context) {
    Object value = encoded.read(in, context);
    if (Reading.hasGap(context)) {
      return null; // The value may lack a batch, which the decoder would refuse.
    } else if (value == null) {
      throw new IllegalArgumentException("a value is missing");
    }
    return convert(conversion.decode(), value, "decoder");
  }

  private Object convert(UnaryOperator<Object> converter, Object value, String role) {
    try {
      return Objects.requireNonNull(converter.apply(value), "it returned null");
    } catch (RuntimeException e) {
      throw new IllegalArgumentException(
          "the " + role + " of " + type.getSimpleName() + " failed: " + e, e);
    }
  }
}
