package org.remora.group.codec;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Hashtable;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.Stack;
import java.util.TreeSet;
import java.util.Vector;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Random operations on a state of all kinds of collections. A seed determines them. */
@SuppressWarnings({"JdkObsolete", "ArrayRecordComponent"}) // Services may use these.
final class Graphs {
  static final long SEED = Long.getLong("remora.test.seed", 1);
  static final Comparator<Keyed> BY_NAME = Comparator.comparing(keyed -> keyed.name);

  private Graphs() {}

  sealed interface Item {}

  enum Colour implements Item {
    RED,
    GREEN
  }

  record Pair(Item left, Optional<Item> right) implements Item {
    Pair {
      Objects.requireNonNull(left);
    }
  }

  /** Equal only to itself, because of its array. */
  record Empty(String[] none) implements Item {}

  abstract static sealed class Holder implements Item {
    Item[] array;
    Collection<Item> items = new HashSet<>();
    Item link;
    Map<Item, Item> map = new HashMap<>();
    Collection<Keyed> byName = new ArrayList<>();
    Set<Colour> colours;
  }

  static final class Anonymous extends Holder {}

  /** Its name is read after all fields that can lead back to it. */
  static final class Keyed extends Holder {
    String name;

    @Override
    public boolean equals(Object other) {
      return other instanceof Keyed keyed && name.equals(keyed.name);
    }

    @Override
    public int hashCode() {
      return name.hashCode();
    }
  }

  static final class World {
    /** The holders that operations can reach. Others are reachable only through these. */
    final List<Holder> handles = new ArrayList<>(List.of(new Anonymous()));

    int names;
  }

  private static final List<Function<List<Item>, Collection<Item>>> COLLECTIONS =
      List.of(
          ArrayList::new,
          LinkedList::new,
          ArrayDeque::new,
          HashSet::new,
          HashSet::new,
          HashSet::new,
          LinkedHashSet::new,
          List::copyOf,
          Set::copyOf,
          Vector::new,
          CopyOnWriteArrayList::new,
          CopyOnWriteArraySet::new,
          ConcurrentLinkedQueue::new,
          ConcurrentLinkedDeque::new,
          LinkedBlockingDeque::new,
          Collections::synchronizedList,
          Collections::unmodifiableList,
          items -> fill(new Stack<>(), items),
          items -> fill(new LinkedBlockingQueue<>(items.size()), items),
          items -> fill(ConcurrentHashMap.newKeySet(), items),
          items -> fill(Collections.newSetFromMap(new LinkedHashMap<>()), items),
          items -> Collections.asLifoQueue(new ArrayDeque<>(items)),
          items -> Collections.unmodifiableSet(new HashSet<>(items)),
          items -> Collections.unmodifiableSet(Set.copyOf(items)),
          items -> Collections.unmodifiableList(List.copyOf(items)),
          items -> Stream.of(items.get(0), null).toList(),
          items -> twice(items.get(0)),
          items -> Collections.nCopies(items.size() - 1, items.get(0)),
          items -> Collections.singleton(items.get(0)),
          items -> Collections.emptyList(),
          items -> items.subList(1, items.size()),
          items -> new LinkedList<>(items).subList(0, 1),
          items -> new HashMap<>(mapOf(items)).keySet(),
          items -> mapOf(items).keySet());

  private static final List<UnaryOperator<Map<Item, Item>>> MAPS =
      List.of(
          HashMap::new,
          LinkedHashMap::new,
          Hashtable::new,
          ConcurrentHashMap::new,
          Map::copyOf,
          Collections::synchronizedMap,
          map -> Collections.unmodifiableMap(Map.copyOf(map)),
          map -> new LinkedHashMap<>(4, 1, true),
          map -> Collections.emptySortedMap());

  private static final List<Supplier<Collection<Keyed>>> SORTED =
      List.of(
          () -> new TreeSet<>(BY_NAME),
          () -> new PriorityQueue<>(BY_NAME),
          () -> new ConcurrentSkipListSet<>(BY_NAME.reversed()),
          () -> new PriorityBlockingQueue<>(1, BY_NAME),
          () -> Collections.synchronizedNavigableSet(new TreeSet<>(BY_NAME)),
          () -> Collections.newSetFromMap(new ConcurrentSkipListMap<>(BY_NAME)),
          Collections::emptySortedSet);

  private static <T> List<T> twice(T item) {
    return Arrays.asList(item, item);
  }

  private static Collection<Item> fill(Collection<Item> target, List<Item> items) {
    target.addAll(items);
    return target;
  }

  private static Map<Item, Item> mapOf(List<Item> items) {
    Map<Item, Item> map = new LinkedHashMap<>();
    items.forEach(item -> map.put(item, items.get(map.size() / 2)));
    return map;
  }

  private static <T> T any(List<T> all, Random random) {
    return all.get(random.nextInt(all.size()));
  }

  private static Item item(World world, Random random) {
    return switch (random.nextInt(8)) {
      case 0 -> any(List.of(Colour.values()), random);
      case 1 -> new Pair(item(world, random), Optional.of(item(world, random)));
      case 2, 3 -> {
        Holder holder = random.nextBoolean() ? new Anonymous() : new Keyed();
        if (holder instanceof Keyed keyed) {
          keyed.name = random.nextInt(9) + "-" + world.names++;
        }
        world.handles.add(holder);
        yield holder;
      }
      case 4 -> random.nextBoolean() ? new Anonymous() : new Empty(new String[0]);
      default -> any(world.handles, random);
    };
  }

  private static List<Item> items(World world, Random random) {
    return new ArrayList<>(
        Stream.generate(() -> item(world, random)).limit(1 + random.nextInt(4)).toList());
  }

  /** Applies operations, and returns all that they observed. */
  static List<Object> change(World world, long seed, int steps) {
    Random random = new Random(new SplittableRandom(seed).nextLong());
    List<Object> seen = new ArrayList<>();
    for (int i = 0; i < steps; i++) {
      try {
        step(world, random, seen);
      } catch (UnsupportedOperationException | IllegalStateException fixedOrFull) {
        seen.add(fixedOrFull.getClass());
      }
    }
    return seen;
  }

  @SuppressWarnings("ReferenceEquality") // It observes sharing.
  private static void step(World world, Random random, List<Object> seen) {
    Holder one = any(world.handles, random);
    Holder other = any(world.handles, random);
    seen.add(
        List.of(
            one.link == other,
            one.array == other.array,
            one.items.size(),
            one.items.contains(other),
            one.map.size(),
            String.valueOf(one.colours),
            one.byName.stream().map(keyed -> keyed.name).toList()));
    switch (random.nextInt(17)) {
      case 0, 1 -> one.items = any(COLLECTIONS, random).apply(items(world, random));
      case 2 -> one.map = any(MAPS, random).apply(mapOf(items(world, random)));
      case 3 -> one.link = item(world, random);
      case 4 ->
          one.array =
              random.nextBoolean() ? other.array : items(world, random).toArray(Item[]::new);
      case 5 ->
          one.items =
              random.nextBoolean() ? other.items : Collections.unmodifiableCollection(other.items);
      case 6 -> one.map = random.nextBoolean() ? other.map : Collections.unmodifiableMap(other.map);
      case 7, 8 -> seen.add(one.items.add(item(world, random)));
      case 9 -> seen.add(one.items.remove(other));
      case 10 -> seen.add(one.map.put(item(world, random), other) == null);
      case 11 -> {
        if (one.array != null) {
          one.array[0] = other;
          other.items = Arrays.asList(one.array);
        }
      }
      case 12 -> {
        one.byName = any(SORTED, random).get();
        for (Holder holder : world.handles) {
          if (holder instanceof Keyed keyed) {
            one.byName.add(keyed);
          }
        }
      }
      case 13 -> seen.add(other instanceof Keyed keyed && one.byName.add(keyed));
      case 14 ->
          one.colours =
              any(
                  Arrays.asList(
                      other.colours,
                      EnumSet.noneOf(Colour.class),
                      Collections.unmodifiableSet(EnumSet.of(Colour.GREEN))),
                  random);
      default -> seen.add(one != other && world.handles.remove(one));
    }
  }
}
