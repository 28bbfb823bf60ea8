package org.remora.group.codec;

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.type.TypeFactory;

/**
 * The JDK's views of another collection or of an array. A state holds a view as {@code [name,
 * backing]}, so a restored view still shows the changes of its backing collection.
 */
@SuppressWarnings({"ImmutableEnumChecker", "JdkObsolete"}) // Pure functions; samples of classes.
enum View {
  UNMODIFIABLE_COLLECTION(
      inner -> Collections.unmodifiableCollection((Collection<?>) inner), new TreeSet<>()),
  UNMODIFIABLE_LIST(
      inner -> Collections.unmodifiableList((List<?>) inner),
      new ArrayList<>(),
      new LinkedList<>()),
  UNMODIFIABLE_SET(inner -> Collections.unmodifiableSet((Set<?>) inner), new TreeSet<>()),
  UNMODIFIABLE_SORTED_SET(
      inner -> Collections.unmodifiableSortedSet((SortedSet<?>) inner), new TreeSet<>()),
  UNMODIFIABLE_NAVIGABLE_SET(
      inner -> Collections.unmodifiableNavigableSet((NavigableSet<?>) inner), new TreeSet<>()),
  UNMODIFIABLE_MAP(inner -> Collections.unmodifiableMap((Map<?, ?>) inner), new TreeMap<>()),
  UNMODIFIABLE_SORTED_MAP(
      inner -> Collections.unmodifiableSortedMap((SortedMap<?, ?>) inner), new TreeMap<>()),
  UNMODIFIABLE_NAVIGABLE_MAP(
      inner -> Collections.unmodifiableNavigableMap((NavigableMap<?, ?>) inner), new TreeMap<>()),
  SYNCHRONIZED_COLLECTION(
      inner -> Collections.synchronizedCollection((Collection<?>) inner), new TreeSet<>()),
  SYNCHRONIZED_LIST(
      inner -> Collections.synchronizedList((List<?>) inner),
      new ArrayList<>(),
      new LinkedList<>()),
  SYNCHRONIZED_SET(inner -> Collections.synchronizedSet((Set<?>) inner), new TreeSet<>()),
  SYNCHRONIZED_SORTED_SET(
      inner -> Collections.synchronizedSortedSet((SortedSet<?>) inner), new TreeSet<>()),
  SYNCHRONIZED_NAVIGABLE_SET(
      inner -> Collections.synchronizedNavigableSet((NavigableSet<?>) inner), new TreeSet<>()),
  SYNCHRONIZED_MAP(inner -> Collections.synchronizedMap((Map<?, ?>) inner), new TreeMap<>()),
  SYNCHRONIZED_SORTED_MAP(
      inner -> Collections.synchronizedSortedMap((SortedMap<?, ?>) inner), new TreeMap<>()),
  SYNCHRONIZED_NAVIGABLE_MAP(
      inner -> Collections.synchronizedNavigableMap((NavigableMap<?, ?>) inner), new TreeMap<>()),
  LIFO_QUEUE(inner -> Collections.asLifoQueue((Deque<?>) inner), new ArrayDeque<>()),
  ARRAY_AS_LIST(inner -> Arrays.asList((Object[]) inner), (Object) new Object[0]),
  KEY_SET(inner -> ((HashMap<?, ?>) inner).keySet(), new HashMap<>(), new LinkedHashMap<>()),
  SET_FROM_MAP(inner -> setFrom(flags(inner)), new HashMap<>()),
  CONCURRENT_SET(
      inner -> ((ConcurrentHashMap<?, Boolean>) flags(inner)).keySet(true),
      new ConcurrentHashMap<>());

  private static final Map<Class<?>, View> BY_CLASS = new HashMap<>();
  private static final Map<String, View> BY_NAME = new HashMap<>();

  static {
    for (View view : values()) {
      BY_NAME.put(view.name(), view);
      view.samples.forEach(sample -> BY_CLASS.put(view.wrap.apply(sample).getClass(), view));
    }
  }

  final UnaryOperator<Object> wrap;
  private final List<Object> samples;

  View(UnaryOperator<Object> wrap, Object... samples) {
    this.wrap = wrap;
    this.samples = List.of(samples);
  }

  static @Nullable View of(Object value) {
    return value instanceof ConcurrentHashMap.KeySetView<?, ?> keys
            && !Boolean.TRUE.equals(keys.getMappedValue())
        ? null
        : BY_CLASS.get(value.getClass());
  }

  static @Nullable View named(String name) {
    return BY_NAME.get(name);
  }

  /** The declared type of the backing collection or array, given that of the view. */
  JavaType backingType(JavaType view) {
    TypeFactory types = Types.FACTORY;
    JavaType content = view.getContentType();
    return switch (this) {
      case ARRAY_AS_LIST -> types.constructArrayType(content);
      case KEY_SET, SET_FROM_MAP, CONCURRENT_SET ->
          types.constructMapType(Map.class, content, Types.of(Boolean.class));
      default ->
          view.isMapLikeType()
              ? types.constructMapType(Map.class, view.getKeyType(), content)
              : types.constructCollectionType(Collection.class, content);
    };
  }

  /** Writes the collection or array behind a view into a slot of the {@link #backingType}. */
  void writeBacking(Object view, Slot slot, Output out, SerializationContext provider) {
    Object backing = this == KEY_SET ? out.detached().map((Set<?>) view) : firstField(view);
    boolean sharing = out.sharing;
    // Serialization replaces immutable collections and EnumSets by proxies.
    String name = backing.getClass().getName();
    if (name.equals("java.util.CollSer")) {
      backing = out.detached().once(view, View::immutableCopy);
    } else if (name.startsWith("java.util.EnumSet$")
        && (this == UNMODIFIABLE_SET || this == UNMODIFIABLE_COLLECTION)) {
      backing =
          out.detached().enumSet((Collection<?>) view, slot.type.getContentType().getRawClass());
      out.sharing = false;
    } else if (backing instanceof Object[] array) {
      backing = out.detached().array(array, slot.type.getRawClass());
    }
    slot.write(backing, out, provider);
    out.sharing = sharing;
  }

  /** No method returns the backing collection, but the documented serial form begins with it. */
  static Object firstField(Object view) {
    List<Object> met = new ArrayList<>();
    try (ObjectOutputStream probe =
        new ObjectOutputStream(OutputStream.nullOutputStream()) {
          {
            enableReplaceObject(true);
          }

          @Override
          protected @Nullable Object replaceObject(Object object) {
            met.add(object);
            return met.size() == 1 ? object : null;
          }
        }) {
      probe.writeObject(view);
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return met.get(1);
  }

  private static Object immutableCopy(Object view) {
    if (view instanceof Map<?, ?> map) {
      return Map.copyOf(map);
    }
    Collection<?> items = (Collection<?>) view;
    // A short list is DISTINCT on some JDKs. As a plain Collection, a short set behaves like it.
    if (view instanceof Set
        || (items.size() > 1 && items.spliterator().hasCharacteristics(Spliterator.DISTINCT))) {
      return Set.copyOf(items);
    }
    return Container.allowsNull(items) ? items.stream().toList() : List.copyOf(items);
  }

  @SuppressWarnings("unchecked") // It was read with the backing type.
  private static Map<Object, Boolean> flags(Object map) {
    return (Map<Object, Boolean>) map;
  }

  /** The JDK wraps only an empty map. */
  private static Set<Object> setFrom(Map<Object, Boolean> map) {
    List<Object> keys = new ArrayList<>(map.keySet());
    map.clear();
    Set<Object> set = Collections.newSetFromMap(map);
    set.addAll(keys);
    return set;
  }
}
