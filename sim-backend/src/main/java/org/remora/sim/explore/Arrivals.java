package org.remora.sim.explore;

import static org.remora.sim.explore.IntArrays.append;
import static org.remora.sim.explore.IntArrays.concat;
import static org.remora.sim.explore.IntArrays.contains;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.remora.sim.explore.event.Events;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;

/**
 * Lists the orders in which messages and answers from memories can arrive at one process, for the
 * explorer (the model checker) to try.
 *
 * <p>The input is a state of the process and everything that can arrive in that state. In the code,
 * the state is named a <em>node</em>, and each possible arrival an <em>offer</em>. The output is a
 * list of <em>deliveries</em>. Each delivery is one sequence of arrivals. It ends as soon as the
 * process sends or decides something, or with the expiry of a timer.
 *
 * <p>Not every order is needed. A delivery omits arrivals that could just as well come after it,
 * and arrivals that commute are tried in one order only. {@link LazyOrders} explains why this
 * misses nothing. If the process waits for answers from a majority of the memories, {@link
 * MajorityReads} drops further redundant orders.
 */
final class Arrivals {
  private static final int NONE = -1;
  private static final int[] NO_NUMBERS = {};

  private final World world;
  private final int process;
  private final ProcessAutomaton automaton;
  private final ProcessAutomaton.Node node;
  private final List<Offer> there = new ArrayList<>();
  private final @Nullable MajorityReads majorities;

  /**
   * The deliveries found, by their observable results. Of several with equal results a shortest one
   * is kept.
   */
  private final Map<List<Object>, LazyOrders.Delivery> found = new LinkedHashMap<>();

  /**
   * The largest number of events that an execution can still have after all processes have started.
   */
  private final int eventsMax;

  /**
   * Prepares the computation for a process.
   *
   * @param offers pairs of numbers, as in {@code DeliveryCache}
   */
  Arrivals(World world, int[] state, int process, int[] offers) {
    this.world = world;
    this.process = process;
    automaton = world.automata[process - 1];
    node = world.node(state, process);
    eventsMax = world.settings.depthMax - world.processes + world.adversary.processes.size();
    for (int i = 0; i < offers.length; i += 2) {
      int number = offers[i];
      InFlight moving = world.inFlight.get(number);
      MemoryAutomaton.Effect[] effects =
          moving instanceof InFlight.Request request
              ? world.memory.effects(world.content(state, request.memory()), number)
              : NO_EFFECTS;
      there.add(new Offer(number, offers[i + 1], moving, effects));
    }
    majorities = world.settings.readsMajorities ? new MajorityReads(world, automaton, there) : null;
  }

  /**
   * Something that can arrive: an answer or message in flight, or the answer to a request in
   * flight. The latter has one choice for each possible effect of the request.
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Offer(int number, int answers, InFlight moving, MemoryAutomaton.Effect[] effects) {
    int choices() {
      return effects.length == 0 ? 1 : effects.length;
    }

    /** The number of events: the adversary's moves, the effect and the arrival. */
    int events(int choice) {
      return effects.length == 0 || effects[choice].isPast()
          ? 1
          : effects[choice].moves().length + 2;
    }

    int arriving(int choice) {
      return effects.length == 0 ? number : effects[choice].answer();
    }

    /** The signatures that the adversary needs for a choice. */
    List<String> needs(int choice) {
      return effects.length == 0 ? List.of() : effects[choice].needs();
    }

    boolean isEffect() {
      return effects.length > 0;
    }

    /** The request that takes effect. Only for offers with an effect. */
    InFlight.Request request() {
      return (InFlight.Request) moving;
    }

    /** Whether it is an effect that changes nothing. */
    boolean isReadEffect() {
      return isEffect() && request().operation() instanceof MemoryOperation.Read;
    }

    /** Whether it is an effect that may change something. */
    boolean isOtherEffect() {
      return isEffect() && !isReadEffect();
    }
  }

  /**
   * A sequence of offers that arrived silently, and the reads that were spent on the way. {@code
   * taken} and {@code spent} contain indexes of offers.
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Chain(
      int[] taken,
      int[] choices,
      int[] spent,
      int events,
      ProcessAutomaton.Node beforeLast,
      ProcessAutomaton.Node end) {
    boolean has(int offer) {
      return contains(taken, offer) || contains(spent, offer);
    }

    /** The last offer that arrived; −1 if there is none. */
    int last() {
      return taken.length == 0 ? NONE : taken[taken.length - 1];
    }

    Chain withSpent(int offer) {
      return new Chain(taken, choices, append(spent, offer), events, beforeLast, end);
    }

    Chain with(int offer, int choice, int[] nowSpent, int more, ProcessAutomaton.Node next) {
      return new Chain(
          append(taken, offer),
          append(choices, choice),
          concat(spent, nowSpent),
          events + more,
          end,
          next);
    }
  }

  private static final MemoryAutomaton.Effect[] NO_EFFECTS = {};

  LazyOrders.Delivery[] deliveries() {
    extend(new Chain(NO_NUMBERS, NO_NUMBERS, NO_NUMBERS, 0, node, node));
    return found.values().toArray(LazyOrders.Delivery[]::new);
  }

  private void extend(Chain chain) {
    for (int timers = chain.end.timers; timers != 0; timers &= timers - 1) {
      int slot = Integer.numberOfTrailingZeros(timers);
      int input = ProcessAutomaton.expiry(slot);
      if (endsWith(chain, input, chain.taken.length)) {
        ProcessAutomaton.Step step = automaton.step(chain.end, input);
        add(chain, spent(chain, step), step, Events.of(Events.EXPIRY, process, slot));
      }
    }
    for (int i = 0; i < there.size(); i++) {
      if (chain.has(i)
          || isRepeated(chain, i)
          || isSecondEffect(chain, i)
          || (majorities != null && majorities.isPart(i))) {
        continue;
      }
      List<ProcessAutomaton.Step> steps = new ArrayList<>();
      for (int choice = 0; choice < there.get(i).choices(); choice++) {
        extend(chain, i, choice, steps);
      }
    }
    if (majorities != null && majorities.count() > 0) {
      read(chain, chain.taken.length, 0);
    }
  }

  /**
   * Extends a chain by one choice of an offer.
   *
   * @param steps the steps of the offer's earlier choices for which the adversary needs no
   *     signatures
   */
  private void extend(Chain chain, int i, int choice, List<ProcessAutomaton.Step> steps) {
    Offer offer = there.get(i);
    int events = offer.events(choice);
    if (isTooLong(chain, events)) {
      return;
    }
    int input = offer.arriving(choice);
    if (isOutOfOrder(chain, i, input)) {
      return;
    }
    ProcessAutomaton.Step step = automaton.step(chain.end, input);
    if (offer.isReadEffect() && offer.needs(choice).isEmpty()) {
      // Skip an answer that makes no difference compared with an earlier one.
      if (steps.stream().anyMatch(s -> isAlike(s, step))) {
        return;
      }
      steps.add(step);
    }
    Chain longer = chain.with(i, choice, spent(chain, step), events, step.next());
    if (step.isSilent()) {
      extend(longer);
    } else if (endsWith(chain, input, chain.taken.length)) {
      add(longer, NO_NUMBERS, step, NONE);
    }
  }

  private boolean isTooLong(Chain chain, int events) {
    boolean isTooLong = chain.events + events > eventsMax;
    if (isTooLong) {
      world.cut = true;
    }
    return isTooLong;
  }

  /**
   * Extends a chain by the results of majority reads, one read after the other.
   *
   * @param others how many other arrivals came before them
   * @param read the index of the next read
   */
  private void read(Chain chain, int others, int read) {
    MajorityReads all = Objects.requireNonNull(majorities);
    for (MajorityReads.Outcome outcome : all.outcomes(chain.end, read)) {
      Chain before = chain;
      Chain at = chain;
      for (int i = 0; i < outcome.taken().length; i++) {
        int offer = all.offer(read, outcome.taken()[i]);
        int choice = outcome.choices()[i];
        int input = there.get(offer).arriving(choice);
        before = at;
        at =
            at.with(
                offer,
                choice,
                NO_NUMBERS,
                there.get(offer).events(choice),
                automaton.step(at.end, input).next());
      }
      for (int spent : outcome.spent()) {
        at = at.withSpent(all.offer(read, spent));
      }
      if (isTooLong(at, 0)) {
        continue;
      }
      if (!outcome.step().isSilent()) {
        if (endsWith(before, arrival(at, at.taken.length - 1), others)) {
          add(at, spent(at, outcome.step()), outcome.step(), NONE);
        }
      } else if (read + 1 < all.count()) {
        read(at, others, read + 1);
      }
    }
  }

  /** The offers that are reads spent with a step. */
  private int[] spent(Chain chain, ProcessAutomaton.Step step) {
    int[] spent = NO_NUMBERS;
    for (int i = 0; step.spent().length > 0 && i < there.size(); i++) {
      if (!chain.has(i) && world.isSpent(there.get(i).number(), step.spent())) {
        spent = append(spent, i);
      }
    }
    return spent;
  }

  /** Whether an equal message must arrive first: equal messages arrive in one fixed order. */
  private boolean isRepeated(Chain chain, int offer) {
    return offer > 0
        && there.get(offer - 1).number() == there.get(offer).number()
        && !chain.has(offer - 1);
  }

  private boolean isSecondEffect(Chain chain, int offer) {
    Offer next = there.get(offer);
    if (!next.isOtherEffect()) {
      return false;
    }
    for (int taken : chain.taken) {
      Offer other = there.get(taken);
      if (other.isOtherEffect()
          && other.request().memory() == next.request().memory()
          && !world.traits.areIndependent(other.number(), next.number())) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether an answer commutes with the previous arrival, and only the other order of the two is
   * tried.
   */
  private boolean isOutOfOrder(Chain chain, int offer, int answer) {
    int length = chain.taken.length;
    if (chain.last() < offer) {
      return false;
    }
    int previous = arrival(chain, length - 1);
    ProcessAutomaton.Step here = automaton.step(chain.end, answer);
    ProcessAutomaton.Step sooner = automaton.step(chain.beforeLast, answer);
    if (here.failure() != null
        || sooner.failure() != null
        || world.isSpent(previous, sooner.spent())) {
      return false;
    }
    ProcessAutomaton.Step later = automaton.step(sooner.next(), previous);
    // The previous arrival was silent, so the second step has all emissions of the two. In the
    // other order one step must have them all, too.
    boolean alike =
        sooner.isSilent() ? emitsAs(later, here) : later.isSilent() && emitsAs(sooner, here);
    return alike && later.failure() == null && later.next().id == here.next().id;
  }

  /**
   * Whether an input can end a chain, and none of the chain's first arrivals could as well come
   * after it.
   *
   * @param first the number of these arrivals; the later ones belong to the input
   */
  private boolean endsWith(Chain chain, int input, int first) {
    if (!isPossible(chain.end, input)) {
      return false;
    }
    ProcessAutomaton.Step last = automaton.step(chain.end, input);
    if (input < 0 && last.isIdle()) {
      return false;
    }
    for (int i = 0; i < first; i++) {
      ProcessAutomaton.Node without = run(chain, i);
      if (isPossible(without, input)) {
        ProcessAutomaton.Step sooner = automaton.step(without, input);
        if (sooner.failure() == null && emitsAs(sooner, last)) {
          ProcessAutomaton.Step later = automaton.step(sooner.next(), arrival(chain, i));
          if (later.isSilent() && later.next().id == last.next().id) {
            return false;
          }
        }
      }
    }
    return true;
  }

  /** The node to which a chain leads without one of its arrivals. */
  private ProcessAutomaton.Node run(Chain chain, int without) {
    ProcessAutomaton.Node at = node;
    for (int i = 0; i < chain.taken.length; i++) {
      at = i == without ? at : automaton.step(at, arrival(chain, i)).next();
    }
    return at;
  }

  private int arrival(Chain chain, int i) {
    return there.get(chain.taken[i]).arriving(chain.choices[i]);
  }

  private void add(Chain chain, int[] nowSpent, ProcessAutomaton.Step step, int expiry) {
    int[] taken = NO_NUMBERS;
    int[] reads = NO_NUMBERS;
    int[] writes = NO_NUMBERS;
    int[] arrivals = NO_NUMBERS;
    int[] requests = NO_NUMBERS;
    int[] choices = NO_NUMBERS;
    SortedSet<String> needs = new TreeSet<>();
    for (int i : concat(chain.spent, nowSpent)) {
      taken = append(taken, there.get(i).number());
    }
    for (int i = 0; i < chain.taken.length; i++) {
      Offer offer = there.get(chain.taken[i]);
      taken = append(taken, offer.number());
      arrivals = append(arrivals, Events.of(Events.ARRIVAL, arrival(chain, i)));
      if (offer.isEffect()) {
        MemoryAutomaton.Effect effect = offer.effects()[chain.choices[i]];
        needs.addAll(effect.needs());
        int[] events =
            effect.isPast()
                ? NO_NUMBERS
                : events(
                    offer.request().memory(), effect, Events.of(Events.EFFECT, offer.number()));
        if (offer.isReadEffect()) {
          reads = concat(reads, events);
        } else {
          writes = concat(writes, events);
          requests = append(requests, offer.number());
          choices = append(choices, chain.choices[i]);
        }
      }
    }
    Arrays.sort(taken);
    int[] events = concat(concat(reads, writes), arrivals);
    boolean expires = expiry != NONE;
    // Deliveries with equal observable results count as one.
    List<Object> seen = new ArrayList<>();
    seen.add(Arrays.stream(taken).boxed().toList());
    seen.add(Arrays.stream(requests).boxed().toList());
    seen.add(Arrays.stream(choices).boxed().toList());
    seen.add(List.copyOf(needs));
    seen.add(step.next().id);
    seen.add(Arrays.stream(step.emitted()).sorted().boxed().toList());
    seen.add(expires);
    seen.add(step.failure() == null ? "" : step.failure());
    LazyOrders.Delivery known = found.get(seen);
    int[] all = expires ? append(events, expiry) : events;
    if (known == null || all.length < known.events().length) {
      found.put(
          seen,
          new LazyOrders.Delivery(
              taken,
              requests,
              choices,
              List.copyOf(needs),
              all,
              step,
              Arrays.stream(step.emitted()).filter(world::isHeard).sorted().toArray(),
              expires));
    }
  }

  /** The events of an effect: the adversary's writes just before it, and the effect itself. */
  static int[] events(int at, MemoryAutomaton.Effect effect, int event) {
    int[] moves = effect.moves();
    int[] events = new int[moves.length + 1];
    for (int i = 0; i < moves.length; i++) {
      events[i] = Events.of(Events.MOVE, at, moves[i]);
    }
    events[moves.length] = event;
    return events;
  }

  private static boolean isAlike(ProcessAutomaton.Step one, ProcessAutomaton.Step other) {
    return one.next().id == other.next().id
        && Arrays.equals(one.emitted(), other.emitted())
        && one.decidedAfter() == other.decidedAfter()
        && one.failure() == null
        && other.failure() == null;
  }

  private static boolean isPossible(ProcessAutomaton.Node node, int input) {
    return input >= 0 || (node.timers & 1 << ProcessAutomaton.expiring(input)) != 0;
  }

  private static boolean emitsAs(ProcessAutomaton.Step one, ProcessAutomaton.Step other) {
    if (one.decidedAfter() < 0 != other.decidedAfter() < 0
        || one.emitted().length != other.emitted().length) {
      return false;
    }
    if (Arrays.equals(one.emitted(), other.emitted())) {
      return true;
    }
    int[] first = one.emitted().clone();
    int[] second = other.emitted().clone();
    Arrays.sort(first);
    Arrays.sort(second);
    return Arrays.equals(first, second);
  }
}
