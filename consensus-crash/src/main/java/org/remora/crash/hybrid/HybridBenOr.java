package org.remora.crash.hybrid;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.remora.crash.Consensus;
import org.remora.crash.Neighbourhoods;
import org.remora.crash.internal.Bounds;
import org.remora.crash.internal.Instances;
import org.remora.crash.internal.RightToVote;
import org.remora.memory.Clock;
import org.remora.memory.Links;
import org.remora.memory.Memory;
import org.remora.memory.Outcome;
import org.remora.memory.ProcessContext;
import org.remora.memory.Region;
import org.remora.memory.Value;

/**
 * Hybrid Ben-Or [ABCGPT18, section 4]: consensus in which all n processes exchange messages, but
 * only neighbours in a graph share memory. N[p] is process p with its neighbours. Node q is
 * <i>represented</i> if memory q is alive, and so is some process of N[q]. The algorithm
 * terminates, with probability 1, if and only if more than n/2 nodes are represented. A node whose
 * process and memory are alive represents itself, so the algorithm survives any minority of lost
 * machines, as message passing does. While the memories live, a small minority of the processes
 * suffices in a graph of good expansion.
 *
 * <p>Each round k has two phases, R and P. The memory of process q holds a consensus object for
 * each phase: RVals[q,k] and PVals[q,k]. Such an object returns the same proposed value to all
 * callers.
 *
 * <pre>
 * process p runs round k, with e as its estimate of the decision:
 *   for each q in N[p], concurrently: send (R, k, q, RVals[q,k].propose(e)) to all
 *   wait for (R,k) votes on behalf of more than n/2 processes
 *   x ← v if the votes on behalf of more than n/2 processes are for v, else "?"
 *   for each q in N[p], concurrently: send (P, k, q, PVals[q,k].propose(x)) to all
 *   wait for (P,k) votes on behalf of more than n/2 processes
 *   if more than n/2 of these votes are for the same v ≠ "?", decide v
 *   else if at least one vote is for some v ≠ "?", e ← v
 *   else e ← the value that a coin picks
 * </pre>
 *
 * <p>Votes. The result of q's object is a vote on behalf of q. Several neighbours of q send that
 * vote, but it counts once. In the paper a process waits for all its objects, because memories do
 * not crash there. Here it gathers their votes only briefly ({@link Gathering}), so that a phase
 * without faults costs one broadcast. It ends a phase once it has sent one vote of that phase and
 * has received a majority. A slow memory still gets the proposals of all phases, and its votes are
 * sent late, each with its own phase.
 *
 * <p>Agreement. (1) The objects give q one vote per phase, whichever neighbour sends it and
 * whenever. No step below depends on which votes share a message, or on which are never sent. (2)
 * By (1), at most one v has a majority in phase R of a round. So only that v or "?" is proposed in
 * phase P. (3) If a process decides v in round k, the objects of more than n/2 nodes have decided v
 * in phase P. Every process that ends round k has votes on behalf of more than n/2 nodes, so one of
 * them is for v, and by (2) none is for another value. That process therefore takes v as its
 * estimate. (4) Only processes that have ended round k propose in later rounds, so all later
 * objects decide v.
 *
 * <p>Termination. Let more than n/2 nodes stay represented, and let some live process have a
 * proposal. Call a live process <i>working</i> if a memory of its neighbourhood stays alive.
 * Suppose that no live process ever decides. (1) Every live process begins the first phase, because
 * the proposer sends it a value: with its first vote, or alone if no memory answers. (2) If all
 * working processes begin a phase, all of them end it. Each proposes to every live memory of its
 * neighbourhood, even after it has ended the phase. The objects are wait-free, and a gathered vote
 * is sent when a timer expires at the latest. So each working process sends a vote, and receives
 * one for every represented node. (3) By induction they run round after round, and each round has a
 * chance to leave all with the same estimate (see the coin below). The round after that decides.
 * Conversely, let at most n/2 nodes be represented from the start. A vote on behalf of q needs
 * memory q and a process of N[q], so no phase ends. (Faults that come later may still leave a
 * decision.) The memories hold objects for a limited number of rounds; a process fails after these.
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
 * processes decide once one of them does.
 *
 * <p><b>A memory that restarts empty</b> has forgotten its votes, and counts as crashed. A process
 * keeps to the incarnation that it reached first. A process that starts after the loss cannot
 * notice it, so the memory's host must refuse such a start ({@code IncarnationFile}).
 *
 * <p><b>After a restart</b> a process has forgotten its estimate and the value that its id stands
 * for. It no longer votes, counts as crashed in the condition above, and asks the others for the
 * decision. A process that has already decided replies with the decision; the others broadcast it
 * once they decide.
 *
 * <p>A process may also join an instance for the first time after a restart. Its earlier run may
 * have received messages of that instance, and step (2) of the termination needs them. In an
 * instance that {@linkplain HybridSetup#resends resends}, every process therefore asks when it
 * joins, and the others repeat their votes. That is safe, because a repeated vote counts once.
 *
 * <p>If the backend cannot tell whether process p has run before ({@link
 * ProcessContext#earlierRuns}), p reads VALUES[p][p] in its own memory when it joins. A register
 * that is not empty proves a restart. Otherwise p writes a mark there, and takes part only after
 * the acknowledgement. The mark is p's input, or a placeholder if p has none yet. The read fences
 * earlier runs at that memory. Such a process counts as crashed until its own memory has answered.
 *
 * <p>An interrupted write of other bytes can tear the mark, which then reads as empty. So if p
 * begins with its own id, it first replaces a placeholder with its input, and waits for the
 * acknowledgement again. A run that ends during this write has sent no vote and no value, so the
 * next run may take part. All later writes repeat the same bytes, and cannot tear the register. So
 * at most one run takes part, and no process mistakes the placeholder for p's input.
 */
public final class HybridBenOr implements Consensus {
  /** The bounds on a complete graph: one live process, and a majority of the memories. */
  public static final Bounds BOUNDS = Bounds.of(1, 2, 8);

  /** The id that stands for no value, "?", in phase P. */
  private static final int NONE = 0;

  private final ProcessContext process;
  private final HybridSetup setup;
  private final HybridRules rules;
  private final Links links;
  private final List<Place> places = new ArrayList<>();
  private final Gathering gathering;
  private final CompletableFuture<Value> decision = new CompletableFuture<>();

  /** The bytes that ids stand for, as far as this process knows them. */
  private final KnownValues known = new KnownValues();

  /** The ids whose bytes this process has sent. */
  private final BitSet told = new BitSet();

  /** The messages with votes or values that this process has sent, if the instance resends. */
  private final List<Value> sent = new ArrayList<>();

  /** Messages with an id whose bytes have not arrived yet: at most one per vote. */
  private final List<HybridMessage.Spoken> incomplete = new ArrayList<>();

  /** The votes of this phase and of later ones. */
  private final TreeMap<Integer, Tally> tallies = new TreeMap<>();

  /** Whether this process takes part in the rounds. */
  private final RightToVote right;

  /** The first proposal at this process; ⊥ before it. */
  private Value input = Value.BOTTOM;

  /** Whether this run has marked its memory before it had an input. */
  private boolean hasPlaceholder;

  /** Phase R of round k has number 2(k − 1), and phase P the next one; −1 before the first. */
  private int phase = -1;

  /** Whether this process has sent a vote of the phase. */
  private boolean waiting;

  /** Sends the first estimate without a vote; null once this process has sent a value. */
  private Clock.@Nullable Timer announcement;

  /** The part of one process; it does nothing before {@link #start}. */
  public HybridBenOr(ProcessContext process, HybridSetup setup, HybridRules rules) {
    this.process = process;
    this.setup = setup;
    this.rules = rules;
    right = new RightToVote(process, setup.instance().number(), rules);
    links =
        process.links(Instances.learning(setup.instance()), message -> decode(message).toString());
    gathering = new Gathering(process.clock(), setup.instance().timing(), rules, this::send);
    Neighbourhoods graph = setup.neighbourhoods();
    for (int i = 0; i < graph.size(process.self()); i++) {
      places.add(new Place(graph.member(process.self(), i)));
    }
  }

  /** Starts this process's part in the instance. */
  public void start() {
    process.onEnd(decision::completeExceptionally);
    process.execute(() -> {
      links.onReceive((from, message) -> received(from, decode(message)));
      if (right.isOpen() || right.isLost() || setup.resends()) {
        links.broadcast(new HybridMessage.Ask().encode());
      }
      if (right.isOpen()) {
        Place own = new Place(process.self());
        own.expectNoEarlierRun(() -> own.recordRun(() -> right.searched(false)));
      }
    });
  }

  /**
   * Takes a decision that an earlier run of this process has made, and tells the others. Call it
   * before {@link #start}, so that no message overtakes it.
   */
  public void recall(Value decided) {
    process.execute(() -> decide(decided));
  }

  @Override
  public CompletableFuture<Value> propose(Value value) {
    Instances.check(setup.instance(), value);
    Runnable first =
        () -> {
          if (phase < 0 && !decision.isDone()) {
            begin(known.name(input, process.self()));
          }
        };
    process.execute(() -> {
      if (input.isBottom()) {
        input = value;
      }
      right.use(first);
    });
    return decision.copy();
  }

  @Override
  public CompletableFuture<Value> decision() {
    return decision.copy();
  }

  /** A part without a decision counts as crashed from now on. One with it still answers. */
  @Override
  public void close() {
    process.execute(() -> {
      stop();
      decision.completeExceptionally(Instances.closed(setup.instance().number()));
    });
  }

  // The round.

  private void begin(int estimate) {
    if (hasPlaceholder && !input.isBottom() && estimate == process.self()) {
      // This write can tear the mark, so no other process may learn the id before it has ended.
      phase = 0;
      new Place(process.self()).recordRun(() -> begin(estimate));
    } else if (!decision.isDone()) {
      announcement = process.clock().after(setup.instance().timing().askNanosMax(), this::announce);
      round(0, estimate);
    }
  }

  private void round(int r, int estimate) {
    if (r >= 2 * setup.rounds()) {
      fail("no decision in " + setup.rounds() + " rounds");
    } else {
      propose(r, estimate);
    }
  }

  /** Proposes an id to the object of every neighbour. */
  private void propose(int newPhase, int id) {
    phase = newPhase;
    waiting = false;
    tallies.headMap(newPhase).clear();
    incomplete.removeIf(message -> message.phase < newPhase);
    for (Place place : places) {
      place.add(new Gathering.Vote(newPhase, place.neighbour, id));
    }
  }

  /** Broadcasts votes of one phase. */
  private void send(int ofPhase, List<Gathering.Vote> votes) {
    if (decision.isDone()) {
      return;
    }
    cancelAnnouncement();
    int[] processes = votes.stream().mapToInt(Gathering.Vote::node).toArray();
    int[] ids = votes.stream().mapToInt(Gathering.Vote::id).toArray();
    broadcast(rules.phaseOfVote(ofPhase, phase), ids, processes, ids);
    waiting |= ofPhase == phase;
    advance();
  }

  /** No memory has answered. Processes without a proposal still need a value to begin with. */
  private void announce() {
    announcement = null;
    if (!decision.isDone()) {
      broadcast(0, new int[] {known.id(1)}, new int[0], new int[0]);
    }
  }

  private void cancelAnnouncement() {
    if (announcement != null) {
      announcement.cancel();
      announcement = null;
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
      stop();
      decision.complete(value);
    }
  }

  private void stop() {
    tallies.clear();
    incomplete.clear();
    cancelAnnouncement();
    sent.clear();
    gathering.stop();
    places.forEach(place -> place.proposals.clear());
  }

  private void fail(String why) {
    decision.completeExceptionally(new IllegalStateException("Hybrid Ben-Or: " + why));
  }

  // Messages.

  private HybridMessage decode(Value message) {
    return HybridMessage.decode(message, process.processes());
  }

  /** Broadcasts votes, with the bytes of those of {@code used} that were not sent before. */
  private void broadcast(int ofPhase, int[] used, int[] processes, int[] ids) {
    int[] named =
        Arrays.stream(used).filter(id -> id != NONE && !told.get(id)).distinct().toArray();
    Value[] values = new Value[named.length];
    for (int i = 0; i < named.length; i++) {
      told.set(named[i]);
      values[i] = known.value(known.classOf(named[i]));
    }
    Value message = new HybridMessage.Spoken(ofPhase, named, values, processes, ids).encode();
    if (setup.resends()) {
      sent.add(message);
    }
    links.broadcast(message);
  }

  private void received(int from, HybridMessage message) {
    if (decision.isDone()) {
      if (message instanceof HybridMessage.Ask && !decision.isCompletedExceptionally()) {
        links.send(from, new HybridMessage.Decided(decision.join()).encode());
      } else if (message instanceof HybridMessage.Decided other
          && setup.resends()
          && !decision.isCompletedExceptionally()
          && !other.value().equals(decision.join())
          && rules.stopsAtAnotherDecision()) {
        throw DecisionExchange.conflict(
            "instance " + setup.instance().number(), process.self(), from);
      }
      return;
    }
    if (message instanceof HybridMessage.Decided decided) {
      decide(decided.value());
    } else if (message instanceof HybridMessage.Spoken spoken) {
      right.use(() -> received(spoken));
    } else {
      sent.forEach(again -> links.send(from, again));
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
      begin(known.id(1));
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
    private final int neighbour;
    private final Region values;
    private Memory memory;
    private AgreedWords objects;

    /** The ids whose bytes are known to be in this memory. */
    private final BitSet written = new BitSet();

    /** The proposals without a result. Only the first is in flight, so a lost memory gets one. */
    private final List<Gathering.Vote> proposals = new ArrayList<>();

    Place(int neighbour) {
      this.neighbour = neighbour;
      values = setup.values(neighbour);
      memory = process.memory(neighbour);
      objects = setup.objects(process, memory, rules, HybridBenOr.this::fail);
    }

    void add(Gathering.Vote proposal) {
      proposals.add(proposal);
      if (proposals.size() == 1) {
        proposeFirst();
      }
    }

    private void proposeFirst() {
      Memory successor = rules.usesEmptiedMemories() ? memory.successor() : null;
      if (successor != null) {
        memory = successor;
        objects = setup.objects(process, memory, rules, HybridBenOr.this::fail);
        written.clear();
      }
      Gathering.Vote proposal = proposals.get(0);
      gathering.expect(proposal);
      // Write the bytes first: a process that learns the id from the object must find them.
      write(
          proposal.id(),
          () ->
              objects.propose(
                  proposal.phase(),
                  proposal.id() + 1L,
                  word -> read((int) word - 1, this::agreed)));
    }

    private void agreed(int id) {
      if (decision.isDone()) {
        return;
      }
      Gathering.Vote vote = new Gathering.Vote(proposals.remove(0).phase(), neighbour, id);
      // Ended phases get their proposals too: a slower process may lack just these votes.
      if (!proposals.isEmpty()) {
        proposeFirst();
      }
      gathering.add(vote);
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
      hasPlaceholder = input.isBottom();
      write(process.self(), hasPlaceholder ? Value.EMPTY : input, then);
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
      String refusal = memory.refusal(values);
      fail(
          refusal != null
              ? refusal
              : "memory "
                  + memory.number()
                  + " refused an operation of process "
                  + process.self()
                  + ", although the graph gives that process access to it");
    }
  }
}
