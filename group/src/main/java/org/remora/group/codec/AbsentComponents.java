package org.remora.group.codec;

import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.util.ClassUtil;

/**
 * Gives a record empty collections for absent ones, if its constructor refuses null. The bytes of
 * an earlier program lack the new components, and {@code List.copyOf} is usual there.
 */
final class AbsentComponents extends DeserializationProblemHandler {
  @Override
  public Object handleInstantiationProblem(
      DeserializationContext context, Class<?> type, Object given, Throwable thrown) {
    if (!type.isRecord()
        || !(given instanceof Object[] components)
        || !(ClassUtil.getRootCause(thrown) instanceof NullPointerException)) {
      return NOT_HANDLED;
    }
    Class<?>[] types =
        Stream.of(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    Object[] filled = components.clone();
    for (int i = 0; i < filled.length; i++) {
      for (Object empty :
          List.of(
              new ArrayList<>(), new LinkedHashSet<>(), new LinkedHashMap<>(), Optional.empty())) {
        if (filled[i] == null && types[i].isInstance(empty)) {
          filled[i] = empty;
        }
      }
    }
    Object record = create(type, types, filled);
    // A component that may be null must stay so, as it does in the earlier program.
    for (int i = 0; i < filled.length && !NOT_HANDLED.equals(record); i++) {
      if (components[i] == null && filled[i] != null) {
        Object[] fewer = filled.clone();
        fewer[i] = components[i];
        Object other = create(type, types, fewer);
        if (!NOT_HANDLED.equals(other)) {
          filled = fewer;
          record = other;
        }
      }
    }
    return record;
  }

  private static Object create(Class<?> type, Class<?>[] types, Object[] filled) {
    try {
      Constructor<?> constructor = type.getDeclaredConstructor(types);
      return constructor.trySetAccessible() ? constructor.newInstance(filled) : NOT_HANDLED;
    } catch (ReflectiveOperationException again) {
      return NOT_HANDLED; // Jackson reports the first failure.
    }
  }
}
