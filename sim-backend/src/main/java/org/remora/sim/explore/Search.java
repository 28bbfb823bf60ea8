package org.remora.sim.explore;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.remora.sim.explore.table.Budget;
import org.remora.sim.explore.table.Fingerprints;

/**
 * The search behind {@link Explorer}: visits all states of the explored system depth first, on
 * several worker threads.
 */
final class Search {
  private static final int CHECK_EVERY = 1 << 12;

  /** The change in the size of a worker's stack after which it reports to the budget, in bytes. */
  private static final int COUNT_EVERY = 1 << 14;

  private static final int ENTRY_BYTES = 64;

  private final World world;
  private final Symmetry symmetry;
  private final Settings settings;
  private final Execution begun;
  private final Fingerprints seen;
  private final Fingerprints good;
  private final Budget budget;
  private final LongAdder states = new LongAdder();
  private final LongAdder transitions = new LongAdder();
  private final LongAdder revisits = new LongAdder();
  private final LongAdder schedules = new LongAdder();
  private final long begin = System.nanoTime();

  /** Entries that any worker may take. Guarded by this, as is the number of idle workers. */
  private final Deque<Entry> shared = new ArrayDeque<>();

  private int idle;
  private volatile boolean hungry;
  private volatile boolean over;
  private @Nullable Found found;
  private @Nullable Throwable failure;
  private double explored;

  /** The part of the budget that is used by the automata. */
  private long automataBytes;

  private long peakBytes;
  private long reported = begin;
  private int depth;

  /**
   * Prepares a search.
   *
   * @param begun the execution to start from; all states that can follow it are visited
   */
  Search(World world, Symmetry symmetry, Execution begun) {
    this.world = world;
    this.symmetry = symmetry;
    settings = world.settings;
    this.begun = begun;
    budget = new Budget(settings.bytesMax);
    seen = new Fingerprints(budget, settings.depthMax < Integer.MAX_VALUE);
    good = new Fingerprints(budget, false);
  }

  /** A violation and the events that lead to it. */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  record Found(String property, int[] events) {}

  /**
   * A state whose successors are still to be explored, and the path to it. {@code weight} is its
   * estimated share of all work.
   */
  @SuppressWarnings("ArrayRecordComponent") // not compared
  private record Entry(
      int[] state, @Nullable Entry before, int[] events, int depth, double weight) {

    int[] path(int[] last) {
      Deque<int[]> parts = new ArrayDeque<>();
      parts.addFirst(last);
      for (Entry at = this; at != null; at = at.before) {
        parts.addFirst(at.events);
      }
      return parts.stream().flatMapToInt(Arrays::stream).toArray();
    }

    /** The estimated memory; events are mostly shared. */
    int bytes() {
      return ENTRY_BYTES + Integer.BYTES * state.length;
    }
  }

  void run() {
    int[] events = begun.events();
    Entry root = new Entry(begun.state(), null, events, events.length, 1);
    seen.add(symmetry.fingerprint(root.state, symmetry.scratch()), events.length);
    states.increment();
    shared.add(root);
    // The workers check only the states that follow the root.
    begun.end();
    String broken = begun.broken();
    if (broken != null) {
      violated(new Found(broken, events));
    }
    List<Thread> threads = new ArrayList<>();
    for (int i = 1; i < settings.workers; i++) {
      Thread thread = new Thread(this::work, "remora-explorer-" + i);
      thread.setDaemon(true);
      thread.start();
      threads.add(thread);
    }
    work();
    for (Thread thread : threads) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        over = true;
        Thread.currentThread().interrupt();
      }
    }
    measure(0);
    if (failure != null) {
      throw new IllegalStateException(failure);
    }
  }

  /** The figures of the search that has ended, with the violation in its shrunk form. */
  synchronized Report report(Optional<Counterexample> violation) {
    return new Report(
        states.sum(),
        transitions.sum(),
        revisits.sum(),
        schedules.sum(),
        depth,
        exhausted(),
        violation,
        world.properties.neverSeen(),
        Arrays.stream(world.automata).mapToLong(ProcessAutomaton::size).sum(),
        Arrays.stream(world.automata).mapToLong(ProcessAutomaton::steps).sum(),
        world.memory.size(),
        System.nanoTime() - begin,
        peakBytes,
        seen.bytes(),
        budget.most(),
        settings.workers);
  }

  /** Whether every state was visited. */
  private boolean exhausted() {
    return !over && !world.cut;
  }

  synchronized @Nullable Found found() {
    return found;
  }

  private void work() {
    try {
      Worker worker = new Worker();
      for (Entry entry = take(); entry != null; entry = take()) {
        worker.run(entry);
      }
    } catch (RuntimeException | Error e) {
      synchronized (this) {
        failure = e;
        end();
      }
    }
  }

  /** Waits for work. Returns null when the search is over. */
  private synchronized @Nullable Entry take() {
    idle++;
    while (shared.isEmpty() && !over) {
      if (idle == settings.workers) {
        notifyAll();
        return null;
      }
      hungry = true;
      try {
        wait(50);
      } catch (InterruptedException e) {
        end();
        Thread.currentThread().interrupt();
      }
    }
    if (over) {
      return null;
    }
    idle--;
    hungry = idle > 0 && shared.size() < 2;
    return shared.removeFirst();
  }

  private synchronized void end() {
    over = true;
    notifyAll();
  }

  private synchronized void violated(Found violation) {
    if (found == null) {
      found = violation;
    }
    end();
  }

  private synchronized void measure(double done) {
    explored += done;
    Runtime runtime = Runtime.getRuntime();
    peakBytes = Math.max(peakBytes, runtime.totalMemory() - runtime.freeMemory());
    long now = System.nanoTime();
    if (now - reported > 1_000_000_000L) {
      reported = now;
      settings.progress.accept(new Progress(states.sum(), now - begin, Math.min(1, explored)));
    }
  }

  /** The part of one thread. */
  private final class Worker implements World.Sink {
    private final ArrayDeque<Entry> stack = new ArrayDeque<>();
    private final List<int[]> nextStates = new ArrayList<>();
    private final List<int[]> nextEvents = new ArrayList<>();
    private final LazyOrders orders = new LazyOrders(world);
    private final long[] sums = symmetry.scratch();
    private final Continuation continuation = new Continuation(world, good);
    private Entry at = new Entry(new int[0], null, new int[0], 0, 0);
    private long[] fingerprints = new long[64];
    private int told;
    private boolean[] known = new boolean[64];
    private final boolean bounded = settings.depthMax < Integer.MAX_VALUE;
    private long newStates;
    private long newTransitions;
    private long newRevisits;
    private double done;
    private int deepest;
    private long newSchedules;

    /** The growth of the stack since the last report to the budget. */
    private int grown;

    void run(Entry first) {
      stack.push(first);
      int countdown = CHECK_EVERY;
      while (!stack.isEmpty() && !over) {
        at = stack.pop();
        grown -= at.bytes();
        leave();
        if (Math.abs(grown) >= COUNT_EVERY) {
          count();
        }
        if (--countdown == 0) {
          countdown = CHECK_EVERY;
          flush();
        }
        if (hungry && stack.size() > 1) {
          share();
        }
      }
      flush();
    }

    private void leave() {
      nextStates.clear();
      nextEvents.clear();
      told = 0;
      world.expand(at.state, orders, this);
      int children = keepNew();
      if (children == 0) {
        done += at.weight;
        newSchedules++;
      }
      // Push in reverse, so that the first successor is explored first.
      for (int i = children - 1; i >= 0; i--) {
        int[] events = nextEvents.get(i);
        Entry entry =
            new Entry(
                nextStates.get(i), at, events, at.depth + events.length, at.weight / children);
        grown += entry.bytes();
        stack.push(entry);
      }
    }

    private void count() {
      if (!budget.count(grown)) {
        end();
      }
      grown = 0;
    }

    @Override
    public void next(int[] state, int[] events) {
      newTransitions++;
      if (at.depth + events.length > settings.depthMax) {
        world.cut = true;
        return;
      }
      if (told == fingerprints.length) {
        fingerprints = Arrays.copyOf(fingerprints, 2 * told);
        known = new boolean[2 * told];
      }
      fingerprints[told++] = symmetry.fingerprint(state, sums);
      nextStates.add(state);
      nextEvents.add(events);
    }

    /** Keeps the successors that are new. Returns their number. */
    private int keepNew() {
      // Look up all successors before using any result. The look-ups are cache misses in a large
      // table, and so the processor can overlap them.
      for (int i = 0; i < told; i++) {
        known[i] = !bounded && seen.has(fingerprints[i]);
      }
      int kept = 0;
      for (int i = 0; i < told; i++) {
        int[] state = nextStates.get(i);
        int[] events = nextEvents.get(i);
        if (known[i]) {
          newRevisits++;
        } else if (isNew(state, events, fingerprints[i])) {
          nextStates.set(kept, state);
          nextEvents.set(kept, events);
          kept++;
        }
      }
      return kept;
    }

    private boolean isNew(int[] state, int[] events, long fingerprint) {
      int reached = at.depth + events.length;
      Fingerprints.Added added = seen.add(fingerprint, reached);
      switch (added) {
        case NEW -> {
          newStates++;
          deepest = Math.max(deepest, reached);
          String never = world.properties.leadsTo().isEmpty() ? null : continuation.broken(state);
          if (never != null) {
            violated(new Found(never, at.path(events)));
          }
        }
        case NEARER, SEEN -> newRevisits++;
        case FULL -> end();
      }
      return added == Fingerprints.Added.NEW || added == Fingerprints.Added.NEARER;
    }

    @Override
    public void broken(String property, int[] events) {
      newTransitions++;
      if (at.depth + events.length <= settings.depthMax) {
        violated(new Found(property, at.path(events)));
      }
    }

    private void share() {
      synchronized (Search.this) {
        // Share the oldest entries: they have the most work below them.
        for (int i = stack.size() / 2; i > 0; i--) {
          shared.addLast(stack.removeLast());
        }
        hungry = false;
        Search.this.notifyAll();
      }
    }

    private void flush() {
      states.add(newStates);
      transitions.add(newTransitions);
      revisits.add(newRevisits);
      newStates = 0;
      newTransitions = 0;
      newRevisits = 0;
      schedules.add(newSchedules);
      newSchedules = 0;
      long more;
      synchronized (Search.this) {
        depth = Math.max(depth, deepest);
        measure(done);
        more = world.bytes() - automataBytes;
        automataBytes += more;
      }
      if (!budget.count(more)) {
        end();
      }
      done = 0;
      if (states.sum() >= settings.statesMax) {
        end();
      }
    }
  }
}
