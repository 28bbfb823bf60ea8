package org.remora.group.codec;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.time.Month;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.Deserializers;
import tools.jackson.databind.deser.jdk.EnumDeserializer;
import tools.jackson.databind.jsontype.TypeDeserializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.Serializers;
import tools.jackson.databind.ser.jdk.EnumSerializer;
import tools.jackson.databind.type.ArrayType;
import tools.jackson.databind.type.CollectionType;
import tools.jackson.databind.type.MapType;
import tools.jackson.databind.type.ReferenceType;
import tools.jackson.databind.util.ClassUtil;
import tools.jackson.databind.util.EnumResolver;

/** Registers each {@link Form}, and {@link Sharing}, with Jackson. */
@SuppressWarnings("serial") // Never serialized.
final class Forms extends SimpleModule {
  private final boolean state;
  private final Map<String, Comparator<?>> comparators;
  private final Map<Class<?>, Conversion> conversions;

  Forms(
      boolean state,
      Map<String, Comparator<?>> comparators,
      Map<Class<?>, Conversion> conversions) {
    super("remora");
    this.conversions = conversions;
    this.state = state;
    this.comparators = state ? withBuiltIn(comparators) : comparators;
  }

  /** Adds the JDK's comparators, and the reverse of each one. The service's names come first. */
  private static Map<String, Comparator<?>> withBuiltIn(Map<String, Comparator<?>> named) {
    Map<String, Comparator<?>> all = new LinkedHashMap<>(named);
    all.putIfAbsent("java:natural", Comparator.<String>naturalOrder());
    all.putIfAbsent("java:case-insensitive", String.CASE_INSENSITIVE_ORDER);
    new TreeMap<>(all)
        .forEach((name, order) ->
            all.putIfAbsent("java:reversed:" + name, Collections.reverseOrder(order)));
    return all;
  }

  @Override
  public void setupModule(SetupContext context) {
    context.addSerializers(new Writers());
    context.addDeserializers(new Readers());
    context.addHandler(new AbsentComponents());
    context.addSerializerModifier(new Sharing.Writers());
    if (state) {
      context.addDeserializerModifier(new Sharing.Readers());
    }
  }

  /** The form of a type; null if Jackson maps it. */
  private @Nullable Form form(JavaType type) {
    if (conversions.containsKey(type.getRawClass())) {
      return ConvertedForm.of(type.getRawClass(), conversions);
    }
    if (type.isCollectionLikeType() || type.isMapLikeType()) {
      return new ContainerForm(type, state, comparators);
    }
    if (type.hasRawClass(char[].class)) {
      return new Scalars.FreeText(String::toCharArray);
    }
    if (type.hasRawClass(Optional.class)) {
      return new OptionalForm(new Slot(type.containedTypeOrUnknown(0)));
    }
    return Types.isSealed(type.getRawClass())
        ? new SealedForm(type)
        : Scalars.form(type.getRawClass(), state);
  }

  static @Nullable ValueSerializer<?> writer(@Nullable Form form) {
    return form == null
        ? null
        : new ValueSerializer<Object>() {
          @Override
          public void serialize(Object value, JsonGenerator out, SerializationContext provider) {
            form.write(value, (Output) out, provider);
          }
        };
  }

  private @Nullable ValueDeserializer<?> reader(JavaType type) {
    return reader(type, form(type));
  }

  static @Nullable ValueDeserializer<?> reader(JavaType type, @Nullable Form form) {
    return form == null
        ? null
        : new ValueDeserializer<Object>() {
          @Override
          public @Nullable Object deserialize(JsonParser in, DeserializationContext context) {
            return form.read(in, context);
          }

          @Override
          public @Nullable Object getNullValue(DeserializationContext context) {
            return type.isPrimitive() ? ClassUtil.defaultValue(type.getRawClass()) : null;
          }

          @Override
          public Class<?> handledType() {
            return type.getRawClass();
          }

          @Override
          public boolean isCachable() {
            return true;
          }
        };
  }

  private final class Writers implements Serializers {
    @Override
    public @Nullable ValueSerializer<?> findSerializer(
        SerializationConfig config,
        JavaType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format) {
      return writer(form(type));
    }

    /** A month is written as any other enum. Jackson would write its number. */
    @Override
    public @Nullable ValueSerializer<?> findEnumSerializer(
        SerializationConfig config,
        JavaType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format) {
      return type.hasRawClass(Month.class)
          ? EnumSerializer.construct(Month.class, config, bean.get(), format)
          : null;
    }

    @Override
    public @Nullable ValueSerializer<?> findArraySerializer(
        SerializationConfig config,
        ArrayType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format,
        TypeSerializer types,
        ValueSerializer<Object> elements) {
      return writer(form(type));
    }

    @Override
    public @Nullable ValueSerializer<?> findCollectionSerializer(
        SerializationConfig config,
        CollectionType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format,
        TypeSerializer types,
        ValueSerializer<Object> elements) {
      return writer(form(type));
    }

    @Override
    public @Nullable ValueSerializer<?> findMapSerializer(
        SerializationConfig config,
        MapType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format,
        ValueSerializer<Object> keys,
        TypeSerializer types,
        ValueSerializer<Object> values) {
      return writer(form(type));
    }

    @Override
    public @Nullable ValueSerializer<?> findReferenceSerializer(
        SerializationConfig config,
        ReferenceType type,
        BeanDescription.Supplier bean,
        JsonFormat.Value format,
        TypeSerializer types,
        ValueSerializer<Object> content) {
      return writer(form(type));
    }
  }

  private final class Readers extends Deserializers.Base {
    @Override
    public boolean hasDeserializerFor(DeserializationConfig config, Class<?> type) {
      return false; // Jackson asks only to find out which classes may be created by name.
    }

    @Override
    public @Nullable ValueDeserializer<?> findEnumDeserializer(
        JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
      if (!type.hasRawClass(Month.class)) {
        return null;
      }
      EnumResolver names = EnumResolver.constructFor(config, bean.getClassInfo());
      return new EnumDeserializer(names, false, null, names);
    }

    @Override
    public @Nullable ValueDeserializer<?> findReferenceDeserializer(
        ReferenceType type,
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        TypeDeserializer types,
        ValueDeserializer<?> content) {
      return reader(type);
    }

    @Override
    public @Nullable ValueDeserializer<?> findArrayDeserializer(
        ArrayType type,
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        TypeDeserializer types,
        ValueDeserializer<?> elements) {
      return reader(type);
    }

    @Override
    public @Nullable ValueDeserializer<?> findBeanDeserializer(
        JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
      return reader(type);
    }

    @Override
    public @Nullable ValueDeserializer<?> findCollectionDeserializer(
        CollectionType type,
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        TypeDeserializer types,
        ValueDeserializer<?> elements) {
      return reader(type);
    }

    @Override
    public @Nullable ValueDeserializer<?> findMapDeserializer(
        MapType type,
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        KeyDeserializer keys,
        TypeDeserializer types,
        ValueDeserializer<?> values) {
      return reader(type);
    }
  }
}
