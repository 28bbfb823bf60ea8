package org.remora.testing.edit;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * A program's own conversion between bytes and objects.
 *
 * @param decode returns null or throws for bytes of another type
 * @param encode the reverse
 * @param <T> the type of the objects
 */
public record Codec<T>(Function<Value, ? extends @Nullable T> decode, Function<T, Value> encode) {
  /** The object in the bytes; null unless encoding it again gives the same length. */
  @Nullable T read(Value bytes) {
    try {
      T object = decode.apply(bytes);
      return object != null && encode.apply(object).length() == bytes.length() ? object : null;
    } catch (RuntimeException | OutOfMemoryError otherType) {
      return null;
    }
  }

  @SuppressWarnings("unchecked") // an object of another type fails in the codec
  Value write(Object object) {
    return encode.apply((T) object);
  }
}
