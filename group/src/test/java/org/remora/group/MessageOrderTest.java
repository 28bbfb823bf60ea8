package org.remora.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.remora.group.ServiceTest.apply;
import static org.remora.group.ServiceTest.ask;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.remora.crash.log.CheckedMachine;
import org.remora.crash.log.StateMachine;
import org.remora.log.internal.FeatureListener;
import org.remora.memory.release.Release;

/** A message keeps the order of each collection that has one, also in the views of the JDK. */
class MessageOrderTest {
  /** Neither this order nor its reverse is that of the bytes. */
  enum Day {
    MON,
    TUE,
    WED,
    THU,
    FRI
  }

  private static final List<Day> WEEK = List.of(Day.values());
  private static final List<Day> BY_BYTES = List.of(Day.FRI, Day.MON, Day.THU, Day.TUE, Day.WED);

  static final class Plan {
    final Set<Day> days = EnumSet.allOf(Day.class);
    List<Day> noted = List.of();
  }

  record Note(Collection<Day> days, Map<Day, Day> pairs) implements Command<Plan, List<Day>> {
    @Override
    public List<Day> applyTo(Plan plan) {
      plan.noted = List.copyOf(days == null ? pairs.keySet() : days);
      return plan.noted;
    }
  }

  record Announced(Set<Day> days) {}

  record Announce() implements Command.InContext<Plan, Set<Day>> {
    @Override
    public Set<Day> applyTo(Plan plan, Context context) {
      Set<Day> view = Collections.unmodifiableSet(plan.days);
      context.emit(new Announced(view));
      context.schedule("note", Instant.EPOCH, new Note(view, null));
      return view;
    }
  }

  record Days() implements Query<Plan, Set<Day>> {
    @Override
    public Set<Day> answer(Plan plan) {
      return Collections.unmodifiableSet(plan.days);
    }
  }

  record Noted() implements Query<Plan, List<Day>> {
    @Override
    public List<Day> answer(Plan plan) {
      return plan.noted;
    }
  }

  record Waiting() implements Query<Plan, Queue<Day>> {
    @Override
    public Queue<Day> answer(Plan plan) {
      return new PriorityBlockingQueue<>(WEEK.reversed());
    }
  }

  private static final Service<Plan> SERVICE =
      Service.of(Plan::new, Note.class, Announce.class, Days.class, Noted.class, Waiting.class)
          .withEvents(Announced.class);

  static Stream<Object> ordered() {
    return Stream.of(
        new ArrayList<>(WEEK),
        EnumSet.allOf(Day.class),
        new LinkedHashSet<>(WEEK),
        new TreeSet<>(WEEK),
        new ConcurrentSkipListSet<>(WEEK),
        new CopyOnWriteArraySet<>(WEEK),
        filled(new EnumMap<>(Day.class)),
        filled(new LinkedHashMap<>()),
        filled(new TreeMap<>()),
        filled(new ConcurrentSkipListMap<>()),
        setFrom(new EnumMap<>(Day.class)),
        setFrom(new ConcurrentSkipListMap<>()));
  }

  static Stream<Object> hashed() {
    return Stream.of(
        new HashSet<>(WEEK),
        Set.copyOf(WEEK),
        filled(new HashMap<>()),
        filled(new ConcurrentHashMap<>()),
        Map.copyOf(filled(new HashMap<>())),
        setFrom(new HashMap<>()));
  }

  private static Map<Day, Day> filled(Map<Day, Day> map) {
    WEEK.forEach(day -> map.put(day, day));
    return map;
  }

  private static Set<Day> setFrom(Map<Day, Boolean> map) {
    Set<Day> set = Collections.newSetFromMap(map);
    set.addAll(WEEK);
    return set;
  }

  /** Visits a container, and its views and their views up to a depth, each with its derivation. */
  private static void visit(String name, Object of, int depth, BiConsumer<String, Object> visitor) {
    visitor.accept(name, of);
    if (depth > 0) {
      views(of).forEach((step, view) -> visit(name + "." + step, view, depth - 1, visitor));
    }
  }

  @SuppressWarnings("unchecked") // All containers hold days.
  private static Map<String, Object> views(Object of) {
    Map<String, Object> views = new TreeMap<>();
    if (of instanceof Collection<?> items) {
      views.put("unmodifiableCollection", Collections.unmodifiableCollection(items));
      views.put("synchronizedCollection", Collections.synchronizedCollection(items));
    }
    if (of instanceof Set<?> set) {
      views.put("unmodifiableSet", Collections.unmodifiableSet(set));
      views.put("checkedSet", Collections.checkedSet((Set<Day>) set, Day.class));
    }
    if (of instanceof SequencedCollection<?> items) {
      views.put("reversed", items.reversed());
    }
    if (of instanceof SortedSet<?> set) {
      views.put("unmodifiableSortedSet", Collections.unmodifiableSortedSet(set));
      views.put("headSet", ((SortedSet<Day>) set).headSet((Day) set.last()));
    }
    if (of instanceof Map<?, ?> map) {
      views.put("keySet", map.keySet());
      views.put("values", map.values());
      views.put("unmodifiableMap", Collections.unmodifiableMap(map));
      views.put("synchronizedMap", Collections.synchronizedMap(map));
      views.put("checkedMap", Collections.checkedMap((Map<Day, Day>) map, Day.class, Day.class));
    }
    if (of instanceof SequencedMap<?, ?> map) {
      views.put("reversed", map.reversed());
      views.put("sequencedKeySet", map.sequencedKeySet());
      views.put("sequencedValues", map.sequencedValues());
    }
    if (of instanceof SortedMap<?, ?> map) {
      views.put("unmodifiableSortedMap", Collections.unmodifiableSortedMap(map));
      views.put("headMap", ((SortedMap<Day, Day>) map).headMap((Day) map.lastKey()));
    }
    return views;
  }

  @SuppressWarnings("unchecked") // As above.
  private static List<Day> sent(StateMachine machine, Object days) {
    return apply(
        SERVICE,
        machine,
        days instanceof Map<?, ?> map
            ? new Note(null, (Map<Day, Day>) map)
            : new Note((Collection<Day>) days, null));
  }

  private static List<?> iterated(Object days) {
    return new ArrayList<>(days instanceof Map<?, ?> map ? map.keySet() : (Collection<?>) days);
  }

  @ParameterizedTest
  @MethodSource("ordered")
  void eachViewKeepsItsOrderOrIsRefused(Object container) {
    StateMachine machine = SERVICE.machine();
    List<String> wrong = new ArrayList<>();
    String type = container.getClass().getSimpleName();
    visit(
        type,
        container,
        4,
        (name, view) -> {
          try {
            if (!sent(machine, view).equals(iterated(view))) {
              wrong.add(name);
            }
          } catch (IllegalArgumentException refused) {
            assertThat(refused).hasMessageEndingWith("copy them into a list");
            assertThat(name).containsPattern("(headMap|reversed).*\\.values");
          }
        });
    // The limit in docs/log/types.md: nothing tells this key set from that of a user's hash table.
    assertThat(wrong)
        .isEqualTo(
            container instanceof SortedMap
                ? List.of(type + ".unmodifiableSortedMap.reversed.headMap.keySet")
                : List.of());
  }

  @ParameterizedTest
  @MethodSource("hashed")
  void eachViewOfAHashTableIsSorted(Object table) {
    StateMachine machine = SERVICE.machine();
    visit(
        table.getClass().getSimpleName(),
        table,
        3,
        (name, view) -> {
          if (view.getClass().getName().equals("java.util.AbstractMap$2")) {
            assertThatThrownBy(() -> sent(machine, view)).hasMessageEndingWith("into a list");
          } else {
            assertThat(sent(machine, view)).as(name).isEqualTo(BY_BYTES);
          }
        });
  }

  @Test
  void aPriorityQueueArrivesInTheOrderOfItsPriorities() {
    assertThat(sent(SERVICE.machine(), new PriorityQueue<>(BY_BYTES))).isEqualTo(WEEK);
    assertThat(sent(SERVICE.machine(), new PriorityBlockingQueue<>(BY_BYTES))).isEqualTo(WEEK);
  }

  /** The entries from before the rules sorted such views, and a replay must give the same bytes. */
  @Test
  void aReplicaKeepsTheOrderOnlyOnceTheLogHasTheRules() {
    StateMachine machine = SERVICE.machine();
    assertThat(apply(SERVICE, machine, new Announce())).containsExactlyElementsOf(BY_BYTES);
    assertThat(askInLog(machine, new Days())).containsExactlyElementsOf(BY_BYTES);
    assertThat(askInLog(machine, new Waiting()))
        .containsExactlyElementsOf(new PriorityBlockingQueue<>(WEEK.reversed()));

    machine.feature(FeatureListener.class).orElseThrow().switchedOn(Release.SERVICE_RULES, 2);
    assertThat(apply(SERVICE, machine, new Announce())).containsExactlyElementsOf(WEEK);
    assertThat(askInLog(machine, new Days())).containsExactlyElementsOf(WEEK);
    assertThat(askInLog(machine, new Waiting())).containsExactlyElementsOf(WEEK);
    assertThat(ask(SERVICE, machine, new Waiting())).containsExactlyElementsOf(WEEK);
  }

  private static <R> R askInLog(StateMachine machine, Query<Plan, R> query) {
    CheckedMachine checked = machine.feature(CheckedMachine.class).orElseThrow();
    return SERVICE.result(query, checked.queryInLog(SERVICE.encode(query)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewGroupKeepsTheOrderInResultsEventsAndTimers(boolean byzantine) throws Exception {
    try (var group = Tills.seeded(TestGroup.of(3, SERVICE), byzantine).start()) {
      Replicated<Plan> member = group.any();
      assertThat(member.submit(new Announce()).get()).containsExactlyElementsOf(WEEK);
      assertThat(group.client(SERVICE).read(new Days()).get()).containsExactlyElementsOf(WEEK);

      List<Announced> events = new ArrayList<>();
      member.subscribe(Announced.class, 0, (_, event) -> events.add(event));
      group.advance(Duration.ofSeconds(2));
      assertThat(events).singleElement().matches(event -> List.copyOf(event.days).equals(WEEK));
      assertThat(member.read(new Noted()).get()).isEqualTo(WEEK);
    }
  }
}
