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

  /** How often timers of the process may expire. */
  final int expiriesMax;

  private final int self;
  private final Settings settings;
  private final Interner<InFlight> inFlight;
  private final Map<Object, Node> nodes = new HashMap<>();
  private volatile Node[] byId = new Node[64];
  private final AtomicLong steps = new AtomicLong();

  ProcessAutomaton(int self, Settings settings, Interner<InFlight> inFlight) {
    this.self = self;
    this.settings = settings;
    expiriesMax = settings.expiriesMax[settings.runs().process(self) - 1];
    this.inFlight = inFlight;
    // The initial node.
    node("start", new Node(0, null, false));
  }

  /** Whether the process can restart. */
  boolean restarts() {
    return self == settings.restarting && !settings.staysActive;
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
      return new Link(before, input, spent, before.origin.depth + 1);
    }
  }

  /** A state of a process. */
  static final class Node {
    /** Its number; 0 if the process has not started. */
    final int id;

    /** The timers that are set, as bits. */
    final int timers;

    /** The number of past expiries. */
    final int expiries;

    /** The last decision. */
    final @Nullable Value decision;

    /** The number of decisions. */
    final int decisions;

    /** The names of the signatures that the process has made. */
    final List<String> signed;

    final boolean crashed;

    /** The number of the current run, from 0. */
    final int run;

    /** The steps computed so far, by input. */
    final Memo<Step> steps = new Memo<>();

    /** The possible deliveries, by everything that can arrive. */
    final DeliveryCache<LazyOrders.Delivery[]> deliveries = new DeliveryCache<>();

    /** The results of majority reads, by the possible answers. */
    final DeliveryCache<List<MajorityReads.Outcome>> reads = new DeliveryCache<>();

    /** By read, whether the process ignores its result. */
    final Memo<Boolean> ignoredReads = new Memo<>();

    /** The shortest known path to it. */
    volatile Link origin;

    /** The state of a running process. */
    Node(int id, Link origin, RecordingProcess process, int expiries) {
      this.id = id;
      this.origin = origin;
      this.expiries = expiries;
      timers = process.timers();
      decision = process.decision();
      decisions = process.decisions();
      signed = process.signed();
      run = process.run();
      crashed = false;
    }

    /** The state of a process that has not started, or has crashed. No path leads to it. */
    Node(int id, @Nullable Value decision, boolean crashed) {
      this.id = id;
      this.decision = decision;
      this.crashed = crashed;
      origin = new Link(null, 0, NOTHING, 0);
      timers = 0;
      expiries = 0;
      decisions = 0;
      signed = List.of();
      run = 0;
    }

    /**
     * Records a path to this node if it is the shortest. Short paths save work, because computing a
     * step replays all inputs of the path.
     *
     * <p>The paths have no cycles. When a node is linked, it is deeper than the node before it, and
     * the depth of a node never grows.
     */
    void reachedBy(Link link) {
      if (link.depth < origin.depth) {
        origin = link;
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
    return known != null ? known : node(key, new Node(nodes.size(), decision, true));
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
    if (settings.readsMajorities && !reads.isEmpty()) {
      inputs.add(input);
      SpentReads ended = new SpentReads(process, inputs, this::run, inFlight);
      ended.end(reads, emitted.length == 0 && !decides ? input : START);
      process = ended.process();
      spent = ended.spent();
      digest = ended.digest();
    } else {
      digest = HeapDigest.of(process.roots());
    }
    // Without a bound, nodes that differ only in the number of past expiries are the same.
    boolean counts = expiriesMax < Integer.MAX_VALUE && isExpiry(input);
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
    return input < 0 && input != START && !(restarts() && input == expiry(RESTART_TIMER));
  }

  /** The node that a step leads to. */
  private synchronized Node reached(Object key, RecordingProcess process, int expiries, Link link) {
    Node next = nodes.get(key);
    if (next != null) {
      next.reachedBy(link);
      return next;
    }
    return node(key, new Node(nodes.size(), link, process, expiries));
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
        new RecordingProcess(self, settings, settings.decisionsMax, restarts());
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
      process.start();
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
    for (Link link = node.origin; link.before != null; link = link.before.origin) {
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
