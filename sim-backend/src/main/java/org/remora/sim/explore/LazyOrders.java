package org.remora.sim.explore;

import static org.remora.sim.explore.IntArrays.append;
import static org.remora.sim.explore.IntArrays.concat;
import static org.remora.sim.explore.IntArrays.contains;

import java.util.Arrays;
import java.util.List;
import org.remora.sim.explore.event.Events;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.Traits;

/**
 * A partial-order reduction: it lets the explorer (the model checker) skip orders of events that
 * cannot change the outcome. It generates only the executions in which every event happens as late
 * as possible. One step of the search is one significant event, together with the events that
 * cannot be postponed past it.
 *
 * <p>For example, a process reads from three memories and sends a message once it has two answers.
 * The first answer alone causes nothing that others can see. So the search creates no state for it.
 * One step contains two reads, the arrivals of their answers, and the sending of the message.
 *
 * <p><b>Kinds of events.</b> A memory operation consists of two events. First the memory executes
 * the request: this is the operation's <em>effect</em>. Later the process receives the answer: this
 * is an <em>arrival</em>. The receipt of a message is an arrival too. An arrival is <em>silent</em>
 * if the process sends nothing and decides nothing in response. In the example, the arrival of the
 * first answer is silent.
 *
 * <p>Three kinds of event are <em>significant</em>:
 *
 * <ul>
 *   <li>An arrival that is not silent.
 *   <li>The expiry of a timer.
 *   <li>An effect that may change a memory, if a request that does not commute with it is pending
 *       at that memory. Without such a request, the effect is postponed until its answer arrives,
 *       and counts as part of that arrival. So one step can execute three writes and deliver their
 *       three answers.
 * </ul>
 *
 * <p><b>Why nothing is missed.</b> The claim is that every execution can be reordered into steps of
 * the search, without a change in its decisions. Take any execution. Postpone the following events
 * by swapping each with the next event, again and again, until it has to stop:
 *
 * <ul>
 *   <li>A silent arrival commutes with all events outside its own process. It stops before an event
 *       of its own process if the two do not commute, or if the arrival would not be silent after
 *       the swap. In the example, the first answer stops before the second: after a swap, it would
 *       be the one that triggers the message.
 *   <li>The effect of a read moves until the next event is the arrival of its answer, or an effect
 *       at its memory that it does not commute with. The read itself changes nothing.
 *   <li>An effect that may change a memory, such as a write, moves until the next event is the
 *       arrival of its answer. It stops sooner if a request that does not commute with it is
 *       pending at its memory, because that request could take effect next.
 * </ul>
 *
 * <p>If an event reaches the end of the execution, nobody notices it, so it may be left out. If
 * consecutive silent arrivals commute, it is enough to try them in one order. The method {@link
 * Traits#areIndependent} tells which effects commute whatever the memory contains: for example
 * effects at different registers, unless one of them changes a permission.
 *
 * <p>Now consider the reordered execution up to and including its first significant event. That
 * prefix has one of two forms:
 *
 * <ul>
 *   <li>The significant event is an effect. Only effects of reads precede it. These reads are at
 *       the same memory and do not commute with that effect. The answers to these reads arrive
 *       later. Such a prefix is called an <em>early effect</em>, because the effect cannot be
 *       postponed to just before the arrival of its answer. See {@link #early}.
 *   <li>The significant event is an arrival or a timer expiry at some process. Only silent arrivals
 *       at that process precede it, and none of them can be postponed past it. The arrival of an
 *       answer includes the effect that produces the answer, unless that effect has already
 *       happened. Such a prefix is called a <em>delivery</em>. See {@link Delivery}.
 * </ul>
 *
 * <p>Each step of the search is one such prefix: an early effect or a delivery. The same argument
 * applies to the rest of the execution after this step. So, by induction, the search finds every
 * decision of every execution.
 *
 * <p>Within a delivery, the search tries only one order of effects: the reads come first. A
 * delivery contains other effects only if they commute with each other, so their order does not
 * matter. This loses nothing, because the search finds any other order as an early effect followed
 * by a delivery. For example, if a read is to see a pending write, the write is an early effect and
 * the read belongs to a later delivery.
 *
 * <p><b>Invariants of memories.</b> The explorer can check an invariant only on the memory states
 * that the search reaches. The search reaches a state at least in these two cases:
 *
 * <ul>
 *   <li>The state leads to a decision, or to an answer whose arrival is not silent.
 *   <li>The change that produced the state alters the result of a pending request to that memory.
 *       For example, a write changes a register while a read of that register is pending.
 * </ul>
 *
 * <p><b>Further savings.</b> In a <em>majority read</em>, a process sends a read to several
 * memories and waits until a majority of the memories has answered. If {@link
 * Explorer#readsMajorities} is set, the search need not try the effect of such a read as a
 * separate, earlier event. It chooses the read's result when the answer arrives. To allow that,
 * {@link PastAnswers} remembers the results that the read would have had at earlier times. {@link
 * MajorityReads} leaves out most of the orders in which the answers to such reads can arrive.
 *
 * <p>If a process ignores the result of a read ({@link IgnoredReads}), the search need not try that
 * read's effect ahead of other events.
 *
 * <p>The possible deliveries depend only on the state of the process and on the answers and
 * messages that can arrive. They are computed once for each such combination.
 *
 * <p>Each thread needs its own object.
 */
final class LazyOrders {
  private static final int NONE = -1;
  private static final int[] NO_NUMBERS = {};

  /** Estimated memory of a cached row of deliveries, and of each delivery in it. */
  private static final int ROW_BYTES = 100;

  private static final int DELIVERY_BYTES = 300;

  private final World world;

  /** Scratch space for everything that can arrive at a process. */
  private int[] row = new int[64];

  /** By memory: the requests with which the adversary changes permissions. */
  private final int[][] changes;

  LazyOrders(World world) {
    this.world = world;
    changes = new int[world.memories][];
    for (int m = 1; m <= world.memories; m++) {
      changes[m - 1] = NO_NUMBERS;
      for (int move = 0; move < world.adversary.moves.size(); move++) {
        if (world.adversary.moves.get(move).isChange()) {
          changes[m - 1] = append(changes[m - 1], world.inFlight.number(world.change(m, move)));
        }
      }
    }
  }

  void expand(int[] state, World.Sink sink) {
    for (int p = 1; p <= world.processes; p++) {
      if (!world.node(state, p).crashed) {
        deliver(state, p, sink);
      }
    }
    for (int i = world.head; i < state.length; i++) {
      long traits = world.traits.of(state[i]);
      if (Traits.isRequest(traits) && !Traits.isReadRequest(traits)) {
        early(state, state[i], sink);
      }
    }
    for (int m = 1; m <= world.memories; m++) {
      for (int change : changes[m - 1]) {
        early(state, change, sink);
      }
    }
  }

  // ---- Effects before their answers arrive ----

  /** Lets a request take effect, after any of the reads that it does not commute with. */
  private void early(int[] state, int number, World.Sink sink) {
    long its = world.traits.of(number);
    int at = Traits.memory(its);
    int[] before = NO_NUMBERS;
    boolean conflicts = false;
    for (int i = world.head; i < state.length; i++) {
      int other = state[i];
      long traits = world.traits.of(other);
      if (!Traits.isRequest(traits) || Traits.memory(traits) != at || other == number) {
        continue;
      }
      if (isFencedBy(number, other)) {
        // The request can take effect only before that one, whatever registers the two access.
        conflicts = true;
      }
      if (!world.traits.areIndependent(number, other)) {
        boolean reads = Traits.isReadRequest(traits);
        if (!reads || !isIgnored(state, other, Traits.process(traits))) {
          conflicts = true;
          if (reads && !world.settings.readsMajorities) {
            before = append(before, other);
          }
        }
      }
    }
    if (conflicts) {
      early(state, number, at, before, 0, NO_NUMBERS, sink);
    }
  }

  /** Whether the other request is of a later run of the same process, and so ends this one. */
  private boolean isFencedBy(int number, int other) {
    return world.restarts
        && world.runs.fenced()
        && world.inFlight.get(number) instanceof InFlight.Request earlier
        && world.inFlight.get(other) instanceof InFlight.Request later
        && earlier.process() == later.process()
        && earlier.run() < later.run();
  }

  /**
   * Whether the process ignores the result of a read. Tested only for processes whose timers expire
   * without a bound: these poll and leave reads behind. For others the test costs more than it
   * saves.
   */
  private boolean isIgnored(int[] state, int number, int process) {
    return world.automata[process - 1].expiriesMax == Integer.MAX_VALUE
        && world.ignoredReads.is(process, world.node(state, process), number);
  }

  private void early(
      int[] state, int number, int at, int[] reads, int from, int[] before, World.Sink sink) {
    if (world.indexOf(state, number) < 0 && !contains(changes[at - 1], number)) {
      return; // A read of a later run has fenced the request, so it takes no effect.
    }
    MemoryAutomaton.Content content = world.content(state, at);
    for (MemoryAutomaton.Effect effect : world.memory.effects(content, number)) {
      boolean changes = effect.next().id() != content.id();
      int index = world.indexOf(state, number);
      // If nothing changes, no read needs to come first, because reads commute with the effect.
      // A permission change of the adversary is then no event at all.
      if (!world.haveSigned(state, effect.needs())
          || (!changes && (before.length > 0 || index < 0))) {
        continue;
      }
      int kind = index < 0 ? Events.CHANGE : Events.EFFECT;
      int[] events = concat(before, Arrivals.events(at, effect, Events.of(kind, number)));
      String violated = effect.next().violated();
      if (violated != null) {
        sink.broken(violated, events);
        return;
      }
      int[] after =
          index < 0
              ? world.change(state, at, effect.next())
              : world.takeEffect(state, index, effect);
      sink.next(after, events);
    }
    for (int i = from; i < reads.length; i++) {
      int index = world.indexOf(state, reads[i]);
      for (MemoryAutomaton.Effect effect : world.memory.effects(content, reads[i])) {
        if (world.haveSigned(state, effect.needs())) {
          int[] events =
              concat(before, Arrivals.events(at, effect, Events.of(Events.EFFECT, reads[i])));
          int[] after = world.takeEffect(state, index, effect);
          early(after, number, at, reads, i + 1, events, sink);
        }
      }
    }
  }

  // ---- Deliveries ----

  /**
   * A sequence of arrivals at a process. The last one is not silent, or the expiry of a timer
   * follows it.
   *
   * @param taken the numbers in flight of everything that arrived, sorted; a request if it takes
   *     effect in this delivery
   * @param requests the requests that take effect first and may change something
   * @param choices for each of these requests, which of its effects it has
   * @param needs the signatures that the adversary needs for it
   * @param events all events, in order
   * @param step the last step
   * @param added the numbers of that step's emissions, without those to Byzantine processes, sorted
   * @param expires whether the last step is the expiry of a timer
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Delivery(
      int[] taken,
      int[] requests,
      int[] choices,
      List<String> needs,
      int[] events,
      ProcessAutomaton.Step step,
      int[] added,
      boolean expires) {}

  private void deliver(int[] state, int process, World.Sink sink) {
    if (row.length < 2 * state.length) {
      row = new int[4 * state.length];
    }
    int length = 0;
    for (int i = world.head; i < state.length; i++) {
      long traits = world.traits.of(state[i]);
      if (Traits.process(traits) == process && !isForEarlierRun(state, state[i])) {
        row[length++] = state[i];
        row[length++] =
            Traits.isRequest(traits)
                ? world.memory.answers(world.content(state, Traits.memory(traits)), state[i])
                : NONE;
      }
    }
    ProcessAutomaton.Node node = world.node(state, process);
    Delivery[] known = node.deliveries.find(row, length);
    if (known == null) {
      int[] offers = Arrays.copyOf(row, length);
      known = new Arrivals(world, state, process, offers).deliveries();
      node.deliveries.put(offers, known);
      world.deliveriesBytes.add(
          ROW_BYTES + Integer.BYTES * length + (long) DELIVERY_BYTES * known.length);
    }
    for (Delivery delivery : known) {
      if (world.haveSigned(state, delivery.needs)
          && !(delivery.expires
              && node.expiries >= world.automata[process - 1].expiriesMax
              && !isRestart(process, delivery))) {
        take(state, process, delivery, sink);
      }
    }
  }

  /** Whether it is a request of an earlier run, whose answer nobody waits for. */
  private boolean isForEarlierRun(int[] state, int number) {
    return world.restarts
        && world.inFlight.get(number) instanceof InFlight.Request request
        && world.isOfEarlierRun(state, request);
  }

  private boolean isRestart(int process, Delivery delivery) {
    return world.automata[process - 1].restarts()
        && delivery.events[delivery.events.length - 1]
            == Events.of(Events.EXPIRY, process, ProcessAutomaton.RESTART_TIMER);
  }

  /** Removes from a state what a restart has made obsolete, after a delivery. */
  private int[] settled(int[] state, int[] taken) {
    int[] after = state;
    if (world.restarts) {
      for (int number : taken) {
        if (world.inFlight.get(number) instanceof InFlight.Request request) {
          after = world.fenced(after, request);
        }
      }
      after = world.withoutEnded(after);
    }
    return after;
  }

  private void take(int[] state, int process, Delivery delivery, World.Sink sink) {
    ProcessAutomaton.Step step = delivery.step;
    if (step.failure() != null) {
      sink.broken(World.failure(process, step), delivery.events);
      return;
    }
    int[] taken = delivery.taken;
    int[] added = delivery.added;
    int[] after = new int[state.length - taken.length + added.length];
    int head = world.head;
    System.arraycopy(state, 0, after, 0, head);
    after[process - 1] = step.next().id;
    if (!world.mayStep(after, process)) {
      return;
    }
    for (int i = 0; i < delivery.requests.length; i++) {
      int number = delivery.requests[i];
      int at = Traits.memory(world.traits.of(number));
      MemoryAutomaton.Content content =
          world.memory.effects(world.content(after, at), number)[delivery.choices[i]].next();
      if (content.violated() != null) {
        sink.broken(content.violated(), delivery.events);
        return;
      }
      after[world.processes + at - 1] = content.id();
    }
    // Merge sorted arrays: remove the taken numbers and insert the added ones.
    int length = head;
    int out = 0;
    int in = 0;
    for (int i = head; i < state.length; i++) {
      int number = state[i];
      if (out < taken.length && number == taken[out]) {
        out++;
        continue;
      }
      while (in < added.length && added[in] < number) {
        after[length++] = added[in++];
      }
      after[length++] = number;
    }
    System.arraycopy(added, in, after, length, added.length - in);
    for (int number : delivery.requests) {
      if (world.pastAnswers.keep(state, after, Traits.memory(world.traits.of(number)), added)) {
        Arrays.sort(after, head, after.length);
      }
    }
    after = settled(after, taken);
    if (step.decidedAfter() < 0) {
      sink.next(after, delivery.events);
    } else {
      world.tell(state, after, delivery.events, sink);
    }
  }
}
