package org.remora.group.codec;

import org.jspecify.annotations.Nullable;
import org.remora.group.codec.compact.ObjectNumbers;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.type.ArrayType;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;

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
  static final class Writers extends ValueSerializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public ValueSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> plain) {
      Class<?> type = bean.getBeanClass();
      return isNumbered(type) ? new Writer(plain, type) : plain;
    }

    @Override
    public ValueSerializer<?> modifyArraySerializer(
        SerializationConfig config,
        ArrayType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> plain) {
      return new Writer(plain, null);
    }

    @Override
    public ValueSerializer<?> modifyCollectionSerializer(
        SerializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> plain) {
      return new Writer(plain, null);
    }

    @Override
    public ValueSerializer<?> modifyMapSerializer(
        SerializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueSerializer<?> plain) {
      return new Writer(plain, null);
    }
  }

  private static final class Writer extends ValueSerializer<Object> {
    private final ValueSerializer<Object> plain;

    /** The class that values must have; null for arrays and containers. */
    private final @Nullable Class<?> exact;

    @SuppressWarnings("unchecked") // It gets only values of its type.
    Writer(ValueSerializer<?> plain, @Nullable Class<?> exact) {
      this.plain = (ValueSerializer<Object>) plain;
      this.exact = exact;
    }

    @Override
    public void resolve(SerializationContext provider) {
      plain.resolve(provider);
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext provider, BeanProperty property) {
      return new Writer(provider.handleSecondaryContextualization(plain, property), exact);
    }

    @Override
    public void serialize(Object value, JsonGenerator generator, SerializationContext provider) {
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
  static final class Readers extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1;

    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> plain) {
      return isNumbered(bean.getBeanClass()) ? new Reader(plain, bean.getBeanClass()) : plain;
    }

    @Override
    public ValueDeserializer<?> modifyArrayDeserializer(
        DeserializationConfig config,
        ArrayType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> plain) {
      return new Reader(plain, type.getRawClass());
    }

    @Override
    public ValueDeserializer<?> modifyCollectionDeserializer(
        DeserializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> plain) {
      return new Reader(plain, type.getRawClass());
    }

    @Override
    public ValueDeserializer<?> modifyMapDeserializer(
        DeserializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        ValueDeserializer<?> plain) {
      return new Reader(plain, type.getRawClass());
    }
  }

  private static final class Reader extends DelegatingDeserializer {
    private final Class<?> type;

    Reader(ValueDeserializer<?> plain, Class<?> type) {
      super(plain);
      this.type = type;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> plain) {
      return new Reader(plain, type);
    }

    @Override
    public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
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

    private @Nullable Object readRecord(JsonParser in, DeserializationContext context) {
      Form.expect(JsonToken.START_OBJECT, in.currentToken());
      int depth = in.streamReadContext().getNestingDepth();
      try {
        return _delegatee.deserialize(in, context);
      } catch (ValueInstantiationException refused) {
        Reading.postponeOrThrow(refused, context);
        // Jackson calls the constructor after the last component, or at the end of the record.
        if (in.streamReadContext().getNestingDepth() >= depth) {
          Form.expect(JsonToken.END_OBJECT, in.nextToken());
        }
        return null;
      }
    }
  }
}
