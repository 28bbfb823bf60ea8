package org.remora.sim.explore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.remora.memory.LegalChange;
import org.remora.memory.Permission;
import org.remora.memory.Region;
import org.remora.memory.RegionTable;
import org.remora.memory.Value;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;
import org.remora.sim.explore.event.Runs;
import org.remora.sim.explore.event.Traits;
import org.remora.sim.explore.table.Interner;
import org.remora.sim.explore.table.Memo;

/**
 * Models a memory as an automaton for the explorer (the model checker). A state is the memory's
 * content, and an operation leads to the next content and to an answer. The production class {@code
 * RegionTable} computes each step. For each step, a new {@code RegionTable} first rebuilds the
 * current content by replaying the operations that produced it, and then executes the next
 * operation. All memories hold the same regions, so they share one automaton.
 *
 * <p><b>The adversary's writes.</b> The adversary stands for all Byzantine processes. A register is
 * <em>wild</em> while the adversary may write it. A write of the adversary commutes with every
 * event except a read of the register and a change of the region's permission at this memory. So
 * each write of the adversary can be delayed until just before the next read or permission change.
 * Then only the last write to each register matters. If neither a read nor a permission change
 * follows a write, nobody sees that write.
 *
 * <p>So the adversary writes at two moments only. Just before a read, it writes the values that
 * this read sees. Just before it loses its write permission for the region, it writes the values
 * that remain there. At other times the values of wild registers do not matter, so the automaton's
 * state does not include them. One operation may therefore have several possible effects, depending
 * on the values that the adversary chooses.
 */
final class MemoryAutomaton {
  private final List<Region> regions;
  private final RegionTable.Enforcement enforcement;
  private final Interner<InFlight> inFlight;
  private final Traits traits;
  private final Properties properties;
  private final Adversary adversary;
  private final Runs runs;
  private final Interner<List<Integer>> answers = new Interner<>();
  private final Map<Object, Content> contents = new HashMap<>();
  private volatile Content[] byId = new Content[64];

  MemoryAutomaton(
      Settings settings, Interner<InFlight> inFlight, Traits traits, Properties properties) {
    runs = settings.runs();
    regions = settings.regions;
    enforcement = settings.enforcement;
    adversary = settings.adversary;
    this.inFlight = inFlight;
    this.traits = traits;
    this.properties = properties;
    content(table(null), new Step(null, new int[0], 0), new TreeSet<>(), false);
    // The values of a crashed memory do not matter.
    byId[1] =
        new Content(1, new Step(null, new int[0], 0), new TreeSet<>(), false, null, new Memo<>());
    contents.put("crashed", byId[1]);
  }

  /** The number of the content that stands for a crashed memory. */
  static final int CRASHED = 1;

  /**
   * The step by which a content was first reached.
   *
   * @param before the content before it
   * @param moves the adversary's writes just before the request, as far as they remain visible
   * @param request the request
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Step(@Nullable Content before, int[] moves, int request) {}

  /**
   * The content of a memory.
   *
   * @param id its number; 0 for the initial content
   * @param reached the step by which it was first reached
   * @param written the registers written so far, as numbers made of region and register
   * @param greeted whether the memory drops the requests of an earlier run; see {@link Runs}
   * @param violated the property that it breaks; null if there is none
   * @param effects the effects of requests, by request
   */
  record Content(
      int id,
      Step reached,
      SortedSet<Long> written,
      boolean greeted,
      @Nullable String violated,
      Memo<Effects> effects) {}

  /**
   * An effect of a request.
   *
   * @param next the content after it
   * @param answer the number of the answer
   * @param moves the adversary's writes just before it, as numbers of moves
   * @param needs the signatures that these writes need
   * @param isPast whether the request took this effect at an earlier content
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Effect(Content next, int answer, int[] moves, List<String> needs, boolean isPast) {}

  /** All possible effects of a request, and a number that stands for their answers. */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Effects(Effect[] all, int answers) {}

  private record Key(List<Permission> permissions, List<Value> written, boolean greeted) {}

  Content content(int id) {
    return byId[id];
  }

  synchronized int size() {
    return contents.size();
  }

  /** All possible effects of a request; just one if the adversary cannot influence it. */
  Effect[] effects(Content from, int request) {
    return found(from, request).all;
  }

  /** A number that is equal at two contents if a request has the same answers there. */
  int answers(Content from, int request) {
    return found(from, request).answers;
  }

  private Effects found(Content from, int request) {
    Effects known = from.effects.find(request);
    return known != null ? known : from.effects.get(request, r -> compute(from, r));
  }

  /** The effect of a request, given the adversary's last writes as numbers of moves. */
  Effect effect(Content from, int request, Set<Integer> holds) {
    for (Effect effect : effects(from, request)) {
      if (!effect.isPast && Arrays.stream(effect.moves).allMatch(holds::contains)) {
        return effect;
      }
    }
    throw new IllegalStateException(
        "internal error of the explorer: while it replayed an execution, a memory operation"
            + " could not get the result that it had during the search");
  }

  /**
   * Whether two requests have the same effects and answers in either order. This is tried at the
   * very content at which they would be swapped, so no rule about which kinds of operations commute
   * is needed.
   */
  boolean commute(Content at, int one, int other) {
    if (traits.areIndependent(one, other)) {
      return true;
    }
    Effect[] first = effects(at, one);
    Effect[] second = effects(at, other);
    if (first.length > 1 || second.length > 1) {
      return false;
    }
    Effect[] firstThen = effects(first[0].next, other);
    Effect[] secondThen = effects(second[0].next, one);
    return firstThen.length == 1
        && secondThen.length == 1
        && firstThen[0].next.id == secondThen[0].next.id
        && first[0].answer == secondThen[0].answer
        && second[0].answer == firstThen[0].answer;
  }

  private synchronized Effects compute(Content from, int request) {
    InFlight.Request submitted = (InFlight.Request) inFlight.get(request);
    Effect[] all =
        Stream.concat(
                choices(from, submitted).stream()
                    .map(moves -> compute(from, request, submitted, moves)),
                submitted.past().stream()
                    .map(past -> inFlight.number(submitted.answer(past)))
                    .map(past -> new Effect(from, past, new int[0], List.of(), true)))
            .toArray(Effect[]::new);
    return new Effects(all, answers.number(Arrays.stream(all).map(Effect::answer).toList()));
  }

  private Effect compute(
      Content from, int request, InFlight.Request submitted, List<Integer> moves) {
    RegionTable table = table(from);
    SortedSet<Long> written = new TreeSet<>(from.written);
    moves.forEach(move -> apply(move, table, written));
    MemoryOperation.Result result =
        submitted.operation().apply(table, runs.process(submitted.process()));
    note(submitted.operation(), written);
    int region = submitted.operation().region();
    int[] lasting = moves.stream().mapToInt(m -> m).filter(m -> !isWild(table, region)).toArray();
    List<String> needs =
        moves.stream().flatMap(m -> adversary.moves.get(m).needs().stream()).distinct().toList();
    int answer = inFlight.number(submitted.answer(result));
    return new Effect(
        content(
            table,
            new Step(from, lasting, request),
            written,
            from.greeted || submitted.operation() instanceof MemoryOperation.Greeting),
        answer,
        moves.stream().mapToInt(m -> m).toArray(),
        needs,
        false);
  }

  /** The possible last writes of the adversary to the registers that an operation depends on. */
  private List<List<Integer>> choices(Content from, InFlight.Request submitted) {
    MemoryOperation operation = submitted.operation();
    int region = operation.region();
    SortedSet<Integer> registers = adversary.registers(region);
    RegionTable table = table(from);
    if (registers.isEmpty() || !isWild(table, region)) {
      return List.of(List.of());
    }
    if (operation instanceof MemoryOperation.Read read) {
      registers.removeIf(r -> r < read.first() || r >= read.first() + read.count());
    } else if (operation instanceof MemoryOperation.Change) {
      operation.apply(table, submitted.process());
      if (isWild(table, region)) {
        return List.of(List.of());
      }
    } else if (!adversary.isByzantine(submitted.process())) {
      throw new IllegalStateException(
          "process "
              + submitted.process()
              + " writes to a region that Byzantine processes may also write to;"
              + " the explorer does not support that");
    }
    List<List<Integer>> choices = List.of(List.of());
    for (int register : registers) {
      List<List<Integer>> longer = new ArrayList<>();
      for (List<Integer> choice : choices) {
        for (int move : adversary.writes(region, register)) {
          List<Integer> extended = new ArrayList<>(choice);
          extended.add(move);
          longer.add(extended);
        }
      }
      choices = longer;
    }
    return choices;
  }

  /** Whether the adversary may write a region. */
  private boolean isWild(RegionTable table, int region) {
    return !adversary.registers(region).isEmpty()
        && (enforcement == RegionTable.Enforcement.IGNORED
            || adversary.processes.stream().anyMatch(table.permission(region)::mayWrite));
  }

  private void apply(int number, RegionTable table, SortedSet<Long> written) {
    Adversary.Move move = adversary.moves.get(number);
    MemoryOperation.Write write = (MemoryOperation.Write) move.operation();
    if (!write.value().isBottom()) {
      write.apply(table, move.process());
      note(write, written);
    }
  }

  private static void note(MemoryOperation operation, SortedSet<Long> written) {
    if (operation instanceof MemoryOperation.Write write) {
      written.add(register(write.region(), write.register()));
    } else if (operation instanceof MemoryOperation.Swap swap) {
      written.add(register(swap.region(), swap.register()));
    }
  }

  private static long register(int region, int register) {
    return (long) region << 32 | register;
  }

  private Content content(
      RegionTable table, Step reached, SortedSet<Long> writtenByAll, boolean greeted) {
    List<Permission> permissions = new ArrayList<>();
    for (Region region : regions) {
      permissions.add(table.permission(region.id()));
    }
    SortedSet<Long> written = new TreeSet<>(writtenByAll);
    written.removeIf(at -> isWild(table, (int) (at >> 32)));
    List<Value> values = new ArrayList<>();
    for (Region region : regions) {
      if (region.legalChange() instanceof LegalChange.Fenced fence) {
        for (int process = 1; process <= fence.processes(); process++) {
          values.add(Value.ofWord(table.wished(process, region.id())));
        }
      }
    }
    for (long at : written) {
      Value value = table.peek((int) (at >> 32), (int) at);
      // A refused write leaves the register as it was.
      if (!value.isBottom()) {
        values.add(Value.ofWord(at));
        values.add(value);
      }
    }
    Key key = new Key(permissions, values, greeted);
    Content known = contents.get(key);
    if (known != null) {
      return known;
    }
    int id = contents.size();
    Content content =
        new Content(id, reached, written, greeted, properties.brokenBy(table), new Memo<>());
    contents.put(key, content);
    Content[] all = byId;
    if (id == all.length) {
      all = Arrays.copyOf(all, 2 * all.length);
    }
    all[id] = content;
    byId = all;
    return content;
  }

  private RegionTable table(@Nullable Content content) {
    RegionTable table = new RegionTable(enforcement);
    regions.forEach(table::define);
    Deque<Step> steps = new ArrayDeque<>();
    for (Content at = content; at != null && at.reached.before != null; at = at.reached.before) {
      steps.addFirst(at.reached);
    }
    for (Step step : steps) {
      for (int move : step.moves) {
        apply(move, table, new TreeSet<>());
      }
      InFlight.Request request = (InFlight.Request) inFlight.get(step.request);
      request.operation().apply(table, runs.process(request.process()));
    }
    return table;
  }
}
