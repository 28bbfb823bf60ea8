package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.remora.group.ServiceTest.apply;
import static org.remora.group.ServiceTest.ask;
import static org.remora.group.ServiceTest.hex;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Date;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.remora.crash.log.StateMachine;
import org.remora.memory.Value;

/** Which values a service encodes, that it restores them as they were, and which it refuses. */
class EncodingTest {
  private static final Comparator<String> BY_LENGTH = Comparator.comparingInt(String::length);

  private static final Service<State> SERVICE =
      Service.of(State::new, Change.class, Show.class, Echo.class, Tags.class)
          .withComparator("length", BY_LENGTH)
          .afterRestore(_ -> {});

  /** What the next {@link Change} does. A real command must not depend on such a field. */
  private static final ThreadLocal<Consumer<State>> CHANGE = new ThreadLocal<>();

  enum Colour {
    RED,
    GREEN {},
    BLUE
  }

  sealed interface Shape<T> {
    record Dot<T>(T label) implements Shape<T> {}

    record Pair<T>(Shape<T> left, Shape<T> right) implements Shape<T> {}
  }

  static class Node {
    Node next;
    @JsonIgnore int ignoredByJackson;
  }

  static final class State {
    Map<String, Integer> map;
    Collection<String> items;
    Queue<String> queue;
    Set<Node> nodes;
    Set<List<Integer>> sets;
    Node node;
    long[] numbers;
    long[] same;
    transient String cache = "new";
    final Map<Colour, Set<Colour>> colours = new EnumMap<>(Colour.class);
  }

  record Change() implements Command<State, Void> {
    @Override
    public Void applyTo(State state) {
      CHANGE.get().accept(state);
      return null;
    }
  }

  record Show() implements Query<State, String> {
    @Override
    public String answer(State state) {
      return state.map + " " + state.items + " " + state.queue + " " + state.colours;
    }
  }

  @JsonTypeInfo(use = JsonTypeInfo.Id.CLASS)
  record Plain(
      List<String> texts,
      char letter,
      double zero,
      float fraction,
      Long boxed,
      BigInteger large,
      BigDecimal money,
      UUID id,
      Instant when,
      Duration period,
      Value bytes,
      Colour colour,
      Optional<String> empty,
      Optional<String> absent,
      Shape<Colour> shape,
      Map<List<Integer>, Boolean> keyed) {}

  record Echo(Plain plain) implements Command<State, Plain> {
    @Override
    public Plain applyTo(State state) {
      return plain;
    }
  }

  record Tags(Set<String> tags, Map<Colour, Double> weights)
      implements Command<State, List<String>> {
    @Override
    public List<String> applyTo(State state) {
      return List.copyOf(tags);
    }
  }

  private static void change(StateMachine machine, Consumer<State> change) {
    CHANGE.set(change);
    apply(SERVICE, machine, new Change());
  }

  private static StateMachine machineWith(Consumer<State> change) {
    StateMachine machine = SERVICE.machine();
    change(machine, change);
    return machine;
  }

  /** Applies {@code later} to a state and to its restored copy, and returns what both show. */
  private static String afterRestore(Consumer<State> first, Consumer<State> later) {
    StateMachine original = machineWith(first);
    StateMachine restored = SERVICE.machine();
    restored.restore(original.capture());
    change(original, later);
    change(restored, later);
    assertThat(restored.snapshot()).isEqualTo(original.snapshot());
    assertThat(ask(SERVICE, restored, new Show())).isEqualTo(ask(SERVICE, original, new Show()));
    return ask(SERVICE, restored, new Show());
  }

  @Test
  @SuppressWarnings("NullOptional") // It must not come back as an empty one.
  void plainValuesComeBackEqual() {
    Plain plain =
        new Plain(
            Arrays.asList("", null, "\ud83d\ude00", "half \ud83d", "ä".repeat(9_000)),
            'ß',
            -0.0,
            0.1f,
            0L,
            BigInteger.TEN.pow(30).negate(),
            new BigDecimal("1.50"),
            new UUID(1, 2),
            Instant.ofEpochSecond(1, 2),
            Duration.ofMillis(-1),
            Value.of("v"),
            Colour.GREEN,
            Optional.empty(),
            null,
            new Shape.Pair<>(new Shape.Dot<>(Colour.GREEN), new Shape.Dot<>(null)),
            Map.of(List.of(1, 2), true, List.of(), false));

    assertThat(apply(SERVICE, SERVICE.machine(), new Echo(plain))).isEqualTo(plain);
    assertThat(SERVICE.encode(new Echo(plain)).asText()).doesNotContain("remora", "java");
  }

  @Test
  void theBytesOfAHashTableDoNotDependOnItsOrder() {
    Set<String> large = new HashSet<>(4096);
    large.addAll(List.of("Aa", "BB", "z"));
    Set<String> small = new HashSet<>(List.of("z", "BB", "Aa"));
    assertThat(List.copyOf(large)).isNotEqualTo(List.copyOf(small));
    double otherNan = Double.longBitsToDouble(0xfff8000000000001L);

    for (Set<String> set :
        List.of(large, small, Set.of("BB", "z", "Aa"), Collections.unmodifiableSet(small))) {
      assertThat(hex(SERVICE.encode(new Tags(set, Map.of(Colour.BLUE, otherNan, Colour.RED, 1.0)))))
          .isEqualTo(
              "83016454616773bf"
                  + "647461677383617a624161624242" // tags: [z, Aa, BB]
                  + "677765696768747384" // weights: [
                  + "63524544fb3ff0000000000000" // RED, 1.0,
                  + "64424c5545fb7ff8000000000000" // BLUE, NaN]
                  + "ff");
    }
    assertThat(machineWith(state -> state.items = large).snapshot())
        .isEqualTo(machineWith(state -> state.items = small).snapshot());
  }

  @Test
  void anOrderedSetInACommandKeepsItsOrder() {
    List<String> order = List.of("b", "c", "a");
    assertThat(apply(SERVICE, SERVICE.machine(), new Tags(new LinkedHashSet<>(order), null)))
        .isEqualTo(order);
  }

  record Range() implements Query<TreeMap<String, Integer>, Map<String, Integer>> {
    @Override
    public Map<String, Integer> answer(TreeMap<String, Integer> map) {
      return map.headMap("z");
    }
  }

  record RangeValues() implements Query<TreeMap<String, Integer>, Collection<Integer>> {
    @Override
    public Collection<Integer> answer(TreeMap<String, Integer> map) {
      return map.headMap("z").values();
    }
  }

  @Test
  void aViewInAResultKeepsItsOrderOrIsRefused() {
    Service<TreeMap<String, Integer>> service =
        Service.of(() -> new TreeMap<>(Map.of("aaa", 2, "c", 1)), Range.class, RangeValues.class);
    assertThat(ask(service, service.machine(), new Range()).keySet()).containsExactly("aaa", "c");
    assertThatThrownBy(() -> ask(service, service.machine(), new RangeValues()))
        .hasMessageEndingWith("copy them into a list");
  }

  static final class Sequences {
    SequencedCollection<String> items = new ArrayDeque<>();
    SequencedSet<String> set = new LinkedHashSet<>();
    SequencedMap<String, Integer> map = new LinkedHashMap<>();
  }

  record Prepend(SequencedSet<String> words)
      implements Command<Sequences, SequencedMap<String, Integer>> {
    @Override
    public SequencedMap<String, Integer> applyTo(Sequences state) {
      for (String word : words) {
        state.items.addFirst(word);
        state.set.addFirst(word);
        state.map.putFirst(word, state.items.size() + state.set.size());
      }
      return state.map.reversed();
    }
  }

  @Test
  void sequencedCollectionsKeepTheirOrder() {
    Service<Sequences> service = Service.of(Sequences::new, Prepend.class);
    StateMachine original = service.machine();
    apply(service, original, new Prepend(new LinkedHashSet<>(List.of("b", "c")).reversed()));
    StateMachine restored = service.machine();
    restored.restore(original.capture());

    Prepend later = new Prepend(new LinkedHashSet<>(List.of("a")));
    assertThat(apply(service, restored, later))
        .hasToString("{c=2, b=4, a=6}")
        .isEqualTo(apply(service, original, later));
    assertThat(restored.snapshot()).isEqualTo(original.snapshot());
  }

  @Test
  void aRestoredMapKeepsItsOrderForLaterKeys() {
    Consumer<State> add = state -> state.map.put("bb", 2);
    assertThat(afterRestore(state -> state.map = fill(new LinkedHashMap<>()), add))
        .startsWith("{c=1, aaa=1, bb=2}");
    assertThat(afterRestore(state -> state.map = fill(new TreeMap<>()), add))
        .startsWith("{aaa=1, bb=2, c=1}");
    assertThat(afterRestore(state -> state.map = fill(new TreeMap<>(BY_LENGTH)), add))
        .startsWith("{c=1, bb=2, aaa=1}");
  }

  private static Map<String, Integer> fill(Map<String, Integer> map) {
    map.put("c", 1);
    map.put("aaa", 1);
    return map;
  }

  @Test
  void aRestoredPriorityQueueBreaksTiesAsTheOriginal() {
    String shown =
        afterRestore(
            state -> {
              state.queue = new PriorityQueue<>(BY_LENGTH);
              state.queue.addAll(List.of("xx", "e", "d", "yy", "c", "b", "a"));
              state.queue.remove();
            },
            state -> {
              state.items = new ArrayList<>();
              while (!state.queue.isEmpty()) {
                state.items.add(state.queue.remove());
              }
            });
    assertThat(shown).matches("null \\[(., ){4}.., ..] .*");
  }

  @Test
  void restoredCollectionsKeepTheirKind() {
    String shown =
        afterRestore(
            state -> {
              state.items = List.of("fixed");
              state.colours.put(Colour.BLUE, EnumSet.noneOf(Colour.class));
            },
            state -> {
              assertThatThrownBy(() -> state.items.add("more"))
                  .isInstanceOf(UnsupportedOperationException.class);
              state.colours.put(Colour.RED, Set.of());
              state.colours.get(Colour.BLUE).addAll(List.of(Colour.BLUE, Colour.GREEN));
            });
    assertThat(shown).endsWith("{RED=[], BLUE=[GREEN, BLUE]}");
  }

  @Test
  void anUnmodifiableCollectionThrowsForTheSameCallsAfterARestore() {
    List<Consumer<Collection<String>>> calls =
        List.of(
            items -> items.remove("x"),
            Collection::clear,
            items -> assertThat(items.contains(null)).isFalse());
    for (Collection<String> fixed :
        List.of(
            Collections.<String>emptySet(),
            Collections.<String>emptyList(),
            Collections.singleton("a"),
            Collections.singletonList("a"),
            List.of("a", "b", "c"),
            Stream.of("a").toList(),
            Set.of("a"))) {
      String shown =
          afterRestore(
              state -> state.items = fixed,
              state -> {
                state.map = new TreeMap<>();
                for (Consumer<Collection<String>> call : calls) {
                  Throwable thrown = catchThrowable(() -> call.accept(state.items));
                  state.map.put(state.map.size() + (thrown == null ? " returns" : " throws"), 0);
                }
              });
      assertThat(shown).contains(fixed.toString());
    }
  }

  @Test
  void aConstantEmptyArrayGivesEqualSnapshotsAfterARestore() {
    long[] none = {};
    assertThat(afterRestore(state -> state.numbers = none, state -> state.same = none))
        .startsWith("null");
  }

  @Test
  void aLargeSnapshotThatCouldNotBeRestoredIsNotHandedOut() {
    StateMachine machine = machineWith(state -> state.items = List.of("x".repeat(300_000)));
    change(
        machine,
        state -> {
          state.sets = new LinkedHashSet<>(List.of(new ArrayList<>(), new ArrayList<>(List.of(1))));
          state.sets.forEach(List::clear);
        });
    assertThatThrownBy(() -> machine.capture().next()).hasMessage("State.sets: a key occurs twice");
  }

  record Queued() implements Query<State, Queue<String>> {
    @Override
    public Queue<String> answer(State state) {
      return new PriorityQueue<>(List.of("a", "c", "b"));
    }
  }

  @Test
  void aPriorityQueueInAResultKeepsTheOrderOfItsPriorities() {
    Service<State> service = Service.of(State::new, Queued.class).afterRestore(_ -> {});
    assertThat(ask(service, service.machine(), new Queued())).containsExactly("a", "b", "c");
  }

  @Test
  void sharedArraysAndCollectionsStaySharedAndNoFieldIsIgnored() {
    String shown =
        afterRestore(
            state -> {
              state.numbers = new long[] {1};
              state.same = state.numbers;
              state.queue = new PriorityQueue<>();
              state.items = state.queue;
              state.node = new Node();
              state.node.ignoredByJackson = 5;
            },
            state -> {
              state.numbers[0] += state.node.ignoredByJackson;
              state.items.add(state.cache + state.same[0]);
            });
    assertThat(shown).startsWith("null [new6] [new6]");
  }

  @Test
  void theJdksComparatorsNeedNoName() {
    Map<String, Comparator<String>> orders =
        Map.of(
            "{BB=2, aaa=1, c=1}",
            Comparator.naturalOrder(),
            "{c=1, aaa=1, BB=2}",
            Comparator.reverseOrder(),
            "{aaa=1, BB=2, c=1}",
            BY_LENGTH.reversed(),
            "{c=1, BB=2, aaa=1}",
            String.CASE_INSENSITIVE_ORDER.reversed());
    orders.forEach((shown, order) ->
        assertThat(
                afterRestore(
                    state -> state.map = fill(new TreeMap<>(order)),
                    state -> state.map.put("BB", 2)))
            .startsWith(shown));
  }

  @Test
  void aRestoredMapKeepsItsAccessOrder() {
    assertThat(
            afterRestore(
                state -> state.map = fill(new LinkedHashMap<>(16, 1, true)),
                state -> state.map.put("c", 2)))
        .startsWith("{aaa=1, c=2}");
  }

  @Test
  void aRestoredViewShowsTheChangesOfItsBackingCollection() {
    assertThat(
            afterRestore(
                state -> {
                  state.queue = new PriorityQueue<>();
                  state.items = Collections.unmodifiableCollection(state.queue);
                },
                state -> state.queue.add("a")))
        .startsWith("null [a] [a]");
  }

  @Test
  void aCycleAndObjectsWithEqualFieldsAreRestored() {
    assertThat(
            afterRestore(
                state -> {
                  state.node = new Node();
                  state.node.next = state.node;
                  state.nodes = new HashSet<>(List.of(new Node(), state.node, new Node()));
                },
                state ->
                    state.items =
                        Arrays.asList(
                            state.nodes.remove(state.node.next) + " " + state.nodes.size())))
        .startsWith("null [true 2]");
  }

  @Test
  void aValueThatCannotBeRestoredStopsTheReplicaAtItsFirstUse() {
    Map<String, Consumer<State>> cases =
        Map.of(
            "State.items: its comparator has no name",
            state -> state.items = new TreeSet<>(Comparator.comparing(String::trim)),
            "State.items: a java.util.TreeMap$Values cannot be rebuilt",
            state -> state.items = new TreeMap<String, String>().values(),
            "State.map: a java.util.LinkedHashMap$ReversedLinkedHashMapView cannot be rebuilt",
            state -> state.map = new LinkedHashMap<String, Integer>().reversed(),
            "a keySet and its backing collection are both in the state",
            state -> {
              state.map = new HashMap<>();
              state.items = state.map.keySet();
            },
            "a subList and its backing collection are both in the state",
            state -> {
              List<Integer> all = new ArrayList<>(List.of(1, 2));
              state.sets = Set.of(all, all.subList(0, 1));
            },
            "a view of an EnumSet and its backing collection are both in the state",
            state -> {
              Set<Colour> none = EnumSet.noneOf(Colour.class);
              state.colours.put(Colour.RED, none);
              state.colours.put(Colour.BLUE, Collections.unmodifiableSet(none));
            },
            "would be restored as its superclass",
            state -> state.node = new Node() {});
    cases.forEach((message, change) ->
        assertThatThrownBy(() -> machineWith(change))
            .isInstanceOf(LinkageError.class)
            .hasMessageStartingWith("no snapshot after Change or an earlier command: ")
            .hasMessageContaining(message));
  }

  interface Open {}

  static final class NoConstructor {
    NoConstructor(int unused) {}
  }

  record Box<T>(T content) {}

  record OfObject(List<Box<Object>> boxes) {}

  record OfInterface(Map<String, Open> open) {}

  record OfDate(Date date) {}

  record OfClass(Class<?> type) {}

  record OfNoConstructor(Optional<NoConstructor> one) {}

  record Any() implements Query<Object, Void> {
    @Override
    public Void answer(Object state) {
      return null;
    }
  }

  record Untyped() implements Query<Object, Object> {
    @Override
    public Object answer(Object state) {
      return state;
    }
  }

  @Test
  void aTypeThatCannotBeRestoredIsRefusedAtTheStart() {
    Map<String, Object> cases =
        Map.of(
            "OfObject.boxes.content: java.lang.Object says nothing", new OfObject(null),
            "Open is abstract; make it sealed", new OfInterface(null),
            "OfDate.date: java.util.Date is not supported", new OfDate(null),
            "OfClass.type: java.lang.Class is not supported", new OfClass(null),
            "NoConstructor needs a constructor without parameters",
                new OfNoConstructor(Optional.empty()),
            "is an inner class", new Object() {});
    cases.forEach((message, state) ->
        assertThatThrownBy(Service.of(() -> state, Any.class)::machine)
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining(message));
    assertThatThrownBy(Service.of(Node::new, Untyped.class)::machine)
        .hasMessageStartingWith("the result of Untyped: java.lang.Object says nothing");
  }

  record Counter(int value) {}

  record Changing(String text) implements Query<Object, Void> {
    Changing {
      text += "!";
    }

    @Override
    public Void answer(Object state) {
      return null;
    }
  }

  @Test
  void aMistakeInTheDefinitionIsNamed() {
    AtomicInteger calls = new AtomicInteger();
    assertThatThrownBy(Service.of(() -> new Counter(calls.incrementAndGet()), Any.class)::machine)
        .hasMessageStartingWith("two initial states differ");
    assertThatThrownBy(Service.of(Node::new)::machine).hasMessageStartingWith("pass the classes");
    assertThatThrownBy(Service.of(Node::new, String.class)::machine)
        .hasMessage("java.lang.String must implement either Command or Query");
    assertThatThrownBy(Service.of(HashMap::new, Change.class)::machine)
        .hasMessageEndingWith("$State, but this service has java.util.HashMap");
    assertThatThrownBy(
            Service.of(TreeMap::new, ServiceTest.First.Put.class, ServiceTest.Second.Store.class)
                ::machine)
        .hasMessageEndingWith("are both named Put; rename one with @EncodedAs");
    Service<Object> changing = Service.of(Node::new, Changing.class);
    assertThatThrownBy(() -> changing.encode(new Changing("a")))
        .hasMessageStartingWith("Changing changes when it is decoded");
  }
}
