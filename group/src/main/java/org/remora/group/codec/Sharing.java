package org.remora.group.codec;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.exc.ValueInstantiationException;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.ser.ResolvableSerializer;
import com.fasterxml.jackson.databind.type.ArrayType;
import com.fasterxml.jackson.databind.type.CollectionType;
import com.fasterxml.jackson.databind.type.MapType;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.compact.ObjectNumbers;

/**
 * Keeps shared references in a state. If a job is both in a queue and in a map, a change of it must
 * show in both after a restore too. Otherwise a restored replica would diverge from the others.
 *
 * <p>All objects, arrays and containers are numbered in the order in which their encodings end. The
 * second reference to a mutable one is written as its number. A reference to an object that has not
 * ended closes a cycle. It is written as -1 for the first object that began, -2 for the second, and
 * so on. An immutable value is written anew each time; that ends, because each cycle has a mutable
 * object.
 *
 * <p>An object of a subclass is refused, because it would be restored as the declared class.
 */
final class Sharing {
  private Sharing() {}

  /** Whether immutable values are shared may differ between replicas, so it is not written. */
  static boolean isMutable(Object value) {
    return !(value instanceof Record) && !Container.isImmutable(value);
  }

  private static boolean isNumbered(Class<?> type) {
    return Types.hasFields(type) || Scalars.isMutable(type);
  }

  /** Wraps the serializers of objects, arrays and containers. */
  static final class Writers extends BeanSerializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public JsonSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription bean, JsonSerializer<?> plain) {
      Class<?> type = bean.getBeanClass();
      return isNumbered(type) ? new Writer(plain, type) : plain;
    }

    @Override
    public JsonSerializer<?> modifyArraySerializer(
        SerializationConfig config, ArrayType type, BeanDescription bean, JsonSerializer<?> plain) {
      return new Writer(plain, null);
    }

    @Override
    public JsonSerializer<?> modifyCollectionSerializer(
        SerializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonSerializer<?> plain) {
      return new Writer(plain, null);
    }

    @Override
    public JsonSerializer<?> modifyMapSerializer(
        SerializationConfig config, MapType type, BeanDescription bean, JsonSerializer<?> plain) {
      return new Writer(plain, null);
    }
  }

  private static final class Writer extends JsonSerializer<Object>
      implements ResolvableSerializer, ContextualSerializer {
    private final JsonSerializer<Object> plain;

    /** The class that values must have; null for arrays and containers. */
    private final @Nullable Class<?> exact;

    @SuppressWarnings("unchecked") // It gets only values of its type.
    Writer(JsonSerializer<?> plain, @Nullable Class<?> exact) {
      this.plain = (JsonSerializer<Object>) plain;
      this.exact = exact;
    }

    @Override
    public void resolve(SerializerProvider provider) throws JsonMappingException {
      if (plain instanceof ResolvableSerializer resolvable) {
        resolvable.resolve(provider);
      }
    }

    @Override
    public JsonSerializer<?> createContextual(SerializerProvider provider, BeanProperty property)
        throws JsonMappingException {
      return new Writer(provider.handleSecondaryContextualization(plain, property), exact);
    }

    @Override
    public void serialize(Object value, JsonGenerator generator, SerializerProvider provider)
        throws IOException {
      Output out = (Output) generator;
      if (exact != null && value.getClass() != exact) {
        throw new IllegalArgumentException(
            value.getClass().getName()
                + " would be restored as its superclass; declare a sealed abstract type");
      }
      if (!out.sharing) {
        out.enter(value);
        out.begun++;
        plain.serialize(value, out, provider);
        out.count++;
        out.leave(value);
      } else if (!isMutable(value)) {
        out.begun++;
        plain.serialize(value, out, provider);
        out.count++;
      } else if (out.survey != null) {
        if (out.survey.beginObject(value, out)) {
          plain.serialize(value, out, provider);
          out.survey.end(out);
        }
      } else {
        int number =
            out.sorting && out.ranks != null
                ? out.ranks.getOrDefault(value, ObjectNumbers.NONE)
                : out.numbers.get(value);
        if (number != ObjectNumbers.NONE && (number >= 0 || !out.sorting)) {
          out.writeNumber(number);
          return;
        }
        // Each key is numbered anew while it is sorted, so a cycle through keys would never end.
        if (out.sorting && !out.inKeys.add(value)) {
          throw new Survey.Needed();
        }
        out.numbers.put(value, ~out.begun++);
        plain.serialize(value, out, provider);
        out.numbers.put(value, out.count++);
        if (out.sorting) {
          out.inKeys.remove(value);
        }
      }
    }
  }

  /** Wraps the deserializers of the same types as {@link Writers}. */
  static final class Readers extends BeanDeserializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> plain) {
      return isNumbered(bean.getBeanClass()) ? new Reader(plain, bean.getBeanClass()) : plain;
    }

    @Override
    public JsonDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription bean,
        JsonDeserializer<?> plain) {
      return new Reader(plain, type.getRawClass());
    }

    @Override
    public JsonDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription bean,
        JsonDeserializer<?> plain) {
      return new Reader(plain, type.getRawClass());
    }

    @Override
    public JsonDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription bean,
        JsonDeserializer<?> plain) {
      return new Reader(plain, type.getRawClass());
    }
  }

  private static final class Reader extends DelegatingDeserializer {
    private static final long serialVersionUID = 1;

    private final Class<?> type;

    Reader(JsonDeserializer<?> plain, Class<?> type) {
      super(plain);
      this.type = type;
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> plain) {
      return new Reader(plain, type);
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context)
        throws IOException {
      Reading reading = Reading.of(context);
      if (in.hasToken(JsonToken.VALUE_NUMBER_INT)) {
        return reading.resolve(in.getIntValue(), type);
      }
      int place = reading.begin();
      Object value = reading.previous();
      if (type.isRecord()) {
        value = readRecord(in, context);
      } else if (_delegatee instanceof BeanDeserializer fields) {
        Form.expect(JsonToken.START_OBJECT, in.currentToken());
        if (value == null) {
          value = fields.getValueInstantiator().createUsingDefault(context);
          reading.created(place, value);
        }
        fields.deserialize(in, context, value);
      } else {
        Object read = _delegatee.deserialize(in, context);
        if (value instanceof Object[] array) {
          System.arraycopy(read, 0, array, 0, array.length);
        } else if (value == null || !isMutable(value)) {
          value = read;
        }
      }
      reading.end(place, value);
      return value;
    }

    private @Nullable Object readRecord(JsonParser in, DeserializationContext context)
        throws IOException {
      Form.expect(JsonToken.START_OBJECT, in.currentToken());
      int depth = in.getParsingContext().getNestingDepth();
      try {
        return _delegatee.deserialize(in, context);
      } catch (ValueInstantiationException refused) {
        Reading.postponeOrThrow(refused, context);
        // Jackson calls the constructor after the last component, or at the end of the record.
        if (in.getParsingContext().getNestingDepth() >= depth) {
          Form.expect(JsonToken.END_OBJECT, in.nextToken());
        }
        return null;
      }
    }
  }
}
