package org.remora.group.codec;

import java.io.Serializable;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;

/**
 * Finds the collections of a message that have an order, although their spliterators report none.
 * Examples are a reversed {@code LinkedHashSet} and an unmodifiable view of an {@code EnumMap}. Any
 * other collection counts as a hash table, because a wrongly kept order makes replicas differ.
 * Thread-safe.
 */
public final class HiddenOrder {
  /** The order of these classes, and of the views that they declare, is the same in each JVM. */
  private static final Set<Class<?>> ORDERED =
      Set.of(EnumSet.class, EnumMap.class, CopyOnWriteArraySet.class);

  private static final ScopedValue<Boolean> IGNORED = ScopedValue.newInstance();

  private HiddenOrder() {}

  /**
   * Runs a step that sorts these collections, for the replay of entries from before the feature
   * {@code service-rules}. Their results, events and timers must get the same bytes again.
   */
  public static Value ignoredIn(Supplier<Value> step) {
    return ScopedValue.where(IGNORED, true).call(step::get);
  }

  /** A copy of a priority queue, whose iterator hides that order; null for other values. */
  static @Nullable Queue<?> copyOfHeap(Object value) {
    return switch (value) {
      case PriorityQueue<?> queue -> new PriorityQueue<>(queue);
      case PriorityBlockingQueue<?> queue when !IGNORED.isBound() ->
          new PriorityBlockingQueue<>(queue);
      default -> null;
    };
  }

  /**
   * Whether a collection or map has such an order.
   *
   * @throws IllegalArgumentException if its order is unknown
   */
  static boolean isIn(Object value) {
    if (IGNORED.isBound()) {
      return false;
    }
    Object inner = value;
    while (!isOrdered(inner.getClass()) && isWrapper(inner)) {
      inner = View.firstField(inner);
    }
    // The values of Map.of refuse null. They have no order, so a wrapper of them is sorted.
    if (isValuesOfUnknownMap(inner) && Container.allowsNull((Collection<?>) inner)) {
      throw unknown();
    }
    return isOrdered(inner.getClass());
  }

  private static boolean isWrapper(Object value) {
    return value.getClass().getNestHost() == Collections.class && value instanceof Serializable;
  }

  private static boolean isOrdered(Class<?> type) {
    Class<?> owner = type.getNestHost();
    return SequencedCollection.class.isAssignableFrom(type)
        || SequencedMap.class.isAssignableFrom(type)
        || ORDERED.contains(owner)
        // The keys and values of a sequenced map. A class of an application may nest anything.
        || (SequencedMap.class.isAssignableFrom(owner)
            && owner.getModule() == Map.class.getModule());
  }

  /** Whether a value has the class that the values of a sorted map's range and of Map.of share. */
  static boolean isValuesOfUnknownMap(Object value) {
    return !(value instanceof Set)
        && value.getClass().getName().startsWith("java.util.AbstractMap$");
  }

  static IllegalArgumentException unknown() {
    return new IllegalArgumentException(
        "the order of these values() is unknown; copy them into a list");
  }
}
