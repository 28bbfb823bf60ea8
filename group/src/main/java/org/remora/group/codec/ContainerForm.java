package org.remora.group.codec;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.Spliterator;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.group.codec.compact.KeyOrder;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationContext;

/**
 * A collection or map as one array: the name of its {@link Container} (in a state only), the name
 * of its comparator (if the container has one) or its capacity (a blocking queue in a state), then
 * the elements, or keys and values in turn.
 *
 * <p>A container with an order of its own is written in that order. A hash table is sorted by the
 * bytes of its keys, because its order differs between JVMs and depends on its history. If keys in
 * a state have equal bytes or lead to a cycle, a {@link Survey} ranks the mutable objects. The
 * ranks then stand for those objects in the bytes that are sorted.
 */
final class ContainerForm implements Form {
  private static final String NATURAL = "";

  private final JavaType type;
  private final Map<View, Slot> backings = new ConcurrentHashMap<>();
  private final Class<?> declared;
  private final Slot keys;

  /** Null for a collection. */
  private final @Nullable Slot values;

  /** The container of a message; null in a state. */
  private final @Nullable Container fixed;

  private final Map<String, Comparator<?>> comparators;

  ContainerForm(JavaType type, boolean state, Map<String, Comparator<?>> comparators) {
    this.type = type;
    declared = type.getRawClass();
    keys = new Slot(type.isMapLikeType() ? type.getKeyType() : type.getContentType());
    values = type.isMapLikeType() ? new Slot(type.getContentType()) : null;
    fixed = state ? null : Container.allowedBy(declared);
    this.comparators = comparators;
  }

  @Override
  public void write(Object value, Output out, SerializationContext provider) {
    out.countItems(sizeOf(value));
    View view = fixed == null ? View.of(value) : null;
    if (view != null) {
      out.writeStartArray(value, 2);
      out.writeString(view.name());
      view.writeBacking(value, backing(view), out, provider);
      out.writeEndArray();
      return;
    }
    Container container = fixed != null ? fixed : containerOf(value, out);
    Collection<?> items = itemsOf(value);
    boolean ordered =
        container == Container.COPY_ON_WRITE_ARRAY_SET
            || hasOrder(value, items)
            || (fixed != null && HiddenOrder.isIn(value));
    Survey survey = ordered ? null : out.survey;
    if (!ordered && survey == null) {
      items = sorted(value, items, out, provider);
    }
    boolean bounded = fixed == null && container.hasCapacity();
    int header = (fixed == null ? 1 : 0) + (container.hasComparator() || bounded ? 1 : 0);
    out.writeStartArray(value, header + items.size() * (values == null ? 1 : 2));
    if (fixed == null) {
      out.writeString(container.name());
    }
    if (container.hasComparator()) {
      out.writeString(comparatorOf(value));
    }
    if (bounded) {
      out.writeNumber(items.size() + ((BlockingQueue<?>) value).remainingCapacity());
    }
    writeItems(items, survey, out, provider);
    out.writeEndArray();
  }

  private void writeItems(
      Collection<?> items, @Nullable Survey survey, Output out, SerializationContext provider) {
    for (Object item : items) {
      if (survey != null) {
        survey.beginEntry(out);
      }
      keys.write(keyOf(item), out, provider);
      if (values != null) {
        values.write(((Map.Entry<?, ?>) item).getValue(), out, provider);
      }
      if (survey != null) {
        survey.end(out);
      }
    }
  }

  private static int sizeOf(Object container) {
    return container instanceof Map<?, ?> map ? map.size() : ((Collection<?>) container).size();
  }

  private Slot backing(View view) {
    return backings.computeIfAbsent(view, any -> new Slot(view.backingType(type)));
  }

  private static Container containerOf(Object value, Output out) {
    if (out.sharing && Container.isSubList(value)) {
      out.detached().addRange(value);
    }
    Container container = Container.of(value);
    if (container == null) {
      throw new IllegalArgumentException(
          "a "
              + value.getClass().getName()
              + " cannot be rebuilt; copy it into an ArrayList, a TreeMap or another plain"
              + " collection");
    }
    return value instanceof LinkedHashMap<?, ?> map && hasAccessOrder(map)
        ? Container.ACCESS_ORDER_MAP
        : container;
  }

  /** Tries it on a copy, because the map has no method that reports its order. */
  @SuppressWarnings("NonApiType") // Only this class has both orders.
  private static boolean hasAccessOrder(LinkedHashMap<?, ?> map) {
    @SuppressWarnings("unchecked") // The copy is emptied first.
    Map<Integer, Integer> copy = (Map<Integer, Integer>) map.clone();
    copy.clear();
    copy.put(1, 0);
    copy.put(2, 0);
    copy.put(1, 1);
    return copy.keySet().iterator().next() == 2;
  }

  private String comparatorOf(Object value) {
    Comparator<?> comparator =
        value instanceof SortedMap<?, ?> map
            ? map.comparator()
            : value instanceof SortedSet<?> set
                ? set.comparator()
                : value instanceof PriorityBlockingQueue<?> queue
                    ? queue.comparator()
                    : ((PriorityQueue<?>) value).comparator();
    if (comparator == null) {
      return NATURAL;
    }
    for (Map.Entry<String, Comparator<?>> named : comparators.entrySet()) {
      if (named.getValue().equals(comparator)) {
        return named.getKey();
      }
    }
    throw new IllegalArgumentException(
        "its comparator has no name; make it a constant, and pass that to Service.withComparator");
  }

  private @Nullable Object keyOf(@Nullable Object item) {
    return values != null && item instanceof Map.Entry<?, ?> entry ? entry.getKey() : item;
  }

  /** The elements or entries. */
  private Collection<?> itemsOf(Object value) {
    Collection<?> items = value instanceof Map<?, ?> map ? map.entrySet() : (Collection<?>) value;
    if (HiddenOrder.isValuesOfUnknownMap(value)) {
      throw HiddenOrder.unknown();
    }
    Queue<?> heap = fixed == null || fixed.hasComparator() ? null : HiddenOrder.copyOfHeap(value);
    // It is decoded to a plain queue or list, which must have the order of the priorities.
    return heap == null ? items : Stream.generate(heap::remove).limit(heap.size()).toList();
  }

  private static boolean hasOrder(Object value, Collection<?> items) {
    return items.size() < 2
        || value instanceof SortedMap
        || value instanceof SortedSet
        || value instanceof Queue
        || value instanceof EnumSet
        || value instanceof EnumMap
        || items.spliterator().hasCharacteristics(Spliterator.ORDERED);
  }

  /** The elements or entries of a hash table, in an order that is the same at all replicas. */
  private List<?> sorted(
      Object table, Collection<?> items, Output out, SerializationContext provider) {
    List<?> known = out.sorted().get(table);
    if (known != null) {
      return known;
    }
    Object[] unsorted = items.toArray();
    KeyOrder order = new KeyOrder(unsorted.length);
    try (Output key = new Output(out, order)) {
      for (Object item : unsorted) {
        keys.write(keyOf(item), key, provider);
        if (values != null && out.ranks != null) {
          // Immutable keys have no rank, and may still tie. Entries that tie are interchangeable.
          values.write(((Map.Entry<?, ?>) item).getValue(), key, provider);
        }
        key.endKey();
        order.endKey();
      }
    }
    List<?> sorted = order.sort(unsorted);
    if (out.ranks == null && order.hasTie()) {
      if (fixed == null) {
        throw new Survey.Needed();
      }
      // Equal elements of a message, such as those of HashMap.values(), may stand in any order.
      if (values != null) {
        throw new IllegalArgumentException(
            "a hash table has different keys with equal fields, so they have no order; use a"
                + " LinkedHashMap or LinkedHashSet");
      }
    }
    out.sorted().put(table, sorted);
    return sorted;
  }

  @Override
  public @Nullable Object read(JsonParser in, DeserializationContext context) {
    Form.expect(JsonToken.START_ARRAY, in.currentToken());
    if (fixed != null) {
      return read(fixed, null, in, context);
    }
    String name = nextText(in);
    View view = View.named(name);
    if (view == null) {
      return read(Container.valueOf(name), Reading.of(context), in, context);
    }
    in.nextToken();
    Object backing = backing(view).read(in, context);
    Form.expect(JsonToken.END_ARRAY, in.nextToken());
    try {
      return declared.cast(view.wrap.apply(Objects.requireNonNull(backing, "a value is missing")));
    } catch (RuntimeException e) {
      Reading.postponeOrThrow(e, context);
      return null;
    }
  }

  private @Nullable Object read(
      Container container,
      @Nullable Reading reading,
      JsonParser in,
      DeserializationContext context) {
    Object target = reading == null ? null : reading.previous();
    if (!container.fits(declared)) {
      throw new IllegalArgumentException(container + " is no " + declared.getSimpleName());
    }
    if (reading != null && container == Container.ACCESS_ORDER_MAP) {
      reading.hasAccessOrder = true;
    }
    String order = container.hasComparator() ? nextText(in) : NATURAL;
    Comparator<?> comparator = comparators.get(order);
    if (comparator == null && !order.equals(NATURAL)) {
      throw new IllegalArgumentException("this program has no comparator " + order);
    }
    int capacity = Integer.MAX_VALUE;
    if (reading != null && container.hasCapacity()) {
      Form.expect(JsonToken.VALUE_NUMBER_INT, in.nextToken());
      capacity = in.getIntValue();
    }
    // The declared length of the array is not trusted: the list grows with the elements read.
    List<@Nullable Object> items = new ArrayList<>();
    boolean discards = reading != null && reading.discards();
    long batchAt = discards ? in.currentLocation().getByteOffset() : 0;
    while (in.nextToken() != JsonToken.END_ARRAY) {
      if (discards
          && !items.isEmpty()
          && in.currentLocation().getByteOffset() - batchAt > Reading.BATCH_BYTES) {
        var _ = build(container, null, comparator, capacity, items, context);
        Reading.of(context).discardBatch();
        items = new ArrayList<>();
        batchAt = in.currentLocation().getByteOffset();
      }
      items.add(keys.read(in, context));
      if (values != null) {
        in.nextToken();
        items.add(values.read(in, context));
      }
    }
    return build(container, target, comparator, capacity, items, context);
  }

  private @Nullable Object build(
      Container container,
      @Nullable Object target,
      @Nullable Comparator<?> comparator,
      int capacity,
      List<@Nullable Object> items,
      DeserializationContext context) {
    if (target == null) {
      target = container.create(keys.type.getRawClass(), comparator, capacity, items.size());
    }
    try {
      Object built = container.build(target, items);
      if (sizeOf(built) * (values == null ? 1 : 2) != items.size()) {
        throw new IllegalArgumentException("a key occurs twice");
      }
      if (fixed == null && !(built instanceof List)) {
        Reading.of(context).require(() -> isIntact(container, built, items));
      }
      return built;
    } catch (RuntimeException e) {
      Reading.postponeOrThrow(e, context);
      return target;
    }
  }

  /** Whether each key is in its place. A key that was added before it was complete may not be. */
  @SuppressWarnings("ReferenceEquality") // Equal elements of a heap must keep their places too.
  private boolean isIntact(Container container, Object built, List<@Nullable Object> items) {
    Collection<?> found = built instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) built;
    Iterator<?> order = found.iterator();
    for (int i = 0; i < items.size(); i += values == null ? 1 : 2) {
      if (container.hasComparator()
          ? order.next() != items.get(i)
          : found instanceof Set && !found.contains(items.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static String nextText(JsonParser in) {
    Form.expect(JsonToken.VALUE_STRING, in.nextToken());
    return Objects.requireNonNull(in.getString());
  }
}
