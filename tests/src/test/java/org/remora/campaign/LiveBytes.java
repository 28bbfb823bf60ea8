package org.remora.campaign;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Estimates the heap of one simulated process, from the objects that its member refers to. The
 * JVM's own figures cannot tell the processes apart. Objects of the simulator and of the campaign
 * are not followed, because they lead to all machines. Neither are the callbacks of futures.
 */
final class LiveBytes {
  private static final int OBJECT_BYTES = 16;
  private static final int FIELD_BYTES = 4;
  private static final int MAP_ENTRY_BYTES = 40;

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          for (Class<?> each = type; each != null; each = each.getSuperclass()) {
            Arrays.stream(each.getDeclaredFields())
                .filter(field -> !Modifier.isStatic(field.getModifiers()))
                .filter(Field::trySetAccessible)
                .forEach(fields::add);
          }
          return fields;
        }
      };

  private final Set<Object> met = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Deque<Object> open = new ArrayDeque<>();

  private LiveBytes() {}

  static long of(Object root) {
    LiveBytes walk = new LiveBytes();
    long bytes = 0;
    for (walk.add(root); !walk.open.isEmpty(); ) {
      Object next = walk.open.pop();
      bytes += OBJECT_BYTES + walk.contentsOf(next) + walk.fieldsOf(next);
    }
    return bytes;
  }

  private void add(Object object) {
    String name = object == null ? "" : object.getClass().getName();
    if (object != null
        && !name.startsWith("org.remora.sim.")
        && !name.startsWith("org.remora.campaign.")
        && met.add(object)) {
      open.push(object);
    }
  }

  private long fieldsOf(Object object) {
    List<Field> fields = FIELDS.get(object.getClass());
    for (Field field : fields) {
      try {
        add(field.getType().isPrimitive() ? null : field.get(object));
      } catch (IllegalAccessException e) {
        throw new LinkageError(field + " was made accessible", e);
      }
    }
    return (long) FIELD_BYTES * fields.size();
  }

  /** The fields of the JDK's classes are closed, so their contents come from their methods. */
  @SuppressWarnings("ByteBufferBackingArray") // A slice keeps its whole array alive.
  private long contentsOf(Object object) {
    if (object instanceof Object[] array) {
      return addAll(Arrays.asList(array));
    } else if (object.getClass().isArray()) {
      return (long) Array.getLength(object) * (object instanceof byte[] ? 1 : Long.BYTES);
    } else if (object instanceof String text) {
      return text.length();
    } else if (object instanceof Collection<?> all) {
      return addAll(all);
    } else if (object instanceof Map<?, ?> map) {
      return addAll(map.keySet()) + addAll(map.values()) + (long) MAP_ENTRY_BYTES * map.size();
    } else if (object instanceof ByteBuffer buffer && buffer.hasArray()) {
      add(buffer.array());
    } else if (object instanceof ByteBuffer buffer && !buffer.isDirect()) {
      return buffer.capacity();
    } else if (object instanceof Optional<?> optional) {
      add(optional.orElse(null));
    } else if (object instanceof AtomicReference<?> reference) {
      add(reference.get());
    } else if (object instanceof CompletableFuture<?> future
        && !future.isCompletedExceptionally()) {
      add(future.getNow(null));
    }
    return 0;
  }

  private long addAll(Collection<?> all) {
    all.forEach(this::add);
    return (long) FIELD_BYTES * all.size();
  }
}
