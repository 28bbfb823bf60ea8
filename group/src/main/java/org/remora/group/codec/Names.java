package org.remora.group.codec;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.remora.group.EncodedAs;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedField;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.introspect.VisibilityChecker;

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
  public @Nullable Object findSerializer(MapperConfig<?> config, Annotated type) {
    return Forms.writer(converted(type));
  }

  @Override
  public @Nullable Object findDeserializer(MapperConfig<?> config, Annotated type) {
    return Forms.reader(Types.of(type.getRawType()), converted(type));
  }

  @Override
  public @Nullable PropertyName findNameForSerialization(MapperConfig<?> config, Annotated member) {
    EncodedAs name = member.getAnnotation(EncodedAs.class);
    return name == null ? null : PropertyName.construct(name.value());
  }

  @Override
  public @Nullable PropertyName findNameForDeserialization(
      MapperConfig<?> config, Annotated member) {
    return findNameForSerialization(config, member);
  }

  /** Stored commands may spell a record as the only argument of a constructor or of valueOf. */
  @Override
  public VisibilityChecker findAutoDetectVisibility(
      MapperConfig<?> config, AnnotatedClass type, VisibilityChecker checker) {
    return type.getRawType().isRecord()
        ? checker
            .withCreatorVisibility(Visibility.ANY)
            .withScalarConstructorVisibility(Visibility.ANY)
        : checker;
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
  public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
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
