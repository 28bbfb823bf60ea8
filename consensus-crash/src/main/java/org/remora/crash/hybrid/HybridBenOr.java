package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.IntConsumer;
import org.remora.crash.Bounds;
import org.remora.crash.Consensus;
import org.remora.crash.Mutation;
import org.remora.crash.Neighbourhoods;
import org.remora.crash.internal.Instances;
import org.remora.crash.internal.RightToVote;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Hybrid Ben-Or [ABCGPT18, section 4]: consensus in which all n processes exchange messages, but
 * only neighbours in a graph share memory. N[p] is process p with its neighbours; N[S] is a set S
 * of processes with all their neighbours. The algorithm terminates, with probability 1, if and only
 * if the set S of correct processes satisfies |N[S]| > n/2. In a graph of good expansion, even a
 * small minority of the n processes satisfies this condition.
 *
 * <p>Each round k has two phases, R and P. The memory of process q holds a consensus object for
 * each phase: RVals[q,k] and PVals[q,k]. Such an object returns the same proposed value to all
 * callers.
 *
 * <pre>
 * process p runs round k, with e as its estimate of the decision:
 *   for q in N[p]: r_q ← RVals[q,k].propose(e);  send (R, k, all (q, r_q)) to all
 *   wait for (R,k) votes on behalf of more than n/2 processes
 *   x ← v if the votes on behalf of more than n/2 processes are for v, else "?"
 *   for q in N[p]: s_q ← PVals[q,k].propose(x);  send (P, k, all (q, s_q)) to all
 *   wait for (P,k) votes on behalf of more than n/2 processes
 *   if more than n/2 of these votes are for the same v ≠ "?", decide v
 *   else if at least one vote is for some v ≠ "?", e ← v
 *   else e ← the value that a coin picks
 * </pre>
 *
 * <p>Votes. Each pair (q, r_q) or (q, s_q) in a message is a vote on behalf of q. Several
 * neighbours of q send that vote, but it counts once.
 *
 * <p>Agreement. The consensus objects give q one r and one s per round, whichever neighbour votes
 * on its behalf. So at most one v has a majority in phase R of a round, and only that v or "?" is
 * proposed in phase P. If a process decides v in round k, more than n/2 processes have s = v. Every
 * process that ends round k has votes on behalf of more than n/2 processes, so at least one of its
 * votes has s = v. That process therefore takes v as its estimate. From then on all processes
 * propose v only.
 *
 * <p>Values. The paper's algorithm is binary; this implementation agrees on arbitrary bytes. But a
 * consensus object holds only a 64-bit word. So the algorithm refers to a value by an <i>id</i>:
 * the number of a process that has this value as its input. For example, the estimate 3 stands for
 * the input of process 3. Two ids count as equal if they stand for equal values.
 *
 * <p>A process that learns an id must also be able to get its value. An id travels in two ways:
 *
 * <ul>
 *   <li>Through a consensus object in q's memory. Before a process proposes an id there, it writes
 *       the value to the register VALUES[q][id] of the same memory. Several processes may write
 *       that register, but all write the same value.
 *   <li>In a message. When a sender names an id for the first time, its message also carries the
 *       value. The receiver counts a message once it knows the values of all ids in it.
 * </ul>
 *
 * <p>The coin. A process's coin picks one of the values that the process knows. The algorithm
 * terminates only if all processes have a chance to end a round with the same estimate. Some of
 * them may adopt a value v from the votes, so the coins of the others must be able to pick v. This
 * is always possible: v had a majority in phase R, so every process that ends the round has
 * received a vote for v, and knows v.
 *
 * <p>Every process must take part: a process without a proposal adopts the first value that it
 * receives. A process that decides broadcasts the decision and runs no further rounds. Each
 * receiver broadcasts it once more, in case the first process crashed in between. So all correct
 * processes decide once one of them does. Memories are assumed not to crash: the memory of a
 * crashed process stays accessible. If a neighbour's memory does not answer, a process no longer
 * votes, and can only learn the decision from others.
 *
 * <p><b>After a restart</b> a process has forgotten its estimate and the value that its id stands
 * for. It no longer votes, counts as crashed in the condition above, and asks the others for the
 * decision. A process that has already decided replies with the decision; the others broadcast it
 * once they decide.
 *
 * <p>If the backend cannot tell whether process p has run before ({@link
 * ProcessContext#earlierRuns}), p reads VALUES[q][p] for all q in N[p] when it joins. A register
 * that is not empty proves a restart. Otherwise p writes a placeholder to all these registers, and
 * only then takes part. The placeholder is never mistaken for p's input: before any process
 * proposes id p to an object, it makes sure that p's input has replaced the placeholder in that
 * object's memory.
 */
public final class HybridBenOr implements Consensus {
  /** One live process can suffice, and no memory may crash. The graph sets the exact bound. */
  public static final Bounds BOUNDS = Bounds.of(1, 0, 8);

  /** The variants that each break one safety rule of this algorithm. */
  public static final List<Mutation> MUTATIONS =
      List.of(
          Mutation.VOTE_AGAIN,
          Mutation.COUNT_MESSAGES,
          Mutation.DECIDE_ON_HALF,
          Mutation.OVERWRITE_OBJECTS,
          Mutation.SKIP_PHASE_P,
          Mutation.FLIP_ANYWAY,
          Mutation.INVENT_VALUES);

  /** The id that stands for no value, "?", in phase P. */
  private static final int NONE = 0;

  private final ProcessContext process;
  private final HybridSetup setup;
  private final HybridRules rules;
  private final Links links;
  private final List<Place> places = new ArrayList<>();
  private final CompletableFuture<Value> decision = new CompletableFuture<>();

  /** The bytes that ids stand for, as far as this process knows them. */
  private final KnownValues known = new KnownValues();

  /** The ids whose bytes this process has sent. */
  private final BitSet told = new BitSet();

  /** Messages with an id whose bytes have not arrived yet: at most one per sender and phase. */
  private final List<HybridMessage.Spoken> incomplete = new ArrayList<>();

  /** The votes of this phase and of later ones: at most one message per sender and phase. */
  private final TreeMap<Integer, Tally> tallies = new TreeMap<>();

  /** Whether this process takes part in the rounds. */
  private final RightToVote right;

  /** Phase R of round k has number 2(k − 1), and phase P the next one; −1 before the first. */
  private int phase = -1;

  /** Whether this process has sent its message of the phase. */
  private boolean waiting;

  /** The part of one process; it does nothing before {@link #start}. */
  public HybridBenOr(ProcessContext process, HybridSetup setup, HybridRules rules) {
    this.process = process;
    this.setup = setup;
    this.rules = rules;
    right = new RightToVote(process, setup.instance().number(), rules);
    links =
        process.links(Instances.learning(setup.instance()), message -> decode(message).toString());
    Neighbourhoods graph = setup.neighbourhoods();
    for (int i = 0; i < graph.size(process.self()); i++) {
      places.add(new Place(graph.member(process.self(), i)));
    }
  }

  /** Starts this process's part in the instance. */
  public void start() {
    process.onEnd(decision::completeExceptionally);
    process.execute(
        () -> {
          links.onReceive((from, message) -> received(from, decode(message)));
          if (right.isOpen() || right.isLost()) {
            links.broadcast(new HybridMessage.Ask().encode());
          }
          if (right.isOpen()) {
            // All reads come first. They fence an earlier run, which may still write the real
            // bytes.
            atAllPlaces(
                Place::expectNoEarlierRun,
                () -> atAllPlaces(Place::recordRun, () -> right.searched(false)));
          }
        });
  }

  /** Starts a step at every place, and runs {@code then} when all have ended. */
  private void atAllPlaces(BiConsumer<Place, Runnable> step, Runnable then) {
    int[] missing = {places.size()};
    for (Place place : places) {
      step.accept(
          place,
          () -> {
            if (--missing[0] == 0) {
              then.run();
            }
          });
    }
  }

  @Override
  public CompletableFuture<Value> propose(Value value) {
    Instances.check(setup.instance(), value);
    Runnable begin =
        () -> {
          if (phase < 0 && !decision.isDone()) {
            round(0, known.name(value, process.self()));
          }
        };
    process.execute(() -> right.use(begin));
    return decision.copy();
  }

  @Override
  public CompletableFuture<Value> decision() {
    return decision.copy();
  }

  // The round.

  private void round(int r, int estimate) {
    if (r >= 2 * setup.rounds()) {
      fail("no decision in " + setup.rounds() + " rounds");
    } else {
      propose(r, estimate);
    }
  }

  /** Proposes an id to the object of every neighbour, and broadcasts their decisions. */
  private void propose(int newPhase, int id) {
    phase = newPhase;
    waiting = false;
    tallies.headMap(newPhase).clear();
    incomplete.removeIf(message -> message.phase < newPhase);
    int[] agreed = new int[places.size()];
    int[] missing = {agreed.length};
    for (int i = 0; i < agreed.length; i++) {
      int index = i;
      places
          .get(i)
          .propose(
              id,
              decided -> {
                agreed[index] = decided;
                if (--missing[0] == 0 && !decision.isDone()) {
                  links.broadcast(spoken(agreed).encode());
                  waiting = true;
                  advance();
                }
              });
    }
  }

  /** Ends the phase once there are votes on behalf of more than n/2 processes. */
  private void advance() {
    Tally tally = tallies.get(phase);
    if (!waiting || tally == null || !isMajority(tally.spokenFor)) {
      return;
    }
    int majority = tally.majority();
    if (phase % 2 == 0 && rules.confirmsMajorities()) {
      propose(phase + 1, known.id(majority));
    } else if (majority != 0) {
      decide(known.value(majority));
    } else {
      int some = rules.adoptsConfirmed() ? tally.some() : 0;
      round(phase / 2 * 2 + 2, some != 0 ? known.id(some) : coin());
    }
  }

  private boolean isMajority(int processes) {
    return rules.isMajority(processes, process.processes());
  }

  /** The id of one of the known values. */
  private int coin() {
    Value picked = known.value(setup.pick(known, phase / 2 + 1, process.coin()));
    return known.name(rules.flipped(picked), process.self());
  }

  private void decide(Value value) {
    if (!decision.isDone()) {
      // Broadcast before the future completes: the application may then stop this process, which
      // could no longer answer the others.
      links.broadcast(new HybridMessage.Decided(value).encode());
      tallies.clear();
      incomplete.clear();
      decision.complete(value);
    }
  }

  private void fail(String why) {
    decision.completeExceptionally(new IllegalStateException("Hybrid Ben-Or: " + why));
  }

  // Messages.

  private HybridMessage decode(Value message) {
    return HybridMessage.decode(message, process.processes());
  }

  private HybridMessage.Spoken spoken(int[] agreed) {
    Neighbourhoods graph = setup.neighbourhoods();
    int[] processes = new int[agreed.length];
    List<Integer> named = new ArrayList<>();
    for (int i = 0; i < agreed.length; i++) {
      processes[i] = graph.member(process.self(), i);
      if (agreed[i] != NONE && !told.get(agreed[i])) {
        told.set(agreed[i]);
        named.add(agreed[i]);
      }
    }
    int[] ids = named.stream().mapToInt(Integer::intValue).toArray();
    Value[] values = named.stream().map(id -> known.value(known.classOf(id))).toArray(Value[]::new);
    return new HybridMessage.Spoken(phase, ids, values, processes, agreed);
  }

  private void received(int from, HybridMessage message) {
    if (decision.isDone()) {
      if (message instanceof HybridMessage.Ask && !decision.isCompletedExceptionally()) {
        links.send(from, new HybridMessage.Decided(decision.join()).encode());
      }
      return;
    }
    if (message instanceof HybridMessage.Decided decided) {
      decide(decided.value());
    } else if (message instanceof HybridMessage.Spoken spoken) {
      right.use(() -> received(spoken));
    }
  }

  private void received(HybridMessage.Spoken spoken) {
    if (!decision.isDone()) {
      // Learn values even from a message that is too late to count: its sender does not repeat the
      // bytes.
      boolean learned = false;
      for (int i = 0; i < spoken.named.length; i++) {
        learned |= learn(spoken.named[i], spoken.values[i]);
      }
      if (spoken.phase >= phase && !count(spoken)) {
        incomplete.add(spoken);
      }
      if (learned) {
        learned();
      }
      advance();
    }
  }

  private boolean learn(int id, Value value) {
    if (known.knows(id)) {
      return false;
    }
    known.learn(id, value);
    return true;
  }

  private void learned() {
    incomplete.removeIf(this::count);
    if (phase < 0) {
      round(0, known.id(1));
    }
  }

  /** Counts a message; false if it names an id whose bytes are not known. */
  private boolean count(HybridMessage.Spoken spoken) {
    for (int id : spoken.ids) {
      if (!known.knows(id)) {
        return false;
      }
    }
    Tally tally = tallies.computeIfAbsent(spoken.phase, p -> new Tally());
    for (int i = 0; i < spoken.ids.length; i++) {
      tally.count(spoken.processes[i], known.classOf(spoken.ids[i]));
    }
    return true;
  }

  /** The votes of one phase: on behalf of which processes, and how many per class of values. */
  private final class Tally {
    private final BitSet processes = new BitSet(process.processes() + 1);
    private int[] byClass = new int[known.count() + 1];
    private int spokenFor;

    void count(int spokenFor, int valueClass) {
      // Several votes on behalf of the same process count once.
      if (rules.countsProcesses() && processes.get(spokenFor)) {
        return;
      }
      processes.set(spokenFor);
      this.spokenFor++;
      if (valueClass >= byClass.length) {
        byClass = Arrays.copyOf(byClass, known.count() + 1);
      }
      byClass[valueClass]++;
    }

    /** The class with votes on behalf of more than n/2 processes; 0 if there is none. */
    int majority() {
      for (int each = 1; each < byClass.length; each++) {
        if (isMajority(byClass[each])) {
          return each;
        }
      }
      return 0;
    }

    /** A class other than "?" that has a vote; 0 if there is none. */
    int some() {
      for (int each = 1; each < byClass.length; each++) {
        if (byClass[each] > 0) {
          return each;
        }
      }
      return 0;
    }
  }

  /** The objects and the values in the memory of one neighbour. */
  private final class Place {
    private final Memory memory;
    private final Region values;
    private final AgreedWords objects;

    /** The ids whose bytes are known to be in this memory. */
    private final BitSet written = new BitSet();

    Place(int neighbour) {
      memory = process.memory(neighbour);
      values = setup.values(neighbour);
      objects = setup.objects(process, neighbour, rules, HybridBenOr.this::fail);
    }

    /** Proposes an id to this phase's object. The bytes of the decided id are then known. */
    void propose(int id, IntConsumer agreed) {
      int object = phase;
      // Write the bytes first: a process that learns the id from the object must find them.
      write(id, () -> objects.propose(object, id + 1L, word -> read((int) word - 1, agreed)));
    }

    private void write(int id, Runnable then) {
      if (id == NONE || written.get(id)) {
        then.run();
        return;
      }
      write(
          id,
          known.value(known.classOf(id)),
          () -> {
            written.set(id);
            then.run();
          });
    }

    private void write(int id, Value bytes, Runnable then) {
      memory.write(
          values,
          id - 1,
          bytes,
          outcome -> {
            switch (outcome) {
              case ACK -> then.run();
              case NAK -> refused();
              case UNKNOWN -> write(id, bytes, then);
            }
          });
    }

    /** Runs {@code then} if no earlier run is recorded here; otherwise this run never votes. */
    void expectNoEarlierRun(Runnable then) {
      memory.read(
          values,
          process.self() - 1,
          (outcome, value) -> {
            if (outcome == Outcome.UNKNOWN) {
              expectNoEarlierRun(then);
            } else if (outcome == Outcome.NAK) {
              refused();
            } else if (value.isBottom()) {
              then.run();
            } else {
              right.searched(true);
            }
          });
    }

    void recordRun(Runnable then) {
      write(process.self(), Value.EMPTY, then);
    }

    private void read(int id, IntConsumer agreed) {
      if (id != NONE) {
        written.set(id);
      }
      if (known.knows(id)) {
        agreed.accept(id);
        return;
      }
      memory.read(
          values,
          id - 1,
          (outcome, value) -> {
            if (outcome == Outcome.ACK && !value.isBottom()) {
              if (learn(id, value)) {
                learned();
              }
              agreed.accept(id);
            } else if (outcome == Outcome.UNKNOWN) {
              read(id, agreed);
            } else {
              refused();
            }
          });
    }

    private void refused() {
      fail(
          "memory "
              + memory.number()
              + " refused an operation of process "
              + process.self()
              + ", although the graph gives that process access to it");
    }
  }
}
