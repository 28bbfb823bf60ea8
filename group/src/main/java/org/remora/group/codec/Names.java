package org.remora.group.codec;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.group.EncodedAs;

/**
 * Gives Jackson the names of {@link EncodedAs}, and hides Jackson's own annotations from it. Those
 * could drop a field, ignore an unknown one, or take a class name from the input. Conversions are
 * given here too, because Jackson asks for annotations before any other mapping.
 */
final class Names extends NopAnnotationIntrospector {
  private static final long serialVersionUID = 1;

  private final transient Map<Class<?>, Conversion> conversions;

  Names(Map<Class<?>, Conversion> conversions) {
    this.conversions = conversions;
  }

  private @Nullable Form converted(Annotated type) {
    // Jackson describes some boxes by their primitive classes. Forms sees the declared ones.
    return type instanceof AnnotatedClass && !type.getRawType().isPrimitive()
        ? ConvertedForm.of(type.getRawType(), conversions)
        : null;
  }

  @Override
  public @Nullable Object findSerializer(Annotated type) {
    return Forms.writer(converted(type));
  }

  @Override
  public @Nullable Object findDeserializer(Annotated type) {
    return Forms.reader(Types.of(type.getRawType()), converted(type));
  }

  @Override
  public @Nullable PropertyName findNameForSerialization(Annotated member) {
    EncodedAs name = member.getAnnotation(EncodedAs.class);
    return name == null ? null : PropertyName.construct(name.value());
  }

  @Override
  public @Nullable PropertyName findNameForDeserialization(Annotated member) {
    return findNameForSerialization(member);
  }

  @Override
  public String[] findEnumValues(
      MapperConfig<?> config, AnnotatedClass type, Enum<?>[] constants, String[] names) {
    for (int i = 0; i < constants.length; i++) {
      for (AnnotatedField field : type.fields()) {
        if (field.getName().equals(constants[i].name())) {
          names[i] = Types.name(field.getAnnotated(), field.getName());
        }
      }
    }
    return names;
  }

  /**
   * Leaves out the components of a record that are null, 0 or false. So an earlier program reads a
   * record with a new component as long as that component is not used.
   */
  @Override
  public JsonInclude.Value findPropertyInclusion(Annotated annotated) {
    if (annotated instanceof AnnotatedMember member && member.getDeclaringClass().isRecord()) {
      return JsonInclude.Value.empty()
          .withValueInclusion(
              member.getRawType().isPrimitive()
                  ? JsonInclude.Include.NON_DEFAULT
                  : JsonInclude.Include.NON_NULL);
    }
    return JsonInclude.Value.empty();
  }
}
