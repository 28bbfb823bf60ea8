package org.remora.sim.explore;

import static org.remora.sim.explore.IntArrays.append;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.sim.explore.event.Events;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.MemoryOperation;
import org.remora.sim.explore.event.Runs;
import org.remora.sim.explore.event.Traits;
import org.remora.sim.explore.table.Interner;
import org.remora.sim.explore.table.Memo;

/**
 * The states of the system (the world) that the model checker explores, and the transitions between
 * them.
 *
 * <p>A state is an array of numbers. It contains the local state (node) of each process, the
 * content of each memory, the process that stepped last, how often the execution has switched from
 * one process to another, and the sorted ids of all requests, answers and messages in flight. The
 * last process and the number of switches are 0 unless the search limits the number of switches.
 *
 * <h2>Orders that need not be explored</h2>
 *
 * Every event has an owner. An <em>effect</em> is the execution of a request at a memory, and that
 * memory owns it. Every other event is owned by one process. Two events of different owners commute
 * unless one causes the other: both orders lead to the same state, with the same answers and
 * messages. So two adjacent events that commute can be swapped, and no process, memory or decision
 * notices.
 *
 * <p>The search has two modes: without explicit events for crashes, which is the default, and with
 * them. Each mode has its own way to skip orders.
 *
 * <p><b>Without crash events</b>, the class {@link LazyOrders} chooses the orders to explore. This
 * mode still covers all crashes. To see why, take an execution with crashes and remove the crashes.
 * A process that had crashed now sends all requests and messages of its last step, and takes no
 * further step. If a memory had crashed, its requests and answers now stay in flight for ever. All
 * other processes receive the same inputs as before, and every decision is still made. The result
 * is a valid execution, because any request, answer or message may be delayed for ever. This mode
 * therefore finds every decision that is possible with crashes of any number of processes and
 * memories at any point. It also finds every possible content of a memory.
 *
 * <p><b>Crash events</b> exist for users who do not want to rely on this argument. With them a
 * process may crash within any step, between any two requests or messages that it sends. A crash
 * between two steps commutes with all events of other owners, so it may as well directly follow the
 * previous step. A memory may crash at any time.
 *
 * <p>{@link LazyOrders} generates no crash events, so this mode uses a simpler reduction in its
 * place. It explores only the executions that obey three rules:
 *
 * <ol>
 *   <li><b>All processes start first</b>, in the order of their numbers. A start depends on nothing
 *       before it, and its requests may take effect arbitrarily late.
 *   <li><b>An effect is followed at once by the arrival of its answer, or by another effect at the
 *       same memory.</b>
 *       <p>No decision is lost. Take the last effect that breaks the rule. It commutes with the
 *       next event, which is neither the arrival of its answer nor an effect at its memory. Move
 *       the effect later until it obeys the rule. If it reaches the end of the execution instead,
 *       no process learns of it, so drop it. The moved effect never stops between a later effect
 *       and the event that directly follows it, so all later effects still obey the rule. Only
 *       earlier effects can still break the rule, so repeating this procedure ends.
 *       <p>No content of a memory is lost either. Moving an effect does not change the sequence of
 *       its memory's contents. Dropping an effect can remove a content from this one execution. But
 *       the search reaches that content in another execution, in which the answer to the effect
 *       arrives.
 *   <li><b>An effect is not separated from its answer by an effect that commutes with it.</b> This
 *       rule applies only if exactly two requests, A and B, are pending at a memory, and they
 *       commute given its present content ({@link MemoryAutomaton#commute} tests this). The search
 *       then skips the order: effect of A, effect of B, arrival of A's answer. Proof: swap the two
 *       effects, and then move the effect of A later as in rule 2.
 * </ol>
 *
 * <p>A process may decide up to {@link Explorer#decisionsMax} times, by default once. A state in
 * which all live processes have reached that limit has no successors.
 *
 * <p><b>Restarts.</b> A process may restart only in the mode without crash events. A <em>run</em>
 * of a process lasts from one start of that process to the next. Until its restart, a process
 * behaves like any process that may crash, so the argument that crashes can be removed holds for
 * the old run. After the restart, operations of the old run may still be in flight, but nobody
 * waits for their answers. Once the first operation of the new run has taken effect at a memory,
 * that memory refuses the operations of the old run. So whether an old operation is refused depends
 * only on the effects at its memory. A refused operation changes nothing, so the outcome is the
 * same as if the old run had never sent it. Events of different owners therefore commute as before.
 *
 * <p>The old run may also have been merely paused, and wake up after the new run has started. The
 * class {@link Runs} covers that case.
 */
final class World {
  /** Receives each successor of a state with the events that lead there, or a broken property. */
  interface Sink {
    void next(int[] state, int[] events);

    void broken(String property, int[] events);
  }

  private static final int NONE = -1;
  private static final int[] NOTHING = {};

  /** Estimated memory of the parts of the automata. */
  private static final int NODE_BYTES = 1_000;

  private static final int STEP_BYTES = 150;
  private static final int CONTENT_BYTES = 4_000;

  final int processes;
  final int memories;
  final Settings settings;
  final Interner<InFlight> inFlight = new Interner<>();
  final Traits traits;
  final ProcessAutomaton[] automata;
  final MemoryAutomaton memory;
  final Properties properties;
  final Adversary adversary;

  final IgnoredReads ignoredReads;

  /** Whether something was left out because it exceeds the bound on events. */
  volatile boolean cut;

  final PastAnswers pastAnswers;

  /** Maps the number of a request or answer to that of the request as it was submitted. */
  private final Memo<Integer> requests = new Memo<>();

  /** The estimated memory of the deliveries computed so far. */
  final LongAdder deliveriesBytes = new LongAdder();

  /** Whether some process restarts. */
  final boolean restarts;

  final Runs runs;

  /** The index in a state at which the numbers in flight begin. */
  final int head;

  World(Settings settings) {
    this.settings = settings;
    runs = settings.runs();
    processes = Math.max(settings.processes, runs.newer());
    memories = settings.memories;
    adversary = settings.adversary;
    traits = new Traits(inFlight, runs);
    properties = new Properties(settings.properties);
    automata = new ProcessAutomaton[processes];
    Arrays.setAll(automata, i -> new ProcessAutomaton(i + 1, settings, inFlight));
    memory = new MemoryAutomaton(settings, inFlight, traits, properties);
    head = processes + memories + 2;
    restarts = runs.newer() > 0 || Arrays.stream(automata).anyMatch(ProcessAutomaton::restarts);
    ignoredReads = new IgnoredReads(this);
    pastAnswers = new PastAnswers(this);
  }

  /** The estimated memory of the automata, including everything cached in their nodes. */
  long bytes() {
    long bytes = deliveriesBytes.sum() + (long) CONTENT_BYTES * memory.size();
    for (ProcessAutomaton automaton : automata) {
      bytes += (long) NODE_BYTES * automaton.size() + (long) STEP_BYTES * automaton.steps();
    }
    return bytes;
  }

  /** The request with which the adversary changes a permission at a memory. */
  InFlight.Request change(int memoryNumber, int move) {
    Adversary.Move change = adversary.moves.get(move);
    return new InFlight.Request(change.process(), memoryNumber, move, change.operation());
  }

  /** The event in which the adversary makes a move at a memory. */
  int event(int memoryNumber, int move) {
    return adversary.moves.get(move).isChange()
        ? Events.of(Events.CHANGE, inFlight.number(change(memoryNumber, move)))
        : Events.of(Events.MOVE, memoryNumber, move);
  }

  /**
   * The initial state. Byzantine processes count as crashed in it, because they act only through
   * the adversary's moves.
   */
  int[] initial() {
    int[] initial = new int[head];
    adversary.processes.forEach(p -> initial[p - 1] = automata[p - 1].crashed(null).id);
    return initial;
  }

  ProcessAutomaton.Node node(int[] state, int process) {
    return automata[process - 1].node(state[process - 1]);
  }

  MemoryAutomaton.Content content(int[] state, int memoryNumber) {
    return memory.content(state[processes + memoryNumber - 1]);
  }

  boolean memoryCrashed(int[] state, int memoryNumber) {
    return state[processes + memoryNumber - 1] == MemoryAutomaton.CRASHED;
  }

  SortedMap<Integer, Value> decisions(int[] state) {
    SortedMap<Integer, Value> decisions = new TreeMap<>();
    for (int p = 1; p <= processes; p++) {
      Value decision = node(state, p).decision;
      if (decision != null) {
        decisions.put(p, decision);
      }
    }
    return decisions;
  }

  /** The index of a number in flight; negative if it is not in flight. */
  int indexOf(int[] state, int number) {
    return Arrays.binarySearch(state, head, state.length, number);
  }

  /** The numbers of everything in flight. */
  int[] allInFlight(int[] state) {
    return Arrays.copyOfRange(state, head, state.length);
  }

  /**
   * Passes all successors of a state to {@code sink}.
   *
   * @param orders an object of this world that belongs to the calling thread
   */
  void expand(int[] state, LazyOrders orders, Sink sink) {
    for (int p = 1; p <= processes; p++) {
      if (state[p - 1] == 0) {
        step(state, p, ProcessAutomaton.START, NONE, new int[] {Events.of(Events.START, p)}, sink);
        return;
      }
    }
    if (isSettled(state)) {
      return;
    }
    if (settings.processCrashesMax == 0 && settings.memoryCrashesMax == 0) {
      orders.expand(state, sink);
      return;
    }
    for (int i = head; i < state.length; i++) {
      if (i > head && state[i] == state[i - 1]) {
        continue; // the second of two equal messages
      }
      if (inFlight.get(state[i]) instanceof InFlight.Request request) {
        effect(state, i, request, new int[0], sink);
      } else {
        int[] events = {Events.of(Events.ARRIVAL, state[i])};
        step(state, receiver(state[i]), state[i], i, events, sink);
      }
    }
    for (int p = 1; p <= processes; p++) {
      expire(state, p, sink);
    }
    crashMemories(state, sink);
  }

  private boolean isSettled(int[] state) {
    for (int p = 1; p <= processes; p++) {
      ProcessAutomaton.Node node = node(state, p);
      if (node.decisions < settings.decisionsMax && !node.crashed) {
        return false;
      }
    }
    return true;
  }

  /** The process at which an answer or a message arrives. */
  int receiver(int number) {
    return Traits.process(traits.of(number));
  }

  private void expire(int[] state, int process, Sink sink) {
    ProcessAutomaton.Node node = node(state, process);
    if (node.crashed || node.expiries >= automata[process - 1].expiriesMax) {
      return;
    }
    for (int timers = node.timers; timers != 0; timers &= timers - 1) {
      int slot = Integer.numberOfTrailingZeros(timers);
      int input = ProcessAutomaton.expiry(slot);
      // An idle expiry must not count against the bound: it would take the place of one that
      // matters.
      if (!automata[process - 1].step(node, input).isIdle()) {
        int[] events = {Events.of(Events.EXPIRY, process, slot)};
        step(state, process, input, NONE, events, sink);
      }
    }
  }

  /** Lets a request take effect. Then its answer arrives at once, or another effect comes first. */
  private void effect(int[] state, int index, InFlight.Request request, int[] before, Sink sink) {
    int number = state[index];
    int at = request.memory();
    MemoryAutomaton.Content content = content(state, at);
    // Without an adversary a request has exactly one effect.
    MemoryAutomaton.Effect effect = memory.effects(content, number)[0];
    int[] events = append(before, Events.of(Events.EFFECT, number));
    String violated = effect.next().violated();
    if (violated != null) {
      sink.broken(violated, events);
      return;
    }
    int[] after = takeEffect(state, index, effect);
    if (!node(state, request.process()).crashed) {
      int arrived = indexOf(after, effect.answer());
      step(
          after,
          request.process(),
          effect.answer(),
          arrived,
          append(events, Events.of(Events.ARRIVAL, effect.answer())),
          sink);
    } else if (before.length > 0) {
      // The process has crashed, so the effect can only matter to other events of the memory.
      sink.next(after, events);
    }
    int others = 0;
    int other = NONE;
    for (int i = head; i < state.length; i++) {
      if (i != index && isRequestAt(state[i], at)) {
        others++;
        other = state[i];
      }
    }
    if (others == 0 || (others == 1 && memory.commute(content, number, other))) {
      return;
    }
    for (int i = head; i < after.length; i++) {
      if (inFlight.get(after[i]) instanceof InFlight.Request next && next.memory() == at) {
        effect(after, i, next, events, sink);
      }
    }
  }

  /** Whether processes have made all these signatures. */
  boolean haveSigned(int[] state, List<String> signatures) {
    if (signatures.isEmpty()) {
      return true;
    }
    for (String signature : signatures) {
      boolean made = false;
      for (int p = 1; p <= processes && !made; p++) {
        made = node(state, p).signed.contains(signature);
      }
      if (!made) {
        return false;
      }
    }
    return true;
  }

  private boolean isRequestAt(int number, int memoryNumber) {
    long its = traits.of(number);
    return Traits.isRequest(its) && Traits.memory(its) == memoryNumber;
  }

  private void crashMemories(int[] state, Sink sink) {
    int crashed = 0;
    for (int m = 1; m <= memories; m++) {
      crashed += memoryCrashed(state, m) ? 1 : 0;
    }
    for (int m = 1; m <= memories && crashed < settings.memoryCrashesMax; m++) {
      if (!memoryCrashed(state, m)) {
        sink.next(crashMemory(state, m), new int[] {Events.of(Events.MEMORY_CRASH, m)});
      }
    }
  }

  /**
   * The state after a crash of a memory. Pending requests are lost; answers in flight may still
   * arrive.
   */
  int[] crashMemory(int[] state, int memoryNumber) {
    int[] after = state.clone();
    after[processes + memoryNumber - 1] = MemoryAutomaton.CRASHED;
    return without(
        after,
        moving -> moving instanceof InFlight.Request request && request.memory() == memoryNumber);
  }

  /** The state after a change of a memory that was not caused by a request in flight. */
  int[] change(int[] state, int memoryNumber, MemoryAutomaton.Content next) {
    int[] after = state.clone();
    after[processes + memoryNumber - 1] = next.id();
    if (pastAnswers.keep(state, after, memoryNumber, NOTHING)) {
      Arrays.sort(after, head, after.length);
    }
    return after;
  }

  /** The state after an effect. Its answer is then in flight, unless the process has crashed. */
  int[] takeEffect(int[] state, int index, MemoryAutomaton.Effect effect) {
    InFlight.Request request = (InFlight.Request) inFlight.get(state[index]);
    boolean heard = !node(state, request.process()).crashed;
    int[] after;
    if (heard) {
      after = state.clone();
      after[index] = effect.answer();
    } else {
      after = IntArrays.without(state, index, index + 1);
    }
    after[processes + request.memory() - 1] = effect.next().id();
    pastAnswers.keep(state, after, request.memory(), NOTHING);
    Arrays.sort(after, head, after.length);
    return withoutEnded(fenced(after, request));
  }

  /**
   * The state after an effect of a restarted process. The memory now refuses the operations that an
   * earlier run still had in flight there.
   */
  int[] fenced(int[] state, InFlight.Request request) {
    return request.run() == 0 || !runs.fenced()
        ? state
        : without(
            state,
            moving ->
                moving instanceof InFlight.Request other
                    && other.process() == request.process()
                    && other.memory() == request.memory()
                    && other.run() < request.run());
  }

  /**
   * Removes the reads and answers of earlier runs from a state, because they no longer matter to
   * anybody. Of a run that stays active, it removes the requests that memories drop.
   */
  int[] withoutEnded(int[] state) {
    if (runs.newer() > 0) {
      return without(
          state,
          moving ->
              moving instanceof InFlight.Request request
                  && request.process() == runs.earlier()
                  && content(state, request.memory()).greeted());
    }
    return !restarts
        ? state
        : without(
            state,
            moving ->
                moving instanceof InFlight.Answer answer
                    ? answer.run() < node(state, answer.process()).run
                    : moving instanceof InFlight.Request request
                        && request.operation() instanceof MemoryOperation.Read
                        && isOfEarlierRun(state, request));
  }

  boolean isOfEarlierRun(int[] state, InFlight.Request request) {
    return request.run() < node(state, request.process()).run;
  }

  private int[] without(int[] state, Predicate<InFlight> gone) {
    int[] left = new int[state.length];
    System.arraycopy(state, 0, left, 0, head);
    int length = head;
    for (int i = head; i < state.length; i++) {
      if (!gone.test(inFlight.get(state[i]))) {
        left[length++] = state[i];
      }
    }
    return length == state.length ? state : Arrays.copyOf(left, length);
  }

  private void step(int[] state, int process, int input, int consumed, int[] events, Sink sink) {
    ProcessAutomaton automaton = automata[process - 1];
    ProcessAutomaton.Node node = node(state, process);
    ProcessAutomaton.Step step = automaton.step(node, input);
    if (step.failure() != null) {
      sink.broken(failure(process, step), events);
      return;
    }
    tell(
        state, stepped(state, process, step, consumed, step.emitted().length, false), events, sink);
    int crashed = 0;
    for (int p = 1; p <= processes; p++) {
      crashed += node(state, p).crashed ? 1 : 0;
    }
    if (crashed < settings.processCrashesMax) {
      // A crash before the first emission equals a crash after the previous step.
      int first = input == ProcessAutomaton.START ? 0 : 1;
      for (int emitted = first; emitted <= step.emitted().length; emitted++) {
        int[] after = stepped(state, process, step, consumed, emitted, true);
        int[] cut = new int[events.length + 1];
        System.arraycopy(events, 0, cut, 0, events.length - 1);
        cut[events.length - 1] = Events.of(Events.PROCESS_CRASH, process, emitted);
        cut[events.length] = events[events.length - 1];
        tell(state, after, cut, sink);
      }
    }
  }

  void tell(int[] before, int @Nullable [] after, int[] events, Sink sink) {
    if (after == null) {
      return;
    }
    String broken = brokenBetween(before, after);
    if (broken == null) {
      sink.next(after, events);
    } else {
      sink.broken(broken, events);
    }
  }

  static String failure(int process, ProcessAutomaton.Step step) {
    return "process " + process + " threw " + step.failure();
  }

  /** The property that a new decision breaks between two states; null if there is none. */
  @Nullable String brokenBetween(int[] before, int[] after) {
    for (int p = 1; p <= processes; p++) {
      Value decision = node(after, p).decision;
      if (before[p - 1] != after[p - 1]
          && decision != null
          && !Objects.equals(decision, node(before, p).decision)) {
        return properties.brokenBy(decisions(after));
      }
    }
    return null;
  }

  /**
   * The state after a step of which only the first {@code emitted} emissions were made; null if it
   * exceeds the bound on switches.
   */
  int @Nullable [] stepped(
      int[] state,
      int process,
      ProcessAutomaton.Step step,
      int consumed,
      int emitted,
      boolean crashes) {
    ProcessAutomaton.Node before = node(state, process);
    ProcessAutomaton.Node next = step.next();
    if (crashes) {
      boolean decided = step.decidedAfter() >= 0 && step.decidedAfter() <= emitted;
      next = automata[process - 1].crashed(decided ? next.decision : before.decision);
    }
    int[] after = new int[state.length + emitted];
    System.arraycopy(state, 0, after, 0, head);
    after[process - 1] = next.id;
    if (!mayStep(after, process)) {
      return null;
    }
    int length = head;
    for (int i = head; i < state.length; i++) {
      if (i != consumed
          && !(crashes && isFor(state[i], process))
          && !isSpent(state[i], step.spent())) {
        after[length++] = state[i];
      }
    }
    for (int i = 0; i < emitted; i++) {
      if (arrives(state, step.emitted()[i], crashes ? process : 0)) {
        after[length++] = step.emitted()[i];
      }
    }
    Arrays.sort(after, head, length);
    return withoutEnded(length == after.length ? after : Arrays.copyOf(after, length));
  }

  /** Whether a number in flight is one of these reads or the answer to one. */
  boolean isSpent(int number, int[] spent) {
    for (int read : spent) {
      if (read == number || read == request(number)) {
        return true;
      }
    }
    return false;
  }

  /**
   * The number of a request as submitted, or of the request that an answer belongs to; −1 for a
   * message.
   */
  private int request(int number) {
    return requests.get(
        number,
        n -> {
          if (inFlight.get(n) instanceof InFlight.Answer answer) {
            return inFlight.number(answer.request());
          }
          return inFlight.get(n) instanceof InFlight.Request request
              ? inFlight.number(request.submitted())
              : NONE;
        });
  }

  /**
   * Records in a state which process steps. Returns false if that exceeds the bound on switches.
   */
  boolean mayStep(int[] state, int process) {
    if (settings.switchesMax < Integer.MAX_VALUE) {
      int last = state[head - 2];
      if (last != process && last != 0 && ++state[head - 1] > settings.switchesMax) {
        return false;
      }
      state[head - 2] = process;
    }
    return true;
  }

  /** Whether it is an answer or a message to this process. */
  private boolean isFor(int number, int process) {
    long its = traits.of(number);
    return !Traits.isRequest(its) && Traits.process(its) == process;
  }

  /** Whether it is a request, or goes to a correct process. Byzantine processes take no steps. */
  boolean isHeard(int number) {
    long its = traits.of(number);
    return Traits.isRequest(its) || !adversary.isByzantine(Traits.process(its));
  }

  /** Whether the destination of an emission has not crashed. */
  private boolean arrives(int[] state, int number, int crashing) {
    long its = traits.of(number);
    if (Traits.isRequest(its)) {
      return !memoryCrashed(state, Traits.memory(its));
    }
    int to = Traits.process(its);
    return to != crashing && !node(state, to).crashed;
  }
}
