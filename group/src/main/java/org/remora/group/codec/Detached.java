package org.remora.group.codec;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.function.UnaryOperator;

/**
 * The views of one state that hide their backing collection: a {@code subList}, a {@code keySet},
 * and an unmodifiable EnumSet. Each is restored with a backing collection of its own. That is right
 * only if the state does not hold the original one too, and {@link #check} tests this.
 */
final class Detached {
  private final IdentityHashMap<List<Object>, List<Object>> ranges = new IdentityHashMap<>();
  private final IdentityHashMap<Collection<?>, Integer> enumViews = new IdentityHashMap<>();

  /** One copy for each original, so that two references to the original stay shared. */
  private final IdentityHashMap<Object, Object> copies = new IdentityHashMap<>();

  @SuppressWarnings("unchecked") // The check puts the elements back.
  void addRange(Object subList) {
    ranges.computeIfAbsent((List<Object>) subList, range -> new ArrayList<>(range));
  }

  Object once(Object original, UnaryOperator<Object> copier) {
    return copies.computeIfAbsent(original, copier);
  }

  /** An array of the declared type. Generic code passes an Object[] to {@code Arrays.asList}. */
  Object array(Object[] array, Class<?> type) {
    return type.isInstance(array)
        ? array
        : once(array, any -> Arrays.copyOf(array, array.length, type.asSubclass(Object[].class)));
  }

  /** A map with these keys. */
  Object map(Set<?> keySet) {
    return once(
        keySet,
        any -> {
          Map<Object, Boolean> map =
              keySet.spliterator().hasCharacteristics(Spliterator.ORDERED)
                  ? new LinkedHashMap<>()
                  : new HashMap<>();
          keySet.forEach(key -> map.put(key, true));
          return map;
        });
  }

  /** An EnumSet with the elements of a view. */
  @SuppressWarnings({"unchecked", "rawtypes"}) // The declared type was followed.
  Object enumSet(Collection<?> view, Class type) {
    enumViews.put(view, view.size());
    EnumSet copy = EnumSet.noneOf(type);
    copy.addAll(view);
    return copy;
  }

  /**
   * Refuses a view of one of the mutable objects of the state. Lists and EnumSets are changed for a
   * moment, to see where the change shows.
   */
  void check(List<Object> objects) {
    for (Object object : objects) {
      refuseIf(object instanceof HashMap<?, ?> map && copies.containsKey(map.keySet()), "keySet");
    }
    if (!enumViews.isEmpty()) {
      objects.forEach(Detached::toggle);
      boolean shared =
          enumViews.entrySet().stream().anyMatch(view -> view.getKey().size() != view.getValue());
      objects.forEach(Detached::toggle);
      refuseIf(shared, "view of an EnumSet");
    }
    if (!ranges.isEmpty()) {
      checkRanges(objects);
    }
  }

  private void checkRanges(List<Object> objects) {
    Object marker = new Object();
    try {
      for (List<Object> range : ranges.keySet()) {
        refuseIf(range.contains(marker), "subList");
        Collections.fill(range, marker);
      }
      for (Object object : objects) {
        refuseIf(
            object instanceof List<?> list && !ranges.containsKey(list) && list.contains(marker),
            "subList");
      }
    } finally {
      ranges.forEach(Collections::copy);
    }
  }

  /** Adds or removes the first constant, if the object is an EnumSet. */
  @SuppressWarnings({"unchecked", "rawtypes"}) // The constant comes from the set's own enum.
  private static void toggle(Object object) {
    if (object instanceof EnumSet set) {
      EnumSet all = EnumSet.complementOf(set);
      all.addAll(set);
      if (!all.isEmpty() && !set.remove(all.iterator().next())) {
        set.add(all.iterator().next());
      }
    }
  }

  private static void refuseIf(boolean shared, String view) {
    if (shared) {
      throw new IllegalArgumentException(
          "a "
              + view
              + " and its backing collection are both in the state; copy the view, or create it"
              + " where it is used");
    }
  }
}
