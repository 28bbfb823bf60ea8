package org.remora.group.codec;

import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.remora.group.EncodedAs;
import org.remora.group.Removed;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.type.TypeFactory;

/** Finds out from declarations alone whether the values of a type can be encoded and rebuilt. */
public final class Types {
  static final TypeFactory FACTORY = TypeFactory.createDefaultInstance();
  private static final String OR_CONVERT = ", or convert it with Service.withType";

  private final Set<JavaType> checked = new HashSet<>();

  private final Map<Class<?>, Conversion> conversions;

  private Types(Map<Class<?>, Conversion> conversions) {
    this.conversions = conversions;
  }

  /** The type of a class without type arguments. */
  public static JavaType of(Class<?> type) {
    return FACTORY.constructType(type);
  }

  /** A subclass of a type, with the type arguments that follow from those of the type. */
  public static JavaType narrow(JavaType type, Class<?> subclass) {
    return subclass.getTypeParameters().length == 0
        ? of(subclass)
        : FACTORY.constructSpecializedType(type, subclass);
  }

  /**
   * The permitted subtypes of a sealed abstract type, at any depth; or else the type itself.
   *
   * @return the types by their encoded names
   * @throws IllegalArgumentException if two have the same name
   */
  public static Map<String, JavaType> subtypes(JavaType type) {
    Map<String, JavaType> found = new TreeMap<>();
    addSubtypes(type, found);
    return found;
  }

  /** Adds the {@link #subtypes} of a type to those that were found. */
  public static void addSubtypes(JavaType type, Map<String, JavaType> found) {
    Class<?> raw = type.getRawClass();
    if (isSealed(raw)) {
      for (Class<?> permitted : raw.getPermittedSubclasses()) {
        addSubtypes(narrow(type, permitted), found);
      }
      return;
    }
    String name = name(raw, raw.getSimpleName());
    JavaType other = found.put(name, type);
    if (other != null && !other.hasRawClass(raw)) {
      throw new IllegalArgumentException(
          other.getRawClass().getName()
              + " and "
              + raw.getName()
              + " are both named "
              + name
              + "; rename one with @EncodedAs");
    }
  }

  static String name(AnnotatedElement element, String inSource) {
    EncodedAs name = element.getAnnotation(EncodedAs.class);
    return name == null ? inSource : name.value();
  }

  static boolean isRemoved(AnnotatedElement element) {
    return element.isAnnotationPresent(Removed.class);
  }

  /** Refuses {@link Removed} at a part that older clients may still need. */
  static void checkKept(AnnotatedElement element, String name) {
    if (isRemoved(element)) {
      throw new IllegalArgumentException(
          "the " + name + " cannot be @Removed; stop using it instead");
    }
  }

  static boolean isSealed(Class<?> type) {
    return type.isSealed() && Modifier.isAbstract(type.getModifiers()) && !Scalars.contains(type);
  }

  /** Whether a type is encoded as its fields. */
  static boolean hasFields(Class<?> type) {
    return !Scalars.contains(type)
        && !type.isArray()
        && !isSealed(type)
        && type != Optional.class
        && !Collection.class.isAssignableFrom(type)
        && !Map.class.isAssignableFrom(type);
  }

  /** Refuses a type that cannot be encoded, with the path to the field that is the cause. */
  static void check(JavaType type, String where, Map<Class<?>, Conversion> conversions) {
    new Types(conversions).visit(type, where);
  }

  /** The type that is written for a declared one, after all conversions. */
  private JavaType encoded(JavaType declared, String where) {
    JavaType type = declared;
    for (int steps = 0; steps <= conversions.size(); steps++) {
      Conversion conversion = conversions.get(type.getRawClass());
      if (conversion == null) {
        return type;
      }
      type = of(conversion.encoded());
    }
    throw refusal(where, type.getRawClass(), "is converted to itself by Service.withType");
  }

  private void visit(JavaType declared, String where) {
    JavaType type = encoded(declared, where);
    Class<?> raw = type.getRawClass();
    if (Scalars.contains(raw) && raw != Enum.class) {
      return;
    }
    if (!checked.add(type)) {
      return;
    }
    if (type.isContainerType()) {
      if (!type.isArrayType() && Container.allowedBy(raw) == null) {
        throw refusal(
            where, raw, "is not supported; declare a List, Set, Deque or Map" + OR_CONVERT);
      }
      if (type.isMapLikeType()) {
        visit(type.getKeyType(), where);
      }
      visit(type.getContentType(), where);
    } else if (raw == Optional.class) {
      visit(type.containedTypeOrUnknown(0), where);
    } else if (isSealed(raw)) {
      subtypes(type).forEach((name, subtype) -> visit(subtype, where + "(" + name + ")"));
    } else {
      checkClass(raw, where);
      visitFields(type, where);
    }
  }

  private static void checkClass(Class<?> raw, String where) {
    if (raw == Object.class) {
      throw refusal(where, raw, "says nothing about its values; declare their type");
    }
    if (isOfJdk(raw) || Map.Entry.class.isAssignableFrom(raw)) {
      throw refusal(where, raw, "is not supported; use a record of plain values" + OR_CONVERT);
    }
    if (Modifier.isAbstract(raw.getModifiers())) {
      throw refusal(
          where, raw, "is abstract; make it sealed, so that its subtypes are known" + OR_CONVERT);
    }
    if (raw.isRecord()) {
      return;
    }
    if (raw.isAnonymousClass()
        || raw.isLocalClass()
        || raw.isSynthetic()
        || (raw.isMemberClass() && !Modifier.isStatic(raw.getModifiers()))) {
      throw refusal(where, raw, "is an inner class; make it a static class or a record");
    }
    if (Arrays.stream(raw.getDeclaredConstructors()).noneMatch(c -> c.getParameterCount() == 0)) {
      throw refusal(
          where, raw, "needs a constructor without parameters, which may be private" + OR_CONVERT);
    }
  }

  private void visitFields(JavaType type, String where) {
    Set<String> names = new HashSet<>();
    Set<String> inSource = new HashSet<>();
    for (JavaType at = type; !at.hasRawClass(Object.class); at = at.getSuperClass()) {
      Class<?> raw = at.getRawClass();
      if (isOfJdk(raw) && raw != Record.class) {
        throw refusal(where, raw, "is not supported as a superclass; use a field" + OR_CONVERT);
      }
      if (!isOfJdk(raw) && !raw.getModule().isOpen(raw.getPackageName(), jackson())) {
        throw refusal(where, raw, "is not accessible; its module must open its package");
      }
      for (Field field : raw.getDeclaredFields()) {
        if (Modifier.isStatic(field.getModifiers()) || field.isSynthetic()) {
          continue;
        }
        String path = where + "." + field.getName();
        if (!names.add(name(field, field.getName())) || !inSource.add(field.getName())) {
          throw refusal(path, type.getRawClass(), "has two fields of this name");
        }
        if (!Modifier.isTransient(field.getModifiers())) {
          visit(FACTORY.resolveMemberType(field.getGenericType(), at.getBindings()), path);
        }
      }
    }
  }

  private static Module jackson() {
    return JavaType.class.getModule();
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getName().startsWith("java.") || type.getName().startsWith("javax.");
  }

  private static IllegalArgumentException refusal(String where, Class<?> type, String why) {
    return new IllegalArgumentException(where + ": " + type.getName() + " " + why);
  }
}
