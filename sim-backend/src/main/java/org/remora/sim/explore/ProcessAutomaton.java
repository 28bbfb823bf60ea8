package org.remora.sim.explore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.remora.memory.Value;
import org.remora.sim.explore.event.InFlight;
import org.remora.sim.explore.event.Runs;
import org.remora.sim.explore.table.DeliveryCache;
import org.remora.sim.explore.table.HeapDigest;
import org.remora.sim.explore.table.Interner;
import org.remora.sim.explore.table.Memo;

/**
 * Models a process as an automaton for the explorer (the model checker). In each state, an input
 * leads to the next state and emits requests and messages. The class {@code Node} represents a
 * state.
 *
 * <p>Each step is computed once. To compute a step, a fresh copy of the process replays all inputs
 * that led to the current state, and then receives the new input.
 */
final class ProcessAutomaton {
  /** The input that starts the process. Inputs from 0 on are numbers of things in flight. */
  static final int START = Integer.MIN_VALUE;

  /** The timer whose expiry restarts the process, if it can restart. */
  static final int RESTART_TIMER = 0;

  private static final int[] NOTHING = {};

  private final int self;
  private final int processes;
  private final int memories;
  private final Rules rules;
  private final Program program;
  private final Interner<InFlight> inFlight;
  private final Map<Object, Node> nodes = new HashMap<>();
  private volatile Node[] byId = new Node[64];
  private final AtomicLong steps = new AtomicLong();

  /**
   * The rules for a process.
   *
   * @param decisionsMax how often it may decide
   * @param countsExpiries whether nodes that differ only in the number of past expiries are
   *     different
   * @param readsMajorities whether reads that nobody waits for end at once; see {@link SpentReads}
   * @param restarts whether the process restarts once, at any time
   * @param runs the runs that are active at the same time
   */
  record Rules(
      int decisionsMax,
      boolean countsExpiries,
      boolean readsMajorities,
      boolean restarts,
      Runs runs) {}

  ProcessAutomaton(
      int self,
      int processes,
      int memories,
      Rules rules,
      Program program,
      Interner<InFlight> inFlight) {
    this.rules = rules;
    this.self = self;
    this.processes = processes;
    this.memories = memories;
    this.program = program;
    this.inFlight = inFlight;
    // The initial node.
    node("start", idleNode(null, false));
  }

  /** Whether the process can restart. */
  boolean restarts() {
    return rules.restarts;
  }

  /** The input for the expiry of timer {@code slot}. */
  static int expiry(int slot) {
    return -1 - slot;
  }

  /** The timer whose expiry an input is. */
  static int expiring(int input) {
    return -1 - input;
  }

  /**
   * The last part of a path to a node: the node before, the last input, the reads that were spent
   * with it, and the length of the path.
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Link(@Nullable Node before, int input, int[] spent, int depth) {
    static Link of(Node before, int input, int[] spent) {
      return new Link(before, input, spent, before.origin.link.depth + 1);
    }
  }

  /** The shortest known path to a node. */
  static final class Origin {
    private volatile Link link;

    Origin(Link link) {
      this.link = link;
    }

    Link link() {
      return link;
    }
  }

  /**
   * A state of a process.
   *
   * @param id its number; 0 if the process has not started
   * @param origin the shortest known path to it
   * @param timers the timers that are set, as bits
   * @param expiries the number of past expiries
   * @param decision the last decision
   * @param decisions the number of decisions
   * @param signed the names of the signatures that the process has made
   * @param crashed whether the process has crashed
   * @param run the number of the current run, from 0
   * @param steps the steps computed so far, by input
   * @param deliveries the possible deliveries, by everything that can arrive
   * @param reads the results of majority reads, by the possible answers
   * @param ignoredReads by read, whether the process ignores its result
   */
  record Node(
      int id,
      Origin origin,
      int timers,
      int expiries,
      @Nullable Value decision,
      int decisions,
      List<String> signed,
      boolean crashed,
      int run,
      Memo<Step> steps,
      DeliveryCache<LazyOrders.Delivery[]> deliveries,
      DeliveryCache<List<MajorityReads.Outcome>> reads,
      Memo<Boolean> ignoredReads) {
    Node(
        int id,
        Link link,
        int timers,
        int expiries,
        @Nullable Value decision,
        int decisions,
        List<String> signed,
        boolean crashed,
        int run) {
      this(
          id,
          new Origin(link),
          timers,
          expiries,
          decision,
          decisions,
          signed,
          crashed,
          run,
          new Memo<>(),
          new DeliveryCache<>(),
          new DeliveryCache<>(),
          new Memo<>());
    }

    /**
     * Records a path to this node if it is the shortest. Short paths save work, because computing a
     * step replays all inputs of the path.
     *
     * <p>The paths have no cycles. When a node is linked, it is deeper than the node before it, and
     * the depth of a node never grows.
     */
    void reachedBy(Link link) {
      if (link.depth < origin.link.depth) {
        origin.link = link;
      }
    }
  }

  /**
   * A step.
   *
   * @param next the node after it
   * @param emitted the numbers of its emissions, in order
   * @param spent the numbers of the read requests whose answers the process will not look at; they
   *     are no longer in flight
   * @param decidedAfter how many of the emissions came before the decision; −1 if it did not decide
   *     in this step
   * @param isIdle whether the step changes nothing at all
   * @param failure the exception that the process threw
   */
  @SuppressWarnings("ArrayRecordComponent") // steps are not compared
  record Step(
      Node next,
      int[] emitted,
      int[] spent,
      int decidedAfter,
      boolean isIdle,
      @Nullable String failure) {

    /** Whether no other process or memory notices the step. */
    boolean isSilent() {
      return emitted.length == 0 && decidedAfter < 0 && failure == null;
    }
  }

  Node node(int id) {
    return byId[id];
  }

  synchronized int size() {
    return nodes.size();
  }

  long steps() {
    return steps.get();
  }

  Step step(Node from, int input) {
    return from.steps.get(input, i -> compute(from, i));
  }

  /**
   * The node of a crashed process. {@code decision} is its last decision, or null if it made none.
   */
  synchronized Node crashed(@Nullable Value decision) {
    Object key = decision == null ? "crashed" : decision;
    Node known = nodes.get(key);
    return known != null ? known : node(key, idleNode(decision, true));
  }

  /** The next node, for a process that has not started or has crashed. No path leads to it. */
  private Node idleNode(@Nullable Value decision, boolean crashed) {
    Link none = new Link(null, 0, NOTHING, 0);
    return new Node(nodes.size(), none, 0, 0, decision, 0, List.of(), crashed, 0);
  }

  /**
   * Computes a step. Holds no lock while the process runs, because that takes long and other
   * threads compute other steps.
   */
  private Step compute(Node from, int input) {
    steps.incrementAndGet();
    List<Integer> inputs = history(from);
    RecordingProcess process = run(inputs);
    process.takeEmitted();
    int before = process.decisions();
    List<InFlight.Request> reads = process.reads();
    try {
      feed(process, input);
    } catch (RuntimeException e) {
      return new Step(from, NOTHING, NOTHING, -1, false, e.toString());
    }
    int[] emitted = process.takeEmitted().stream().mapToInt(inFlight::number).toArray();
    boolean decides = before < process.decisions();
    int decidedAfter = decides ? process.decidedAfter() : -1;
    int[] spent = NOTHING;
    Optional<String> digest;
    if (rules.readsMajorities && !reads.isEmpty()) {
      inputs.add(input);
      SpentReads ended = new SpentReads(process, inputs, this::run, inFlight);
      ended.end(reads, emitted.length == 0 && !decides ? input : START);
      process = ended.process();
      spent = ended.spent();
      digest = ended.digest();
    } else {
      digest = HeapDigest.of(process.roots());
    }
    boolean counts = rules.countsExpiries && isExpiry(input);
    int expiries = from.expiries + (counts ? 1 : 0);
    Object key =
        digest
            .<Object>map(known -> new Key(known, expiries))
            .orElseGet(() -> List.of(from.id, input));
    // Reads that were submitted and spent in this same step were never in flight.
    int[] remaining = without(emitted, spent);
    Node next = reached(key, process, expiries, Link.of(from, input, spent));
    return new Step(
        next,
        remaining,
        without(spent, emitted),
        decidedAfter,
        remaining.length == 0 && isSame(from, key),
        null);
  }

  /** Whether an input is the expiry of one of the program's timers. */
  private boolean isExpiry(int input) {
    return input < 0 && input != START && !(rules.restarts && input == expiry(RESTART_TIMER));
  }

  /** The node that a step leads to. */
  private synchronized Node reached(Object key, RecordingProcess process, int expiries, Link link) {
    Node next = nodes.get(key);
    if (next != null) {
      next.reachedBy(link);
      return next;
    }
    return node(
        key,
        new Node(
            nodes.size(),
            link,
            process.timers(),
            expiries,
            process.decision(),
            process.decisions(),
            process.signed(),
            false,
            process.run()));
  }

  private static int[] without(int[] numbers, int[] others) {
    if (numbers.length == 0 || others.length == 0) {
      return numbers;
    }
    return Arrays.stream(numbers).filter(number -> !IntArrays.contains(others, number)).toArray();
  }

  /** Creates a process and replays these inputs. */
  private RecordingProcess run(List<Integer> inputs) {
    RecordingProcess process =
        new RecordingProcess(
            self, processes, memories, rules.decisionsMax, rules.restarts, rules.runs);
    for (int input : inputs) {
      feed(process, input);
    }
    return process;
  }

  private record Key(String digest, int expiries) {}

  /** Whether the key is that of {@code from}, apart from the number of expiries. */
  private synchronized boolean isSame(Node from, Object key) {
    Node same = key instanceof Key k ? nodes.get(new Key(k.digest, from.expiries)) : null;
    return same != null && same.id == from.id;
  }

  private Node node(Object key, Node node) {
    nodes.put(key, node);
    Node[] all = byId;
    if (node.id == all.length) {
      all = Arrays.copyOf(all, 2 * all.length);
    }
    all[node.id] = node;
    byId = all;
    return node;
  }

  private void feed(RecordingProcess process, int input) {
    if (input == START) {
      process.start(program);
    } else if (input < 0) {
      process.expired(expiring(input));
    } else if (inFlight.get(input) instanceof InFlight.Answer answer) {
      process.answered(answer);
    } else if (inFlight.get(input) instanceof InFlight.Request read) {
      process.answered(new SpentReads.Unseen().to(read));
    } else {
      process.received((InFlight.Message) inFlight.get(input));
    }
  }

  private static List<Integer> history(Node node) {
    Deque<Link> links = new ArrayDeque<>();
    for (Link link = node.origin.link; link.before != null; link = link.before.origin.link) {
      links.addFirst(link);
    }
    List<Integer> inputs = new ArrayList<>();
    for (Link link : links) {
      inputs.add(link.input);
      for (int read : link.spent) {
        inputs.add(read);
      }
    }
    return inputs;
  }
}
